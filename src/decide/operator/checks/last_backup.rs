//! Checks the operator's own backups.

use crate::{
    decide::preflight::Preflight,
    model::{
        check::{
            CheckId,
            finding::{Finding, Verdict},
        },
        cluster::Cluster,
        operator::OperatorCluster,
    },
};

/// Warn if the last backup is at least this many hours old. The limit is just over a day, because a
/// secrets store is usually backed up at least daily.
const OLD_HOURS: i64 = 25;

pub(crate) fn check_age(
    preflight: &Preflight<'_>,
    _: &Cluster,
    operator: &OperatorCluster,
) -> Finding {
    let taken = preflight.run.snapshot.is_some() || preflight.intent.snapshot.is_some();
    let finding = check_last_backup(preflight, operator);
    if taken && finding.verdict == Verdict::Warn {
        let message = format!("{}; the run takes its own snapshot", finding.message);
        return Finding::pass(CheckId::BackupRecent, message);
    }
    finding
}

fn check_last_backup(preflight: &Preflight<'_>, operator: &OperatorCluster) -> Finding {
    const ID: CheckId = CheckId::BackupRecent;
    const REMEDY: &str = "Pass --snapshot FILE to take a snapshot before the first change";
    let Some(schedule) = &operator.spec.backup_schedule else {
        return Finding::skipped(ID, "the operator takes no backups of this cluster");
    };
    let Some(backup) = &operator.status.backup else {
        let message = format!("the operator has not taken a backup yet (schedule: {schedule})");
        return Finding::warn(ID, message).remedy(REMEDY);
    };
    let hours = backup.hours(preflight.survey.observed.at);
    let message = format!("the last backup was taken at {} ({hours} h ago)", backup.at);
    if backup.failures > 0 {
        let failed = backup.failed.as_deref().unwrap_or("no reason was reported");
        let message = format!(
            "{message}, and {} have failed since: {failed}",
            backup.failures
        );
        return Finding::warn(ID, message).remedy(REMEDY);
    }
    if hours >= OLD_HOURS {
        return Finding::warn(ID, message).remedy(REMEDY);
    }
    Finding::pass(ID, message)
}
