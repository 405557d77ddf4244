//! Whether somebody may un-pause the operator: which pods that would replace, and the
//! hold against it.

use super::{
    rendering,
    rollout_hold::{fitting, is_on_delete_at_rest, not_on_target},
};
use crate::{
    decide::{facts::versions::is, world::World},
    model::{
        action::{Action, Hold},
        cluster::Cluster,
        fact::Fact,
        names::{PodName, Pool},
        record::RunRecord,
        workload::{UpdateStrategy, Workload},
    },
};

/// The hold that has to be written before a run leaves the cluster alone, or
/// once somebody has un-paused the operator: `None` where every pod that is not
/// on the target is held by the partition already. Where somebody has changed what the
/// resource asks for, that is every pod, for as long as an old one could lead.
///
/// A pod that is away for its replacement then comes back on the old revision:
/// it is replaced once more by whoever goes on.
#[must_use]
pub fn before_leaving(world: &World<'_>) -> Option<Action> {
    if !world.run.kind().uses_partition() {
        // `OnDelete` is those sets' own strategy: a hold would be the one thing that
        // could release a pod.
        return None;
    }
    let cluster = world.observed.cluster.known()?;
    if let (Some(pause), Fact::Known(Some(_))) = (rendering::pause_again(world), &cluster.run) {
        return Some(pause);
    }
    let declared = is(&cluster.spec.version, &world.run.target.version);
    if !declared && cluster.status.upgrade.is_none() {
        // No template can be the target's yet.
        return None;
    }
    [Pool::ReadReplicas, Pool::Voters]
        .into_iter()
        .filter(|kind| !is_on_delete_at_rest(world, *kind))
        .find_map(|kind| {
            let workload = world.observed.workload(kind)?;
            let changes = changes_template(world.run, cluster, workload);
            let hold = match fitting(world, workload, kind, &not_on_target(world, workload)) {
                // Behind a partition new pods that are lost would come back old, and past a
                // one-way door none of those can lead.
                Some(Hold::OnDelete) => Hold::OnDelete,
                _ if changes => Hold::Partition(workload.replicas),
                fits => fits?,
            };
            let holds = match (workload.strategy, hold) {
                (UpdateStrategy::OnDelete, Hold::OnDelete) => true,
                (UpdateStrategy::RollingUpdate { partition, .. }, Hold::Partition(needed)) => {
                    partition >= needed || (!changes && is_let_go(world, workload, partition))
                }
                _ => false,
            };
            (!holds).then_some(Action::Hold { pool: kind, hold })
        })
}

/// The voters that Kubernetes would replace at once, the leader included and
/// without a step-down, if somebody un-paused the operator now (P20).
#[must_use]
pub fn replaced_by_unpausing(cluster: &Cluster, workload: &Workload) -> Vec<PodName> {
    let changes =
        matches!(&cluster.run, Fact::Known(Some(run)) if changes_template(run, cluster, workload));
    let lowest = match workload.strategy {
        UpdateStrategy::OnDelete => 0,
        UpdateStrategy::RollingUpdate { partition, .. } => partition,
    };
    workload
        .pods
        .iter()
        .filter(|pod| pod.ordinal >= lowest)
        .filter(|pod| changes || pod.revision != workload.update_revision)
        .map(|pod| pod.pod.name.clone())
        .collect()
}

/// Whether an operator would write another template over the run's: somebody has changed
/// what the resource asks for since. Then no pod is on its target, new ones included.
fn changes_template(run: &RunRecord, cluster: &Cluster, workload: &Workload) -> bool {
    let target = &run.target;
    let asks_for_it = is(&cluster.spec.version, &target.version)
        // A restart declares nothing, and the operator may have put a digest in the template.
        && (run.is_restart()
            || cluster
                .spec
                .image
                .as_deref()
                .is_none_or(|image| target.is_image(Some(image))));
    target.is_image(workload.image.as_deref()) && !asks_for_it
}

/// What is above the partition and old was let go by this run: one pod, which
/// went through every gate.
fn is_let_go(world: &World<'_>, workload: &Workload, partition: u32) -> bool {
    not_on_target(world, workload)
        .iter()
        .filter(|pod| pod.ordinal >= partition)
        .all(|pod| world.history.released.contains_key(&pod.pod.uid))
}
