//! The checks and steps that the strategies share, which come before their own steps.

use crate::{
    decide::{
        Decision,
        operator::{
            operation_lock::{is_only_locked, lock_and_pause, wait_for_idle_operator},
            pinned_target::target_changed,
            rendering,
        },
        safety::irreversible,
        steps::{changed_record, cr_only, hung_step_down, no_old_leader},
        world::World,
    },
    model::{
        cluster::Cluster,
        fact::Fact,
        run::{
            action::Action,
            halt::{Halt, HaltReason},
            record::RunRecord,
        },
    },
};

/// Takes control of the cluster from the operator, then applies the [`guards`].
pub(super) fn take_control_and_guard(world: &World<'_>, cluster: &Cluster) -> Option<Decision> {
    if cluster.is_deleting() || cluster.uid != world.run.target.cluster_uid {
        return Some(Decision::Halt(Halt::new(
            HaltReason::ClusterGone,
            "the OpenBaoCluster is being deleted, or was replaced by another with the same name",
        )));
    }
    let changed = || target_changed(world, cluster).map(Decision::Halt);
    // Write nothing if the target changed while the command waited for confirmation.
    let is_new = !world.history.begun
        && cluster.run == Fact::Known(None)
        && !is_only_locked(world.run, cluster);
    cr_only::next(world, cluster)
        .or_else(|| is_new.then(changed).flatten())
        .or_else(|| changed_record::decided_by(world, cluster))
        .or_else(|| lock_and_pause(world, cluster))
        .or_else(changed)
        .or_else(|| wait_for_idle_operator(world, cluster))
        .or_else(|| guards(world, cluster))
}

/// The checks that precede each upgrade step. They record which version has led, stop a rollback if
/// the old version may be unable to lead, pause the operator again after it has rendered the
/// template, and evict a leader whose step-down hangs.
pub(super) fn guards(world: &World<'_>, cluster: &Cluster) -> Option<Decision> {
    record_new_facts(world)
        .or_else(|| no_old_leader::during_rollback(world))
        .or_else(|| irreversible::halt(world).map(Decision::Halt))
        .or_else(|| rendering::while_unpaused(world, cluster))
        .or_else(|| irreversible::unknown(world))
        .or_else(|| hung_step_down::next(world))
}

/// Immediately records two facts that a later run might be unable to observe: the target image
/// after any rewrite by an admission webhook or the operator, and the newest version that has led.
pub(super) fn record_new_facts(world: &World<'_>) -> Option<Decision> {
    let run = world.run;
    let stored = world.observed.cluster.known()?.run.known()?.as_ref();
    if stored.is_some_and(|stored| stored.target.admitted_image != run.target.admitted_image) {
        return Some(Decision::Act(Action::Record {
            record: Box::new(run.clone()),
        }));
    }
    let newest = irreversible::newest_leading(run, world.observed)?;
    if run
        .newest_active
        .as_ref()
        .is_none_or(|known| known < newest)
    {
        return Some(Decision::Act(Action::Record {
            record: Box::new(RunRecord {
                newest_active: Some(newest.clone()),
                ..run.clone()
            }),
        }));
    }
    None
}
