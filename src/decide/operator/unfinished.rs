//! Chooses what `baoctl resume` acts on: a baoctl run, an upgrade that the operator started, or a
//! pause.

use serde_json::json;

use super::take_over;
use crate::{
    decide::{
        platform,
        run_choice::{
            choice::RunChoice,
            declared,
            declared::Stage,
            new_run::{Beginning, upgrade_subcommand},
            pause::pause_to_end,
            refusal::Refusal,
        },
    },
    model::{
        advice::command::Command,
        cluster::Cluster,
        fact::Fact,
        operation_lock::OperationLock,
        run::{intent::DriverChange, record::RunRecord, upgrade_line::UpgradeLine},
    },
};

/// Chooses what to resume, based on who started the unfinished upgrade and who should finish it.
pub(super) fn choose_run(
    driver_change: DriverChange,
    end_pause: bool,
    stored: Option<&RunRecord>,
    beginning: &Beginning<'_>,
) -> Result<RunChoice, Refusal> {
    let cluster = beginning.cluster;
    if let Some(run) = stored {
        let mut run = run.clone();
        // `--take-over` without `--cr-only` clears the stored run's `--cr-only` restriction.
        run.cr_only &= driver_change != DriverChange::FromOperator;
        let is_recorded = cluster.run != Fact::Known(None);
        let refused = platform::run_choice::find_driver_obstacle(&run, driver_change, beginning);
        let Some(why) = refused else {
            return Ok(RunChoice::resumed(run));
        };
        run.cr_only = false;
        let line = if is_recorded {
            run.resume_command(&cluster.reference)
        } else {
            UpgradeLine::to_start(&run, &cluster.reference)
        };
        return Err(Refusal::new(why).run("To finish it with baoctl", line));
    }
    let is_started = declared::stage(cluster, beginning.observed) == Some(Stage::Started);
    // Check for a pause first, because the operator can continue a reversible upgrade of its own.
    match pause_to_end(cluster, beginning.user, end_pause)? {
        Some(request) => Ok(RunChoice::EndPause(request)),
        None if is_started && driver_change == DriverChange::ToOperator => Ok(RunChoice::Nothing(
            "the operator already owns the unfinished upgrade".to_owned(),
        )),
        None if is_started => Err(take_over::refuse_without_flag(beginning, "resume")),
        // A run was killed after taking the lock, but before writing its record.
        None if is_locked_by_baoctl(cluster) => Err(no_unfinished_run(cluster)),
        None => Ok(RunChoice::nothing_to_resume()),
    }
}

fn is_locked_by_baoctl(cluster: &Cluster) -> bool {
    let lock = cluster.lock();
    lock.is_some_and(OperationLock::is_baoctl)
}

/// The refusal for a cluster without a run record. A run that was killed before writing its record
/// may have left the operation lock behind.
pub(crate) fn no_unfinished_run(cluster: &Cluster) -> Refusal {
    let error = Refusal::new("this cluster has no unfinished upgrade");
    let reference = &cluster.reference;
    let start = Command::baoctl(upgrade_subcommand(cluster), reference).words("--to VERSION");
    let lock = cluster.lock();
    let Some(lock) = lock.filter(|lock| lock.is_baoctl()) else {
        return error.run("To start one", start);
    };
    let release = Command::kubectl(&reference.namespace, "patch openbaocluster")
        .arg(&reference.name)
        .words("--subresource status")
        .merge_patch(&json!({ "status": { "operationLock": null } }));
    let holder = &lock.holder;
    error
        .run(
            format!(
                "{holder} holds the operation lock, but recorded no run. If that process has \
                 exited, start again"
            ),
            start,
        )
        .run("Or release the lock", release)
}
