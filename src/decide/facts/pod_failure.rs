//! Classifies why a pod fails to start, from its Kubernetes status.

use std::time::Duration;

use jiff::SignedDuration;

use super::leadership;
use crate::model::{
    kubernetes::{
        other_container::OtherContainer,
        warning::Warning,
        workload::{ContainerState, Pod},
    },
    observation::Observation,
    run::halt::HaltReason,
    server::node::NodeView,
};

/// Why a pod fails to start. Each class has its own timeout: for example, a missing image stays
/// missing, but a volume may need minutes to move to another node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Class {
    /// The image cannot be pulled.
    Image,
    /// The process keeps exiting.
    CrashLoop,
    /// The container cannot be created from its configuration.
    Config,
    /// The pod cannot be scheduled on any node.
    Unschedulable,
    /// A volume cannot be attached or mounted.
    Volume,
    /// The pod's network cannot be set up.
    Network,
    /// The pod's node has stopped reporting to Kubernetes.
    NodeLost,
}

impl Class {
    /// How long a pod may stay in this state before the run halts.
    #[must_use]
    pub(crate) const fn timeout(self) -> Duration {
        match self {
            // Long enough for one slow registry response, or for two restarts with their back-off
            // of 10 s.
            Self::Image | Self::CrashLoop | Self::Config => Duration::from_secs(30),
            // A cluster autoscaler needs minutes to add a node.
            Self::Unschedulable | Self::Network => Duration::from_secs(300),
            // A rebooting node is back within this time. After 340 s Kubernetes deletes the node's
            // pods, which then remain Terminating.
            Self::NodeLost => Duration::from_secs(240),
            // Kubernetes force-detaches a volume only after six minutes (kube-controller-manager,
            // `maxWaitForUnmountDuration`).
            Self::Volume => Duration::from_secs(480),
        }
    }

    /// The halt reason to report when the timeout expires.
    #[must_use]
    pub(crate) const fn reason(self) -> HaltReason {
        match self {
            Self::Image => HaltReason::ImagePullFailed,
            Self::CrashLoop | Self::Config => HaltReason::CrashLoop,
            Self::Unschedulable => HaltReason::Unschedulable,
            Self::Volume => HaltReason::VolumeFailed,
            Self::Network => HaltReason::NetworkFailed,
            Self::NodeLost => HaltReason::NodeLost,
        }
    }
}

/// Classifies a pod's failure. Returns `None` if the pod is Ready, terminating or starting
/// normally.
#[must_use]
pub(crate) fn class(pod: &Pod) -> Option<Class> {
    if pod.terminating || pod.ready {
        return None;
    }
    if pod.unschedulable.is_some() {
        return Some(Class::Unschedulable);
    }
    classify_server(pod)
        .or_else(|| to_blame(pod).and_then(of_other))
        .or_else(|| from_events(pod).map(|(class, _)| class))
}

/// Whether the pod's server has never started because its image cannot be pulled.
#[must_use]
pub(crate) fn never_ran(pod: &Pod) -> bool {
    classify_server(pod) == Some(Class::Image) && pod.restarts == 0
}

/// Whether a server has exited in this pod and is not ready again. Kubernetes reports a crash loop
/// only later, and not while a slow start is being repeated.
pub(crate) const fn has_exited(pod: &Pod) -> bool {
    !pod.terminating
        && !pod.container_ready
        && (pod.restarts > 0 || matches!(pod.container, ContainerState::Terminated { .. }))
}

/// Whether a pod is being replaced, or is new and has not failed yet. A sealed server does not
/// count, because it may never unseal. A new member counts until autopilot has given it a vote.
pub(crate) fn is_any_starting(observed: &Observation) -> bool {
    const NEW: SignedDuration = SignedDuration::from_mins(2);
    let awaits_vote = |pod: &Pod| {
        let list = observed
            .with_user_template()
            .and(observed.membership.known());
        list.and_then(|it| it.peer(&pod.pod.name))
            .is_some_and(|it| !it.voter)
    };
    let mut pods = observed.workloads().flat_map(|set| &set.pods);
    pods.any(|pod| {
        let health = observed
            .node(&pod.pod.name)
            .and_then(|it| it.health.known());
        let is_new = pod
            .created
            .is_some_and(|it| observed.at.duration_since(it) < NEW)
            && (!pod.ready || awaits_vote(pod))
            && !has_exited(pod)
            && health.is_none_or(|it| !it.sealed);
        is_new || pod.terminating && pod.finalizers.is_empty()
    })
}

/// Whether the scheduler waits for a volume for one of the pod's claims.
pub(crate) fn has_unbound_claim(pod: &Pod) -> bool {
    pod.unschedulable
        .as_ref()
        .is_some_and(|why| why.contains("unbound") || why.contains("available persistent volumes"))
}

/// Classifies a failure of the OpenBao container only.
#[must_use]
pub(crate) fn classify_server(pod: &Pod) -> Option<Class> {
    if pod.terminating || pod.ready {
        return None;
    }
    of(&pod.container, pod.restarts)
}

/// Whether a new image could fix the pod: the OpenBao container's image cannot be pulled, or the
/// container keeps exiting. A configuration error, such as a missing Secret, does not count.
#[must_use]
pub(crate) fn new_template_may_fix(pod: &Pod) -> bool {
    pod.unschedulable.is_none()
        && matches!(classify_server(pod), Some(Class::Image | Class::CrashLoop))
}

/// The init container or sidecar that keeps the pod from being Ready. A failed container is
/// preferred over one that is only not ready.
#[must_use]
pub(crate) fn to_blame(pod: &Pod) -> Option<&OtherContainer> {
    if pod.ready || pod.terminating || classify_server(pod).is_some() {
        return None;
    }
    let others = || pod.other_containers.iter();
    others()
        .find(|other| of_other(other).is_some())
        .or_else(|| {
            // No container has failed, so look for one that has started but is not ready. That is
            // an init container if the OpenBao container is still waiting, or a sidecar if the
            // OpenBao container is already ready.
            let started = |other: &&OtherContainer| {
                !matches!(
                    other.state,
                    ContainerState::Absent | ContainerState::Waiting { .. }
                )
            };
            let waits = matches!(
                pod.container,
                ContainerState::Absent | ContainerState::Waiting { .. }
            );
            others().find(|other| (waits || pod.container_ready) && started(other))
        })
}

/// The sidecar that alone keeps the pod of a working server from being Ready.
pub(crate) fn failing_sidecar<'a>(
    pod: &'a Pod,
    observed: &Observation,
) -> Option<&'a OtherContainer> {
    let is_unsealed = observed
        .node(&pod.pod.name)
        .is_some_and(NodeView::is_unsealed);
    to_blame(pod).filter(|it| {
        pod.container_ready && is_unsealed && (it.restarts > 0 || of_other(it).is_some())
    })
}

/// Whether the pod may ever have been Ready.
pub(crate) fn was_ready(pod: &Pod) -> bool {
    pod.ready || pod.created.is_none() || pod.ready_since != pod.created
}

/// Whether a server works, but has never passed its readiness probe.
pub(crate) fn fails_readiness(pod: &Pod, observed: &Observation) -> bool {
    const PASSES: SignedDuration = SignedDuration::from_secs(20);
    matches!(pod.container, ContainerState::Running { since: Some(since) } if observed.at.duration_since(since) > PASSES)
        && !pod.container_ready
        && !pod.terminating
        && !was_ready(pod)
        && observed
            .node(&pod.pod.name)
            .is_some_and(NodeView::is_unsealed)
}

/// The only pod that is not Ready, if a run may replace it first because the new template can correct
/// its sidecar or its probe. A run does not move a leader while a pod is not Ready.
pub(crate) fn curable_voter(observed: &Observation) -> Option<&Pod> {
    let set = observed.user_template()?;
    let pod = set
        .outdated()
        .find(|it| failing_sidecar(it, observed).is_some() || fails_readiness(it, observed))?;
    let ready = set
        .pods
        .iter()
        .filter(|it| it.ready && !it.terminating)
        .count();
    let may_stop = set.replicas == 1 || leadership::find_followed(observed)? != pod.pod.name;
    (ready + 1 == set.replicas as usize && pod.image == set.image && may_stop).then_some(pod)
}

fn of_other(other: &OtherContainer) -> Option<Class> {
    of(&other.state, other.restarts)
}

fn of(state: &ContainerState, restarts: u32) -> Option<Class> {
    match state {
        ContainerState::Waiting { reason, .. } => match reason.as_str() {
            "ErrImagePull"
            | "ImagePullBackOff"
            | "InvalidImageName"
            | "ErrImageNeverPull"
            | "ImageInspectError"
            | "RegistryUnavailable" => Some(Class::Image),
            "CrashLoopBackOff" => Some(Class::CrashLoop),
            "CreateContainerConfigError"
            | "CreateContainerError"
            | "RunContainerError"
            | "StartError" => Some(Class::Config),
            _ => None,
        },
        ContainerState::Terminated { .. } if restarts > 0 => Some(Class::CrashLoop),
        ContainerState::Absent
        | ContainerState::Running { .. }
        | ContainerState::Terminated { .. } => None,
    }
}

/// Classifies failures that only the pod's warning events show: a volume or network failure before
/// any container started, or a lost node. Uses the newest such event.
pub(crate) fn from_events(pod: &Pod) -> Option<(Class, &Warning)> {
    let mut current = pod.warnings.iter().filter(|it| is_current(it, pod));
    current.find_map(|warning| Some((of_event(warning)?, warning)))
}

fn of_event(warning: &Warning) -> Option<Class> {
    match warning.reason.as_str() {
        "FailedMount" | "FailedAttachVolume" | "FailedMapVolume" => Some(Class::Volume),
        "FailedCreatePodSandBox" => Some(Class::Network),
        "NodeNotReady" => Some(Class::NodeLost),
        _ => None,
    }
}

/// Whether an event can still describe the pod. Events outlive their cause by an hour, so the state
/// of the containers outranks them.
pub(crate) fn is_current(warning: &Warning, pod: &Pod) -> bool {
    let others = pod
        .other_containers
        .iter()
        .map(|it| (&it.state, it.restarts));
    let mut states = others.chain([(&pod.container, pod.restarts)]);
    match of_event(warning) {
        // The kubelet pulls an image only once the pod has its volumes and its network.
        Some(Class::Volume | Class::Network) => states.all(|(state, restarts)| {
            matches!(
                state,
                ContainerState::Absent | ContainerState::Waiting { .. }
            ) && of(state, restarts).is_none()
        }),
        Some(_) => states.all(|(state, restarts)| match state {
            ContainerState::Running { since } => {
                since.zip(warning.last_seen).is_none_or(|(a, b)| a <= b)
            }
            _ => of(state, restarts).is_none(),
        }),
        None => warning.reason != "FailedScheduling" || pod.node.is_none(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{decide::example::Example, model::kubernetes::other_container::ContainerKind};

    /// A pod that is not Ready and has the given container state.
    fn not_ready(container: ContainerState) -> Pod {
        let mut pod = Example::three("2.6.2").voters().pods[0].clone();
        pod.ready = false;
        pod.container = container;
        pod
    }

    fn waiting(reason: &str) -> Pod {
        not_ready(ContainerState::Waiting {
            reason: reason.to_owned(),
            message: None,
        })
    }

    fn exited() -> Pod {
        not_ready(ContainerState::Terminated {
            exit_code: 1,
            reason: Some("Error".to_owned()),
        })
    }

    #[test]
    fn each_persistent_pod_failure_maps_to_a_class_and_a_halt_reason() {
        for (reason, class_of, halt) in [
            ("ErrImagePull", Class::Image, HaltReason::ImagePullFailed),
            (
                "InvalidImageName",
                Class::Image,
                HaltReason::ImagePullFailed,
            ),
            ("CrashLoopBackOff", Class::CrashLoop, HaltReason::CrashLoop),
            (
                "CreateContainerConfigError",
                Class::Config,
                HaltReason::CrashLoop,
            ),
        ] {
            let found = class(&waiting(reason));
            assert_eq!(found, Some(class_of), "{reason}");
            assert_eq!(found.map(Class::reason), Some(halt), "{reason}");
        }
        let mut pod = not_ready(ContainerState::Absent);
        pod.unschedulable = Some("0/3 nodes are available".to_owned());
        assert_eq!(class(&pod), Some(Class::Unschedulable));
        assert_eq!(Class::Unschedulable.reason(), HaltReason::Unschedulable);
    }

    #[test]
    fn a_starting_terminating_or_ready_pod_is_not_classified_as_failed() {
        assert_eq!(class(&waiting("ContainerCreating")), None);
        assert_eq!(class(&waiting("PodInitializing")), None);
        assert_eq!(class(&not_ready(ContainerState::Absent)), None);
        let running = ContainerState::Running { since: None };
        assert_eq!(class(&not_ready(running)), None);
        let mut going = waiting("CrashLoopBackOff");
        going.terminating = true;
        assert_eq!(class(&going), None, "it is on its way out");
        let mut serving = waiting("CrashLoopBackOff");
        serving.ready = true;
        assert_eq!(class(&serving), None);
    }

    fn other(kind: ContainerKind, state: ContainerState) -> OtherContainer {
        OtherContainer {
            name: "beside".to_owned(),
            kind,
            state,
            restarts: 0,
        }
    }

    #[test]
    fn a_new_template_cannot_fix_a_failing_init_container_or_an_unschedulable_pod() {
        let mut pod = waiting("PodInitializing");
        let pull = waiting("ErrImagePull").container;
        pod.other_containers = vec![other(ContainerKind::Init, pull)];
        assert_eq!(class(&pod), Some(Class::Image));
        assert!(!new_template_may_fix(&pod));
        assert!(new_template_may_fix(&waiting("ErrImagePull")));
        let mut homeless = waiting("ErrImagePull");
        homeless.unschedulable = Some("0/3 nodes are available".to_owned());
        assert!(!new_template_may_fix(&homeless));
    }

    #[test]
    fn a_failure_of_the_openbao_container_takes_precedence_over_a_sidecar_failure() {
        let mut pod = waiting("CrashLoopBackOff");
        let pull = waiting("ImagePullBackOff").container;
        pod.other_containers = vec![other(ContainerKind::Sidecar, pull)];
        assert_eq!(class(&pod), Some(Class::CrashLoop));
        assert_eq!(to_blame(&pod), None);
        pod.container = ContainerState::Running { since: None };
        assert_eq!(class(&pod), Some(Class::Image));
        assert!(to_blame(&pod).is_some());
    }

    #[test]
    fn a_warning_event_classifies_a_pod_only_while_it_can_explain_the_failure() {
        let warning = |reason: &str| Warning {
            reason: reason.to_owned(),
            message: "why".to_owned(),
            last_seen: None,
        };
        for (reason, expected) in [
            ("FailedMount", Class::Volume),
            ("FailedAttachVolume", Class::Volume),
            ("FailedCreatePodSandBox", Class::Network),
            ("NodeNotReady", Class::NodeLost),
        ] {
            let mut pod = waiting("ContainerCreating");
            pod.warnings = vec![warning("Unhealthy"), warning(reason)];
            assert_eq!(class(&pod), Some(expected), "{reason}");
        }
        // The volume was mounted eventually and the server runs, so the warning is outdated.
        let mut pod = not_ready(ContainerState::Running { since: None });
        pod.warnings = vec![warning("FailedMount")];
        assert_eq!(class(&pod), None);
        for reason in ["FailedMount", "FailedAttachVolume", "NodeNotReady"] {
            let mut pod = waiting("ImagePullBackOff");
            pod.warnings = vec![warning(reason)];
            assert_eq!(from_events(&pod), None, "{reason}");
        }
    }

    #[test]
    fn a_container_is_crash_looping_only_from_its_second_exit() {
        let mut pod = exited();
        assert_eq!(class(&pod), None);
        pod.restarts = 1;
        assert_eq!(class(&pod), Some(Class::CrashLoop));
    }

    #[test]
    fn an_unschedulable_pod_has_a_longer_timeout_than_an_image_pull_failure() {
        assert_eq!(Class::Image.timeout(), Duration::from_secs(30));
        assert_eq!(Class::Unschedulable.timeout(), Duration::from_secs(300));
    }
}
