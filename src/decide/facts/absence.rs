//! Short phrases that explain why a pod's server is unavailable.

use crate::model::{
    kubernetes::workload::Pod, names::PodName, observation::Observation, server::node::Health,
};

use super::pod_state;

/// Why the server is unavailable, as a phrase to follow the pod's name. Returns `None` if it
/// responds and is unsealed.
#[must_use]
pub fn why(name: &PodName, observed: &Observation) -> Option<String> {
    let health = observed.node(name).map(|node| &node.health);
    if let Some(health) = health.and_then(|health| health.known()) {
        return unavailable(health).map(|state| format!("is {state}"));
    }
    let Some(pod) = observed.pod(name) else {
        return Some("does not exist".to_owned());
    };
    Some(if pod.ready && !pod.terminating {
        let why = health.and_then(|health| health.unknown());
        format!("is not responding: {}", why.unwrap_or("it was not queried"))
    } else {
        format!("is {}", of_kubernetes(pod))
    })
}

/// A shorter reason, without the connection error, for use in a list of pods.
#[must_use]
pub fn in_short(name: &PodName, observed: &Observation) -> String {
    let health = observed.node(name).and_then(|node| node.health.known());
    if let Some(state) = health.and_then(unavailable) {
        return state.to_owned();
    }
    match observed.pod(name) {
        None => "missing".to_owned(),
        Some(pod) if pod.ready && !pod.terminating => "not responding".to_owned(),
        Some(pod) => of_kubernetes(pod),
    }
}

/// Whether at least one pod is Ready, but no Ready pod's server responds.
#[must_use]
pub fn nobody_answers(observed: &Observation) -> bool {
    let pods = observed.workloads().flat_map(|set| &set.pods);
    let mut ready = pods.filter(|pod| pod.ready).peekable();
    let answers = |pod: &Pod| {
        let node = observed.node(&pod.pod.name);
        node.is_some_and(|node| node.health.known().is_some())
    };
    ready.peek().is_some() && !ready.any(answers)
}

fn unavailable(health: &Health) -> Option<&'static str> {
    if health.initialized {
        health.sealed.then_some("sealed")
    } else {
        Some("empty (not initialized)")
    }
}

fn of_kubernetes(pod: &Pod) -> String {
    if pod.terminating {
        "terminating".to_owned()
    } else {
        format!("not Ready: {}", pod_state::state(pod))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::decide::example::Example;

    #[test]
    fn servers_count_as_unreachable_only_if_pods_are_ready_and_none_responds() {
        let mut world = Example::three("2.6.2");
        assert!(!nobody_answers(&world.observed));
        for ordinal in 0..3 {
            assert!(!nobody_answers(&world.observed), "{ordinal} and up answer");
            world.silent(ordinal);
        }
        assert!(nobody_answers(&world.observed));
        for pod in &mut world.voters_mut().pods {
            pod.ready = false;
        }
        assert!(!nobody_answers(&world.observed), "none is expected to");
    }
}
