//! What the nodes and zones of the servers mean for a failure.

use std::collections::{BTreeMap, BTreeSet};

use super::{clusters::joined, servers::Context};
use crate::model::{
    assessment::{NodeShortage, ProblemId, Role, Server},
    kubernetes::kube_node::KubeNode,
    names::PodName,
    server::raft::quorum,
};

/// The known nodes that may accept a server. A taint counts as tolerated if a server's node has it.
fn usable<'a>(servers: &[Server], context: Context<'a>) -> Vec<&'a KubeNode> {
    let nodes = &context.evidence.nodes.by_name;
    let own = servers.iter().filter_map(|it| nodes.get(it.node.as_ref()?));
    let tolerated: BTreeSet<String> = own.flat_map(|it| it.taints.clone()).collect();
    nodes
        .values()
        .filter(|it| it.ready && !it.cordoned && it.taints.is_subset(&tolerated))
        .collect()
}

/// The note that the cluster loses its quorum with one of several nodes or zones.
pub(super) fn majority(servers: &[Server], context: Context<'_>) -> Option<String> {
    let set = context.observed.voters.known()?;
    let is_voter = |it: &&Server| {
        matches!(it.role, Role::Leader | Role::Voter | Role::Unknown)
            && set.pod_names().any(|pod| pod == it.pod)
    };
    let voters: Vec<&Server> = servers.iter().filter(is_voter).collect();
    let all = voters.len();
    let others = usable(servers, context);
    let note = |kind: &str, own: Vec<&String>, others: Vec<&String>| {
        let mut counts: BTreeMap<&String, usize> = others.into_iter().map(|it| (it, 0)).collect();
        for place in own {
            *counts.entry(place).or_default() += 1;
        }
        let (place, count) = counts.iter().find(|it| *it.1 >= quorum(all))?;
        (all > 2 && counts.len() > 1).then(|| {
            format!(
                "{kind} {place} has {count} of {all} voters, so the cluster loses quorum if it \
                 fails"
            )
        })
    };
    let nodes = voters.iter().filter_map(|it| it.node.as_ref()).collect();
    let zones = voters.iter().filter_map(|it| it.zone.as_ref()).collect();
    note("node", nodes, others.iter().map(|it| &it.name).collect()).or_else(|| {
        note(
            "zone",
            zones,
            others.iter().filter_map(|it| it.zone.as_ref()).collect(),
        )
    })
}

/// Says that the servers of lost nodes need another node, unless enough free ones are known.
pub(super) fn shortage(servers: &[Server], context: Context<'_>) -> Option<NodeShortage> {
    let lost = servers
        .iter()
        .filter(|it| it.condition == Some(ProblemId::NodeLost));
    let lost: Vec<&PodName> = lost.map(|it| &it.pod).collect();
    let is_spread = context.observed.pod(lost.first()?)?.needs_own_node;
    let mut free = usable(servers, context);
    free.retain(|node| {
        !is_spread
            || servers
                .iter()
                .all(|it| it.node.as_ref() != Some(&node.name))
    });
    let remedy = match (context.evidence.nodes.is_complete, is_spread) {
        _ if free.len() >= if is_spread { lost.len() } else { 1 } => return None,
        (true, _) => "Too few are free, so add a node first, or the pod stays Pending",
        (false, true) => "Check that one is free, or the pod stays Pending",
        (false, false) => return None,
    };
    let kind = if is_spread {
        " that runs no server"
    } else {
        ""
    };
    Some(NodeShortage {
        pending: context
            .evidence
            .nodes
            .is_complete
            .then(|| lost.len() - free.len()),
        advice: format!(
            "To move or replace {}, each pod needs another node{kind}. {remedy}",
            joined(&lost)
        ),
    })
}
