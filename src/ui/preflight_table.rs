//! Prints preflight findings as text.

use std::io::{self, Write};

use textwrap::core::display_width;

use super::wording::sentence;
use crate::model::{
    advice::next_step::StepKind,
    check::{
        CheckId,
        finding::{Finding, Verdict, reported},
        remark::{self, Brief},
    },
    exit_code::ExitCode,
};

use super::{
    document::{Document, PreflightReport},
    next_steps::Steps,
    style::{Look, Tone, tone},
    wording::count,
};

/// The findings that a person reads. The others are only named or counted.
#[derive(Default)]
struct Digest {
    findings: Vec<Finding>,
    accepted: Vec<&'static str>,
    to_confirm: Vec<&'static str>,
    minor: u64,
    /// The date of the version data, which is removed from the messages.
    date: Option<String>,
}

impl Digest {
    /// With `is_whole`, every finding keeps its row.
    fn of(all: &[Finding], is_whole: bool) -> Self {
        // If none passed, as can happen with `--only`, the other findings are the whole result.
        let is_whole = is_whole || all.iter().all(|it| it.verdict != Verdict::Pass);
        let mut digest = Self::default();
        for finding in all {
            let mut shown = finding.clone();
            if let Some((text, date)) = remark::split_date(&finding.message) {
                text.clone_into(&mut shown.message);
                digest.date = Some(date.to_owned());
            }
            if finding.id == CheckId::VersionVulnerable && !is_whole {
                shown.message = remark::without_advisory_ids(&shown.message);
                shown
                    .next_steps
                    .retain(|it| it.kind != Some(StepKind::Detail));
            }
            match remark::of(finding, all).filter(|_| !is_whole) {
                None => digest.findings.push(shown),
                Some(Brief::Accepted(risk)) if !digest.accepted.contains(&risk) => {
                    digest.accepted.push(risk);
                }
                Some(Brief::ToConfirm(risk)) => digest.to_confirm.push(risk),
                Some(Brief::Counted) => digest.minor += 1,
                Some(Brief::Accepted(_) | Brief::Omitted) => {}
            }
        }
        digest
    }

    fn summary(&self) -> String {
        let notes = (self.minor > 0).then(|| format!(", {} with -v", count(self.minor, "note")));
        let date = self.date.as_ref().map(|it| format!(" ({it})"));
        let notes = notes.unwrap_or_default();
        let date = date.unwrap_or_default();
        format!("{}{notes}{date}", summary(&self.findings))
    }

    fn write_accepted(&self, out: &mut dyn Write, look: Look, indent: &str) -> io::Result<()> {
        for (label, risks) in [
            ("accepted", &self.accepted),
            ("to confirm", &self.to_confirm),
        ] {
            if !risks.is_empty() {
                let front = format!("{indent}{label}: ");
                writeln!(
                    out,
                    "{}",
                    look.line(&front, Tone::Normal, &risks.join(", "))
                )?;
            }
        }
        Ok(())
    }
}

/// The line above the rows of [`notable`].
pub(crate) fn heading(look: Look, findings: &[Finding]) -> String {
    let digest = Digest::of(findings, look.is_verbose());
    format!("preflight: {}", digest.summary())
}

/// Writes the findings, grouped by category, and a summary line.
///
/// # Errors
/// When the output cannot be written to.
pub fn write(out: &mut dyn Write, look: Look, report: &PreflightReport) -> io::Result<()> {
    // The checks that passed or were skipped are shown only with `-v`. If none passed, as
    // can happen with `--only`, the reasons for skipping are the whole result.
    let has_passed = report.findings.iter().any(|it| it.verdict == Verdict::Pass);
    let is_brief = !look.is_verbose() && has_passed;
    let mut title = "Preflight".to_owned();
    if let Some(cluster) = &report.cluster {
        title = format!("{title} of {cluster}");
    }
    if let (Some(from), Some(to)) = (&report.from, &report.to) {
        title = format!("{title}, {from} {} {to}", look.arrow());
    }
    writeln!(out, "{}", look.paint(Tone::Strong, &title))?;
    if report.findings.is_empty() {
        return writeln!(out, "\nThere is nothing to upgrade, and no check failed.");
    }
    for line in remark::answer(&report.findings) {
        writeln!(out, "{}", look.line("  ", Tone::Normal, &sentence(line)))?;
    }
    let mut category = "";
    // With `--fail-on warn`, every warning is a cause of the failure.
    let is_whole = look.is_verbose() || report.exit_code == ExitCode::PreflightWarned;
    let digest = Digest::of(&report.findings, is_whole);
    let width = id_width(&digest.findings);
    for (finding, blocked) in reported(&digest.findings) {
        if is_brief && matches!(finding.verdict, Verdict::Pass | Verdict::Skipped) {
            continue;
        }
        let own = finding.id.category();
        if own != category {
            category = own;
            writeln!(out, "\n{}", look.paint(Tone::Strong, category))?;
        }
        row(out, look, finding, blocked, width)?;
    }
    let ids = |wanted: fn(Verdict) -> bool| {
        let findings = reported(&report.findings).into_iter();
        let findings = findings.filter(|(it, _)| wanted(it.verdict));
        findings.map(|(it, _)| it.id.as_str()).collect::<Vec<_>>()
    };
    let causes = match report.exit_code {
        ExitCode::PreflightWarned => ids(|it| it == Verdict::Warn),
        _ => ids(Verdict::stops),
    };
    let (tone, text) = match (digest.summary(), causes.is_empty()) {
        (summary, true) => (Tone::Good, summary),
        (summary, false) => (Tone::Bad, format!("{summary}; see {}", causes.join(", "))),
    };
    writeln!(out)?;
    digest.write_accepted(out, look, "")?;
    writeln!(out, "{}", look.line("", tone, &text))
}

/// Writes only the findings that need attention, omitting passed and skipped checks.
///
/// # Errors
/// When the output cannot be written to.
pub fn notable(out: &mut dyn Write, look: Look, findings: &[Finding]) -> io::Result<()> {
    let digest = Digest::of(findings, look.is_verbose());
    let mut rows = reported(&digest.findings);
    rows.retain(|(finding, _)| !matches!(finding.verdict, Verdict::Pass | Verdict::Skipped));
    let width = id_width(rows.iter().map(|(finding, _)| *finding));
    for (finding, blocked) in rows {
        row(out, look, finding, blocked, width)?;
    }
    digest.write_accepted(out, look, "  ")
}

/// Writes only the IDs of the checks that warned.
pub(crate) fn warning_ids(out: &mut dyn Write, look: Look, findings: &[Finding]) -> io::Result<()> {
    let findings = Digest::of(findings, false).findings;
    let warnings = findings.iter().filter(|it| it.verdict == Verdict::Warn);
    let ids: Vec<&str> = warnings.map(|it| it.id.as_str()).collect();
    if ids.is_empty() {
        return Ok(());
    }
    let text = format!("to read the warnings ({}), pass -v", ids.join(", "));
    writeln!(out, "{}", look.line("  ", Tone::Faint, &text))
}

/// If `result` is a run that failed preflight, returns a copy whose error only names the failed
/// checks, for use when their findings are already on the screen. Returns `None` for any other
/// result.
#[must_use]
pub fn without_repetition(result: &Document) -> Option<Document> {
    let Document::UpgradeResult(run) = result else {
        return None;
    };
    let ids: Vec<&str> = reported(&run.findings)
        .into_iter()
        .filter(|(finding, _)| finding.verdict.stops())
        .map(|(finding, _)| finding.id.as_str())
        .collect();
    if ids.is_empty()
        || !matches!(
            run.exit_code,
            ExitCode::PreflightFailed | ExitCode::Unreachable
        )
    {
        return None;
    }
    let mut run = run.clone();
    let changed = if run.message.is_some() {
        "no server"
    } else {
        "nothing"
    };
    let error = run.error.as_mut()?;
    error.message = format!(
        "preflight failed, so this command changed {changed}; see {} above",
        ids.join(", ")
    );
    let shown: Vec<_> = run.findings.iter().flat_map(|it| &it.next_steps).collect();
    let mut is_consequence = false;
    error.next_steps.retain(|step| {
        let is_new = is_consequence || step.command.is_some() && !shown.contains(&step);
        is_consequence |= step.kind == Some(StepKind::Unchanged);
        is_new
    });
    error.hint = crate::model::advice::next_step::paragraph(&error.next_steps);
    Some(Document::UpgradeResult(run))
}

/// Counts the findings by verdict, such as `31 passed, 1 warning, 2 failed`. Zero counts are
/// omitted, except for passed checks.
#[must_use]
pub fn summary(findings: &[Finding]) -> String {
    let number = |verdict| {
        let number = findings
            .iter()
            .filter(|finding| finding.verdict == verdict)
            .count();
        u64::try_from(number).unwrap_or(u64::MAX)
    };
    let mut parts = vec![format!("{} passed", number(Verdict::Pass))];
    let warnings = number(Verdict::Warn);
    if warnings > 0 {
        parts.push(count(warnings, "warning"));
    }
    for (verdict, word) in [
        (Verdict::Fail, "failed"),
        (Verdict::Unknown, "could not be evaluated"),
        (Verdict::Ignored, "ignored"),
        (Verdict::Skipped, "skipped"),
    ] {
        if number(verdict) > 0 {
            parts.push(format!("{} {word}", number(verdict)));
        }
    }
    parts.join(", ")
}

fn id_width<'a>(findings: impl IntoIterator<Item = &'a Finding>) -> usize {
    findings
        .into_iter()
        .map(|finding| finding.id.as_str().chars().count())
        .max()
        .unwrap_or_default()
}

fn row(
    out: &mut dyn Write,
    look: Look,
    finding: &Finding,
    blocked: usize,
    width: usize,
) -> io::Result<()> {
    let mark = look.mark(finding.verdict);
    let mut text = finding.message_blocking(blocked);
    if finding.verdict == Verdict::Ignored {
        text.insert_str(0, "ignored: ");
    }
    let painted = look.paint(tone(finding.verdict), mark);
    let front = format!("  {painted} {:width$}  ", finding.id);
    writeln!(out, "{}", look.line(&front, Tone::Normal, &text))?;
    if matches!(finding.verdict, Verdict::Pass | Verdict::Skipped) {
        return Ok(());
    }
    let indent = format!("{:1$}", "", display_width(&front));
    let front = format!("{indent}{} ", look.arrow());
    Steps::of(&finding.next_steps, &finding.remedy).write(
        out,
        look,
        &front,
        &format!("{indent}    "),
    )
}

#[cfg(test)]
mod tests {
    use crate::{
        model::advice::next_step::NextStep,
        ui::{
            document::{ErrorBody, UpgradeResult},
            style::Detail,
        },
    };

    use super::*;

    fn root_token() -> Vec<Finding> {
        let cause =
            Finding::unknown("auth.login".into(), "a root token").remedy("Use another token");
        let blocked = ["auth.not-root", "raft.no-strangers"].map(|id| Finding {
            blocked_by: Some("auth.login".into()),
            ..Finding::unknown(CheckId::from(id), "a root token")
        });
        [cause].into_iter().chain(blocked).collect()
    }

    #[test]
    fn a_cause_is_shown_once_with_the_number_of_checks_that_it_blocks() {
        let report = PreflightReport::new(ExitCode::PreflightFailed, root_token());
        let mut whole = Vec::new();
        let mut brief = Vec::new();
        write(&mut whole, Look::default(), &report).expect("written");
        notable(&mut brief, Look::default(), &report.findings).expect("written");
        for out in [whole, brief] {
            let text = String::from_utf8(out).expect("UTF-8");
            for once in ["root token", "blocks 2 other checks", "Use another token"] {
                assert_eq!(text.matches(once).count(), 1, "{text}");
            }
        }
    }

    #[test]
    fn the_error_below_the_findings_only_names_the_cause() {
        let error = ErrorBody {
            code: ExitCode::PreflightFailed.outcome().to_owned(),
            message: "a root token".to_owned(),
            hint: Some("Use another token".to_owned()),
            next_steps: vec![NextStep::note("Use another token")],
        };
        let mut run = UpgradeResult::new(ExitCode::PreflightFailed);
        run.findings = root_token();
        run.error = Some(error);
        let result = Document::UpgradeResult(Box::new(run));
        let brief = without_repetition(&result).expect("a refusal");
        let error = brief.error().expect("an error");
        assert!(error.message.contains("auth.login"), "{error:?}");
        assert!(!error.message.contains("root token"), "{error:?}");
        assert!(error.hint.is_none() && error.next_steps.is_empty());
    }

    #[test]
    fn only_findings_that_need_attention_get_a_row_unless_verbose_or_failing_on_warnings() {
        let dated = |text| format!("{text} ({} 2026-11-19)", remark::DATA_DATE);
        let findings = vec![
            Finding::pass("auth.login".into(), ""),
            Finding::skipped(
                "cluster.claim".into(),
                "this cluster is not managed by the operator",
            )
            .remark(remark::Remark::OtherPlatform),
            Finding::warn("version.one-way-pair".into(), dated("you accepted"))
                .remark(remark::Remark::AcceptedOneWay),
            Finding::warn("version.behavior".into(), dated("PKI changes")),
            Finding::warn("workload.termination-grace".into(), "10 s"),
            Finding::warn("bao.tls".into(), "the servers do not use TLS")
                .remark(remark::Remark::PlainHttp),
            Finding::warn(
                "bao.auto-unseal".into(),
                "the configuration could not be read",
            ),
        ];
        let shown = |code, detail| {
            let mut out = Vec::new();
            let look = Look {
                detail,
                ..Look::default()
            };
            write(
                &mut out,
                look,
                &PreflightReport::new(code, findings.clone()),
            )
            .expect("written");
            String::from_utf8(out).expect("UTF-8")
        };
        let rows = |text: &str| -> Vec<&str> {
            let ids = findings.iter().map(|it| it.id.as_str());
            ids.filter(|id| text.contains(&format!("] {id}")) || text.contains(&format!("   {id}")))
                .collect()
        };
        let brief = shown(ExitCode::Ok, Detail::Usual);
        assert_eq!(rows(&brief), ["version.behavior", "bao.auto-unseal"]);
        assert!(
            brief.ends_with(
                "accepted: irreversible upgrade, plain HTTP\n1 passed, 2 warnings, 1 note with -v \
                 (version data as of 2026-11-19)\n"
            ),
            "{brief}"
        );
        let warnings = findings.iter().filter(|it| it.verdict == Verdict::Warn);
        for (whole, wanted) in [
            (shown(ExitCode::Ok, Detail::Verbose), findings.len()),
            (
                shown(ExitCode::PreflightWarned, Detail::Usual),
                warnings.count(),
            ),
        ] {
            assert_eq!(rows(&whole).len(), wanted, "{whole}");
            assert_eq!(whole.matches(remark::DATA_DATE).count(), 1, "{whole}");
        }
    }

    #[test]
    fn the_last_line_names_warnings_only_if_they_fail_the_command() {
        for (code, end) in [
            (ExitCode::Ok, "1 warning\n"),
            (ExitCode::PreflightWarned, "1 warning; see version.known\n"),
        ] {
            let report =
                PreflightReport::new(code, vec![Finding::warn("version.known".into(), "new")]);
            let mut out = Vec::new();
            write(&mut out, Look::default(), &report).expect("written");
            let text = String::from_utf8(out).expect("UTF-8");
            assert!(text.ends_with(end), "{text}");
        }
    }

    #[test]
    fn findings_are_grouped_by_category_with_their_remedies() {
        let report = PreflightReport::new(
            ExitCode::PreflightFailed,
            vec![
                Finding::pass("kube.reachable".into(), "API server 1.33"),
                Finding::fail("kube.admission".into(), "patch statefulsets is denied")
                    .remedy("add --as-operator\nor --maintenance-override"),
                Finding::unknown("raft.in-sync".into(), "prod-2 does not answer"),
            ],
        );
        let mut out = Vec::new();
        write(&mut out, Look::default(), &report).expect("written");
        assert_eq!(
            String::from_utf8(out).expect("UTF-8"),
            "Preflight\n\nkube\n\x20 [FAIL] \
             kube.admission  patch statefulsets is denied\n\x20                        -> add \
             --as-operator\n\x20                        -> or \
             --maintenance-override\n\nraft\n\x20 [?]    raft.in-sync    prod-2 does not \
             answer\n\n1 passed, 1 failed, 1 could not be evaluated; see kube.admission, \
             raft.in-sync\n"
        );
    }
}
