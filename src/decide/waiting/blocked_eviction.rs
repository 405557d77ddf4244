//! Detects evictions that a disruption budget will keep refusing until the user intervenes.

use serde_json::json;

use crate::{
    decide::{facts::pod_failure, safety::gates, world::World},
    model::{
        advice::{command::Command, next_step::NextStep},
        kubernetes::workload::Workload,
        names::ClusterRef,
        observation::Observation,
        run::{blocker::Blocker, record::RunRecord},
    },
};

/// Returns true if the disruption budget will keep refusing this eviction however long the run
/// waits.
pub(crate) fn is_permanent(blocker: &Blocker, world: &World<'_>) -> bool {
    let observed = world.observed;
    let Some((budget, voters)) = observed.budget.as_ref().zip(observed.voters.known()) else {
        return false;
    };
    match blocker {
        Blocker::BudgetStatus { budget } => budget.never_allows,
        // For a broken pod, decide only after the API server has refused the eviction, because the
        // budget may exempt unhealthy pods.
        Blocker::EvictionRefused { pod, why } if why.contains("disruption budget") => {
            let is_broken = world.pod(pod).and_then(pod_failure::class).is_some();
            let cannot_recover = i64::from(budget.required) > can_become_healthy(voters);
            is_broken && budget.healthy < budget.required && cannot_recover
        }
        _ => false,
    }
}

/// The number of pods that are Ready or can become Ready without being replaced.
fn can_become_healthy(voters: &Workload) -> i64 {
    let can = |name: &_| {
        let pod = voters.pods.iter().find(|pod| pod.pod.name == *name);
        let pod = pod.or_else(|| voters.held_up_by(name));
        pod.and_then(pod_failure::class).is_none()
    };
    voters.pod_names().filter(can).map(|_| 1).sum()
}

/// The steps to unblock an eviction that the disruption budget refuses. The caller adds the command
/// that resumes the run.
pub(crate) fn advice(
    run: &RunRecord,
    observed: &Observation,
    cluster: &ClusterRef,
) -> Vec<NextStep> {
    let Some((budget, voters)) = observed.budget.as_ref().zip(observed.voters.known()) else {
        return Vec::new();
    };
    let namespace = &cluster.namespace;
    let name = &budget.name;
    let broken: Vec<&str> = (voters.pods.iter())
        .filter(|pod| pod_failure::new_template_may_fix(pod))
        .filter(|pod| !gates::is_new(pod, voters, run))
        .map(|pod| pod.pod.name.as_str())
        .collect();
    if broken.is_empty() {
        let command = Command::kubectl(namespace, "edit pdb").arg(name);
        return vec![NextStep::run(
            "Change the budget to allow one unavailable pod",
            command,
        )];
    }
    let patch = json!({ "spec": { "unhealthyPodEvictionPolicy": "AlwaysAllow" } });
    let command = Command::kubectl(namespace, "patch pdb")
        .arg(name)
        .merge_patch(&patch);
    let mut lines = vec![NextStep::run(
        "Allow the eviction of pods that are not Ready",
        command,
    )];
    // Suggest deleting the pods only if they would be recreated from the latest template. Below a
    // partition, a deleted pod returns on the old revision.
    if run.kind().recreates_on_target() || voters.current_revision == voters.update_revision {
        let command = Command::kubectl(namespace, "delete pod").args(broken);
        lines.push(NextStep::run(
            "Or delete the failed pods, which serve no clients",
            command,
        ));
    }
    lines
}
