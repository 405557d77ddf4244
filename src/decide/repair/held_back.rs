//! Servers that `OrderedReady` does not recreate while a lower pod is not Ready.

use super::View;
use crate::{
    decide::run_choice::Refusal,
    model::{
        names::PodName,
        repair::{Repair, Step},
    },
};

pub(super) const REMEDY: &str = "To start it, delete the StatefulSet with --cascade=orphan, and recreate it with podManagementPolicy Parallel (Helm: server.podManagementPolicy)";

/// Says why this pod does not exist, if it waits for a lower one.
pub(super) fn reason(pod: &PodName, view: &View) -> Option<String> {
    let lower = holder(pod, view)?;
    Some(format!(
        "{pod} may have intact data, but the StatefulSet does not create its pod while {lower} is not Ready"
    ))
}

fn holder<'a>(pod: &PodName, view: &'a View) -> Option<&'a PodName> {
    let set = view
        .observed
        .voters
        .known()
        .filter(|_| view.observed.pod(pod).is_none())?;
    Some(&set.held_up_by(pod)?.pod.name)
}

/// Detects that a server with data waits for an emptied one, which in turn waits for a leader.
pub(super) fn deadlock(repair: &Repair, view: &View) -> Option<Refusal> {
    let set = view
        .observed
        .voters
        .known()
        .filter(|_| view.leader().is_none())?;
    let set_aside = |pod: &PodName| Step::SetAside { pod: pod.clone() };
    let is_emptied = |pod: &PodName| {
        repair.completed().any(|it| *it == set_aside(pod))
            && view.health(pod).is_none_or(|it| !it.initialized)
    };
    let pod = set.pod_names().find(|pod| {
        !repair.steps.contains(&set_aside(pod)) && holder(pod, view).is_some_and(is_emptied)
    })?;
    Some(Refusal::new(reason(&pod, view)?).hint(REMEDY))
}
