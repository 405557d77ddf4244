//! Determines which pods would be replaced if the operator were unpaused, and the *hold* (a
//! partition or `OnDelete`) that prevents it.

use super::rollout_hold::{choose_hold, is_on_delete_at_rest, not_on_target};
use crate::{
    decide::{facts::versions::is, operator::template::pause_again, world::World},
    model::{
        cluster::Cluster,
        fact::Fact,
        kubernetes::workload::{UpdateStrategy, Workload},
        names::{PodName, Pool},
        run::{
            action::{Action, Hold},
            record::RunRecord,
        },
    },
};

/// Returns the action that keeps Kubernetes from replacing pods while baoctl is not in control. It
/// is used before a run stops, and after someone else has unpaused the operator. Returns `None` if
/// every outdated pod is already held.
///
/// The action is normally a hold. If this process has unpaused the operator, the action pauses it
/// again. If the spec no longer requests the run's target, the hold covers the upgraded pods too,
/// as long as the old version can still lead.
///
/// A pod that is being replaced at that moment is recreated on the old revision, and is replaced
/// again when the upgrade continues.
#[must_use]
pub fn hold_before_leaving(world: &World<'_>) -> Option<Action> {
    let cluster = world.observed.cluster.known()?;
    if let (Some(pause), Fact::Known(Some(_))) = (pause_again(world), &cluster.run) {
        return Some(pause);
    }
    let declared = is(&cluster.spec.version, &world.run.target.version);
    if !declared && cluster.rolling_upgrade().is_none() && cluster.blue_green_revisions().is_none()
    {
        // The spec does not have the target yet, so the operator cannot render a template for it.
        return None;
    }
    [Pool::ReadReplicas, Pool::Voters]
        .into_iter()
        .filter(|kind| !is_on_delete_at_rest(world, *kind))
        .find_map(|kind| {
            let workload = world.observed.workload(kind)?;
            // A blue/green run rolls only its read replicas, from the time that it sets their image.
            let is_rolled = world.run.kind().uses_partition()
                || kind == Pool::ReadReplicas
                    && world.run.target.is_image(workload.image.as_deref());
            if !is_rolled {
                return None;
            }
            let changes = changes_template(world.run, cluster, workload);
            let hold = match choose_hold(world, workload, kind, &not_on_target(world, workload)) {
                // Below a partition, a lost new pod would be recreated on the old version, which
                // cannot lead after the point of no return.
                Some(Hold::OnDelete) => Hold::OnDelete,
                _ if changes => Hold::Partition(workload.replicas),
                fits => fits?,
            };
            let holds = match (workload.strategy, hold) {
                (UpdateStrategy::OnDelete, Hold::OnDelete) => true,
                (UpdateStrategy::RollingUpdate { partition, .. }, Hold::Partition(needed)) => {
                    partition >= needed || (!changes && is_released(world, workload, partition))
                }
                _ => false,
            };
            (!holds).then_some(Action::Hold { pool: kind, hold })
        })
}

/// The voters that Kubernetes would replace if the operator were unpaused now. That can include the
/// leader, without a step-down (P20).
#[must_use]
pub fn list_exposed_pods(cluster: &Cluster, workload: &Workload) -> Vec<PodName> {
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

/// Whether the operator would overwrite the run's template because the spec has changed. It would
/// then replace every pod, including the new ones.
fn changes_template(run: &RunRecord, cluster: &Cluster, workload: &Workload) -> bool {
    let target = &run.target;
    let asks_for_it = is(&cluster.spec.version, &target.version)
        // Skip the image check for a restart: it does not write the spec, and the operator may have
        // put a digest in the template.
        && (run.is_restart()
            || cluster
                .spec
                .image
                .as_deref()
                .is_none_or(|image| target.is_image(Some(image))));
    target.is_image(workload.image.as_deref()) && !asks_for_it
}

/// Whether every old pod at or above the partition is one that this process allowed to be replaced.
/// That is at most one pod, which passed every safety check.
fn is_released(world: &World<'_>, workload: &Workload, partition: u32) -> bool {
    not_on_target(world, workload)
        .iter()
        .filter(|pod| pod.ordinal >= partition)
        .all(|pod| world.history.released.contains_key(&pod.pod.uid))
}
