//! Compares the label that routes clients with what the servers report.

use super::clusters::joined;
use crate::{
    decide::facts::leadership,
    model::{
        assessment::{Problem, ProblemId},
        command::Command,
        names::PodName,
        next_step::NextStep,
        node::NodeView,
        observation::Observation,
        service::ACTIVE_LABEL,
    },
};

/// The problem of the pods whose label contradicts the leader that all servers agree on.
pub(crate) fn label_problem(observed: &Observation) -> Option<Problem> {
    let (cluster, leader) = (
        observed.cluster.known()?,
        leadership::leader(observed).ok()?.pod,
    );
    let pods = observed.workloads().flat_map(|set| &set.pods);
    let wrong = pods.filter(|pod| {
        let is_active = pod.labels.get(ACTIVE_LABEL).map(|it| it == "true");
        observed
            .node(&pod.pod.name)
            .is_some_and(NodeView::is_unsealed)
            && is_active.is_some_and(|it| it != (pod.pod == leader.pod))
    });
    let (pods, leader): (Vec<PodName>, _) = (
        wrong.map(|it| it.pod.name.clone()).collect(),
        &leader.pod.name,
    );
    let correct = |pod: &PodName| {
        let command = Command::kubectl(&cluster.reference.namespace, "label pod")
            .arg(pod)
            .arg(format!("{ACTIVE_LABEL}={}", pod == leader))
            .arg("--overwrite");
        NextStep::run(
            format!("If {leader} still leads, correct the label"),
            command,
        )
    };
    let message = format!(
        "the label {ACTIVE_LABEL} of {} is wrong, so the active Service does not select only the \
         leader {leader}",
        joined(&pods)
    );
    let problem = Problem::new(ProblemId::WrongLabel, message).steps(pods.iter().map(correct));
    (!pods.is_empty()).then_some(Problem { pods, ..problem })
}
