//! Chooses what `baoctl resume` acts on: a baoctl run, an upgrade that the operator started, or a
//! pause.

use super::{blue_green_run, cr_only, hand_over, take_over};
use crate::{
    decide::{
        facts::control::is_under_way,
        run_choice::{
            choice::RunChoice, declared, declared::Stage, new_run::Beginning, pause::pause_to_end,
            refusal::Refusal,
        },
    },
    model::{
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
        let asked = driver_change == DriverChange::FromOperatorLater;
        let is_recorded = cluster.run != Fact::Known(None);
        let refused = match driver_change {
            _ if asked && run.kind().changes_membership() => {
                Some("--cr-only applies to rolling upgrades only")
            }
            DriverChange::ToOperator => hand_over::find_obstacle(&run, cluster)
                .or_else(|| hand_over::find_obstacle_in_pods(&run, beginning.observed)),
            _ if asked && !run.cr_only => Some(
                "this upgrade has already written to the StatefulSets; --cr-only applies only to \
                 the operator's own upgrade",
            ),
            _ if run.cr_only && !is_under_way(&run, cluster) => {
                cr_only::find_obstacle(cluster, beginning.observed)
            }
            _ => None,
        };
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
        None if is_locked_by_baoctl(cluster) => Err(blue_green_run::no_unfinished_run(cluster)),
        None => Ok(RunChoice::nothing_to_resume()),
    }
}

fn is_locked_by_baoctl(cluster: &Cluster) -> bool {
    let lock = cluster.lock();
    lock.is_some_and(OperationLock::is_baoctl)
}
