//! Whether the cluster is this run's to drive: lock, record, pause and a quiet operator.

use super::{
    at_rest::is_at_rest, hand_over, pinned_target::version_changed, rollout_hold, safe_to_unpause,
};
use crate::{
    decide::{
        Decision,
        facts::limits::{STILL_ACKNOWLEDGED, STILL_UNACKNOWLEDGED},
        observed::operator_idle::acknowledged,
        safety::gates,
        world::World,
    },
    model::{
        action::{Action, Hold},
        blocker::Blocker,
        cluster::{Cluster, OperationLock},
        fact::Fact,
        halt::{Halt, HaltReason},
        intent::DriverChange,
        names::Pool,
        record::RunRecord,
        workload::UpdateStrategy,
    },
};

/// Lock, record and pause. `None` when all three are ours.
pub(crate) fn own(world: &World<'_>, cluster: &Cluster) -> Option<Decision> {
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
        // Whoever replaces the whole resource removes `spec.paused` with it. An operator that
        // is at work again undoes `OnDelete`, and leaves a partition alone.
        let lasts = |act: &Action| {
            matches!(
                act,
                Action::Hold {
                    hold: Hold::Partition(_),
                    ..
                }
            )
        };
        let hold = safe_to_unpause::before_leaving(world).filter(lasts);
        return Some(match hold {
            Some(hold) => Decision::Act(hold),
            None => Decision::Halt(record_removed()),
        });
    }
    if let Some(decision) = lock(world, cluster) {
        return Some(decision);
    }
    let paused = cluster.spec.paused == Some(true);
    if world.history.begun {
        return unpaused(world, paused);
    }
    let asked_to_pause = cluster.pause_requested.is_some();
    if !paused || asked_to_pause || stored != Some(run) {
        return Some(Decision::Act(Action::Begin {
            record: Box::new(RunRecord {
                paused_before: paused_before(cluster),
                ..run.clone()
            }),
        }));
    }
    None
}

/// What `spec.paused` was before baoctl set it.
pub(crate) fn paused_before(cluster: &Cluster) -> Option<bool> {
    match (&cluster.run, &cluster.pause_requested) {
        (Fact::Known(Some(stored)), _) => stored.paused_before,
        (_, Some(request)) => request.paused_before,
        (_, None) => cluster.spec.paused,
    }
}

/// The run record as it is stored, where it is not another run's.
pub(crate) fn stored_run<'a>(
    run: &RunRecord,
    cluster: &'a Cluster,
) -> Result<Option<&'a RunRecord>, Halt> {
    match &cluster.run {
        Fact::Known(Some(other)) if other.id != run.id => Err(Halt::new(
            HaltReason::LockLost,
            format!(
                "run {} by {} has taken over the cluster",
                other.id, other.user
            ),
        )),
        Fact::Known(stored) => Ok(stored.as_ref()),
        Fact::Unknown(why) => Err(Halt::new(
            HaltReason::RecordLost,
            format!("cannot read the run record: {why}"),
        )),
    }
}

/// Of a run that had recorded itself.
pub(crate) fn record_removed() -> Halt {
    Halt::new(
        HaltReason::RecordLost,
        format!(
            "another user or controller removed the annotation {}",
            RunRecord::ANNOTATION
        ),
    )
}

/// Somebody un-paused the operator: pods are held with the partition, which its
/// controllers leave alone, before it is paused again; then a person has to say
/// who drives.
fn unpaused(world: &World<'_>, paused: bool) -> Option<Decision> {
    let unpaused = world.history.unpaused.as_ref()?;
    if let Some(hold) = safe_to_unpause::before_leaving(world) {
        return Some(Decision::Act(hold));
    }
    if !paused {
        return Some(Decision::Act(Action::Begin {
            record: Box::new(world.run.clone()),
        }));
    }
    let who = unpaused
        .by
        .as_deref()
        .unwrap_or("another user or controller");
    let set = world.observed.workload(Pool::Voters);
    let holds = match set.map(|set| set.strategy) {
        Some(UpdateStrategy::RollingUpdate { partition, .. }) if partition > 0 => {
            format!(
                ", and partition {partition} prevents pods with lower ordinals from being \
                 replaced"
            )
        }
        _ => String::new(),
    };
    Some(Decision::Halt(Halt::new(
        HaltReason::Unpaused,
        format!("{who} unpaused the operator during the run; baoctl paused it again{holds}"),
    )))
}

fn lock(world: &World<'_>, cluster: &Cluster) -> Option<Decision> {
    let holder = world.run.holder();
    match &cluster.status.operation_lock {
        Some(lock) if lock.holder == holder => None,
        Some(lock) => {
            // The lease is ours, so a baoctl holder is a run that is dead.
            let takes_over = world.driver_change.takes_over() && lock.may_be_taken_over();
            let may = takes_over || lock.is_baoctl();
            // A pass that the operator began before the pause can write its lock back.
            let is_written_back =
                takes_over && lock.is_operators() && !world.history.operator_quiet;
            if may && !world.history.begun || is_written_back {
                return Some(Decision::Act(Action::TakeLock {
                    displaced: Some(lock.holder.clone()),
                }));
            }
            Some(Decision::Halt(Halt::new(
                HaltReason::LockLost,
                lock_held(lock, world.run, cluster),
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

/// Who has the lock, and what for, where that is to be seen.
#[must_use]
pub fn lock_held(lock: &OperationLock, run: &RunRecord, cluster: &Cluster) -> String {
    let held = format!(
        "the operation lock ({}) is held by {}",
        lock.operation, lock.holder
    );
    if lock.is_baoctl() {
        return held;
    }
    let why = version_changed(run, cluster).map_or_else(String::new, |why| format!(": {why}"));
    format!("{held}, so the operator is running its own operation{why}")
}

/// Whether the run is under way on the resource as it is: its record, its lock,
/// the pause. A process that resumes one need not write any of them again.
#[must_use]
pub fn is_under_way(run: &RunRecord, cluster: &Cluster) -> bool {
    cluster.pause_requested.is_none() && is_driven_by(run, cluster)
}

/// The same, whether somebody asks the run to stop or not.
#[must_use]
pub fn is_driven_by(run: &RunRecord, cluster: &Cluster) -> bool {
    !run.is_unpaused(cluster) && is_held_by(run, cluster)
}

/// The same, whether the operator keeps off or not: the record and the lock are the run's.
#[must_use]
pub fn is_held_by(run: &RunRecord, cluster: &Cluster) -> bool {
    (!run.kind().replaces_operator() || is_locked_by(run, cluster))
        && matches!(&cluster.run, Fact::Known(Some(stored)) if stored == run)
}

/// The run has the lock, and does not stand on the resource yet: whoever stopped it here
/// would leave a lock that no `resume` knows of.
#[must_use]
pub fn is_only_locked(run: &RunRecord, cluster: &Cluster) -> bool {
    is_locked_by(run, cluster) && cluster.run == Fact::Known(None)
}

fn is_locked_by(run: &RunRecord, cluster: &Cluster) -> bool {
    let lock = cluster.status.operation_lock.as_ref();
    lock.is_some_and(|lock| lock.holder == run.holder())
}

/// The operator has stopped: it said so or left no trace for a pass length.
pub(crate) fn quiet(world: &World<'_>, cluster: &Cluster) -> Option<Decision> {
    if world.history.operator_quiet {
        return None;
    }
    // Un-paused while nobody drove, it may have let Kubernetes take the old pods, which goes
    // on however still it is itself.
    if let Some(hold) = rollout_hold::against_rollouts(world) {
        return Some(Decision::Act(hold));
    }
    if let Some(blocker) = unquiet(world, cluster) {
        return Some(Decision::wait(blocker));
    }
    None
}

/// Why the operator does not count as stopped yet.
#[must_use]
pub fn unquiet(world: &World<'_>, cluster: &Cluster) -> Option<Blocker> {
    match &world.observed.active_jobs {
        Fact::Unknown(why) => {
            return Some(Blocker::Unseen {
                what: "the operator's Jobs".to_owned(),
                why: why.clone(),
            });
        }
        Fact::Known(jobs) if !jobs.is_empty() => {
            return Some(Blocker::JobsRunning { jobs: jobs.clone() });
        }
        Fact::Known(_) => {}
    }
    let needed = if acknowledged(cluster) {
        STILL_ACKNOWLEDGED
    } else {
        STILL_UNACKNOWLEDGED
    };
    let still = world.history.still_for(world.now);
    (still < needed).then(|| {
        if acknowledged(cluster) {
            Blocker::NotStill {
                still_ms: gates::millis(still),
                needed_ms: gates::millis(needed),
            }
        } else {
            Blocker::OperatorNotPaused
        }
    })
}
