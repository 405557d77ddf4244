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
    let leader = assessment
        .health
        .leader
        .clone()
        .filter(|_| has_other_copies);
    for problem in &mut assessment.problems {
        let id = problem.id;
        if !matches!(
            id,
            ProblemId::CorruptData
                | ProblemId::Removed
                | ProblemId::StaleAddress
                | ProblemId::SeveralClusters
        ) {
            continue;
        }
        for pod in &problem.pods {
            let leader = leader
                .as_ref()
                .filter(|it| has_data_of(it, pod, id, observed));
            let steps = leader.and_then(|leader| replacement(pod, leader, id, observed));
            if steps.is_none() && id != ProblemId::SeveralClusters {
                problem.next_steps.push(NextStep::note(
                    "Do not delete its volume: it may hold data that no other server has. baoctl \
                     prints the repair once it can compare that data with the leader's, the other \
                     voters are healthy, no blue/green upgrade is unfinished, and a token can \
                     read the Raft configuration",
                ));
            }
            problem.next_steps.extend(steps.into_iter().flatten());
        }
    }
}

/// Whether the leader's cluster is known to continue the history of this server.
fn has_data_of(leader: &PodName, pod: &PodName, id: ProblemId, observed: &Observation) -> bool {
    let index = |pod| observed.node(pod)?.applied_index();
    match id {
        // It reports no cluster ID. The others could be a new cluster, which never listed it.
        ProblemId::CorruptData => {
            let list = observed.membership.known().filter(|list| !list.assumed);
            list.is_some_and(|list| list.peer(pod).is_some())
        }
        ProblemId::Removed => index(pod).is_some() && index(pod) <= index(leader),
        _ => true,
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

fn replacement(
    pod: &PodName,
    leader: &PodName,
    id: ProblemId,
    observed: &Observation,
) -> Option<Vec<NextStep>> {
    let cluster = observed.cluster.known()?;
    // A blue/green upgrade creates and removes its own servers, and an unreadable record may be one.
    if members::are_changing(observed) || cluster.run.known().is_none() {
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
            format!("At {leader} and no other server, look up the node ID of {pod} with `bao operator raft list-peers`, and remove it"),
            members::removal("NODE_ID"),
        )),
    }
    let delete = if id == ProblemId::SeveralClusters {
        format!("Save any data that clients wrote to the cluster on {pod}, then delete its volume")
    } else if id == ProblemId::Removed {
        format!(
            "If the cluster was restored or recovered with peers.json, {pod} may hold writes that the others lack, so copy its volume first. Then delete it"
        )
    } else {
        format!("Delete the volume of {pod}. The other voters have the data")
    };
    let claim = kubectl("delete pvc").arg(format!("data-{pod}"));
    steps.push(NextStep::run(delete, claim.arg("--wait=false")));
    let recreate = match observed.recorded_run() {
        Some(_) => "Recreate the pod. It can start on the target version of the unfinished run",
        None => "Recreate the pod",
    };
    steps.push(NextStep::run(recreate, kubectl("delete pod").arg(pod)));
    let mut answers = observed.nodes.values().filter_map(|it| it.leader.known());
    let leader = answers.find(|it| it.is_self)?.leader_address.as_ref();
    steps.extend(leader.filter(|it| it.starts_with("http")).map(|address| {
        let join = kubectl("exec").arg(pod).words("-- bao operator raft join");
        let is_voter = observed.possible_voters().any(|voter| voter == *pod)
            && !members::is_permanent_non_voter(pod, observed);
        let join = join.args((!is_voter).then_some("-non-voter"));
        let description = "Without retry_join, join the new server. With TLS, add -leader-ca-cert";
        NextStep::run(description, join.arg(address))
    }));
    Some(steps)
}
