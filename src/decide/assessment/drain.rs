//! Whether the cordoned node of a server can be drained now.

use std::collections::BTreeSet;

use super::{pending_change, servers::Context};
use crate::{
    decide::facts::maintenance::{self, GUIDE},
    model::{
        advice::next_step::NextStep,
        assessment::{Assessment, Role, Server, Severity},
        fact::Fact,
    },
};

/// Autopilot's default for `max_trailing_logs`. A voter that is further behind would stall writes.
const TRAILING: u64 = 1000;

/// Adds a note for one cordoned node. Draining it changes the answer for the others.
pub(super) fn add_note(assessment: &mut Assessment, context: Context<'_>) {
    let is_cordoned = |name: &&String| {
        context
            .evidence
            .nodes
            .by_name
            .get(*name)
            .is_some_and(|it| it.cordoned && it.ready)
    };
    let nodes: BTreeSet<&String> = assessment
        .servers
        .iter()
        .filter_map(|it| it.node.as_ref())
        .filter(is_cordoned)
        .collect();
    let leader = assessment.servers.iter().find(|it| it.role == Role::Leader);
    let judged = nodes.iter().map(|node| {
        (
            obstacle(node, assessment, context),
            leader.filter(|it| it.node.as_ref() == Some(node)),
            node,
        )
    });
    let Some((why, leader, node)) =
        judged.min_by_key(|(why, leader, _)| (why.is_some(), leader.is_some()))
    else {
        return;
    };
    let step = if why.is_none() {
        leader.map(|_| {
            NextStep::run(
                format!("Move the leader off node {node}, and run baoctl status again"),
                maintenance::step_down(),
            )
        })
    } else {
        None
    };
    let verdict = match (why, leader) {
        (Some(why), _) => format!("do not drain node {node}: {why}. See {GUIDE}"),
        (None, Some(leader)) => format!(
            "do not drain node {node} while {} is the leader",
            leader.pod
        ),
        (None, None) => {
            format!("node {node} is safe to drain. Check again before you drain another one")
        }
    };
    assessment.notes.push(verdict);
    assessment.before_restart = step;
}

fn obstacle(node: &String, assessment: &Assessment, context: Context<'_>) -> Option<String> {
    let Context { observed, evidence } = context;
    let (leaving, staying): (Vec<&Server>, Vec<&Server>) = assessment
        .servers
        .iter()
        .partition(|it| it.node.as_ref() == Some(node));
    if observed
        .cluster
        .known()
        .is_none_or(|it| it.run != Fact::Known(None) || it.operator_upgrade().is_some())
    {
        return Some("an upgrade or a repair may be unfinished".to_owned());
    }
    if let Some(problem) = assessment
        .problems
        .iter()
        .find(|it| it.severity != Severity::Warning)
    {
        return Some(format!("the problem {} must end first", problem.id.name()));
    }
    // The operator leaves its pods on an older revision after a blue/green upgrade.
    if observed.has_user_template()
        && let Some((server, change)) = leaving
            .iter()
            .find_map(|it| Some((it, pending_change::describe(&it.pod, observed, evidence)?)))
    {
        return Some(format!(
            "{} could restart with {change}, which baoctl has not checked",
            server.pod
        ));
    }
    let health = &assessment.health;
    let index = |pod| observed.node(pod)?.applied_index();
    let newest = health.leader.as_ref().and_then(index);
    let is_current = |it: &&&Server| {
        observed.pod(&it.pod).is_some_and(|it| it.ready)
            && observed
                .node(&it.pod)
                .and_then(|it| it.applied_index()?.checked_add(TRAILING))
                .zip(newest)
                .is_some_and(|(own, newest)| own >= newest)
    };
    // On an idle cluster, a standby that is cut off still has the leader's index.
    let is_in_contact = |it: &&&Server| {
        let peer = observed
            .membership
            .known()
            .and_then(|list| list.peer(&it.pod));
        let ids = evidence.in_contact.known();
        it.role == Role::Leader
            || peer
                .zip(ids)
                .is_some_and(|(peer, ids)| ids.contains(&peer.id))
    };
    let voters = staying
        .iter()
        .filter(|it| matches!(it.role, Role::Leader | Role::Voter) && it.condition.is_none())
        .filter(is_current)
        .filter(is_in_contact)
        .count();
    if !staying.is_empty() && observed.membership.known().is_none_or(|it| it.assumed) {
        return Some(
            "baoctl has not read the Raft configuration, which needs a token and a settled leader"
                .to_owned(),
        );
    }
    if let Some(why) = evidence
        .in_contact
        .unknown()
        .filter(|_| staying.iter().any(|it| it.role == Role::Voter))
    {
        return Some(format!(
            "baoctl could not read which voters are in contact with the leader: {why}"
        ));
    }
    (voters < health.quorum.max(1)).then(|| {
        format!(
            "the cluster would be down until its pods are back, because the other nodes have \
             {voters} of the {} healthy voters that quorum requires",
            health.quorum.max(1)
        )
    })
}
