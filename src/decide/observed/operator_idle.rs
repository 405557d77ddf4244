//! Detects that the paused operator has stopped working, from its status condition and from changes
//! to the resources that it manages.

use crate::model::observation::Observation;

/// The values that must stay unchanged for the operator to count as idle: the resource versions of
/// the OpenBaoCluster and the StatefulSets, and the active Jobs. Pods are excluded because they
/// change without the operator.
pub(crate) fn fingerprint(observed: &Observation) -> Vec<String> {
    let mut parts = Vec::new();
    if let Some(cluster) = observed.cluster.known() {
        parts.push(cluster.resource_version.0.clone());
    }
    for workload in observed.workloads() {
        parts.push(workload.resource_version.0.clone());
    }
    if let Some(jobs) = observed.active_jobs.known() {
        parts.extend(jobs.iter().cloned());
    }
    parts
}
