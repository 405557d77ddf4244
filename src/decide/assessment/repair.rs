//! The steps that replace a member's data, and when they are safe.

use crate::{
    decide::facts::members,
    model::{
        assessment::{Assessment, ProblemId, Role, Server},
        command::Command,
        names::PodName,
        next_step::NextStep,
        observation::Observation,
    },
};

/// Completes the problems that only an empty volume solves.
pub(super) fn add_steps(
    assessment: &mut Assessment,
    observed: &Observation,
    is_original_known: bool,
) {
    let has_other_copies = is_original_known && has_healthy_quorum(assessment, observed);
    for problem in &mut assessment.problems {
        let steps: Vec<NextStep> = match (problem.id, has_other_copies) {
            (ProblemId::CorruptData | ProblemId::Removed | ProblemId::StaleAddress, false) => {
                vec![NextStep::note(
                    "Do not delete its volume yet: without a leader and a healthy majority of \
                     other voters, it may hold the newest data. Recover those first, or restore a \
                     snapshot",
                )]
            }
            (
                ProblemId::CorruptData
                | ProblemId::Removed
                | ProblemId::StaleAddress
                | ProblemId::SeveralClusters,
                true,
            ) => {
                let replace = |pod| replacement(pod, problem.id, observed).unwrap_or_default();
                problem.pods.iter().flat_map(replace).collect()
            }
            _ => continue,
        };
        problem.next_steps.extend(steps);
    }
}

/// Whether the voters without any problem include the leader and form a quorum.
fn has_healthy_quorum(assessment: &Assessment, observed: &Observation) -> bool {
    let is_healthy_voter = |server: &&Server| {
        server.condition.is_none()
            && matches!(server.role, Role::Leader | Role::Voter | Role::Unknown)
            && observed.possible_voters().any(|pod| pod == server.pod)
    };
    let healthy: Vec<&Server> = assessment.servers.iter().filter(is_healthy_voter).collect();
    let health = &assessment.health;
    healthy.len() >= health.quorum
        && healthy
            .iter()
            .any(|it| Some(&it.pod) == health.leader.as_ref())
}

fn replacement(pod: &PodName, id: ProblemId, observed: &Observation) -> Option<Vec<NextStep>> {
    let cluster = observed.cluster.known()?;
    // A blue/green upgrade creates and removes its own servers.
    if members::are_changing(observed) {
        return None;
    }
    let kubectl = |words| Command::kubectl(&cluster.reference.namespace, words);
    let mut steps = vec![NextStep::note(format!(
        "If the configuration of {pod} has initialize stanzas, remove them. Otherwise the empty \
         server creates a cluster of its own"
    ))];
    // An empty server that is still listed could vote before it has any entries.
    match observed.membership.known().filter(|list| !list.assumed) {
        Some(list) => steps.extend(list.peer(pod).map(|peer| {
            NextStep::run(format!("Remove {pod} from Raft"), members::removal(&peer.id))
        })),
        None => steps.push(NextStep::run(
            format!("At the leader, look up the node ID of {pod} with `bao operator raft list-peers`, and remove it"),
            members::removal("NODE_ID"),
        )),
    }
    let delete = if id == ProblemId::SeveralClusters {
        format!("Save any data that clients wrote to the cluster on {pod}, then delete its volume")
    } else {
        format!("Delete the volume of {pod}. The other voters have the data")
    };
    let claim = kubectl("delete pvc").arg(format!("data-{pod}"));
    steps.push(NextStep::run(delete, claim.arg("--wait=false")));
    steps.push(NextStep::run(
        "Recreate the pod",
        kubectl("delete pod").arg(pod),
    ));
    let mut answers = observed.nodes.values().filter_map(|it| it.leader.known());
    let leader = answers.find(|it| it.is_self)?.leader_address.as_ref();
    steps.extend(leader.filter(|it| it.starts_with("http")).map(|address| {
        let join = kubectl("exec").arg(pod).words("-- bao operator raft join");
        let description = "Without retry_join, join the new server. With TLS, add -leader-ca-cert";
        NextStep::run(description, join.arg(address))
    }));
    Some(steps)
}
