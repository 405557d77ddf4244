//! Takes and keeps control of the cluster: the operation lock, the run record, and a paused, idle
//! operator.

use super::{hand_over, rollout_hold, safe_to_unpause};
use crate::{
    decide::{
        Decision,
        facts::control::{record_removed, stored_run},
        operator::{control, idle::find_activity, pinned_target::describe_lock_holder},
        world::{World, is_at_rest},
    },
    model::{
        cluster::Cluster,
        kubernetes::workload::UpdateStrategy,
        names::Pool,
        operation_lock::OperationLock,
        run::{
            action::{Action, Hold},
            halt::{Halt, HaltReason},
            intent::DriverChange,
        },
    },
};

/// The next step to take the lock, write the record and pause the operator. Returns `None` once all
/// three are in place.
pub(crate) fn lock_and_pause(world: &World<'_>, cluster: &Cluster) -> Option<Decision> {
    let run = world.run;
    let stored = match stored_run(run, cluster) {
        Ok(stored) => stored,
        Err(halt) => return Some(Decision::Halt(halt)),
    };
    if world.history.begun
        && stored.is_none()
        && (is_at_rest(world, cluster) || hand_over::is_done(world, cluster))
    {
        return Some(Decision::Done);
    }
    if world.history.begun && stored.is_none() {
        // The record has disappeared, so halt, but first keep Kubernetes from replacing the
        // outdated pods. Use only a partition for that, not `OnDelete`. If the whole OpenBaoCluster
        // was overwritten, `spec.paused` is gone too, and the unpaused operator would undo
        // `OnDelete`.
        let lasts = |act: &Action| {
            matches!(
                act,
                Action::Hold {
                    hold: Hold::Partition(_),
                    ..
                }
            )
        };
        let hold = safe_to_unpause::hold_before_leaving(world).filter(lasts);
        return Some(match hold {
            Some(hold) => Decision::Act(hold),
            None => Decision::Halt(record_removed()),
        });
    }
    let paused = cluster.is_paused();
    // A running operator writes its lock back at each reconciliation, so pause it before taking that.
    let held = cluster.lock();
    let displaces_operator = held.is_some_and(OperationLock::is_for_backup)
        || world.driver_change.takes_over() && cluster.is_locked_for_upgrade();
    let pauses_first = displaces_operator && !paused && !world.history.begun;
    if let Some(decision) = lock(world, cluster)
        && !pauses_first
    {
        return Some(decision);
    }
    if world.history.begun {
        return handle_unpause(world, paused);
    }
    control::begin(run, cluster)
}

/// Handles an operator that another user or controller unpaused during the run. Keeps Kubernetes
/// from replacing the old pods, pauses the operator again, and halts so that the user can decide
/// whether baoctl or the operator continues.
fn handle_unpause(world: &World<'_>, paused: bool) -> Option<Decision> {
    let unpaused = world.history.unpaused.as_ref()?;
    if let Some(hold) = safe_to_unpause::hold_before_leaving(world) {
        return Some(Decision::Act(hold));
    }

    let set = world.observed.workload(Pool::Voters);
    let holds = match set.map(|set| set.strategy) {
        Some(UpdateStrategy::RollingUpdate { partition, .. }) if partition > 0 => {
            format!(
                ", and partition {partition} prevents pods with lower ordinals from being replaced"
            )
        }
        _ => String::new(),
    };
    Some(control::pause_and_halt(world.run, paused, unpaused, &holds))
}

fn lock(world: &World<'_>, cluster: &Cluster) -> Option<Decision> {
    let holder = world.run.holder();
    match cluster.lock() {
        Some(lock) if lock.holder == holder => None,
        Some(lock) => {
            // A lock that another baoctl process holds is safe to take. Only the holder of the
            // Lease may run, and that is this process, so the other one has stopped.
            let takes_over = lock.is_for_backup()
                || world.driver_change.takes_over() && lock.may_be_taken_over();
            let may = takes_over || lock.is_baoctl();
            // Take the lock again if a reconciliation that began before the
            // pause has restored the operator's lock.
            let is_written_back =
                takes_over && lock.is_operators() && !world.history.operator_quiet;
            if may && !world.history.begun || is_written_back {
                return Some(Decision::Act(Action::TakeLock {
                    displaced: Some(lock.holder.clone()),
                }));
            }
            Some(Decision::Halt(Halt::new(
                HaltReason::LockLost,
                describe_lock_holder(lock, world.run, cluster),
            )))
        }
        None if world.history.begun
            && (world.driver_change == DriverChange::ToOperator || is_at_rest(world, cluster)) =>
        {
            None
        }
        None => Some(Decision::Act(Action::TakeLock { displaced: None })),
    }
}

/// Waits until the paused operator has stopped working. Returns `None` once it has no active Job,
/// and the OpenBaoCluster and StatefulSets have been unchanged for long enough. That time is longer
/// if the operator has not acknowledged the pause.
pub(crate) fn wait_for_idle_operator(world: &World<'_>, cluster: &Cluster) -> Option<Decision> {
    if world.history.operator_quiet {
        return None;
    }
    // If the operator was unpaused while baoctl was not running, it may have started a rollout.
    // Kubernetes continues that rollout even after the operator stops.
    if let Some(hold) = rollout_hold::stop_any_rollout(world) {
        return Some(Decision::Act(hold));
    }
    if let Some(blocker) = find_activity(world, cluster) {
        return Some(Decision::wait(blocker));
    }
    None
}
