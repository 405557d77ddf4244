//! Checks of the snapshots and backups that a restore would need.

use std::path::Path;

use super::{Preflight, evaluate_fact, is_before_point_of_no_return};
use crate::{
    decide::{facts::leadership, safety::irreversible},
    model::{
        check::{
            CheckId,
            finding::{Finding, Verdict},
            missing_flag::MissingFlag,
            waiver::Waiver,
        },
        cluster::Cluster,
        fact::Fact,
        run::record::{RunRecord, SnapshotRecord},
    },
};

/// The free space in MiB below which to warn if the snapshot's size is unknown.
const SMALL_MIB: u64 = 256;

/// Warns about running operator Jobs, because a snapshot download blocks every step-down until it
/// finishes (`docs/facts/openbao.md` O10). The run waits for the operator's backups, but cannot
/// detect other downloads.
pub(super) fn check_running_jobs(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::RaftSnapshotInProgress;
    let jobs = &preflight.survey.observed.active_jobs;
    evaluate_fact(ID, "the cluster's Jobs", jobs, |jobs| {
        if jobs.is_empty() {
            Finding::pass(ID, "no Job of the cluster is running")
        } else {
            Finding::warn(
                ID,
                format!(
                    "the run waits for these Jobs to finish: {}",
                    jobs.join(", ")
                ),
            )
        }
    })
}

const SNAPSHOT: CheckId = CheckId::BackupSnapshot;

/// The check for a run that already has a snapshot.
fn further_snapshot(preflight: &Preflight<'_>, taken: &SnapshotRecord) -> Finding {
    let run = preflight.run;
    let version = taken.version.as_ref();
    let by = version.map_or_default(|it| format!(" by {it}"));
    let saved = format!(
        "already saved to {} at index {}{by}",
        taken.file, taken.index
    );
    if let Some(file) = run.pending_snapshot() {
        return Finding::pass(
            SNAPSHOT,
            format!("{saved}; another will be saved to {file}"),
        );
    }
    let stored = preflight.survey.observed.recorded_run();
    let is_too_late = irreversible::is_too_late_for_snapshot(run, &preflight.survey.observed);
    match (
        &preflight.intent.snapshot,
        stored.and_then(RunRecord::pending_snapshot),
    ) {
        (Some(file), _) if is_too_late && !Path::new(&taken.file).starts_with(file) => {
            Finding::warn(
                SNAPSHOT,
                format!(
                    "{saved}; none will be saved to {}, because a server newer than {} has been \
                     the leader",
                    file.display(),
                    run.from
                ),
            )
        }
        (None, Some(file)) => Finding::warn(
            SNAPSHOT,
            format!("{saved}; the newer snapshot {file} was requested, but has not been taken"),
        )
        .remedy("To take it, pass --snapshot FILE again"),
        _ => Finding::pass(SNAPSHOT, saved),
    }
}

pub(super) fn snapshot(preflight: &Preflight<'_>) -> Finding {
    match (&preflight.survey.snapshot_file, &preflight.run.snapshot) {
        (Some(fault), _) if !space(preflight).verdict.stops() => fault.clone(),
        (_, Some(taken)) => further_snapshot(preflight, taken),
        (_, None) => first_snapshot(preflight),
    }
}

fn first_snapshot(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = SNAPSHOT;
    let is_cure = !preflight.run.cures.is_empty();
    let observed = &preflight.survey.observed;
    let is_unknown =
        irreversible::enters_unknown_version(&preflight.intent.versions, preflight.run, observed);
    let is_irreversible = is_unknown || is_before_point_of_no_return(preflight);
    // `preUpgradeSnapshot` applies only to upgrades, so a rollback ignores it.
    let demanded = preflight.run.abandoned.is_none()
        && preflight
            .survey
            .observed
            .cluster
            .known()
            .is_some_and(Cluster::requires_snapshot);
    let waived = preflight.run.waives(&Waiver::AllowNoSnapshot);
    // A run that started with `--snapshot` still needs its snapshot when it is resumed. The user
    // must pass the flag again, because baoctl does not write a local file to a path that it read
    // from the cluster.
    let begun_with = preflight.run.snapshot_wanted.is_some();
    let demand = if demanded {
        "spec.upgrade.preUpgradeSnapshot requires a snapshot"
    } else if begun_with {
        "the run was started with --snapshot and has not taken the snapshot yet"
    } else if is_unknown {
        "this upgrade may be irreversible, so only a snapshot may be able to undo it"
    } else {
        "this upgrade is irreversible, so you can undo it only by restoring a snapshot"
    };
    let has_no_server = is_cure && leadership::find_followed(&preflight.survey.observed).is_none();
    match &preflight.intent.snapshot {
        _ if has_no_server && !waived && is_irreversible => {
            Finding::fail(ID, format!("{demand}, and no leader can save one")).remedy(
                "First return to the template that last served. If you already have a snapshot, \
                 pass --allow-no-snapshot",
            )
        }
        Some(file) => {
            let file = preflight
                .run
                .pending_snapshot()
                .map_or(file.as_path(), Path::new);
            let run = preflight.run;
            let saved = format!("will be saved to {}", file.display());
            match irreversible::find_lockout(&run.from, run, &preflight.survey.observed) {
                Some(newest) => Finding::warn(
                    ID,
                    format!(
                        "{saved}, but {newest} has led, so {} cannot restore it",
                        run.from
                    ),
                ),
                None => Finding::pass(ID, saved),
            }
        }
        None if !demanded
            && !begun_with
            && !is_irreversible
            && !super::seal::is_migrated(preflight) =>
        {
            Finding::new(ID, Verdict::Skipped, "no snapshot was requested")
        }
        None if waived => Finding::new(ID, Verdict::Ignored, format!("{demand}; waived")),
        None => Finding::fail(ID, demand)
            .remedy(
                "Pass --snapshot FILE to take a snapshot, or --allow-no-snapshot to upgrade \
                 without one",
            )
            .needs(MissingFlag::Snapshot(format!(
                "{}.snap",
                preflight.intent.cluster.name
            ))),
    }
}

/// Checks the free disk space against the size of the operator's last backup, or else of the last
/// snapshot. A full disk is also detected during the download, before anything is disrupted.
pub(super) fn space(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::BackupSpace;
    const REMEDY: &str = "Delete old snapshots, enlarge their volume, or pass --snapshot a path \
                          on a disk with more free space";
    let cluster = preflight.survey.observed.cluster.known();
    let mut needed = cluster.and_then(Cluster::last_backup_bytes);
    // Only a leader saves a snapshot, so a full disk must not stop the run that brings one back.
    let has_leader = leadership::find_followed(&preflight.survey.observed).is_some();
    if has_leader {
        needed = needed.or(preflight.survey.last_snapshot_bytes);
    }
    let free = match &preflight.survey.free_bytes {
        Fact::Known(Some(free)) => *free,
        Fact::Known(None) => return Finding::skipped(ID, "no snapshot is taken"),
        Fact::Unknown(why) => {
            return Finding::unknown(ID, format!("the snapshot cannot be written: {why}")).remedy(
                "Pass --snapshot a path in a writable directory. In a pod, use a volume that \
                 outlives it",
            );
        }
    };
    let mib = |bytes: u64| bytes / (1024 * 1024);
    if has_leader && mib(free) == 0 {
        return Finding::fail(ID, "less than 1 MiB is free for the snapshot").remedy(REMEDY);
    }
    let Some(needed) = needed else {
        let message = format!(
            "{} MiB is free, and the size of the snapshot is unknown",
            mib(free)
        );
        return if mib(free) < SMALL_MIB {
            Finding::warn(ID, message).remedy(REMEDY)
        } else {
            Finding::pass(ID, message)
        };
    };
    let message = format!(
        "{} MiB is free, and the last backup was {} MiB",
        mib(free),
        mib(needed)
    );
    // Allow 25% for data written since that backup.
    if free < needed.saturating_add(needed / 4) {
        Finding::fail(ID, message).remedy(REMEDY)
    } else {
        Finding::pass(ID, message)
    }
}
