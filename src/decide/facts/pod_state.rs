//! Describes a pod's state for progress and halt messages.

use std::borrow::Cow;

use super::pod_failure;
use crate::model::{
    kubernetes::workload::{ContainerState, Pod, Workload},
    run::blocker::Blocker,
};

/// The blocker for a pod that is not Ready.
#[must_use]
pub fn not_ready(pod: &Pod) -> Blocker {
    Blocker::PodNotReady {
        pod: pod.pod.name.clone(),
        state: state(pod),
        trouble: pod_failure::class(pod)
            .map(|class| format!("{class:?}"))
            .or_else(|| beside(pod).map(str::to_owned)),
    }
}

/// Returns `Sidecar` or `ReadinessGate` if one of those keeps the pod from being Ready although the
/// OpenBao container is ready. The pod may still become Ready, but that does not depend on OpenBao.
fn beside(pod: &Pod) -> Option<&'static str> {
    if !pod.container_ready {
        None
    } else if pod_failure::to_blame(pod).is_some() {
        Some("Sidecar")
    } else if pod.unmet_gates.is_empty() {
        None
    } else {
        Some("ReadinessGate")
    }
}

/// A short description of what keeps a pod from being Ready.
#[must_use]
pub fn state(pod: &Pod) -> String {
    if let Some(message) = &pod.unschedulable {
        return format!("unschedulable: {message}");
    }
    if let Some(other) = pod_failure::to_blame(pod) {
        return format!("{} {}: {}", other.kind, other.name, in_short(&other.state));
    }
    if let Some((_, warning)) = pod_failure::from_events(pod) {
        return warning.to_string();
    }
    if pod.container_ready && !pod.unmet_gates.is_empty() {
        return format!("readiness gate {} is not True", pod.unmet_gates.join(", "));
    }
    in_short(&pod.container).into_owned()
}

fn in_short(state: &ContainerState) -> Cow<'_, str> {
    match state {
        ContainerState::Absent => "no container yet".into(),
        ContainerState::Waiting { reason, .. } => reason.as_str().into(),
        ContainerState::Running { .. } => "running, readiness probe not passed yet".into(),
        ContainerState::Terminated { exit_code, reason } => format!(
            "exited with code {exit_code}{}",
            reason
                .as_ref()
                .map_or_default(|reason| format!(" ({reason})"))
        )
        .into(),
    }
}

/// The full message from Kubernetes about why a pod is not Ready, if there is one.
#[must_use]
pub fn detail(pod: &Pod) -> Option<String> {
    if let Some(message) = &pod.unschedulable {
        return Some(message.clone());
    }
    if let Some(other) = pod_failure::to_blame(pod) {
        let words = words(&other.state).unwrap_or_else(|| in_short(&other.state).into_owned());
        return Some(format!("{} {}: {words}", other.kind, other.name));
    }
    pod_failure::from_events(pod)
        .map(|(_, warning)| warning.to_string())
        .or_else(|| words(&pod.container))
        .or_else(|| (!pod.unmet_gates.is_empty()).then(|| state(pod)))
}

fn words(state: &ContainerState) -> Option<String> {
    match state {
        ContainerState::Waiting { reason, message } => Some(match message {
            Some(message) => format!("{reason}: {message}"),
            None => reason.clone(),
        }),
        ContainerState::Terminated { exit_code, reason } => Some(format!(
            "the process exited with code {exit_code}{}",
            reason
                .as_ref()
                .map_or_default(|reason| format!(" ({reason})"))
        )),
        ContainerState::Absent | ContainerState::Running { .. } => None,
    }
}

/// Why a terminating pod still exists: its finalizers, or a disruption such as a lost node.
#[must_use]
pub fn kept_by(pod: &Pod) -> Option<String> {
    let finalizers = (!pod.finalizers.is_empty())
        .then(|| format!("blocked by the finalizer {}", pod.finalizers.join(", ")));
    // An eviction is the normal reason to terminate, so it does not explain a delay.
    let lost = pod
        .disruption
        .as_ref()
        .filter(|disruption| !disruption.is_an_eviction())
        .map(|disruption| format!("{}: {}", disruption.reason, disruption.message));
    match (finalizers, lost) {
        (Some(finalizers), Some(lost)) => Some(format!("{finalizers}; {lost}")),
        (finalizers, lost) => finalizers.or(lost),
    }
}

/// Whether every pod exists and is Ready.
pub(crate) fn is_fully_ready(voters: &Workload) -> bool {
    let ready = voters
        .pods
        .iter()
        .filter(|pod| pod.ready && !pod.terminating);
    ready.count() == voters.replicas as usize
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        decide::example::Example,
        model::kubernetes::{
            other_container::{ContainerKind, OtherContainer},
            warning::Warning,
            workload::Disruption,
        },
    };

    fn not_ready(container: ContainerState) -> Pod {
        let mut pod = Example::three("2.6.2").voters().pods[0].clone();
        pod.ready = false;
        pod.container_ready = false;
        pod.container = container;
        pod
    }

    fn waiting(reason: &str) -> ContainerState {
        ContainerState::Waiting {
            reason: reason.to_owned(),
            message: None,
        }
    }

    fn other(kind: ContainerKind, name: &str, state: ContainerState) -> OtherContainer {
        OtherContainer {
            name: name.to_owned(),
            kind,
            state,
            restarts: 0,
        }
    }

    #[test]
    fn the_detail_quotes_the_container_state_or_the_scheduler_message() {
        let exited = ContainerState::Terminated {
            exit_code: 1,
            reason: Some("Error".to_owned()),
        };
        assert_eq!(
            detail(&not_ready(exited)).as_deref(),
            Some("the process exited with code 1 (Error)")
        );
        assert_eq!(
            detail(&not_ready(waiting("ErrImagePull"))).as_deref(),
            Some("ErrImagePull")
        );
        let mut pod = not_ready(ContainerState::Absent);
        assert_eq!(detail(&pod), None);
        pod.unschedulable = Some("0/3 nodes are available".to_owned());
        assert_eq!(detail(&pod).as_deref(), Some("0/3 nodes are available"));
    }

    #[test]
    fn a_failing_init_container_or_sidecar_is_reported_by_kind_and_name() {
        let mut pod = not_ready(waiting("PodInitializing"));
        let pull = ContainerState::Waiting {
            reason: "ErrImagePull".to_owned(),
            message: Some("not found".to_owned()),
        };
        pod.other_containers = vec![other(ContainerKind::Init, "mesh-init", pull)];
        assert_eq!(state(&pod), "init container mesh-init: ErrImagePull");
        assert_eq!(
            detail(&pod).as_deref(),
            Some("init container mesh-init: ErrImagePull: not found")
        );

        let mut pod = not_ready(ContainerState::Running { since: None });
        pod.container_ready = true;
        let running = ContainerState::Running { since: None };
        pod.other_containers = vec![other(ContainerKind::Sidecar, "mesh-proxy", running)];
        assert_eq!(
            state(&pod),
            "sidecar mesh-proxy: running, readiness probe not passed yet"
        );
        let trouble = |pod: &Pod| super::not_ready(pod).trouble().map(str::to_owned);
        assert_eq!(trouble(&pod).as_deref(), Some("Sidecar"));
        pod.container_ready = false;
        assert_eq!(state(&pod), "running, readiness probe not passed yet");
        assert_eq!(trouble(&pod), None);
    }

    #[test]
    fn a_readiness_gate_is_reported_only_once_the_containers_are_ready() {
        let mut pod = not_ready(ContainerState::Running { since: None });
        pod.unmet_gates = vec!["target-health.example.com/prod".to_owned()];
        assert_eq!(state(&pod), "running, readiness probe not passed yet");
        pod.container_ready = true;
        assert_eq!(
            state(&pod),
            "readiness gate target-health.example.com/prod is not True"
        );
        assert_eq!(super::not_ready(&pod).trouble(), Some("ReadinessGate"));
    }

    #[test]
    fn a_warning_event_is_shown_only_until_the_container_runs() {
        let mut pod = not_ready(waiting("ContainerCreating"));
        pod.warnings = vec![Warning {
            reason: "FailedMount".to_owned(),
            message: "secret \"prod-tls\" not found".to_owned(),
            last_seen: None,
        }];
        assert_eq!(state(&pod), "FailedMount: secret \"prod-tls\" not found");
        pod.container = ContainerState::Running { since: None };
        assert_eq!(state(&pod), "running, readiness probe not passed yet");
    }

    #[test]
    fn a_stuck_deletion_is_attributed_to_a_finalizer_or_a_node_taint() {
        let mut pod = not_ready(ContainerState::Absent);
        assert_eq!(kept_by(&pod), None);
        let disruption = |reason: &str, message: &str| {
            Some(Disruption {
                reason: reason.to_owned(),
                message: message.to_owned(),
            })
        };
        pod.disruption = disruption("EvictionByEvictionAPI", "Eviction API: evicting");
        assert_eq!(kept_by(&pod), None);
        pod.finalizers = vec!["example.com/drain".to_owned()];
        pod.disruption = disruption("DeletionByTaintManager", "Taint manager: deleting");
        assert_eq!(
            kept_by(&pod).as_deref(),
            Some(
                "blocked by the finalizer example.com/drain; DeletionByTaintManager: Taint \
                 manager: deleting"
            )
        );
    }
}
