//! What Kubernetes shows about the servers that baoctl cannot reach.

use jiff::SignedDuration;

use crate::model::{
    observation::Observation,
    raft::quorum,
    service::ACTIVE_LABEL,
    workload::{ContainerState, Pod},
};

/// How long a server that keeps exiting can appear to run after each restart.
const FAILED_START: SignedDuration = SignedDuration::from_secs(10);

/// Whether a server does not respond although its container was last seen running. This includes
/// the pods of a node that has stopped reporting, because the node may only be cut off.
pub(crate) fn may_run(pod: &Pod, observed: &Observation) -> bool {
    let ContainerState::Running { since } = pod.container else {
        return false;
    };
    let is_restarting = !pod.container_ready
        && pod.restarts > 0
        && since.is_some_and(|it| observed.at.duration_since(it).abs() < FAILED_START);
    let node = observed.node(&pod.pod.name);
    node.is_none_or(|it| it.health.known().is_none()) && !is_restarting
}

/// Returns the evidence that the servers that baoctl cannot reach have a leader, if there is any.
pub(crate) fn possible_quorum(observed: &Observation) -> Option<String> {
    let set = observed.voters.known()?;
    let ready = || {
        set.pods
            .iter()
            .filter(|it| it.ready && may_run(it, observed))
    };
    let is_active = |pod: &&Pod| pod.labels.get(ACTIVE_LABEL).is_some_and(|it| it == "true");
    if let Some(pod) = ready().find(is_active) {
        return Some(format!(
            "baoctl cannot reach {}, but the pod is Ready and has the label {ACTIVE_LABEL}=true",
            pod.pod.name
        ));
    }
    let names: Vec<&str> = ready().map(|it| it.pod.name.as_str()).collect();
    (names.len() >= quorum(set.replicas as usize)).then(|| {
        format!(
            "baoctl cannot reach {}, but the pods are Ready and are a majority",
            names.join(", ")
        )
    })
}
