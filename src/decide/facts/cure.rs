//! What one observation shows about a server that does not serve, and about its replacement. Replacing
//! such a server before any other is called a cure.

use std::time::Duration;

use super::{
    leadership,
    pod_failure::{self, Class, was_ready},
    unreached,
};
use crate::model::{
    fact::Fact,
    names::{PodName, PodRef},
    node::{Health, NodeView},
    observation::Observation,
    workload::{ContainerState, Pod, Workload},
};

/// How long a new server may need to unseal itself or to join.
const UNSEALS: Duration = Duration::from_secs(60);

fn health<'a>(pod: &Pod, observed: &'a Observation) -> Option<&'a Health> {
    observed.node(&pod.pod.name)?.health.known()
}

const fn awaits_keys(health: &Health) -> bool {
    health.initialized && health.sealed && health.keys.is_some()
}

/// Whether a server is known to take no part in Raft, and is neither starting nor only waiting for its unseal
/// keys. A running server that does not respond may vote.
pub(crate) fn is_down(pod: &Pod, observed: &Observation) -> bool {
    let is_running = matches!(pod.container, ContainerState::Running { .. });
    !pod.terminating
        && match health(pod, observed) {
            // No other server needs this one's vote.
            Some(health) if health.initialized && !health.sealed => {
                health.standby
                    && !leadership::is_claimed(observed)
                    && observed
                        .voters
                        .known()
                        .is_some_and(|it| it.replicas == 1 && it.pods.len() == 1)
            }
            // Something stops it before it is unsealed, and no key holder has begun.
            Some(health) if awaits_keys(health) => {
                pod.restarts > 1 && !was_ready(pod) && health.keys.is_some_and(|it| it.given == 0)
            }
            Some(_) => !unreached::is_starting(pod, observed),
            None => {
                !is_running
                    && !pod.has_silent_kubelet()
                    && pod_failure::class(pod).is_some_and(|it| it != Class::NodeLost)
            }
        }
}

/// The StatefulSet of a chart cluster without a run or a repair. Those replace pods by their own rules.
fn idle_set(observed: &Observation) -> Option<&Workload> {
    observed
        .user_managed()
        .filter(|it| it.run == Fact::Known(None))?;
    observed.voters.known().filter(|it| it.is_observed())
}

fn idle_pods(observed: &Observation) -> impl Iterator<Item = &Pod> {
    idle_set(observed).into_iter().flat_map(|it| &it.pods)
}

/// The pods whose servers are down, lowest ordinal first.
pub(crate) fn candidates(observed: &Observation) -> impl Iterator<Item = &Pod> {
    idle_pods(observed).filter(|it| is_down(it, observed))
}

/// Whether an observation in a few seconds can show that a server is down, or that a cure is under way.
pub(crate) fn is_undecided(observed: &Observation) -> bool {
    let is_being_created = idle_set(observed).is_some_and(|set| {
        let is_due =
            |name: PodName| observed.pod(&name).is_none() && set.held_up_by(&name).is_none();
        set.warnings.is_empty() && set.pod_names().any(is_due)
    });
    is_being_created
        || idle_pods(observed).any(|pod| {
            let is_stuck = health(pod, observed)
                .is_some_and(|it| (it.sealed || !it.initialized) && !awaits_keys(it));
            (pod.restarts > 0 || is_stuck) && unreached::is_starting(pod, observed)
                || pod.terminating && !was_ready(pod)
        })
}

/// Whether a server may have led in this pod, and so may have given the data its version.
pub(crate) fn may_have_served(pod: &Pod, observed: &Observation) -> bool {
    let has_started = pod.restarts > 0
        || !matches!(
            pod.container,
            ContainerState::Absent | ContainerState::Waiting { .. }
        );
    has_started && (was_ready(pod) || !is_down(pod, observed))
}

/// A pod that has served can recover, for example when its seal's service returns. It must not make way for
/// a template that cannot start.
pub(crate) fn needs_trial(name: &PodName, observed: &Observation) -> bool {
    let mut outdated = idle_set(observed).into_iter().flat_map(Workload::outdated);
    outdated.any(|it| it.pod.name == *name && may_have_served(it, observed))
}

/// The state of a pod's replacement.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Progress {
    Starting,
    /// It is down, and has this long to recover.
    Failing(Duration),
    AwaitsKeys,
    /// Kubernetes creates it only once a lower pod is Ready.
    Withheld,
    Serves,
}

pub(crate) fn progress(old: &PodRef, observed: &Observation) -> Progress {
    let Some(set) = observed.voters.known() else {
        return Progress::Starting;
    };
    let is_unsealed = |name: &_| observed.node(name).is_some_and(NodeView::is_unsealed);
    match observed.pod(&old.name) {
        None if set.held_up_by(&old.name).is_some() => Progress::Withheld,
        Some(pod) if pod.pod == *old => Progress::Starting,
        Some(pod) if health(pod, observed).is_some_and(awaits_keys) => Progress::AwaitsKeys,
        Some(pod) if is_down(pod, observed) => {
            Progress::Failing(pod_failure::class(pod).map_or(UNSEALS, Class::timeout))
        }
        // The election may need another server that is down.
        Some(pod)
            if pod.ready
                && is_unsealed(&old.name)
                && (leadership::leader(observed).is_ok()
                    || !set.pod_names().all(|it| is_unsealed(&it))) =>
        {
            Progress::Serves
        }
        _ => Progress::Starting,
    }
}
