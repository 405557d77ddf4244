//! A run record that has outlived its cluster: `helm uninstall` leaves baoctl's lease behind.

use crate::model::{cluster::Cluster, command::Command, record::RunRecord};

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
        "the unfinished run {} belongs to the OpenBao cluster {pinned}, but the servers of {} belong to {}",
        run.id,
        cluster.reference,
        ids.next()?
    );
    Some(Refusal::new(why).run(
        "If you reinstalled the cluster on purpose, discard that run",
        remove(cluster),
    ))
}

/// The command that removes the record.
pub(super) fn remove(cluster: &Cluster) -> Command {
    let name = &cluster.reference.name;
    let annotate = Command::kubectl(&cluster.reference.namespace, "annotate");
    let command = match cluster.chart {
        Some(_) => annotate.arg("lease").arg(format!("baoctl-{name}")),
        None => annotate.arg("openbaocluster").arg(name),
    };
    command.arg(format!("{}-", RunRecord::ANNOTATION))
}
