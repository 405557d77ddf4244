//! A run record that has outlived its cluster: `helm uninstall` leaves baoctl's lease behind.

use crate::model::{cluster::Cluster, record::RunRecord};

use super::{Beginning, Refusal};

/// Why the run is not gone on with, where the StatefulSet and every node that answers are
/// another cluster's. Its snapshot, its waivers and the versions that have led say nothing of
/// this one. Nor is it dropped unasked: the nodes may have lost their volumes.
pub(super) fn refusal(run: &RunRecord, beginning: &Beginning<'_>) -> Option<Refusal> {
    let cluster = beginning.cluster;
    if cluster.chart.is_none() || cluster.uid == run.target.cluster_uid {
        return None;
    }
    let pinned = run.target.cluster_id.as_ref()?;
    let nodes = beginning.observed.nodes.values();
    let mut ids = nodes.filter_map(|node| node.health.known()?.cluster_id.as_ref());
    if ids.clone().any(|id| id == pinned) {
        return None;
    }
    let why = format!(
        "the unfinished run {} is of cluster {pinned}, and the nodes of {} belong to {}",
        run.id,
        cluster.reference,
        ids.next()?
    );
    let remove = remove(cluster);
    Some(Refusal::new(why).hint(format!(
        "if it was installed anew on purpose, give that run up: {remove}"
    )))
}

/// The command that removes the record.
pub(super) fn remove(cluster: &Cluster) -> String {
    let name = &cluster.reference.name;
    let object = match cluster.chart {
        Some(_) => format!("lease baoctl-{name}"),
        None => format!("openbaocluster {name}"),
    };
    format!(
        "kubectl -n {} annotate {object} {}-",
        cluster.reference.namespace,
        RunRecord::ANNOTATION
    )
}
