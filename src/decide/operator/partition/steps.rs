//! The steps of a run: it takes control from the operator, replaces the pods, and returns control.

use super::{
    at_rest::{complete, release_hold},
    blue_green, hand_over,
    published_progress::{publish, publish_meanwhile},
    rendering,
};
use crate::{
    decide::{
        Decision,
        facts::{
            control::is_only_locked,
            target_reached::{asks_for_target, is_completed},
        },
        operator::{
            control, declaration,
            partition::{
                cr_only,
                operation_lock::{lock_and_pause, wait_for_idle_operator},
            },
            pinned_target::halt_if_changed,
        },
        safety::irreversible,
        steps::{
            changed_record, first_leader::lead_first, no_old_leader, preparing::snapshot,
            statefulset_step,
        },
        strategy::common,
        world::{World, is_at_rest},
    },
    model::{
        cluster::Cluster,
        fact::Fact,
        names::Pool,
        run::{
            action::Action,
            intent::{DriverChange, Order},
        },
    },
};

pub(crate) fn choose_next(world: &World<'_>, cluster: &Cluster) -> Decision {
    take_control_and_guard(world, cluster).unwrap_or_else(|| match &world.run.blue_green {
        Some(run) => blue_green::next(world, cluster, run),
        None => continue_rolling(world, cluster),
    })
}

/// The next step of a rolling upgrade, rollback or restart, once the operator is paused.
fn continue_rolling(world: &World<'_>, cluster: &Cluster) -> Decision {
    if let Some(decision) = prepare(world, cluster) {
        return decision;
    }
    if world.driver_change == DriverChange::ToOperator {
        return rendering::start(world, cluster).unwrap_or_else(|| hand_over::next(world, cluster));
    }
    if let Some(decision) = no_old_leader::next(world) {
        return decision;
    }
    if !rendering::has_image(world.run, world.observed)
        && let Some(decision) = rendering::start(world, cluster)
    {
        return decision;
    }
    if let Some(decision) = statefulset_step::first(world) {
        return publish_meanwhile(world, cluster, decision);
    }
    // If an earlier baoctl release started the run and set the image itself, the operator may still
    // have to render the template, which causes a second rollout.
    if !is_completed(world.run, cluster)
        && let Some(decision) = rendering::start(world, cluster)
    {
        return decision;
    }
    publish(world, cluster).unwrap_or_else(|| finish(world, cluster))
}

/// Finishes the run once a single observation shows every pod healthy and on the target (S8):
/// restores the update strategy, writes the final status, and returns control to the operator.
fn finish(world: &World<'_>, cluster: &Cluster) -> Decision {
    for kind in [Pool::ReadReplicas, Pool::Voters] {
        if let Some(decision) = release_hold(world, kind) {
            return decision;
        }
    }
    if is_at_rest(world, cluster) {
        return Decision::Act(Action::Relinquish);
    }
    complete(world)
}

/// The next preparatory step: take the snapshot, move leadership to ordinal 0 for reverse-ordinal
/// order, write the target to the spec, and write `status.upgrade`. Returns `None` once all are
/// done.
fn prepare(world: &World<'_>, cluster: &Cluster) -> Option<Decision> {
    let run = world.run;
    if run.is_restart() {
        // A restart does not change the spec.
        return snapshot(world);
    }
    // Also check the template. If only the image changes and the spec already has the new one, the
    // spec and the status look finished although the template still has the old image.
    let voters = world.observed.voters.known();
    let is_pending = voters.is_some_and(|voters| !run.target.is_image(voters.image.as_deref()));
    if is_completed(run, cluster) && !is_pending {
        return if run.took_over { snapshot(world) } else { None };
    }
    if let Some(decision) = snapshot(world) {
        return Some(decision);
    }
    let declared = asks_for_target(run, cluster);
    if (!declared || is_pending && world.history.published.is_none())
        && run.order == Order::ReverseOrdinal
        && !irreversible::needs_new_leader(run, world.observed)
        && let Some(decision) = lead_first(world)
    {
        return Some(decision);
    }
    if !declared {
        if let Some(decision) = statefulset_step::hold(world) {
            return Some(decision);
        }
        return Some(Decision::Act(declaration::next_write(run, cluster)));
    }
    // Publish the run in the OpenBaoCluster's status before any pod is changed.
    if world.history.published.is_none() {
        return publish(world, cluster);
    }
    None
}

/// Takes control of the cluster from the operator, then applies the [`common::guard`] checks.
pub(crate) fn take_control_and_guard(world: &World<'_>, cluster: &Cluster) -> Option<Decision> {
    if let Some(halt) = control::halt_if_gone(world.run, cluster) {
        return Some(halt);
    }
    let changed = || halt_if_changed(world, cluster).map(Decision::Halt);
    // Write nothing if the target changed while the command waited for confirmation.
    let is_new = !world.history.begun
        && cluster.run == Fact::Known(None)
        && !is_only_locked(world.run, cluster);
    cr_only::next(world, cluster)
        .or_else(|| is_new.then(changed).flatten())
        .or_else(|| changed_record::stop_if_changed(world, cluster))
        .or_else(|| lock_and_pause(world, cluster))
        .or_else(changed)
        .or_else(|| wait_for_idle_operator(world, cluster))
        .or_else(|| common::guard(world, || rendering::await_template(world, cluster)))
}
