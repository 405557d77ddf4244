//! What one observation shows about a server that does not serve. Replacing such a server before any other
//! is called a cure.

use std::borrow::Cow;

use jiff::SignedDuration;

use super::{
    leadership,
    pod_failure::{self, Class, was_ready},
    unreached,
};
use crate::model::{
    config::{server_config::Server, setting::SealSecret},
    fact::Fact,
    kubernetes::{
        template_revision::TemplateRevision,
        workload::{ContainerState, Pod, Workload},
    },
    names::PodName,
    observation::Observation,
    server::node::Health,
};

/// How long a server may need to open its listener.
const LISTENS: SignedDuration = SignedDuration::from_secs(60);

fn health<'a>(pod: &Pod, observed: &'a Observation) -> Option<&'a Health> {
    observed.node(&pod.pod.name)?.health.known()
}

pub(crate) fn awaits_keys(pod: &Pod, observed: &Observation) -> bool {
    health(pod, observed).is_some_and(|it| it.initialized && it.sealed && it.keys.is_some())
}

/// Whether the only server runs, but has responded to neither baoctl nor its readiness probe, as with a
/// listener that rejects every client.
pub(crate) fn has_never_responded(pod: &Pod, observed: &Observation) -> bool {
    matches!(pod.container, ContainerState::Running { since: Some(since) } if observed.at.duration_since(since) > LISTENS)
        && is_alone(observed)
        && health(pod, observed).is_none()
        && !pod.container_ready
        && !was_ready(pod)
        && !pod.has_silent_kubelet()
}

/// Whether no other server needs this one's vote.
fn is_alone(observed: &Observation) -> bool {
    let set = observed.voters.known();
    set.is_some_and(|it| it.replicas == 1 && it.pods.len() == 1)
}

/// Whether a server is known to take no part in Raft, and is neither starting nor only waiting for its unseal
/// keys. A running server that does not respond may vote.
pub(crate) fn is_down(pod: &Pod, observed: &Observation) -> bool {
    let is_running = matches!(pod.container, ContainerState::Running { .. });
    !pod.terminating
        && match health(pod, observed) {
            Some(health) if health.initialized && !health.sealed => {
                health.standby && !leadership::is_claimed(observed) && is_alone(observed)
            }
            // Something stops it before it is unsealed, and no key holder has begun.
            Some(health) if awaits_keys(pod, observed) => {
                pod.restarts > 1 && !was_ready(pod) && health.keys.is_some_and(|it| it.given == 0)
            }
            Some(_) => !unreached::is_starting(pod, observed),
            None if is_running => has_never_responded(pod, observed),
            None => {
                !pod.has_silent_kubelet()
                    && pod_failure::class(pod).is_some_and(|it| it != Class::NodeLost)
            }
        }
}

/// The StatefulSet of a chart cluster without a run or a repair. Those replace pods by their own rules.
fn idle_set(observed: &Observation) -> Option<&Workload> {
    observed
        .with_user_template()
        .filter(|it| it.run == Fact::Known(None))?;
    observed.voters.known().filter(|it| it.is_observed())
}

fn idle_pods(observed: &Observation) -> impl Iterator<Item = &Pod> {
    idle_set(observed).into_iter().flat_map(|it| &it.pods)
}

/// The pods whose servers are down or wait for their keys, lowest ordinal first.
pub(crate) fn suspects(observed: &Observation) -> impl Iterator<Item = &Pod> {
    idle_pods(observed)
        .filter(|it| is_down(it, observed) || !it.terminating && awaits_keys(it, observed))
}

/// The new pods of an unfinished run that have never unsealed themselves. If the seal's Secret has been
/// restored since, only another pod gets it.
pub(crate) fn lacking_secret<'a>(observed: &'a Observation, servers: &[Server]) -> Vec<&'a Pod> {
    let has_secret = servers
        .iter()
        .any(|it| it.next.seal_secret() != SealSecret::Declared);
    let set = if has_secret {
        (observed.with_user_template().and(observed.recorded_run())).and(observed.voters.known())
    } else {
        None
    };
    let pods = set.into_iter().flat_map(|set| {
        set.pods
            .iter()
            .filter(|it| it.revision == set.update_revision)
    });
    pods.filter(|pod| {
        health(pod, observed).is_some_and(|it| it.initialized && it.sealed && it.keys.is_none())
            && is_down(pod, observed)
            && !was_ready(pod)
    })
    .collect()
}

/// The cluster without the record of an unfinished cure. The next cure is chosen from the servers alone,
/// because the last one may have changed none of them, or all.
pub(crate) fn without_its_record(observed: &Observation) -> Cow<'_, Observation> {
    let mut observed = Cow::Borrowed(observed);
    if observed.recorded_cure().is_some()
        && let Fact::Known(cluster) = &mut observed.to_mut().cluster
    {
        cluster.run = Fact::Known(None);
    }
    observed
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
                .is_some_and(|it| (it.sealed || !it.initialized) && !awaits_keys(pod, observed));
            (pod.restarts > 0 || is_stuck) && unreached::is_starting(pod, observed)
                || pod.terminating && !was_ready(pod)
        })
}

/// Whether a server may have served in this pod. That is no evidence of the data's version.
pub(crate) fn may_have_served(pod: &Pod, observed: &Observation) -> bool {
    let has_started = pod.restarts > 0
        || !matches!(
            pod.container,
            ContainerState::Absent | ContainerState::Waiting { .. }
        );
    has_started && (was_ready(pod) || !is_down(pod, observed))
}

/// Like [`may_have_served`], but a new pod that only waits for its keys does not count.
pub(crate) fn has_served(pod: &Pod, observed: &Observation) -> bool {
    may_have_served(pod, observed) && (was_ready(pod) || !awaits_keys(pod, observed))
}

pub(crate) fn has_served_on_other_template(name: &PodName, observed: &Observation) -> bool {
    let mut outdated = observed
        .voters
        .known()
        .into_iter()
        .flat_map(Workload::outdated);
    outdated.any(|it| it.pod.name == *name && has_served(it, observed))
}

/// Whether the template is one that a server runs, or that preceded those of these pods.
pub(crate) fn has_earlier_template(
    pods: &[PodName],
    observed: &Observation,
    history: &[TemplateRevision],
) -> bool {
    let Some(set) = observed.voters.known() else {
        return false;
    };
    let created = |name: &str| history.iter().find(|it| it.name == name)?.created;
    let is_later = |pod: &Pod| {
        let times = created(&set.update_revision).zip(created(&pod.revision));
        times.is_some_and(|(template, own)| template < own)
    };
    let mut own = set.outdated().filter(|it| pods.contains(&it.pod.name));
    set.pods
        .iter()
        .any(|it| it.ready && it.revision == set.update_revision)
        || own.all(is_later)
}
