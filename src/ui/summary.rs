//! Formats a report as a short Markdown summary for a CI job's page.

use std::fmt::Write;

use super::wording::sentence;
use crate::model::{
    advice::next_step::NextStep,
    check::{finding::Verdict, remark},
};

use super::{
    document::Document,
    report::{Case, End, WAVE},
    style::printable,
    wording::count,
};

/// Returns the summary: the outcome, the checks that failed or could not be evaluated, each pod or
/// cluster, and the next steps.
#[must_use]
pub fn text(cases: &[Case], document: &Document) -> String {
    let (checks, rest): (Vec<&Case>, Vec<&Case>) = cases
        .iter()
        .partition(|case| !is_step(case) && case.suite != "baoctl");
    let mut text = format!("### baoctl: {}\n", title(document));
    // Writing to a String cannot fail.
    let has_answer = match document {
        Document::PreflightReport(it) => {
            it.error.is_none() && remark::answer(&it.findings).next().is_some()
        }
        _ => false,
    };
    if let Some(command) = rest
        .iter()
        .find(|case| case.suite == "baoctl" && !has_answer)
    {
        let _ = writeln!(text, "\n{}", escaped(&command.message));
    }
    if let Document::UpgradeResult(result) = document {
        for warning in &result.warnings {
            let _ = writeln!(text, "\nWarning: {}", escaped(warning));
        }
    }
    let mut warnings = Vec::new();
    if let Document::PreflightReport(report) = document {
        let all = &report.findings;
        for line in remark::answer(all) {
            let _ = writeln!(text, "\n{}", escaped(&sentence(line)));
        }
        warnings.extend(
            all.iter()
                .filter(|it| it.verdict == Verdict::Warn && remark::of(it, all).is_none()),
        );
    }
    for finding in warnings {
        let message = remark::without_advisory_ids(&finding.message);
        let _ = writeln!(
            text,
            "\nWarning ({}): {}",
            escaped(finding.id.as_str()),
            escaped(&message)
        );
    }
    if !checks.is_empty() {
        let bad = checks.iter().filter(|case| case.end.is_bad()).count();
        let checked = count(checks.len() as u64, "check");
        let _ = writeln!(text, "\n{checked}, {bad} not passed.");
    }
    let pods = rest.into_iter().filter(|case| is_step(case));
    let rows: Vec<&Case> = checks
        .into_iter()
        .filter(|case| case.end.is_bad())
        .chain(pods)
        .collect();
    if !rows.is_empty() {
        let subject = match document {
            Document::FleetReport(_) => "Cluster",
            _ => "Check or pod",
        };
        let _ = writeln!(
            text,
            "\n| {subject} | Result | Details |\n| --- | --- | --- |"
        );
    }
    for case in rows {
        let seen = match case.ms {
            Some(ms) if !case.end.is_bad() => format!("{} s", ms.div_ceil(1000)),
            _ => case.message.clone(),
        };
        let _ = writeln!(
            text,
            "| {} | {} | {} |",
            escaped(&case.name),
            word(&case.end),
            escaped(&seen)
        );
    }
    let next = next(document);
    if !next.is_empty() {
        let _ = writeln!(text, "\nNext:\n");
    }
    for line in next {
        // Markdown does not interpret an indented code block, so it needs no escaping.
        let _ = writeln!(text, "    {}", printable(&line));
    }
    text
}

/// Returns true for a pod or a cluster. These get a row even if they passed.
fn is_step(case: &Case) -> bool {
    case.suite == "pods" || case.suite.starts_with(WAVE)
}

fn title(document: &Document) -> String {
    let (cluster, from, to) = match document {
        Document::PreflightReport(report) => (
            report.cluster.as_ref(),
            report.from.as_ref(),
            report.to.as_ref(),
        ),
        Document::UpgradePlan(document) => match &document.plan {
            Some(plan) => (Some(&plan.cluster), Some(&plan.from), Some(&plan.to)),
            None => (None, None, None),
        },
        Document::UpgradeResult(result) => (
            result.cluster.as_ref(),
            result.from.as_ref(),
            result.to.as_ref(),
        ),
        Document::UpgradeStatus(_)
        | Document::RehearsalReport(_)
        | Document::VersionInfo(_)
        | Document::CheckList(_)
        | Document::ClusterList(_)
        | Document::SupportBundle(_)
        | Document::RunHistory(_)
        | Document::FleetReport(_)
        | Document::TargetList(_) => (None, None, None),
    };
    let mut title = document.exit_code().outcome().to_owned();
    if let Some(cluster) = cluster {
        title = format!("{title}, {}", escaped(&cluster.to_string()));
    }
    if let (Some(from), Some(to)) = (from, to) {
        title = if from == to {
            format!("{title}, {to}")
        } else {
            format!("{title}, {from} to {to}")
        };
    }
    title
}

fn next(document: &Document) -> Vec<String> {
    match document {
        Document::UpgradePlan(plan) => step_lines(&plan.next_steps, &plan.next),
        Document::UpgradeResult(result) => {
            let halt = result.halt.iter();
            let mut lines: Vec<String> = halt
                .flat_map(|halt| step_lines(&halt.next_steps, &halt.next))
                .collect();
            lines.extend(step_lines(&result.next_steps, &result.next));
            lines
        }
        _ => Vec::new(),
    }
}

/// Returns each step's description, with its command on the next line. Falls back to `text` if
/// there are no structured steps.
fn step_lines(steps: &[NextStep], text: &[String]) -> Vec<String> {
    if steps.is_empty() {
        return text.to_vec();
    }
    let lines = |step: &NextStep| match &step.command {
        Some(command) => vec![format!("{}:", step.description), format!("  {command}")],
        None => vec![step.description.clone()],
    };
    steps.iter().flat_map(lines).collect()
}

const fn word(end: &End) -> &'static str {
    match end {
        End::Passed => "done",
        End::Failed(_) => "**failed**",
        End::Unknown => "**unknown**",
        End::Skipped => "skipped",
    }
}

/// Returns the text on one line, with Markdown and HTML syntax escaped.
fn escaped(text: &str) -> String {
    let mut escaped = String::new();
    for c in printable(text).chars() {
        match c {
            '<' => escaped.push_str("&lt;"),
            '&' => escaped.push_str("&amp;"),
            '\\' | '`' | '*' | '_' | '[' | ']' | '|' | '~' => escaped.extend(['\\', c]),
            _ => escaped.push(c),
        }
    }
    escaped
}
