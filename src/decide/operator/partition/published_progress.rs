//! Publishes a rolling upgrade's progress by writing it to the OpenBaoCluster's `status.upgrade`,
//! where the operator and users read it.

use std::collections::BTreeSet;

use crate::{
    decide::{
        Decision,
        facts::{leadership, target_reached::is_completed, versions::is},
        operator::shown_phase::{find_writable_cluster, is_urgent},
        safety::gates,
        waiting::requeue,
        world::World,
    },
    model::{
        cluster::Cluster,
        kubernetes::workload::{Pod, Workload},
        names::{PodName, Pool},
        operator::status::upgrade_status,
        run::{
            action::Action,
            blocker::Blocker,
            run_kind::{PartitionRun, RunKind},
        },
    },
};

/// Returns a progress write instead of `decision` if one is due and `decision` can wait for it. A pod is
/// reported as done only once the status has it, so only a step-down or an outage delays that write.
pub(crate) fn publish_meanwhile(
    world: &World<'_>,
    cluster: &Cluster,
    decision: Decision,
) -> Decision {
    let is_serving =
        world.history.pending_step_down().is_none() && leadership::leader(world.observed).is_ok();
    if is_urgent(&decision, world) && !(is_serving && has_unpublished_pod(world)) {
        return decision;
    }
    match publish(world, cluster) {
        Some(publish) if !takes_back_for_a_moment(&publish, &decision, world) => publish,
        _ => decision,
    }
}

fn has_unpublished_pod(world: &World<'_>) -> bool {
    progress(world)
        .is_some_and(|(_, done)| done.into_iter().any(|it| awaits_publication(world, it)))
}

/// Whether the status tracks the run's voters, and does not have this one as completed yet.
pub(crate) fn awaits_publication(world: &World<'_>, ordinal: u32) -> bool {
    let cluster = world.observed.cluster.known();
    let upgrade = cluster.and_then(|it| upgrade_status(it));
    let published = world.history.published.iter().flat_map(|(_, done)| done);
    world.run.kind() == RunKind::Partition(PartitionRun::Rolling)
        && upgrade.is_some_and(|it| {
            is(&it.target_version, &world.run.target.version)
                && !it
                    .completed_pods
                    .iter()
                    .chain(published)
                    .any(|it| *it == ordinal)
        })
}

/// Whether publishing would mark a completed pod as incomplete only because it is being recreated,
/// which takes tens of milliseconds.
fn takes_back_for_a_moment(publish: &Decision, wait: &Decision, world: &World<'_>) -> bool {
    let (Decision::Act(Action::Publish { completed_pods, .. }), Decision::Wait { blockers }) =
        (publish, wait)
    else {
        return false;
    };
    let before = world.history.published.iter().flat_map(|(_, done)| done);
    let takes_back = before.copied().any(|done| !completed_pods.contains(&done));
    let is_new = |blocker: &Blocker| {
        matches!(blocker, Blocker::PodMissing { .. })
            && world.history.waited(blocker, world.now) < requeue::SOON
    };
    takes_back && blockers.iter().any(is_new)
}

/// Updates `status.upgrade` to match the observed progress. A process writes each value only once,
/// so it does not fight another writer that changes it afterwards.
pub(crate) fn publish(world: &World<'_>, cluster: &Cluster) -> Option<Decision> {
    if is_completed(world.run, cluster) {
        return None;
    }
    let (partition, completed) = progress(world)?;
    let upgrade = upgrade_status(cluster);
    let stored = upgrade.is_some_and(|upgrade| {
        is(&upgrade.target_version, &world.run.target.version)
            && upgrade.current_partition == partition
            && has_same_ordinals(&upgrade.completed_pods, &completed)
            && upgrade.failure_reason.is_none()
    });
    let mut order = upgrade.map_or_default(|upgrade| upgrade.completed_pods.clone());
    order.retain(|ordinal| completed.contains(ordinal));
    order.extend(
        completed
            .iter()
            .rev()
            .filter(|ordinal| !order.contains(ordinal))
            .copied()
            .collect::<Vec<_>>(),
    );
    let wanted = (partition, order);
    // Compare as sets, because the order is lost if `status.upgrade` is removed.
    let told = world
        .history
        .published
        .as_ref()
        .is_some_and(|(at, done)| *at == partition && has_same_ordinals(done, &wanted.1));
    if told || (stored && world.history.published.is_some()) {
        return None;
    }
    Some(Decision::Act(Action::Publish {
        current_partition: wanted.0,
        completed_pods: wanted.1,
    }))
}

fn has_same_ordinals(a: &[u32], b: &[u32]) -> bool {
    a.len() == b.len() && a.iter().all(|ordinal| b.contains(ordinal))
}

/// Returns the lowest ordinal at and above which every voter is done, and the ordinals of all
/// voters that are done. A voter that was published as done stays done while it is on the target.
#[must_use]
pub fn progress(world: &World<'_>) -> Option<(u32, Vec<u32>)> {
    // The target revision is known only after the controller has observed the StatefulSet.
    let voters = world
        .observed
        .voters
        .known()
        .filter(|voters| voters.is_observed() && voters.replicas > 0)?;
    // A resumed run has yet to see these pods pass their gates.
    let stored = || {
        let upgrade = upgrade_status(world.observed.cluster.known()?)?;
        is(&upgrade.target_version, &world.run.target.version).then_some(&upgrade.completed_pods)
    };
    let published = world
        .history
        .published
        .as_ref()
        .map(|it| &it.1)
        .or_else(stored);
    let done: Vec<u32> = voters
        .pods
        .iter()
        .filter(|pod| {
            gates::on_target(pod, voters, world.run, world.observed)
                && (published.is_some_and(|it| it.contains(&pod.ordinal))
                    || gates::trouble(Pool::Voters, pod, world.run, world.observed, world.history)
                        .is_empty()
                        && is_in_step(pod, voters, world))
        })
        .map(|pod| pod.ordinal)
        .collect();
    let mut partition = voters.replicas;
    while partition > 0 && done.contains(&(partition - 1)) {
        partition -= 1;
    }
    Some((partition, done))
}

/// Whether the pod still follows the leader, and has not been cut off since it caught up (S7).
fn is_in_step(pod: &Pod, voters: &Workload, world: &World<'_>) -> bool {
    voters.replicas <= 1
        || gates::step_trouble(pod, world.observed, world.history, world.now).is_none()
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
