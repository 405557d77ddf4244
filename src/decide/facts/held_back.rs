//! Servers that `OrderedReady` does not recreate while a lower pod is not Ready.

use crate::model::{
    names::PodName,
    observation::Observation,
    repair::{Repair, Step},
};

pub(crate) const REMEDY: &str = "To start it, delete the StatefulSet with --cascade=orphan, and recreate it with podManagementPolicy Parallel (Helm: server.podManagementPolicy)";

/// Says why this pod does not exist, if it waits for a lower one.
pub(crate) fn reason(pod: &PodName, observed: &Observation) -> Option<String> {
    let lower = holder(pod, observed)?;
    Some(format!(
        "{pod} may have intact data, but the StatefulSet does not create its pod while {lower} is not Ready"
    ))
}

/// The pod that must be Ready before this missing one is created.
pub(crate) fn holder<'a>(pod: &PodName, observed: &'a Observation) -> Option<&'a PodName> {
    let set = observed
        .voters
        .known()
        .filter(|_| observed.pod(pod).is_none())?;
    Some(&set.held_up_by(pod)?.pod.name)
}

/// Detects that a server with data waits for an emptied one, which in turn waits for a leader.
pub(crate) fn deadlock(repair: &Repair, observed: &Observation) -> Option<String> {
    let set = observed
        .voters
        .known()
        .filter(|_| !super::leadership::is_claimed(observed))?;
    let set_aside = |pod: &PodName| Step::SetAside { pod: pod.clone() };
    let is_emptied = |pod: &PodName| {
        repair.completed().any(|it| *it == set_aside(pod))
            && observed
                .node(pod)
                .and_then(|it| it.health.known())
                .is_none_or(|it| !it.initialized)
    };
    let pod = set.pod_names().find(|pod| {
        !repair.steps.contains(&set_aside(pod)) && holder(pod, observed).is_some_and(is_emptied)
    })?;
    reason(&pod, observed)
}
