//! What Kubernetes shows about the servers that baoctl cannot reach.

use jiff::SignedDuration;

use crate::model::{
    kubernetes::{
        service::ACTIVE_LABEL,
        workload::{ContainerState, Pod},
    },
    observation::Observation,
    server::raft::quorum,
};

/// How long a server that keeps exiting can appear to run after each restart.
const FAILED_START: SignedDuration = SignedDuration::from_secs(10);

/// Whether a server does not respond although its container was last seen running. This includes
/// the pods of a node that has stopped reporting, because the node may only be cut off.
pub(crate) fn may_run(pod: &Pod, observed: &Observation) -> bool {
    let is_running = matches!(pod.container, ContainerState::Running { .. });
    let is_restarting = pod.restarts > 0 && is_starting(pod, observed);
    let node = observed.node(&pod.pod.name);
    is_running && node.is_none_or(|it| it.health.known().is_none()) && !is_restarting
}

/// Whether a container has started so recently that its server may not listen yet, or may have
/// exited without the kubelet reporting it.
pub(crate) fn is_starting(pod: &Pod, observed: &Observation) -> bool {
    let ContainerState::Running { since: Some(since) } = pod.container else {
        return false;
    };
    !pod.container_ready && observed.at.duration_since(since).abs() < FAILED_START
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
