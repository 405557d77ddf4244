//! Shows the plan and the result of a repair.

use std::io::{self, Write};

use super::{
    Format,
    document::{Document, UpgradeResult},
    next_steps::Steps,
    outcome,
    repair_progress::Progress,
    style::{Look, Tone},
    table, wording,
};
use crate::model::{repair::Report, run::record::SnapshotRecord};

/// Writes a table of the servers' states, then the planned steps and the warnings.
pub(crate) fn plan(
    out: &mut dyn Write,
    look: Look,
    report: &Report,
    warnings: &[String],
) -> io::Result<()> {
    let mut rows = vec![["POD", "STATE", "RAFT INDEX", "CLUSTER ID"].map(str::to_owned)];
    rows.extend(report.servers.iter().map(|it| {
        let index = table::or_dash(it.index.map(|index| index.to_string()));
        [
            it.pod.to_string(),
            it.condition.to_owned(),
            index,
            table::or_dash(it.cluster_id.clone()),
        ]
    }));
    table::write(out, look, &rows, &[3])?;
    if !report.steps.is_empty() {
        writeln!(out, "\n{}", look.paint(Tone::Strong, "Plan"))?;
    }
    for (number, step) in (1..).zip(&report.steps) {
        let (tone, suffix) = if step.done {
            (Tone::Faint, " (done)")
        } else {
            (Tone::Normal, "")
        };
        let text = format!("{}{suffix}", step.description);
        writeln!(out, "{}", look.line(&format!("{number:>4}. "), tone, &text))?;
    }
    writeln!(out)?;
    warnings
        .iter()
        .try_for_each(|text| warning(out, look, text))
}

pub(super) fn warning(out: &mut dyn Write, look: Look, text: &str) -> io::Result<()> {
    writeln!(
        out,
        "{}",
        look.line(&look.paint(Tone::Notice, "warning: "), Tone::Normal, text)
    )
}

/// Shows the result of a repair. Set `has_plan` if the plan has not been shown yet, so that
/// human-readable output includes it.
pub(crate) fn present(progress: &Progress, document: &Document, has_plan: bool) -> io::Result<()> {
    let screen = progress.end();
    let Document::UpgradeResult(result) = document else {
        return screen.present(document);
    };
    let Some(report) = &result.repair else {
        return screen.present(document);
    };
    let is_human = screen.format == Format::Human;
    if result.error.is_some() {
        let err = &mut io::stderr().lock();
        let look = screen.err;
        if has_plan && is_human {
            plan(err, look, report, &result.warnings)?;
        }
        kept(err, look, report)?;
        outcome::failure(err, look, document)?;
    } else if is_human {
        return success(
            &mut io::stdout().lock(),
            screen.out,
            result,
            report,
            has_plan,
        );
    }
    if is_human || (screen.format == Format::Name && result.error.is_some()) {
        return Ok(());
    }
    progress.close(document)
}

fn success(
    out: &mut dyn Write,
    look: Look,
    result: &UpgradeResult,
    report: &Report,
    has_plan: bool,
) -> io::Result<()> {
    if has_plan {
        plan(out, look, report, &result.warnings)?;
    }
    writeln!(
        out,
        "{}",
        look.line(
            "",
            Tone::Good,
            result.message.as_deref().unwrap_or_default()
        )
    )?;
    outcome::section(out, look, "Not checked", Tone::Normal, &report.unchecked)?;
    kept(out, look, report)?;
    Steps::of(&result.next_steps, []).section(out, look, "Next")
}

fn kept(out: &mut dyn Write, look: Look, report: &Report) -> io::Result<()> {
    let describe = |it: &SnapshotRecord| {
        format!(
            "{}: a snapshot at Raft index {}, {}",
            it.file,
            it.index,
            wording::bytes(it.bytes)
        )
    };
    let later = report
        .later_backups
        .iter()
        .map(|it| format!("{}, from before a repeated upload", describe(it)));
    let backup = report.backup.iter().map(describe).chain(later);
    let files = report
        .set_aside
        .iter()
        .map(|it| format!("{}: {} on claim {}", it.pod, it.path, it.claim));
    let volumes = report.retained.iter().map(|it| {
        format!(
            "{}: PersistentVolume {}, formerly of claim {}",
            it.pod, it.volume, it.claim
        )
    });
    outcome::section(
        out,
        look,
        "Old data",
        Tone::Normal,
        &backup.chain(files).chain(volumes).collect::<Vec<_>>(),
    )
}
