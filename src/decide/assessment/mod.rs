//! Assesses a cluster from what its servers report. `docs/reference/problems.md` describes the result.

mod addresses;
mod certificate;
mod claims;
mod clusters;
mod cure;
mod drain;
mod gate;
mod infrastructure;
mod no_leader;
mod pending_change;
mod placement;
mod repair;
mod requests;
mod restarts;
mod rollout;
mod routing;
mod runner;
mod seal;
mod servers;
mod storage;
mod template;
#[cfg(test)]
mod tests;
mod too_old;
mod unconfirmed;
mod unexplained;

pub(crate) use self::{
    clusters::{ways_to_keep, without},
    gate::{Gate, gate},
    no_leader::is_lost,
    repair::{has_data_of, remedies},
    rollout::{finish_rollout, is_rollout_pending, take_over_rollout},
    runner::runner_problem,
    servers::{Context, find_lagging, shows_symptom},
    unconfirmed::withdraw_outage,
};
use super::{
    facts::{absent_servers, cluster_ids, leadership, storage_type},
    observed::voters_from_logs,
    safety::{cluster_health::cluster_health, quorum},
};
use crate::{
    decide::{facts::members, platform},
    model::{
        advice::{command::Command, next_step::NextStep},
        assessment::{Assessment, Problem, ProblemId, Role, Server},
        cluster_health::ClusterHealth,
        evidence::Evidence,
        kubernetes::workload::Workload,
        names::PodName,
        observation::Observation,
        server::{backends::NamespaceSeal, node::NodeView, raft::Membership},
    },
};

pub(crate) fn assess(observed: &Observation, evidence: &Evidence) -> Assessment {
    let observed = &*seal::with_working_servers(observed, evidence);
    // Exclude the servers of other clusters first, so that their responses do not affect the rest
    // of the assessment.
    let split = clusters::split(observed, evidence);
    let own = split.as_ref().map_or(observed, |split| &split.own);
    let foreign = split.as_ref().map_or(&[][..], |split| &split.foreign);
    let context = Context {
        observed: own,
        evidence,
    };
    let logged = logged_members(own, evidence);
    // A log can be outdated, so it only adds the voters that a scale-down has left without a pod.
    let has_absent = |list: &&Membership| {
        let set = own.voters.known();
        set.is_some_and(|set| !absent_servers::find_listed(set, list).is_empty())
    };
    let before = logged.as_ref().filter(has_absent);
    let mut health = cluster_health(own, evidence.last_members.as_ref().or(before));
    // Silence is a fault of the connection, unless each server's own log explains it.
    if own.possible_voters().next().is_some()
        && own
            .possible_voters()
            .all(|it| context.explains_silence(&it))
    {
        health.unseen = None;
    }
    let (servers, mut problems) = assess_servers(context, observed, foreign, &health);
    if let Some(recovered) = logged
        .as_ref()
        .and_then(|it| after_recovery(&servers, own, it, evidence))
    {
        health = recovered;
    }
    correct(&mut health, &servers, own);
    problems.extend(split.as_ref().map(clusters::problem));
    problems.extend(claims::find_deleting(observed, evidence, &servers, &health));
    let storage_change = storage::pending_change(own, evidence.servers());
    let keeps_storage = storage_change.is_none();
    problems.extend(storage_change);
    let other_storage = storage_type::in_use(own, evidence.servers());
    if other_storage.is_none() {
        problems
            .extend(addresses::loopback(context, logged.as_ref()).or_else(|| orphaned_voters(own)));
        problems.extend(addresses::problem(context, logged.as_ref()));
    }
    problems.extend(sealed_namespaces(&evidence.namespaces.found));
    problems.extend(
        evidence
            .hold
            .known()
            .and_then(|it| rollout::problem(own, it, other_storage.is_none())),
    );
    // An upgrade is no remedy for a template that cannot start, or that starts without the data.
    let fault = template::problem(own, evidence.servers());
    problems.extend(fault.or_else(|| template::irreversible(own).filter(|_| keeps_storage)));
    problems.extend(template::downgrade(own, evidence));
    problems.extend(context.expiring_certificate());
    problems.extend(platform::advice::find_problems(own));
    problems.extend(seal::pending_change(context));
    restarts::add_problems(context, &health, &mut problems);
    let mut assessment = Assessment {
        last_result: None,
        notes: placement::majority(&servers, context)
            .into_iter()
            .chain(unchecked(context))
            .collect(),
        node_shortage: placement::shortage(&servers, context),
        before_restart: None,
        to_cure: Vec::new(),
        servers,
        problems,
        health,
        original_id: original_id(observed, split.as_ref()),
        logged_members: logged,
        newer_leader: context.newer_leader(),
        has_endangered_volume: claims::endanger_volume(observed, evidence),
    };
    claims::add_unused(&mut assessment, context);
    routing::add_problems(&mut assessment, context);
    if other_storage.is_some() {
        storage::without_quorum(&mut assessment, own);
    } else {
        assessment.problems.extend(context.no_leader(&assessment));
        repair::add_steps(&mut assessment, context);
    }
    requests::add_restart(&mut assessment, context);
    repair::add_remedies(&mut assessment, own, &evidence.inventory);
    storage::add_migration(&mut assessment, own, other_storage, &evidence.inventory);
    context.advise_initialization(&mut assessment);
    if other_storage.is_none() && split.as_ref().is_some_and(|it| !it.is_certain) {
        clusters::take_no_side(&mut assessment, observed);
    }
    seal::add_stage(&mut assessment, context);
    cure::warn_before_unsealing(&mut assessment, context);
    cure::add_steps(&mut assessment, context);
    claims::explain_missing_pods(&mut assessment, context);
    claims::withhold_deletions(&mut assessment, context);
    assessment.withhold_restarts();
    assessment
        .problems
        .sort_by_key(|problem| (problem.severity, problem.id));
    drain::add_note(&mut assessment, context);
    assessment
}

/// The ID of the cluster that the servers should form, if that is certain.
fn original_id(observed: &Observation, split: Option<&clusters::Split>) -> Option<String> {
    let groups = cluster_ids::groups(split.map_or(observed, |it| &it.own));
    let is_known = split.is_none_or(|it| it.is_certain)
        && cluster_ids::recorded(observed).is_none_or(|id| groups.contains_key(id));
    if !is_known {
        return None;
    }
    groups.into_keys().next().map(str::to_owned)
}

/// The state of each server, and the problems that keep servers from working. `observed` also has the
/// responses of the `foreign` servers.
fn assess_servers(
    context: Context<'_>,
    observed: &Observation,
    foreign: &[PodName],
    health: &ClusterHealth,
) -> (Vec<Server>, Vec<Problem>) {
    let mut servers = Vec::new();
    let mut problems = Vec::new();
    for pod in observed.workloads().flat_map(Workload::pod_names) {
        let is_foreign = foreign.contains(&pod);
        // If no server can be reached, the fault is in the connection, so do not assess the servers
        // individually. An expired certificate is the exception: the handshake shows it.
        let is_assessed = !is_foreign && health.unseen.is_none();
        let problem = context
            .expired_certificate(&pod)
            .or_else(|| is_assessed.then(|| context.problem(&pod)).flatten());
        let node = observed.node(&pod);
        let (role, condition) = if is_foreign {
            (Role::Foreign, Some(ProblemId::SeveralClusters))
        } else if is_assessed {
            (
                role(&pod, context.observed),
                problem.as_ref().map(|it| it.id),
            )
        } else {
            let id = problem.as_ref().map_or(ProblemId::Unavailable, |it| it.id);
            (Role::Unknown, Some(id))
        };
        let host = observed.pod(&pod).and_then(|it| it.node.clone());
        servers.push(Server {
            role,
            version: node.and_then(NodeView::version).cloned(),
            cluster_id: node.and_then(cluster_ids::of).map(str::to_owned),
            zone: host
                .as_ref()
                .and_then(|it| context.evidence.nodes.by_name.get(it)?.zone.clone()),
            node: host,
            condition,
            pod: pod.clone(),
        });
        if let Some(problem) = problem {
            add(&mut problems, problem, pod);
        }
    }
    (servers, problems)
}

/// The notes about reads that failed, and that could have shown a problem.
fn unchecked(context: Context<'_>) -> impl Iterator<Item = String> {
    let Context { observed, evidence } = context;
    [
        ("Services", evidence.services.unknown()),
        ("claims", evidence.inventory.claims.unknown()),
        (
            "configuration",
            observed
                .with_user_template()
                .and(evidence.configuration.unknown()),
        ),
    ]
    .into_iter()
    .filter(|_| observed.voters.known().is_some())
    .filter_map(|(what, why)| Some(format!("baoctl could not check the {what}: {}", why?)))
}

/// Adds a pod's problem. A problem that several pods share is listed once, with the first's evidence.
fn add(problems: &mut Vec<Problem>, problem: Problem, pod: PodName) {
    let is_same = |it: &&mut Problem| it.id == problem.id && it.message == problem.message;
    match problems.iter_mut().find(is_same) {
        Some(shared) => shared.pods.push(pod),
        None => problems.push(Problem {
            pods: vec![pod],
            ..problem
        }),
    }
}

/// The newest member list in the logs of the unsealed servers. If one of them claims to lead, only
/// its log counts.
pub(crate) fn logged_members(observed: &Observation, evidence: &Evidence) -> Option<Membership> {
    let claimant = leadership::sole_claimant(observed).map(|it| &it.pod.name);
    let logs = evidence.member_lists.iter().filter(|(pod, _)| {
        claimant.is_none_or(|it| it == *pod)
            && observed.node(pod).is_some_and(NodeView::is_unsealed)
    });
    let lines = logs.flat_map(|(_, lines)| lines).map(String::as_str);
    let names: Vec<PodName> = observed.possible_voters().collect();
    let mut list = voters_from_logs::newest(lines, &names)?.members;
    if let Some(leader) = claimant {
        members::match_leader(&mut list, leader);
    }
    Some(list)
}

/// The health of a cluster that has fewer voters than pods, as it does during a recovery or after the
/// scale-up that follows one. `list` comes from the leader's log, because a leader that no majority
/// of the pods confirms gets no token.
fn after_recovery(
    servers: &[Server],
    observed: &Observation,
    list: &Membership,
    evidence: &Evidence,
) -> Option<ClusterHealth> {
    let leader = &leadership::sole_claimant(observed)?.pod.name;
    // If an unlisted server may have data, the leader could be a new cluster beside the original one.
    let unlisted = || {
        servers
            .iter()
            .filter(|it| list.peer(&it.pod).is_none() && observed.pod(&it.pod).is_some())
            .map(|it| it.condition)
    };
    let is_repair = evidence.repair.is_some() && unlisted().all(|it| it.is_some())
        || unlisted().next().is_some()
            && unlisted().all(|it| matches!(it, Some(ProblemId::Blocked | ProblemId::Empty)));
    let health = cluster_health(observed, Some(list));
    (is_repair && health.serving >= health.quorum).then(|| ClusterHealth {
        leader: Some(leader.clone()),
        ..health
    })
}

fn role(pod: &PodName, observed: &Observation) -> Role {
    if observed.node(pod).is_some_and(NodeView::is_active) {
        return Role::Leader;
    }
    match observed.membership.known().filter(|list| !list.assumed) {
        None => Role::Unknown,
        Some(list) => match list.peer(pod) {
            Some(peer) if peer.voter => Role::Voter,
            Some(_) => Role::NonVoter,
            None => Role::NotMember,
        },
    }
}

/// Updates `health` to account for voters that respond but are unusable. Such a voter belongs to
/// another cluster, does not replicate, or cannot become leader.
fn correct(health: &mut ClusterHealth, servers: &[Server], observed: &Observation) {
    for server in servers {
        let pod = &server.pod;
        let why = match server.condition {
            Some(ProblemId::SeveralClusters) => "member of another cluster",
            Some(ProblemId::NotReplicating) => "not replicating",
            Some(ProblemId::CannotLead) => "cannot become leader",
            Some(ProblemId::RequestsHang) => "requests hang",
            Some(ProblemId::VolumeFull) => "volume full",
            _ => continue,
        };
        if !observed.possible_voters().any(|voter| voter == *pod) {
            continue;
        }
        if matches!(
            server.condition,
            Some(ProblemId::NotReplicating | ProblemId::VolumeFull)
        ) && !health.away.contains_key(pod)
            && !health.without_vote.contains(pod)
        {
            health.serving = health.serving.saturating_sub(1);
        }
        health.away.insert(pod.clone(), why.to_owned());
    }
}

pub(crate) fn sealed_namespaces(namespaces: &[NamespaceSeal]) -> Option<Problem> {
    let sealed = || namespaces.iter().filter(|it| it.is_sealed);
    let paths: Vec<String> = sealed().map(NamespaceSeal::path).collect();
    let unseal = |namespace: &NamespaceSeal| {
        let parent = Some(&namespace.parent).filter(|it| !it.is_empty());
        let command = Command::new("bao", "namespace unseal");
        let command = command.args(parent.map(|it| format!("-namespace={it}")));
        let command = command.args(namespace.name.starts_with('-').then_some("--"));
        let description = format!("Each key holder of {} runs", namespace.path());
        NextStep::run(description, command.arg(&namespace.name))
    };
    let message = format!(
        "these namespaces are sealed until their key holders unseal them: {}",
        paths.join(", ")
    );
    (!paths.is_empty())
        .then(|| Problem::new(ProblemId::NamespaceSealed, message).steps(sealed().map(unseal)))
}

fn orphaned_voters(observed: &Observation) -> Option<Problem> {
    let membership = observed.membership.known()?;
    let ids = quorum::strangers(membership, observed);
    (!ids.is_empty()).then(|| {
        let message = format!("these Raft voters have no matching pod: {}", ids.join(", "));
        Problem::new(ProblemId::VoterWithoutPod, message)
            .steps(quorum::removal_steps(membership, observed))
    })
}
