//! Whether the operator moves anything, by its own word and by what changes.

use crate::model::{cluster::Cluster, observation::Observation};

/// What must not change for the operator to count as quiet: both resources'
/// versions, but not the pods', which change on their own.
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

/// The operator's status controller says Available=Unknown/Paused for this
/// generation (`docs/facts/operator.md` P19).
#[must_use]
pub fn acknowledged(cluster: &Cluster) -> bool {
    cluster
        .status
        .condition("Available")
        .is_some_and(|available| {
            available.status == "Unknown"
                && available.reason == "Paused"
                && available
                    .observed_generation
                    .is_none_or(|seen| seen >= cluster.generation)
        })
}
