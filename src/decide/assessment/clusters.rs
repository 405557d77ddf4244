//! Detects that the servers belong to different clusters, and determines which is the original.

use std::collections::BTreeMap;

use crate::{
    decide::facts::cluster_ids,
    model::{
        advice::{command::Command, next_step::NextStep},
        assessment::{Assessment, Problem, ProblemId, Role},
        evidence::Evidence,
        fact::Fact,
        names::PodName,
        observation::Observation,
        repair::Goal,
        server::{node::NodeView, raft::quorum},
    },
};

pub(super) struct Split {
    /// The observation without the responses of the servers that belong to other clusters.
    pub(super) own: Observation,
    /// The pods whose servers belong to the other clusters.
    pub(super) foreign: Vec<PodName>,
    /// Whether `own` is known to be the original cluster. If false, it was chosen only because it
    /// has the most Raft entries.
    pub(super) is_certain: bool,
    /// The pods whose servers belong to the cluster in `own`.
    members: Vec<PodName>,
    evidence: Vec<String>,
}

type Groups<'a> = BTreeMap<&'a str, Vec<&'a PodName>>;

/// Separates the original cluster's servers from the others. Returns `None` if the servers report
/// at most one cluster ID.
pub(super) fn split(observed: &Observation, evidence: &Evidence) -> Option<Split> {
    let groups = cluster_ids::groups(observed);
    if groups.len() < 2 {
        return None;
    }
    let index = |pods: &[&PodName]| {
        let indexes = pods.iter().map(|pod| observed.node(pod)?.applied_index());
        indexes.flatten().max()
    };
    let (&longest, _) = groups.iter().max_by_key(|(_, pods)| index(pods))?;
    let recorded = cluster_ids::recorded(observed).filter(|id| groups.contains_key(id));
    let (id, proof) = match recorded {
        Some(id) => (id, Some("the unfinished run recorded its ID")),
        None => (
            longest,
            lost_members_to_the_others(longest, &groups, evidence).then_some(
                "it has the most Raft entries, and its logs list pods that have since left it",
            ),
        ),
    };
    let lines = groups.iter().map(|(id, pods)| {
        let index = index(pods).map_or_else(|| "unknown".to_owned(), |it| it.to_string());
        format!("cluster {id}: {}; Raft index {index}", joined(pods))
    });
    let proof = proof.map(|why| format!("cluster {id} is the original: {why}"));
    let others = groups.iter().filter(|(other, _)| **other != id);
    let foreign: Vec<PodName> = others
        .flat_map(|(_, pods)| pods)
        .copied()
        .cloned()
        .collect();
    let mut own = without(observed, &foreign);
    let leads = |pod| observed.node(pod).is_some_and(NodeView::is_active);
    if foreign.iter().any(leads) && Some(id) != recorded {
        own.membership = Fact::not_read("the leader belongs to another cluster");
    }
    Some(Split {
        own,
        foreign,
        is_certain: proof.is_some(),
        members: groups[id].iter().copied().cloned().collect(),
        evidence: lines.chain(proof).collect(),
    })
}

/// A copy of the observation in which the `foreign` pods are not Ready and do not respond.
pub(crate) fn without(observed: &Observation, foreign: &[PodName]) -> Observation {
    let mut own = observed.clone();
    for pod in foreign {
        own.nodes
            .insert(pod.clone(), NodeView::unknown("another cluster"));
        // Also mark the pod as not Ready. Otherwise it would look like a healthy server that baoctl
        // merely cannot connect to.
        let pods = own.workloads_mut().flat_map(|set| &mut set.pods);
        pods.filter(|it| it.pod.name == *pod)
            .for_each(|it| it.ready = false);
    }
    own
}

/// Whether the member lists in the logs show that cluster `id` is the original. That is the case if
/// pods have moved from `id` to each other cluster, and none have moved to `id`. A server changes
/// its cluster only when it loses its data.
fn lost_members_to_the_others(id: &str, groups: &Groups<'_>, evidence: &Evidence) -> bool {
    let lists = |loggers: &[&PodName], members: &[&PodName]| {
        let logs = loggers
            .iter()
            .filter_map(|pod| evidence.member_lists.get(*pod));
        logs.flatten().any(|line| {
            let names = |pod| [format!("ID:{pod} "), format!("Address:{pod}.")];
            members
                .iter()
                .flat_map(names)
                .any(|name| line.contains(&name))
        })
    };
    let has_log = |pod: &&PodName| {
        evidence
            .member_lists
            .get(*pod)
            .is_some_and(|it| !it.is_empty())
    };
    let own = &groups[id];
    let mut others = groups.iter().filter(|(other, _)| **other != id);
    others.all(|(_, pods)| lists(own, pods) && pods.iter().all(has_log) && !lists(pods, own))
}

pub(super) fn problem(split: &Split) -> Problem {
    let own = joined(&split.members);
    let foreign = joined(&split.foreign);
    let (message, warning) = if split.is_certain {
        (
            format!(
                "the servers belong to different clusters: the original data is on {own}, and not \
                 on {foreign}"
            ),
            format!("Do not delete or empty the volumes of {own}"),
        )
    } else {
        (
            format!(
                "the servers belong to different clusters, and it is unknown whether the original \
                 data is on {own} or on {foreign}"
            ),
            "Do not delete or empty any volume until you know which cluster has your data"
                .to_owned(),
        )
    };
    let restored = NextStep::note(
        "Services send clients to every cluster. If you have just restored a snapshot, restart \
         the standbys, which keep the previous cluster ID until then",
    );
    Problem {
        pods: split.foreign.clone(),
        ..Problem::new(ProblemId::SeveralClusters, message)
            .evidence(split.evidence.clone())
            .steps([NextStep::note(warning), restored])
    }
}

/// Makes an assessment treat all clusters alike, because none is known to be the original.
pub(super) fn take_no_side(assessment: &mut Assessment, observed: &Observation) {
    let mut pods = Vec::new();
    for server in assessment
        .servers
        .iter_mut()
        .filter(|it| it.cluster_id.is_some())
    {
        if server.role == Role::Foreign {
            server.role = super::role(&server.pod, observed);
        }
        server.condition = Some(ProblemId::SeveralClusters);
        pods.push(server.pod.clone());
    }
    for problem in &mut assessment.problems {
        match problem.id {
            ProblemId::NoLeader => {
                problem.next_steps = vec![NextStep::note("First decide which cluster to keep")];
            }
            ProblemId::SeveralClusters => {
                problem.pods.clone_from(&pods);
                let command = observed
                    .cluster
                    .known()
                    .map(|it| Command::baoctl("repair quorum", &it.reference));
                problem.next_steps.extend(
                    command.map(|it| NextStep::run("To list the ways to keep each cluster", it)),
                );
            }
            _ => {}
        }
    }
}

/// For each cluster, the commands that keep its data and set the others' aside.
pub(crate) fn ways_to_keep(observed: &Observation) -> Vec<NextStep> {
    let mut steps = vec![NextStep::note(
        "Only the original cluster accepts the tokens and logins from before the incident. A \
         leader or a higher Raft index proves nothing",
    )];
    let Some(cluster) = observed.cluster.known() else {
        return steps;
    };
    let voters: Vec<PodName> = observed.possible_voters().collect();
    let except = |kept: &[&PodName]| -> Vec<PodName> {
        voters
            .iter()
            .filter(|it| !kept.contains(it))
            .cloned()
            .collect()
    };
    for pods in cluster_ids::groups(observed).into_values() {
        let condition = format!("Only if your data is on {}", joined(&pods));
        let run = |goal: Goal| {
            NextStep::run(
                condition.clone(),
                goal.command(&cluster.reference, "")
                    .arg("--accept-data-loss"),
            )
        };
        if !pods
            .iter()
            .any(|pod| observed.node(pod).is_some_and(NodeView::is_active))
        {
            let best = pods
                .iter()
                .copied()
                .max_by_key(|pod| observed.node(pod)?.applied_index());
            steps.extend(best.map(|it| {
                run(Goal::Quorum {
                    survivor: it.clone(),
                    lost: except(&[it]),
                })
            }));
        } else if pods.len() >= quorum(voters.len()) {
            steps.extend(
                except(&pods)
                    .into_iter()
                    .map(|pod| run(Goal::Member { pod })),
            );
        } else {
            steps.push(NextStep::note(format!(
                "{condition}, save a snapshot there with the bao CLI, and restore it with \
                 --reinitialize"
            )));
        }
    }
    steps
}

pub(super) fn joined(pods: &[impl ToString]) -> String {
    let names: Vec<String> = pods.iter().map(ToString::to_string).collect();
    names.join(", ")
}
