//! Diagnoses a server that is down because of its node, its volume or its StatefulSet.

use jiff::SignedDuration;

use super::servers::Context;
use crate::{
    decide::facts::{
        held_back, leadership,
        pod_failure::{self, Class},
    },
    model::{
        advice::next_step::NextStep,
        assessment::{Problem, ProblemId},
        kubernetes::workload::{Disruption, Pod},
        names::PodName,
    },
};

/// How long Kubernetes waits before it detaches a volume from a lost node.
const DETACH: SignedDuration = SignedDuration::from_mins(6);

impl Context<'_> {
    pub(super) fn infrastructure(self, name: &PodName) -> Option<Problem> {
        match self.observed.pod(name) {
            Some(pod) if pod.ready || self.responds(name) => None,
            Some(pod) => self.lost_node(pod).or_else(|| self.unavailable_volume(pod)),
            None => self.withheld(name),
        }
    }

    pub(crate) fn is_on_lost_node(self, pod: &Pod) -> bool {
        let node = pod
            .node
            .as_ref()
            .and_then(|it| self.evidence.nodes.by_name.get(it));
        !pod.ready
            && !self.responds(&pod.pod.name)
            && node.map_or_else(|| shows_lost_node(pod), |it| !it.ready)
    }

    fn lost_node(self, pod: &Pod) -> Option<Problem> {
        let name = &pod.pod.name;
        let node = pod.node.as_ref()?;
        let message = format!("{name} does not respond, and its node {node} is not Ready");
        let advice = format!("If {node} returns, {name} continues with its data");
        self.is_on_lost_node(pod)
            .then(|| Problem::new(ProblemId::NodeLost, message).steps([NextStep::note(advice)]))
    }

    fn unavailable_volume(self, pod: &Pod) -> Option<Problem> {
        let is_about_volume = |text: &&String| {
            let text = text.to_lowercase();
            [
                "volume node affinity",
                "volume's node affinity",
                "non-existent persistentvolume",
                "persistentvolume \"",
                "is being deleted",
                "for volume \"pvc-",
                "attach",
            ]
            .iter()
            .any(|it| text.contains(it))
                && !text.contains("unable to attach or mount")
        };
        let warning = pod_failure::from_events(pod)
            .filter(|it| it.0 == Class::Volume)
            .map(|it| &it.1.message);
        let name = &pod.pod.name;
        let why = pod
            .unschedulable
            .iter()
            .chain(warning)
            .find(is_about_volume)?;
        let remedy = if pod.unschedulable.is_some() {
            "If the volume's node is cordoned or off, bring that node back first, unless you are \
             replacing it"
        } else if pod
            .created
            .is_some_and(|it| self.observed.at.duration_since(it) < DETACH)
        {
            "A volume can stay attached to a lost node for six minutes. Wait that long first"
        } else {
            "Check the volume's driver, and whether the volume is still attached to another node"
        };
        Some(
            Problem::new(
                ProblemId::VolumeUnavailable,
                format!("pod {name} cannot start, because its volume is unavailable"),
            )
            .evidence([why.clone()])
            .steps([NextStep::note(remedy), self.details(name)]),
        )
    }

    fn withheld(self, name: &PodName) -> Option<Problem> {
        // A server that has lost its majority can claim to lead until its pending requests end.
        if leadership::find_followed(self.observed).is_some() {
            return None;
        }
        let why = held_back::reason(name, self.observed)?;
        let inventory = &self.evidence.inventory;
        let evidence = match inventory.data_claims_of(name).as_deref() {
            Some([]) => return None,
            Some(claims) => claims
                .iter()
                .map(|it| {
                    format!(
                        "claim {} has the volume {}",
                        it.name,
                        it.volume.as_deref().unwrap_or("(none)")
                    )
                })
                .collect(),
            None => vec![format!(
                "its claims are unknown: {}",
                inventory.claims.unknown()?
            )],
        };
        Some(Problem::new(ProblemId::Withheld, why).evidence(evidence))
    }
}

/// The node controller marks a pod as not Ready, but only the kubelet updates its containers.
fn shows_lost_node(pod: &Pod) -> bool {
    pod.container_ready && pod.other_containers.is_empty() && pod.unmet_gates.is_empty()
        || pod.disruption.as_ref().is_some_and(Disruption::is_by_taint)
        || pod_failure::class(pod) == Some(Class::NodeLost)
}
