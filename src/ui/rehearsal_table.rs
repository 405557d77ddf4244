//! Prints rehearsal results as text.

use std::io::{self, Write};

use crate::model::exit_code::ExitCode;

use super::{
    document::{Faults, Rehearsal, RehearsalReport},
    invariant_list,
    style::{Look, Tone},
    wording::{count, without_fault_ids},
};

/// The prefix of a row that counts halts.
const HALTED: &str = "  halted: ";
/// The number of seeds shown for each halt reason.
const SEEDS: usize = 3;
/// The maximum number of failures that are listed individually.
const SHOWN: usize = 10;

/// Writes the invariant checker's results for one rehearsal.
///
/// # Errors
/// When the output cannot be written to.
pub fn verdict(out: &mut dyn Write, look: Look, rehearsal: &Rehearsal) -> io::Result<()> {
    let judged = invariant_list::lines(&rehearsal.invariants, rehearsal.wordy || look.is_verbose());
    let mut judged = judged.into_iter();
    let mut lines = vec![
        format!(
            "a simulated client wrote {}: {} lost, longest write pause {} ms",
            count(rehearsal.acknowledged, "secret"),
            rehearsal.lost,
            rehearsal.longest_gap_ms
        ),
        format!(
            "checked {}: {}",
            count(rehearsal.judged, "state"),
            judged.next().unwrap_or_default()
        ),
    ];
    lines.extend(rehearsal.violations.iter().cloned());
    lines.extend(judged);
    if rehearsal.exposed {
        lines.push(
            "the operator was unpaused while baoctl could not hold the pods, so the pods that the \
             operator replaced were not checked"
                .to_owned(),
        );
    }
    lines.extend(faults(&rehearsal.faults, look));
    if rehearsal.killed > 0 {
        lines.push(format!(
            "baoctl was killed and run again {}",
            count(u64::from(rehearsal.killed), "time")
        ));
    }
    let tone = if rehearsal.violations.is_empty() && rehearsal.lost == 0 {
        Tone::Good
    } else {
        Tone::Bad
    };
    writeln!(
        out,
        "\n{}",
        look.paint(
            Tone::Strong,
            &format!(
                "Rehearsal ({}, seed {}):",
                rehearsal.scenario, rehearsal.seed
            )
        )
    )?;
    lines
        .iter()
        .try_for_each(|line| writeln!(out, "{}", look.line("  ", tone, line)))
}

/// Reports how many planned faults were injected, and lists those that were not.
fn faults(faults: &Faults, look: Look) -> Vec<String> {
    let struck = faults.struck.len();
    let never = faults.never.len();
    if struck + never == 0 {
        return Vec::new();
    }
    let planned = count((struck + never) as u64, "planned fault");
    let mut lines = vec![format!("{struck} of {planned} injected")];
    let never = faults.never.iter();
    lines.extend(never.map(|fault| {
        let what = if look.is_verbose() {
            fault.message.as_str()
        } else {
            without_fault_ids(&fault.message)
        };
        format!("not injected: {what} ({})", fault.why)
    }));
    lines
}

/// Lists the first seeds that halted for this reason, so that the user can reproduce the halt.
fn seeds(report: &RehearsalReport, reason: &str) -> String {
    let seeds = report.halted_seeds.get(reason).into_iter().flatten();
    let first: Vec<String> = seeds.take(SEEDS).map(ToString::to_string).collect();
    format!("  seed {}", first.join(", "))
}

/// Writes the summary table of a series of rehearsals.
///
/// # Errors
/// When the output cannot be written to.
pub fn write(out: &mut dyn Write, look: Look, report: &RehearsalReport) -> io::Result<()> {
    let runs = if report.runs == report.planned {
        count(report.runs, "rehearsal")
    } else {
        format!("{} of {} rehearsals", report.runs, report.planned)
    };
    let title = format!("{}: {runs}", report.scenario);
    writeln!(out, "{}", look.paint(Tone::Strong, &title))?;
    let finished = report.exits.get(&0).copied().unwrap_or(0);
    let mut rows = vec![("finished".to_owned(), finished)];
    for (code, runs) in report.exits.iter().filter(|(code, _)| **code != 0) {
        let how = if *code == ExitCode::HaltedAtRisk.number() {
            "halted at risk"
        } else {
            "stopped safely"
        };
        rows.push((format!("{how}, exit code {code}"), *runs));
    }
    for (reason, runs) in &report.halts {
        rows.push((format!("{HALTED}{reason}"), *runs));
    }
    if let Some(crashes) = &report.crashes {
        rows.push(("writes per run".to_owned(), crashes.writes));
        rows.push((
            "needed more than one rerun".to_owned(),
            crashes.refused_first,
        ));
    }
    if report.exposed > 0 {
        rows.push(("unpaused while baoctl was down".to_owned(), report.exposed));
    }
    if !report.faults.is_empty() {
        let tallies = || report.faults.values();
        let struck = tallies().map(|tally| tally.struck).sum();
        let never = tallies().map(|tally| tally.never).sum();
        rows.push(("faults injected".to_owned(), struck));
        rows.push(("planned faults not injected".to_owned(), never));
    }
    rows.push(("times baoctl was killed".to_owned(), report.killed));
    rows.push(("states checked".to_owned(), report.judged));
    rows.push(("secrets written".to_owned(), report.acknowledged));
    rows.push(("longest write pause (ms)".to_owned(), report.longest_gap_ms));
    rows.push(("longest run (s)".to_owned(), report.longest_s));
    rows.push((
        "most leader changes in a run".to_owned(),
        u64::from(report.most_leader_moves),
    ));
    for (what, number) in rows {
        let seeds = what
            .strip_prefix(HALTED)
            .map_or_else(String::new, |reason| seeds(report, reason));
        writeln!(out, "  {what:<34} {number:>12}{seeds}")?;
    }
    let tone = if report.failed == 0 {
        Tone::Good
    } else {
        Tone::Bad
    };
    let line = format!("  {:<34} {:>12}", "failed rehearsals", report.failed);
    writeln!(out, "{}", look.paint(tone, &line))?;
    if let Some(crashes) = &report.crashes {
        let what = if crashes.ends_only {
            "exit code"
        } else {
            "cluster state"
        };
        let line = format!(
            "  {} of {} crashes led to the same {what} as a run without a crash",
            crashes.same, crashes.points
        );
        writeln!(out, "{}", look.paint(tone, &line))?;
    }
    for line in invariant_list::lines(&report.invariants, report.wordy || look.is_verbose()) {
        writeln!(out, "{}", look.line("  ", tone, &line))?;
    }
    for failure in report.failures.iter().take(SHOWN) {
        let line = format!("\nseed {}: {}", failure.seed, failure.message);
        writeln!(out, "{}", look.paint(Tone::Bad, &line))?;
        writeln!(out, "  {}", failure.repeat)?;
    }
    let shown = report.failures.len().min(SHOWN) as u64;
    if report.failed > shown {
        writeln!(out, "\nand {} more", report.failed - shown)?;
    }
    Ok(())
}
