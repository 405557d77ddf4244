//! Prints a cluster's history as text.

use std::io::{self, Write};

use super::{
    document::RunHistory,
    style::{Look, Tone},
    wording::moment,
};
use crate::model::run::{
    consent::Consent,
    past_run::{Attempt, PastRun, RunResult, SnapshotFile},
};

pub(super) fn write(out: &mut dyn Write, look: Look, history: &RunHistory) -> io::Result<()> {
    writeln!(
        out,
        "{}",
        look.paint(Tone::Strong, &history.cluster.to_string())
    )?;
    if history.runs.is_empty() {
        writeln!(out, "  no run is recorded")?;
    }
    for run in &history.runs {
        let (tone, text) = summary(run);
        writeln!(out, "\n{}", look.line("", tone, &text))?;
        for (name, value) in details(run) {
            writeln!(
                out,
                "{}",
                look.line(&format!("  {name:<9} "), Tone::Normal, &value)
            )?;
        }
    }
    for name in &history.unreadable {
        let text = format!("The annotation {name} is damaged, or a newer baoctl wrote it");
        writeln!(out, "\n{}", look.line("", Tone::Notice, &text))?;
    }
    Ok(())
}

/// A run in one line, by its last command.
pub(super) fn summary(run: &PastRun) -> (Tone, String) {
    let Some(last) = run.attempts.last() else {
        return (Tone::Normal, run.to_string());
    };
    let tone = match run.end().map(|it| it.result) {
        Some(RunResult::Finished) => Tone::Normal,
        Some(RunResult::Halted | RunResult::Failed) => Tone::Bad,
        Some(RunResult::Paused | RunResult::Refused) | None => Tone::Notice,
    };
    let result = run.end().map_or_else(
        || format!("no result since {}", moment(last.started_at)),
        |end| format!("{end} at {}", moment(end.at)),
    );
    let users = match &run.attempts[0].user {
        first if *first == last.user || run.id.is_none() => last.user.clone(),
        first => format!("{first}, resumed by {}", last.user),
    };
    (tone, format!("{run} by {users}: {result}"))
}

fn details(run: &PastRun) -> Vec<(&'static str, String)> {
    let file = |it: &SnapshotFile| format!("{}, SHA-256 {}", it.file, it.sha256);
    let waivers = if run.waivers.is_empty() {
        "none".to_owned()
    } else {
        run.waivers.join(" ")
    };
    let facts = [
        ("run", run.id.clone()),
        ("image", run.image.clone()),
        ("waivers", Some(waivers)),
        ("snapshot", run.snapshot.as_ref().map(file)),
        ("restores", run.restores.as_ref().map(file)),
    ];
    let mut lines: Vec<_> = facts
        .into_iter()
        .filter_map(|(name, value)| Some((name, value?)))
        .collect();
    let (first, later) = if run.id.is_some() {
        ("started", "resumed")
    } else {
        ("tried", "repeated")
    };
    for (index, attempt) in run.attempts.iter().enumerate() {
        let mut text = describe(attempt);
        if index + 1 < run.attempts.len() {
            let result = attempt
                .end
                .as_ref()
                .map_or_else(|| "no result".to_owned(), ToString::to_string);
            text = format!("{text}: {result}");
        }
        lines.push((if index == 0 { first } else { later }, text));
        if index == 0 && run.omitted_attempts > 0 {
            lines.push((later, format!("{} more times", run.omitted_attempts)));
        }
    }
    lines
}

fn describe(attempt: &Attempt) -> String {
    let consent = attempt.consent.and_then(|it| match it {
        Consent::AtPrompt => Some("at the prompt"),
        Consent::Given => Some("--yes"),
        Consent::Standing => Some("--unattended"),
        Consent::Missing => None,
    });
    let parts = [format!(
        "{} by {}",
        moment(attempt.started_at),
        attempt.user
    )]
    .into_iter()
    .chain(attempt.baoctl.as_ref().map(|it| format!("baoctl {it}")))
    .chain(consent.map(str::to_owned))
    .chain(attempt.waivers.iter().cloned());
    parts.collect::<Vec<_>>().join(", ")
}
