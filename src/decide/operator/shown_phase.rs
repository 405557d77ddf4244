//! Keeps `Upgrading` in the phase and the conditions while a run has the operator paused (S20).
//!
//! Even a paused operator writes back the status that it has read, which undoes a write that lands
//! in between (`docs/facts/operator.md` P19).

use crate::{
    decide::{
        Decision,
        facts::{control::is_driven_by, limits::RECHECK_ENTRY},
        safety::gates,
        waiting::requeue,
        world::World,
    },
    model::{
        cluster::Cluster,
        kubernetes::workload::Pod,
        operator::status::{UpgradingReason, upgrade_status},
        run::{action::Action, blocker::Blocker, intent::DriverChange},
    },
};

/// The cluster, if its status is this run's to write. A failure in `status.upgrade` stays until the
/// run publishes its progress, because it also holds the operator back.
pub(crate) fn find_writable_cluster<'a>(world: &World<'a>) -> Option<&'a Cluster> {
    let cluster = world.observed.cluster.known()?;
    let upgrade = upgrade_status(cluster);
    (world.driver_change != DriverChange::ToOperator
        && !world.history.completed
        && is_driven_by(world.run, cluster)
        && (!world.run.kind().holds_lock() || upgrade.is_none_or(|it| it.failure_reason.is_none())))
    .then_some(cluster)
}

/// The message of the `Upgrading` condition, if the status does not show it with this reason.
pub(crate) fn find_missing(world: &World<'_>, reason: UpgradingReason) -> Option<String> {
    let status = &find_writable_cluster(world)?.operator()?.status;
    let run = world.run;
    let from = run.leaves();
    let to = &run.target.version;
    let message = match &status.upgrade {
        _ if !run.kind().holds_lock() => describe_progress(world)?,
        Some(it) => format!(
            "Rolling upgrade from {} to {} (partition={})",
            it.from_version, it.target_version, it.current_partition
        ),
        None if run.is_restart() => format!("Rolling restart on {to}"),
        None if run.kind().changes_membership() => {
            format!("Blue/green upgrade from {from} to {to}")
        }
        None => format!("Rolling upgrade from {from} to {to}"),
    };
    let is_shown = status.phase.as_deref() == Some("Upgrading")
        && status.condition("Upgrading").is_some_and(|it| {
            it.status == "True" && it.reason == reason.as_str() && it.message == message
        });
    (!is_shown).then_some(message)
}

/// Whether `decision` can wait for a write that only informs users.
pub(crate) fn may_precede(decision: &Decision, world: &World<'_>) -> bool {
    match decision {
        Decision::Act(action) => matches!(action, Action::TakeSnapshot { .. }),
        // The final status follows this wait.
        Decision::Wait { blockers } if matches!(blockers[..], [Blocker::NotStill { .. }]) => {
            !world.history.operator_quiet
        }
        Decision::Wait { .. } => !is_urgent(decision, world),
        Decision::Halt(_) | Decision::Reached(_) | Decision::Done => false,
    }
}

/// Whether a write would delay the replacement of a pod, or prolong the time without a leader.
pub(crate) fn is_urgent(decision: &Decision, world: &World<'_>) -> bool {
    match decision {
        Decision::Act(_) => true,
        Decision::Wait { blockers } => {
            world.history.pending_step_down().is_some()
                || blockers
                    .iter()
                    .any(|blocker| passes_at_once(blocker, world))
        }
        Decision::Halt(_) | Decision::Reached(_) | Decision::Done => false,
    }
}

/// Whether a blocker is likely to be gone by the next observation.
fn passes_at_once(blocker: &Blocker, world: &World<'_>) -> bool {
    match blocker {
        Blocker::NotObserved { .. } | Blocker::NotAsked { .. } => true,
        // The budget's controller counts a newly Ready pod within tens of milliseconds.
        Blocker::BudgetExhausted => world.history.waited(blocker, world.now) < requeue::SOON,
        Blocker::NotCaughtUp { .. } => requeue::after_one(blocker, world) <= RECHECK_ENTRY,
        _ => false,
    }
}

/// The message of a run that leaves `status.upgrade` to the operator, which does not update it during the pause.
fn describe_progress(world: &World<'_>) -> Option<String> {
    let run = world.run;
    let voters = world.observed.voters.known()?;
    let is_done = |it: &&Pod| it.ready && !it.terminating && gates::is_new(it, voters, run);
    let progress = format!(
        "{} of {} voters done",
        voters.pods.iter().filter(is_done).count(),
        voters.replicas
    );
    let to = &run.target.version;
    Some(if run.is_restart() {
        format!("Rolling restart on {to} ({progress})")
    } else {
        format!("Rolling upgrade from {} to {to} ({progress})", run.leaves())
    })
}
