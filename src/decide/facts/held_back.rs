//! Servers that `OrderedReady` does not recreate while a lower pod is not Ready.

use crate::model::{
    advice::next_step::NextStep,
    names::{ClusterRef, PodName},
    observation::Observation,
    repair::{Goal, Repair, Step},
};

pub(crate) fn remedy(cluster: &ClusterRef) -> NextStep {
    NextStep::run(
        "To start the missing servers on their claims",
        Goal::Start.command(cluster, ""),
    )
}

/// Says why this pod does not exist, if it waits for a lower one.
pub(crate) fn reason(pod: &PodName, observed: &Observation) -> Option<String> {
    let lower = holder(pod, observed)?;
    Some(format!(
        "{pod} may have intact data, but the StatefulSet does not create its pod while {lower} is \
         not Ready"
    ))
}

/// The pod that must be Ready before this missing one is created.
pub(crate) fn holder<'a>(pod: &PodName, observed: &'a Observation) -> Option<&'a PodName> {
    if observed.pod(pod).is_some() {
        return None;
    }
    let set = observed.voters.known()?;
    Some(&set.held_up_by(pod)?.pod.name)
}

/// Returns a server with data that waits for an emptied one, which in turn waits for a leader.
pub(crate) fn deadlock(repair: &Repair, observed: &Observation) -> Option<PodName> {
    if super::leadership::is_claimed(observed) {
        return None;
    }
    let set = observed.voters.known()?;
    let empties = |step: &Step, pod: &PodName| {
        step.renews(pod) || *step == Step::SetAside { pod: pod.clone() }
    };
    let is_emptied = |pod: &PodName| {
        (repair.completed().any(|it| empties(it, pod)) || repair.ignores_files_of(pod))
            && observed
                .node(pod)
                .and_then(|it| it.health.known())
                .is_none_or(|it| !it.initialized)
    };
    set.pod_names().find(|pod| {
        !repair.reinitializes()
            && !repair.goal.replaced().contains(pod)
            && !repair.steps.iter().any(|it| empties(it, pod))
            && holder(pod, observed).is_some_and(is_emptied)
    })
}
