//! When a pod last became Ready, which adds it to the endpoints of the Services.

use std::{collections::BTreeSet, time::Duration};

use crate::model::{names::PodName, observation::Observation};

/// kube-proxy applies at most one change a second (`docs/facts/kubernetes.md` K33).
const PROXY_SYNC: Duration = Duration::from_millis(1200);

#[derive(Debug, Clone, Default)]
pub struct Readiness {
    unready: BTreeSet<PodName>,
    last_ready: Option<(PodName, Duration)>,
}

impl Readiness {
    pub(super) fn observe(&mut self, observed: &Observation, now: Duration) {
        for pod in observed.workloads().flat_map(|it| &it.pods) {
            let name = &pod.pod.name;
            if !pod.ready || pod.terminating {
                self.unready.insert(name.clone());
            } else if self.unready.remove(name) {
                self.last_ready = Some((name.clone(), now));
            }
        }
    }

    /// The pod whose new endpoint would delay the removal of another.
    pub(crate) fn just_added(&self, now: Duration) -> Option<&PodName> {
        let (pod, at) = self.last_ready.as_ref()?;
        (now.saturating_sub(*at) < PROXY_SYNC).then_some(pod)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::decide::example::Example;

    #[test]
    fn only_a_pod_that_was_seen_to_become_ready_causes_a_wait() {
        let mut world = Example::three("2.6.2");
        let mut readiness = Readiness::default();
        let at = Duration::from_secs;
        for (second, is_ready, waits) in [
            (0, true, false),
            (1, false, false),
            (2, true, true),
            (3, true, true),
            (4, true, false),
        ] {
            world.voters_mut().pods[2].ready = is_ready;
            readiness.observe(&world.observed, at(second));
            assert_eq!(
                readiness.just_added(at(second)).is_some(),
                waits,
                "{second}"
            );
        }
    }
}
