//! Keeps `Upgrading` in the phase and the conditions while a run holds the operation lock (S20).
//!
//! Even a paused operator writes back the status that it has read, which undoes a write that lands
//! in between (`docs/facts/operator.md` P19).

use std::collections::BTreeSet;

use super::published_progress;
use crate::{
    decide::{Decision, facts::control::is_driven_by, world::World},
    model::{
        cluster::Cluster,
        names::PodName,
        operator::status::{UpgradingReason, upgrade_status},
        run::{action::Action, blocker::Blocker, intent::DriverChange},
    },
};

/// The cluster, if its status is this run's to write. A failure in `status.upgrade` stays until the
/// run publishes its progress, because it also holds the operator back.
fn find_writable_cluster<'a>(world: &World<'a>) -> Option<&'a Cluster> {
    let cluster = world.observed.cluster.known()?;
    let upgrade = upgrade_status(cluster);
    (world.driver_change != DriverChange::ToOperator
        && !world.history.completed
        && is_driven_by(world.run, cluster)
        && upgrade.is_none_or(|it| it.failure_reason.is_none()))
    .then_some(cluster)
}

/// The message of the `Upgrading` condition, if the status does not show it with this reason.
pub(crate) fn find_missing(world: &World<'_>, reason: UpgradingReason) -> Option<String> {
    let status = &find_writable_cluster(world)?.operator()?.status;
    let run = world.run;
    let from = run.leaves();
    let to = &run.target.version;
    let message = match &status.upgrade {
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
        Decision::Wait { .. } => !published_progress::is_urgent(decision, world),
        Decision::Halt(_) | Decision::Reached(_) | Decision::Done => false,
    }
}

/// The write that a stopping run still owes for the pods that are `done`.
pub(crate) fn publish_last_progress(world: &World<'_>, done: &BTreeSet<PodName>) -> Option<Action> {
    world.history.published.as_ref()?;
    let cluster = find_writable_cluster(world)?;
    let stored = &upgrade_status(cluster)?.completed_pods;
    let voters = world.observed.voters.known()?;
    let added = voters
        .pods
        .iter()
        .rev()
        .filter(|it| done.contains(&it.pod.name) && !stored.contains(&it.ordinal));
    let completed_pods: Vec<u32> = stored
        .iter()
        .copied()
        .chain(added.map(|it| it.ordinal))
        .collect();
    let pending = (0..voters.replicas).rfind(|it| !completed_pods.contains(it));
    (completed_pods != *stored).then(|| Action::Publish {
        current_partition: pending.map_or(0, |it| it + 1),
        completed_pods,
    })
}
