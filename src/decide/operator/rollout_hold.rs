//! Chooses the *hold*: the update strategy that keeps Kubernetes from replacing the old pods. It is
//! either a partition or `OnDelete`. baoctl *releases* a pod by evicting it or by lowering the
//! partition.
//!
//! Each has a weakness. If the operator is unpaused, it turns `OnDelete` into `RollingUpdate`
//! without a partition within 2 s, and Kubernetes then replaces every old pod, including an old
//! leader, without a step-down. The operator keeps a partition, because it does not own that field
//! (`docs/facts/operator.md` P20). However, a pod that is lost below a partition is recreated on
//! the old revision, which cannot lead after the point of no return.
//!
//! baoctl therefore uses a partition while an old server leads, except while a pod below it is
//! being recreated on the new revision. After the point of no return (a new server has led in an
//! irreversible upgrade), it uses `OnDelete` if a new pod would otherwise be recreated as old. The
//! leader is then new, so an unpaused operator would not replace it.
//!
//! `minReadySeconds`, which the operator does not own either, is unsuitable as a hold.
//! `OrderedReady` creates no pod until all lower ordinals are available, so a value left behind by
//! a run would keep a lost pod from being recreated.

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

/// The hold to use for a StatefulSet with these old pods. Returns `None` if there are no old pods.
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

/// The pods that run the target but would be replaced again, because the template changed after
/// they were created, for example by a reloader or `kubectl rollout restart`.
pub fn old_again<'a>(world: &World<'a>, workload: &'a Workload) -> impl Iterator<Item = &'a Pod> {
    workload
        .pods
        .iter()
        .filter(|pod| was_new(world, workload, pod))
        .filter(|pod| !world.history.released.contains_key(&pod.pod.uid))
}

/// Whether `OnDelete` is the StatefulSet's normal strategy, as it is for the Helm chart and for the
/// voters of a blue/green cluster. Such a StatefulSet needs no hold.
pub(crate) fn is_on_delete_at_rest(world: &World<'_>, kind: Pool) -> bool {
    let cluster = world.observed.cluster.known();
    let coloured = cluster.is_some_and(|cluster| cluster.spec.blue_green);
    !world.run.kind().replaces_operator()
        || (world.run.is_restart() && kind == Pool::Voters && coloured)
}

fn was_new(world: &World<'_>, workload: &Workload, pod: &Pod) -> bool {
    if world.run.kind().target_source() != TargetSource::Spec {
        // A run on a Helm chart cluster must replace every pod that differs from the template,
        // whenever that was changed, so no such pod counts as already upgraded.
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

/// Whether the record shows that the original version can no longer lead. Returns false while an
/// old server still leads, because the record then describes a step-down that has not been sent
/// yet.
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

/// Returns `decision`, or a change of the hold that must be made first.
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
    // Keep `OnDelete` if an eviction is imminent: a refused eviction is retried within seconds, a
    // wait for a caught-up server to apply another entry ends with the next commit, and a server's
    // ability to lead is probed right away.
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
    // Switch to `OnDelete` if a template change has made upgraded pods at or above the partition
    // outdated again. Kubernetes would replace each as soon as the previous one is Ready, without
    // waiting for catch-up or a step-down. In a rehearsal, that left the cluster without a leader
    // for 14 s.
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

/// The hold that stops a rollout that this run did not start. It is needed if an old pod that the
/// run has not released is at or above the partition. Kubernetes would replace that pod as soon as
/// the previous one is Ready, without waiting for catch-up or a step-down.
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

/// Returns the hold that stops a rollout that this run did not start, for the first StatefulSet
/// that has one.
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

/// Whether any pod is missing, terminating or released for replacement.
fn is_anyone_away(world: &World<'_>, workload: &Workload) -> bool {
    (0..workload.replicas).any(|ordinal| {
        workload
            .pod(ordinal)
            .is_none_or(|pod| pod.terminating || world.history.released.contains_key(&pod.pod.uid))
    })
}

/// The pods that still have to be replaced: those on an outdated revision, or all of them if the
/// template does not have the target image yet.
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
