//! The results that are short lists: checks, targets, versions and support bundles.

use std::io::{self, Write};

use super::{
    document::{CheckList, SupportBundle, TargetList, VersionInfo},
    style::{Look, Tone},
    wording::count,
};

/// Writes one line for each check: its ID and what it verifies.
///
/// # Errors
/// When the output cannot be written to.
pub(super) fn checks(out: &mut dyn Write, look: Look, list: &CheckList) -> io::Result<()> {
    let ids = list.checks.iter().map(|check| check.id.len());
    let width = ids.max().unwrap_or_default();
    for check in &list.checks {
        let front = format!("{:width$}  ", check.id);
        writeln!(out, "{}", look.line(&front, Tone::Normal, &check.asks))?;
    }
    Ok(())
}

/// Writes each target version, followed by the known issues of upgrading to it.
///
/// # Errors
/// When the output cannot be written to.
pub(super) fn targets(out: &mut dyn Write, look: Look, list: &TargetList) -> io::Result<()> {
    let title = format!("{} runs {}", list.cluster, list.from);
    writeln!(out, "{}", look.paint(Tone::Strong, &title))?;
    if list.targets.is_empty() {
        writeln!(out, "  this baoctl release knows of no newer version")?;
    }
    for target in &list.targets {
        let (tone, verdict) = if target.refused {
            (Tone::Bad, "refused")
        } else if target.known.is_empty() {
            (Tone::Good, "no known issues")
        } else {
            (Tone::Notice, "allowed, with these notes:")
        };
        let front = format!("  {:<7} ", target.version.to_string());
        writeln!(out, "{}", look.line(&front, tone, verdict))?;
        for known in &target.known {
            writeln!(out, "{}", look.line("          - ", Tone::Normal, known))?;
        }
    }
    Ok(())
}

/// Writes baoctl's version, build details and tested versions, omitting those that are empty.
///
/// # Errors
/// When the output cannot be written to.
pub(super) fn version(out: &mut dyn Write, look: Look, info: &VersionInfo) -> io::Result<()> {
    let title = format!("baoctl {}", info.version);
    writeln!(out, "{}", look.paint(Tone::Normal, &title))?;
    let tested = &info.tested;
    for (name, values) in [
        ("commit", info.commit.as_slice()),
        ("target", std::slice::from_ref(&info.target)),
        ("tested with OpenBao", &tested.openbao),
        ("tested with Kubernetes", &tested.kubernetes),
        ("tested with operator commit", &tested.operator),
    ] {
        if !values.is_empty() {
            let line = format!("  {name} {}", values.join(", "));
            writeln!(out, "{}", look.paint(Tone::Normal, &line))?;
        }
    }
    Ok(())
}

pub(super) fn bundle(out: &mut dyn Write, look: Look, bundle: &SupportBundle) -> io::Result<()> {
    let archive = bundle.archive.as_deref().unwrap_or_default();
    let files = count(bundle.files.len() as u64, "file");
    let title = format!("Wrote {archive} with {files}.");
    writeln!(out, "{}", look.line("", Tone::Strong, &title))?;
    if !bundle.missing.is_empty() {
        writeln!(out, "\n{}", look.paint(Tone::Notice, "Could not read:"))?;
    }
    for missing in &bundle.missing {
        let text = format!("{}: {}", missing.part, missing.reason);
        writeln!(out, "{}", look.line("  - ", Tone::Normal, &text))?;
    }
    let advice =
        "Credentials are redacted, but logs are free text. Review the archive before you share it.";
    writeln!(out, "\n{}", look.line("", Tone::Normal, advice))
}
