//! Selects the steps of a run.

use std::collections::BTreeSet;

use crate::{
    decide::{
        Decision, chart,
        operator::{
            on_delete, partition,
            partition::{blue_green, published_progress, rollout_hold, safe_to_unpause},
            shown_phase, template,
        },
        world::World,
    },
    model::{
        cluster::Cluster,
        kubernetes::workload::{Pod, Workload},
        names::{PodName, Pool},
        observation::Observation,
        operator::status::UpgradingReason,
        run::{action::Action, record::RunRecord, run_kind::RunKind},
    },
};

pub(crate) fn choose_next(world: &World<'_>, cluster: &Cluster) -> Decision {
    match world.run.kind() {
        RunKind::Chart(_) => chart::steps::choose_next(world, cluster),
        RunKind::Partition(_) => partition::steps::choose_next(world, cluster),
        RunKind::OnDelete(_) => on_delete::steps::choose_next(world, cluster),
    }
}

/// Returns `decision`, or a write that must first keep Kubernetes from replacing the `old` pods.
pub(crate) fn keep_hold(
    world: &World<'_>,
    set: &Workload,
    pool: Pool,
    old: &[&Pod],
    decision: Decision,
) -> Decision {
    match world.run.kind() {
        RunKind::Chart(_) | RunKind::OnDelete(_) => decision,
        RunKind::Partition(_) => rollout_hold::keep_hold(world, set, pool, old, decision),
    }
}

/// The write that stops a rollout that the run did not start.
pub(crate) fn stop_other_rollout(
    world: &World<'_>,
    set: &Workload,
    pool: Pool,
    old: &[&Pod],
) -> Option<Action> {
    match world.run.kind() {
        RunKind::Chart(_) | RunKind::OnDelete(_) => None,
        RunKind::Partition(_) => rollout_hold::stop_rollout(world, set, pool, old),
    }
}

/// The write without which the operator could replace pods once the run has stopped.
pub(crate) fn hold_before_leaving(world: &World<'_>) -> Option<Action> {
    match world.run.kind() {
        RunKind::Chart(_) => None,
        RunKind::Partition(_) => safe_to_unpause::hold_before_leaving(world),
        RunKind::OnDelete(_) => template::pause_again(world),
    }
}

/// Whether a change of the template makes the run replace a pod again that it has upgraded.
pub(crate) fn replaces_pod_again(world: &World<'_>, set: &Workload) -> bool {
    match world.run.kind() {
        RunKind::Chart(_) | RunKind::OnDelete(_) => false,
        // A restart replaces its own pods in any case, and its plan shows their changes.
        RunKind::Partition(_) => {
            rollout_hold::list_outdated_again(world, set).any(|it| !world.run.restarts(&it.pod))
        }
    }
}

/// Whether the run is moving the clients to another StatefulSet, and so must not stop.
pub(crate) fn is_changing_over(run: &RunRecord, observed: &Observation) -> bool {
    match run.kind() {
        RunKind::Chart(_) | RunKind::OnDelete(_) => false,
        RunKind::Partition(_) => blue_green::is_changing_over(run, observed),
    }
}

/// Whether the resource has yet to show that this voter is done.
pub(crate) fn awaits_publication(world: &World<'_>, ordinal: u32) -> bool {
    match world.run.kind() {
        RunKind::Chart(_) | RunKind::OnDelete(_) => false,
        RunKind::Partition(_) => published_progress::awaits_publication(world, ordinal),
    }
}

/// The message with which the resource should show the run, if it does not yet.
pub(crate) fn find_missing_phase(world: &World<'_>, reason: UpgradingReason) -> Option<String> {
    match world.run.kind() {
        RunKind::Chart(_) => None,
        RunKind::Partition(_) | RunKind::OnDelete(_) => shown_phase::find_missing(world, reason),
    }
}

/// Whether `decision` can wait until the resource shows the run.
pub(crate) fn may_show_phase_first(decision: &Decision, world: &World<'_>) -> bool {
    match world.run.kind() {
        RunKind::Chart(_) => false,
        RunKind::Partition(_) | RunKind::OnDelete(_) => shown_phase::may_precede(decision, world),
    }
}

/// The write that a stopping run still owes for the pods that are `done`.
pub(crate) fn publish_last_progress(world: &World<'_>, done: &BTreeSet<PodName>) -> Option<Action> {
    match world.run.kind() {
        RunKind::Chart(_) | RunKind::OnDelete(_) => None,
        RunKind::Partition(_) => published_progress::publish_last_progress(world, done),
    }
}
