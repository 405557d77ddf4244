//! Compares what routes clients to a pod, its label and its readiness, with what its server reports.

use jiff::SignedDuration;

use super::{clusters::joined, servers::Context};
use crate::{
    decide::facts::leadership,
    model::{
        assessment::{Evidence, Problem, ProblemId, Server},
        command::Command,
        names::PodName,
        next_step::NextStep,
        node::NodeView,
        observation::Observation,
        service::ACTIVE_LABEL,
    },
};

/// A readiness probe notices a working server within this time.
const PROBED: SignedDuration = SignedDuration::from_mins(1);

/// The problems of the servers that work, but that clients do not reach as intended.
pub(crate) fn routing_problems(
    observed: &Observation,
    evidence: &Evidence,
    servers: &[Server],
) -> Vec<Problem> {
    let context = Context { observed, evidence };
    let working = servers.iter().filter(|it| it.condition.is_none());
    let unready = working
        .filter_map(|it| observed.pod(&it.pod))
        .filter(|pod| {
            let is_lasting = |since| observed.at.duration_since(since) > PROBED;
            !pod.ready
                && pod.ready_since.is_some_and(is_lasting)
                && leadership::is_claimed(observed)
        });
    let problems = unready.map(|pod| {
        let name = &pod.pod.name;
        let message = format!("the server of {name} works, but its pod is not Ready");
        Problem {
            pods: vec![name.clone()],
            ..Problem::new(ProblemId::Unavailable, message)
                .evidence(context.unexplained(name))
                .steps([context.details(name)])
        }
    });
    problems.chain(label_problem(observed)).collect()
}

/// The problem of the pods whose label contradicts the leader that all servers agree on.
fn label_problem(observed: &Observation) -> Option<Problem> {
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
