//! The result of `support-bundle` as text.

use std::io::{self, Write};

use super::{
    document::SupportBundle,
    style::{Look, Tone},
    wording::count,
};

pub(super) fn write(out: &mut dyn Write, look: Look, bundle: &SupportBundle) -> io::Result<()> {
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
