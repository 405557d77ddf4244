//! The last steps of a run, once every pod has passed its gates: the operator's record, and the end of the pause.

use super::publication::{bypasses_operator, delegate, describe_error, is_missing, request_retry};
use crate::{
    decide::{
        Decision,
        facts::{target_reached::is_idle_on, versions::is},
        operator::{acceptance::PATIENCE, template::pools},
        world::World,
    },
    model::{
        cluster::Cluster,
        observation::Observation,
        operation_lock::OperationLock,
        operator::status::upgrade_status,
        run::{
            action::{Action, OperatorTask},
            blocker::Blocker,
            record::RunRecord,
        },
    },
};

pub(super) fn next(world: &World<'_>, cluster: &Cluster) -> Decision {
    let run = world.run;
    let is_paused = cluster.is_paused();
    let mut sets = pools(world.observed);
    if is_paused
        && let Some((pool, _)) =
            sets.find(|(_, it)| it.maintenance_ours || it.partition() > Some(0))
    {
        return Decision::Act(Action::Unhold { pool });
    }
    if is_idle_on(cluster, &run.target.version.to_string()) {
        // An operator that stays paused, or does not run, would keep showing the run.
        let is_shown = cluster
            .operator()
            .is_some_and(|it| it.status.phase.as_deref() == Some("Upgrading"));
        let stays = is_paused || run.paused_before == Some(true);
        return Decision::Act(if is_shown && stays && !world.history.completed {
            Action::Complete
        } else {
            Action::Relinquish
        });
    }
    if is_paused {
        return if cluster.has_acknowledged_pause() && can_operator_complete(run, world.observed) {
            delegate(world, cluster, OperatorTask::CompleteUpgrade)
        } else {
            Decision::Act(Action::Complete)
        };
    }
    request_retry(run, cluster).unwrap_or_else(|| {
        let blocker = Blocker::AwaitingOperator {
            error: describe_error(cluster),
        };
        // An operator that returns after its deadline would report a failure, and apply no other change.
        if world.history.waited(&blocker, world.now) >= PATIENCE {
            Decision::Act(Action::Complete)
        } else {
            Decision::wait(blocker)
        }
    })
}

/// Whether the operator's record is that of this target, and of the template that the voters have.
pub(super) fn can_operator_complete(run: &RunRecord, observed: &Observation) -> bool {
    let Some((cluster, voters)) = observed.cluster.known().zip(observed.voters.known()) else {
        return false;
    };
    let version = &run.target.version;
    let is_its_own = match upgrade_status(cluster) {
        Some(upgrade) => {
            is(&upgrade.target_version, version)
                && voters.rendered.as_ref().is_some_and(|it| it.is_for_upgrade)
        }
        None => cluster
            .current_version
            .as_ref()
            .is_some_and(|it| is(it, version)),
    };
    is_its_own && !cluster.lock().is_some_and(OperationLock::is_baoctl)
}

/// Whether the operator would publish what is missing, replace the other pods and complete its record.
pub(super) fn can_operator_continue(run: &RunRecord, observed: &Observation) -> bool {
    if is_missing(run, observed) {
        !bypasses_operator(run, observed)
    } else {
        run.abandoned.is_none() && can_operator_complete(run, observed)
    }
}

/// The steps of `resume --hand-over`. The operator accepts a retry only after it has recorded the failure.
pub(super) fn hand_over(world: &World<'_>, cluster: &Cluster) -> Decision {
    let upgrade = upgrade_status(cluster);
    if upgrade.is_some_and(|it| it.failure_reason.is_none() && it.is_overdue(world.observed.at)) {
        return if cluster.is_paused() {
            delegate(world, cluster, OperatorTask::CompleteUpgrade)
        } else {
            Decision::wait(Blocker::AwaitingOperator { error: None })
        };
    }
    request_retry(world.run, cluster).unwrap_or(Decision::Act(Action::Relinquish))
}
