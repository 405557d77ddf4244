//! Chooses the *hold*: the update strategy that keeps Kubernetes from replacing the old pods. It is
//! either a partition or `OnDelete`. baoctl *releases* a pod by evicting it or by lowering the
//! partition.
//!
//! Each hold has a weakness (`docs/facts/operator.md` P20):
//!
//! - `OnDelete` does not survive an unpaused operator, which turns it into `RollingUpdate` without
//!   a partition within 2 s. Kubernetes then replaces every old pod, including an old leader,
//!   without a step-down.
//! - A partition survives, because the operator does not own that field. However, a lost pod below
//!   the partition is recreated on the old revision. That revision cannot lead after the point of
//!   no return, which is when a new server first leads in an irreversible upgrade.
//!
//! While an old server leads, baoctl therefore uses a partition, and switches to `OnDelete` only to
//! recreate a pod below the partition on the new revision. After the point of no return, baoctl
//! uses `OnDelete` if a partition would let an upgraded pod be recreated on the old revision. By
//! then the leader is new, so an unpaused operator would not replace it.
//!
//! `minReadySeconds` would also survive an unpaused operator, but is unsuitable as a hold. With
//! `OrderedReady`, no pod is created until all lower ordinals are available, so a value left behind
//! by a run would keep a lost pod from being recreated.

use crate::model::cluster::Cluster;
use crate::{
    decide::{
        Decision,
        facts::{leadership, versions::is_one_way},
        world::World,
    },
    model::{
        kubernetes::workload::{Pod, UpdateStrategy, Workload},
        names::Pool,
        run::{
            action::{Action, Hold},
            blocker::Blocker,
        },
        server::node::NodeView,
    },
};

/// The hold to use for a StatefulSet with these old pods. Returns `None` if there are no old pods.
#[must_use]
pub fn choose_hold(
    world: &World<'_>,
    workload: &Workload,
    kind: Pool,
    old: &[&Pod],
) -> Option<Hold> {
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
pub fn list_outdated_again<'a>(
    world: &World<'a>,
    workload: &'a Workload,
) -> impl Iterator<Item = &'a Pod> {
    workload
        .pods
        .iter()
        .filter(|pod| was_new(world, workload, pod))
        .filter(|pod| !world.history.released.contains_key(&pod.pod.uid))
}

/// Whether the StatefulSet needs none of these holds. The voters of a blue/green cluster use
/// `OnDelete`.
pub(crate) fn is_on_delete_at_rest(world: &World<'_>, kind: Pool) -> bool {
    let cluster = world.observed.cluster.known();
    let coloured = cluster.is_some_and(Cluster::uses_blue_green);
    world.run.is_restart() && kind == Pool::Voters && coloured
}

fn was_new(world: &World<'_>, workload: &Workload, pod: &Pod) -> bool {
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
/// old server still leads: baoctl records the point of no return before it sends the step-down, so
/// the record can be ahead of the cluster.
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
pub(crate) fn keep_hold(
    world: &World<'_>,
    workload: &Workload,
    kind: Pool,
    old: &[&Pod],
    decision: Decision,
) -> Decision {
    if is_on_delete_at_rest(world, kind) {
        return decision;
    }
    // Keep `OnDelete` if the decision is an eviction, or a wait that will very soon lead to one.
    // Three waits are that short: for the retry of a refused eviction, for a caught-up server to
    // apply the next commit, and for the probe of whether a server can lead.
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
        let mut pods = list_outdated_again(world, workload);
        pods.any(|pod| pod.ordinal >= partition && !pod.terminating)
    };
    match (workload.strategy, choose_hold(world, workload, kind, old)) {
        (UpdateStrategy::RollingUpdate { partition, .. }, Some(_)) if past(partition) => {
            Decision::Act(Action::Hold {
                pool: kind,
                hold: Hold::OnDelete,
            })
        }
        (UpdateStrategy::OnDelete, Some(hold @ Hold::Partition(_)))
            if !evicts && !is_any_pod_unavailable(world, workload) =>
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
pub(crate) fn stop_rollout(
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
    let hold = choose_hold(world, workload, kind, old)?;
    Some(Action::Hold { pool: kind, hold })
}

/// Returns the hold that stops a rollout that this run did not start, for the first StatefulSet
/// that has one.
pub(crate) fn stop_any_rollout(world: &World<'_>) -> Option<Action> {
    [Pool::ReadReplicas, Pool::Voters]
        .into_iter()
        .find_map(|kind| {
            let workload = world.observed.workload(kind)?;
            let old: Vec<&Pod> = workload
                .pods
                .iter()
                .filter(|pod| !pod.terminating && pod.revision != workload.update_revision)
                .collect();
            stop_rollout(world, workload, kind, &old)
        })
}

/// Whether any pod is missing, terminating or released for replacement.
fn is_any_pod_unavailable(world: &World<'_>, workload: &Workload) -> bool {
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
