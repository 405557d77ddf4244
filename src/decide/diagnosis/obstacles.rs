//! Finds the obstacles that would stop the next command, whatever ended this run.

use crate::{
    decide::{
        facts::{
            absence,
            members::{is_spare, promotion},
            pod_failure,
        },
        platform,
        safety::quorum,
    },
    model::{
        advice::{command::Command, next_step::NextStep},
        names::PodName,
        observation::Observation,
        run::record::RunRecord,
        server::node::NodeView,
    },
};

/// What to fix before an unfinished run can continue. The pod `about` is left out of the failing
/// pods, because the caller already reports it.
pub(crate) fn obstacles(
    about: Option<&PodName>,
    run: &RunRecord,
    observed: &Observation,
) -> Vec<NextStep> {
    let Some(cluster) = observed.cluster.known() else {
        return Vec::new();
    };
    let mut lines = Vec::new();
    if super::another_target::corrected_spec(run, observed).is_none() {
        lines.extend(platform::advice::restore_target(run, cluster));
    }
    if let Some(membership) = observed.membership.known() {
        lines.extend(quorum::removal_steps(membership, observed));
        // A blue/green run promotes and demotes servers itself.
        if run.kind().replaces_pods() {
            lines.extend(without_vote(observed).map(|pod| promotion(&pod, Some(membership))));
        }
    }
    let pods = observed.workloads().flat_map(|set| &set.pods);
    let broken = pods
        .filter(|pod| Some(&pod.pod.name) != about && pod_failure::class(pod).is_some())
        .map(|pod| &pod.pod.name);
    lines.extend(broken.map(|pod| {
        NextStep::run(
            format!(
                "To find out what is wrong with {pod} ({})",
                absence::in_short(pod, observed)
            ),
            Command::kubectl(&cluster.reference.namespace, "describe pod").arg(pod),
        )
    }));
    lines
}

/// The pods whose servers are unsealed but are unexpectedly non-voters.
fn without_vote(observed: &Observation) -> impl Iterator<Item = PodName> {
    let membership = observed.membership.known();
    observed.possible_voters().filter(move |pod| {
        let peer = membership.and_then(|membership| membership.peer(pod));
        let serves = observed.node(pod).is_some_and(NodeView::is_unsealed);
        serves && peer.is_some_and(|peer| !peer.voter) && !is_spare(pod, observed)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        decide::example::Example,
        model::{fact::Fact, kubernetes::workload::ContainerState},
    };

    #[test]
    fn every_obstacle_to_resuming_is_listed_with_a_remedy() {
        let mut world = Example::three("2.6.2");
        let run = world.run.clone();
        assert_eq!(
            crate::model::advice::next_step::lines(&obstacles(None, &run, &world.observed)),
            [""; 0]
        );
        if let Fact::Known(membership) = &mut world.observed.membership {
            membership.peers[1].voter = false;
            // The Helm chart's servers have random ids (H5).
            membership.peers[1].id = "a3f1".to_owned();
        }
        world.voters_mut().pods[2].ready = false;
        world.voters_mut().pods[2].container = ContainerState::Waiting {
            reason: "ErrImagePull".into(),
            message: None,
        };
        let lines = crate::model::advice::next_step::lines(&obstacles(None, &run, &world.observed));
        assert_eq!(lines.len(), 2, "{lines:?}");
        assert!(lines[0].ends_with("server_id=a3f1"), "{lines:?}");
        assert!(lines[1].contains("prod-2 (not Ready"), "{lines:?}");
        let about = PodName::of("prod", 2);
        assert_eq!(
            crate::model::advice::next_step::lines(&obstacles(Some(&about), &run, &world.observed))
                .len(),
            1
        );
    }
}
