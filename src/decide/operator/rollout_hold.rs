//! Which hold fits the pods that are still old.
//!
//! Two things may undo a hold. An operator that somebody un-pauses turns
//! `OnDelete` into `RollingUpdate` without a partition within 2 s, and
//! Kubernetes then replaces every old pod, an old leader included, without a
//! step-down; a partition it leaves alone, for it does not own that field
//! (`docs/facts/operator.md` P20). And a pod that is lost below a partition
//! comes back on the old revision, which past a one-way door cannot lead.
//!
//! So the partition holds for as long as an old node leads, but for the moments
//! in which a pod below it is away and must come back new. Once a new node
//! leads beyond the door, `OnDelete` holds where a new pod would come back old:
//! whatever an operator then replaces is no leader.
//!
//! Tried on paper and left: `minReadySeconds` as a brake, which the operator
//! does not own either. `OrderedReady` makes no pod before all below it are
//! available, so a brake that outlives its run would keep a lost pod from
//! coming back.

use crate::{
    decide::{
        Decision,
        facts::{leadership, versions::is_one_way},
        world::World,
    },
    model::{
        action::{Action, Hold},
        blocker::Blocker,
        names::Pool,
        node::NodeView,
        run_kind::TargetSource,
        workload::{Pod, UpdateStrategy, Workload},
    },
};

/// The hold for a pool in which these pods are old; `None` without any.
#[must_use]
pub fn fitting(world: &World<'_>, workload: &Workload, kind: Pool, old: &[&Pod]) -> Option<Hold> {
    let partition = old.iter().map(|pod| pod.ordinal).max()? + 1;
    let is_new = |pod: &Pod| !old.iter().any(|old| old.ordinal == pod.ordinal);
    let would_come_back_old = workload
        .pods
        .iter()
        .any(|pod| pod.ordinal < partition && (is_new(pod) || was_new(world, workload, pod)));
    Some(
        if kind == Pool::Voters && would_come_back_old && is_past_point_of_no_return(world) {
            Hold::OnDelete
        } else {
            Hold::Partition(partition)
        },
    )
}

/// Pods that run the target and that the template would replace again: somebody has
/// changed it since they were made, as a reloader does, or `kubectl rollout restart`.
pub fn old_again<'a>(world: &World<'a>, workload: &'a Workload) -> impl Iterator<Item = &'a Pod> {
    workload
        .pods
        .iter()
        .filter(|pod| was_new(world, workload, pod))
        .filter(|pod| !world.history.released.contains_key(&pod.pod.uid))
}

/// Whether a StatefulSet has `OnDelete` at rest: the plain chart's, and the voters' under
/// blue/green. There it is no hold, and none is needed.
pub(crate) fn is_on_delete_at_rest(world: &World<'_>, kind: Pool) -> bool {
    let cluster = world.observed.cluster.known();
    let coloured = cluster.is_some_and(|cluster| cluster.spec.blue_green);
    !world.run.kind().replaces_operator()
        || (world.run.is_restart() && kind == Pool::Voters && coloured)
}

fn was_new(world: &World<'_>, workload: &Workload, pod: &Pod) -> bool {
    if world.run.kind().target_source() != TargetSource::Spec {
        // That it was changed, and not when, is why the run is there.
        return false;
    }
    let target = &world.run.target;
    let version = || {
        world
            .observed
            .node(&pod.pod.name)
            .and_then(NodeView::version)
    };
    pod.revision != workload.update_revision
        && workload.is_observed()
        && pod.image == workload.image
        && target.is_image(workload.image.as_deref())
        && version() == Some(&target.version)
}

/// No node of the version the run came from can lead any more, by what was
/// recorded; while one does all the same, the record is of a step-down that is
/// still to be sent.
fn is_past_point_of_no_return(world: &World<'_>) -> bool {
    let run = world.run;
    let target = &run.target.version;
    let old_leads = leadership::leader(world.observed)
        .ok()
        .and_then(|leader| leader.node.version())
        .is_some_and(|version| version < target);
    is_one_way(&run.from, target)
        && run
            .newest_active
            .as_ref()
            .is_some_and(|newest| newest >= target)
        && !old_leads
}

/// The decision, or the change of the hold that has to come before it.
#[must_use]
pub(crate) fn held(
    world: &World<'_>,
    workload: &Workload,
    kind: Pool,
    old: &[&Pod],
    decision: Decision,
) -> Decision {
    if is_on_delete_at_rest(world, kind) {
        return decision;
    }
    // A refused eviction is tried again in seconds, one that waits for an entry
    // comes with it, and a question is asked in this same pass.
    let evicts = match &decision {
        Decision::Act(Action::Release { by, .. }) => by.is_direct(),
        Decision::Wait { blockers } => blockers.iter().all(|blocker| {
            matches!(
                blocker,
                Blocker::EvictionRefused { .. }
                    | Blocker::NotCaughtUp { readings: 2, .. }
                    | Blocker::NotAsked { .. }
            )
        }),
        Decision::Act(_) | Decision::Reached(_) | Decision::Done | Decision::Halt(_) => false,
    };
    // Kubernetes would replace each of them as soon as the one before is Ready, caught
    // up or not, the leader without a step-down: 14 s without a leader, rehearsed.
    let past = |partition| {
        let mut pods = old_again(world, workload);
        pods.any(|pod| pod.ordinal >= partition && !pod.terminating)
    };
    match (workload.strategy, fitting(world, workload, kind, old)) {
        (UpdateStrategy::RollingUpdate { partition, .. }, Some(_)) if past(partition) => {
            Decision::Act(Action::Hold {
                pool: kind,
                hold: Hold::OnDelete,
            })
        }
        (UpdateStrategy::OnDelete, Some(hold @ Hold::Partition(_)))
            if !evicts && !is_anyone_away(world, workload) =>
        {
            Decision::Act(Action::Hold { pool: kind, hold })
        }
        (UpdateStrategy::RollingUpdate { .. }, Some(hold @ Hold::OnDelete)) => {
            Decision::Act(Action::Hold { pool: kind, hold })
        }
        _ => decision,
    }
}

/// The hold against a rollout that is not this run's: an old pod that it has not let go stands
/// past the partition, and Kubernetes takes it as soon as the one before is Ready, caught up
/// or not, a leader without a step-down.
pub(crate) fn against_a_rollout(
    world: &World<'_>,
    workload: &Workload,
    kind: Pool,
    old: &[&Pod],
) -> Option<Action> {
    let UpdateStrategy::RollingUpdate { partition, .. } = workload.strategy else {
        return None;
    };
    let mut next = old.iter().filter(|pod| {
        pod.ordinal >= partition
            && pod.revision != workload.update_revision
            && !world.history.released.contains_key(&pod.pod.uid)
    });
    next.next().filter(|_| !is_on_delete_at_rest(world, kind))?;
    let hold = fitting(world, workload, kind, old)?;
    Some(Action::Hold { pool: kind, hold })
}

/// The same for each pool, before the pods have their turn.
pub(crate) fn against_rollouts(world: &World<'_>) -> Option<Action> {
    [Pool::ReadReplicas, Pool::Voters]
        .into_iter()
        .find_map(|kind| {
            let workload = world.observed.workload(kind)?;
            let old: Vec<&Pod> = workload
                .pods
                .iter()
                .filter(|pod| !pod.terminating && pod.revision != workload.update_revision)
                .collect();
            against_a_rollout(world, workload, kind, &old)
        })
}

/// A pod that was let go is still to come back.
fn is_anyone_away(world: &World<'_>, workload: &Workload) -> bool {
    (0..workload.replicas).any(|ordinal| {
        workload
            .pod(ordinal)
            .is_none_or(|pod| pod.terminating || world.history.released.contains_key(&pod.pod.uid))
    })
}

/// Pods that the next template, or the present one, would replace.
pub(crate) fn not_on_target<'a>(world: &World<'_>, workload: &'a Workload) -> Vec<&'a Pod> {
    workload
        .pods
        .iter()
        .filter(|pod| {
            pod.revision != workload.update_revision
                || !world.run.target.is_image(workload.image.as_deref())
        })
        .collect()
}
