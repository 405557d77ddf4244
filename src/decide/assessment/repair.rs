//! Decides whether it is safe to replace a server's data, and suggests `baoctl repair` commands.

use super::{Context, pending_change};
use crate::{
    decide::facts::{absent_servers, leadership, members, out_of_service},
    model::{
        advice::next_step::NextStep,
        assessment::{Assessment, ProblemId, Role, Server},
        inventory::Inventory,
        names::{ClusterRef, PodName},
        observation::Observation,
        repair::Goal,
        server::{node::NodeView, raft::Membership},
    },
};

/// The commands that bring servers back on their own volumes. They lose nothing, so they come before
/// any repair. `members` is the Raft configuration, if a server has reported it.
pub(crate) fn remedies(
    assessment: &Assessment,
    observed: &Observation,
    inventory: &Inventory,
    members: Option<&Membership>,
) -> Vec<NextStep> {
    let members = members.or(assessment.logged_members.as_ref());
    let servers = assessment.servers.iter();
    let lost = servers.filter(|it| it.condition == Some(ProblemId::NodeLost));
    let scale = if needs_absent_voters(assessment, observed) && !members::are_changing(observed) {
        absent_servers::scale_back(observed, inventory, members)
    } else {
        None
    };
    let moves = out_of_service::move_servers(lost.map(|it| &it.pod), observed, inventory);
    let warning = if scale.is_some() || moves.is_some() {
        pending_change::of_image(observed)
    } else {
        None
    };
    let shortage = assessment
        .node_shortage
        .as_ref()
        .map(|it| NextStep::note(&it.advice));
    let steps: Vec<NextStep> = warning
        .into_iter()
        .chain(scale)
        .chain(shortage)
        .chain(moves)
        .collect();
    assessment.permitted(&steps)
}

/// Whether the present servers have shown that they cannot form a quorum. One that is sealed or down
/// may need no other voter, and the absent servers could then depose it with outdated data.
fn needs_absent_voters(assessment: &Assessment, observed: &Observation) -> bool {
    use ProblemId::{Blocked, CorruptData, Empty};
    let is_known = |server: &Server| {
        observed
            .node(&server.pod)
            .is_some_and(NodeView::is_unsealed)
            || matches!(server.condition, Some(Blocked | CorruptData | Empty))
    };
    let is_listed = assessment.logged_members.is_some();
    assessment.health.is_down() && (is_listed || assessment.servers.iter().all(is_known))
}

/// Puts the [`remedies`] before the steps of the most severe problem that they solve.
pub(super) fn add_remedies(
    assessment: &mut Assessment,
    observed: &Observation,
    inventory: &Inventory,
) {
    let steps = remedies(assessment, observed, inventory, None);
    let problems = assessment.problems.iter_mut();
    let solved = problems.filter(|it| matches!(it.id, ProblemId::NoLeader | ProblemId::NodeLost));
    if let Some(problem) = solved.min_by_key(|it| it.id) {
        problem.next_steps.splice(0..0, steps);
    }
}

/// Adds a `baoctl repair` command to each problem that a repair can solve. If it may be unsafe to
/// replace the data of a damaged or disconnected server, adds a warning to keep the volume instead.
pub(super) fn add_steps(assessment: &mut Assessment, context: Context<'_>) {
    let observed = context.observed;
    // Suggest no command during a blue/green upgrade, which creates and removes its own servers. Do
    // the same if the run record is unreadable, because such an upgrade could then be in progress.
    let cluster = observed.cluster.known();
    let cluster = cluster.filter(|it| it.run.known().is_some() && !members::are_changing(observed));
    let whole = assessment.clone();
    // No member can join or catch up reliably until that address has changed.
    let cluster = cluster.filter(|_| whole.problem(ProblemId::LoopbackAddress).is_none());
    let cluster = cluster.map(|it| &it.reference);
    for problem in &mut assessment.problems {
        use ProblemId::{
            AheadOfLeader, Blocked, CorruptData, Empty, NodeLost, Removed, SeveralClusters,
            StaleAddress, VolumeFull, VolumeUnavailable,
        };
        let has_diverged = problem
            .pods
            .iter()
            .any(|it| context.divergence(it).is_some());
        // Such a log needs the same repair as a damaged one.
        let id = match problem.id {
            ProblemId::NotReplicating if has_diverged => CorruptData,
            id => id,
        };
        // A removed server keeps naming its last leader, so the members are then unknown.
        let may_be_removed =
            id == ProblemId::NotReplicating && observed.membership.known().is_none();
        if !may_be_removed
            && !matches!(
                id,
                AheadOfLeader
                    | Blocked
                    | CorruptData
                    | Empty
                    | Removed
                    | SeveralClusters
                    | StaleAddress
                    | NodeLost
                    | VolumeFull
                    | VolumeUnavailable
            )
        {
            continue;
        }
        let steps = problem
            .pods
            .iter()
            .filter_map(|pod| replacement(pod, id, cluster, &whole, observed));
        let steps: Vec<NextStep> = steps.collect();
        if steps.iter().any(|it| it.command.is_some()) {
            problem
                .next_steps
                .extend(pending_change::revert_image(context));
        }
        problem.next_steps.extend(steps);
    }
}

/// The command that replaces a member, or the reason to keep its volume for now.
fn replacement(
    pod: &PodName,
    id: ProblemId,
    cluster: Option<&ClusterRef>,
    whole: &Assessment,
    observed: &Observation,
) -> Option<NextStep> {
    use ProblemId::{
        AheadOfLeader, Blocked, CorruptData, Empty, NodeLost, SeveralClusters, VolumeFull,
        VolumeUnavailable,
    };
    let is_safe = whole.original_id.is_some()
        && observed.possible_voters().any(|voter| voter == *pod)
        && has_quorum_without(pod, whole, observed);
    if id == AheadOfLeader {
        let command = Goal::Member { pod: pod.clone() }.command(cluster.filter(|_| is_safe)?, "");
        return Some(NextStep::run(
            format!("Only if the leader has the data that you want, set that of {pod} aside"),
            command.arg("--accept-data-loss"),
        ));
    }
    let is_compared = (whole.health.leader.as_ref()).is_some_and(|it| {
        // Without a token, the members are unknown. The repair reads them before it acts.
        observed.membership.known().is_none() || has_data_of(it, pod, Some(id), observed)
    });
    let node = if id == NodeLost {
        observed.pod(pod).and_then(|it| it.node.as_ref())
    } else {
        None
    };
    let description = match id {
        NodeLost => {
            format!(
                "Only if that node is powered off and the volume is lost, give {pod} a new volume"
            )
        }
        VolumeFull | VolumeUnavailable => {
            format!("If you cannot fix the volume, retain it and give {pod} a new one")
        }
        SeveralClusters => {
            format!("Save any data that clients wrote to the cluster on {pod}, then replace it")
        }
        ProblemId::NotReplicating => {
            format!("Only if {pod} was removed from Raft, replace its data with the leader's")
        }
        ProblemId::Removed if observed.has_user_template() => format!(
            "Only if {pod} is to stay, set its data aside, and replace it with the leader's"
        ),
        Blocked | Empty => format!("To join {pod} to the cluster"),
        _ => format!("To set the data of {pod} aside, and replace it with the leader's"),
    };
    let needs_volume = matches!(id, NodeLost | VolumeFull | VolumeUnavailable);
    // Such a server will never report an index that baoctl could compare.
    let cannot_compare = needs_volume || id == CorruptData;
    let description = if is_compared {
        description
    } else {
        format!(
            "The leader does not list {pod}, so first make sure that the leader has your data. \
             {description}"
        )
    };
    match cluster.filter(|_| is_safe && (is_compared || cannot_compare)) {
        Some(cluster) => {
            let command = Goal::Member { pod: pod.clone() }
                .command(cluster, "")
                .optional("--node-off", node)
                .args((needs_volume && id != NodeLost).then_some("--new-volume"))
                .args((!is_compared).then_some("--accept-data-loss"));
            Some(NextStep::run(description, command))
        }
        None if needs_volume
            || matches!(id, SeveralClusters | Empty | ProblemId::NotReplicating) =>
        {
            None
        }
        None => Some(NextStep::note(format!(
            "Do not delete its volume: it may hold data that no other server has. baoctl prints \
             the repair once {}the other voters are healthy and have a leader, and no blue/green \
             upgrade or repair is unfinished",
            if cannot_compare {
                ""
            } else {
                "it can compare that data with the leader's, "
            }
        ))),
    }
}

/// Whether the data of `pod` may be replaced with the leader's. Any one of these is enough: the
/// leader lists the pod as a member, the pod is empty or blocked, it belongs to another cluster, or its
/// applied index is not ahead of the leader's in a history that they share. A member that stays ahead of the leader is the exception.
pub(crate) fn has_data_of(
    leader: &PodName,
    pod: &PodName,
    condition: Option<ProblemId>,
    observed: &Observation,
) -> bool {
    let index = |pod| observed.node(pod)?.applied_index();
    // A server that cannot start reports no cluster ID, so use the leader's member list to confirm
    // that both are in the same cluster. Otherwise the leader could belong to a new cluster that
    // never had this server's data.
    let list = observed.membership.known().filter(|list| !list.assumed);
    list.is_some_and(|list| list.peer(pod).is_some()) && condition != Some(ProblemId::AheadOfLeader)
        || matches!(
            condition,
            Some(ProblemId::Blocked | ProblemId::Empty | ProblemId::SeveralClusters)
        )
        || index(pod).is_some()
            && index(pod) <= index(leader)
            && !leadership::may_have_split_from(pod, observed)
}

pub(super) fn healthy_voters_besides<'a>(
    pod: &PodName,
    assessment: &'a Assessment,
    observed: &Observation,
) -> Vec<&'a Server> {
    let is_healthy_voter = |server: &&Server| {
        server.pod != *pod
            && server.condition.is_none()
            && matches!(server.role, Role::Leader | Role::Voter | Role::Unknown)
            && observed.possible_voters().any(|pod| pod == server.pod)
    };
    assessment.servers.iter().filter(is_healthy_voter).collect()
}

/// Whether the voters other than `pod` that have no problem form a quorum that includes the leader.
fn has_quorum_without(pod: &PodName, assessment: &Assessment, observed: &Observation) -> bool {
    let healthy = healthy_voters_besides(pod, assessment, observed);
    let health = &assessment.health;
    healthy.len() >= health.quorum
        && healthy
            .iter()
            .any(|it| Some(&it.pod) == health.leader.as_ref())
}
