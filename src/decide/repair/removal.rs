//! Whether the quorum can spare a server.

use super::{Removal, View};
use crate::{
    decide::facts::{leadership, maintenance},
    model::{
        assessment::{Problem, Role, Server, Severity},
        kubernetes::workload::Pod,
        names::PodName,
        server::raft::{Membership, quorum},
    },
};

/// Returns the leader if `pod` may be removed: it is not the leader, and the other healthy,
/// caught-up voters form a quorum that includes the leader. Otherwise returns the reason.
pub(super) fn may_remove<'a>(pod: &PodName, view: &'a View) -> Result<&'a Pod, String> {
    let leader = view.leader().ok_or("the cluster has no leader")?;
    if leader.pod.name == *pod {
        let is_successor =
            |it: &Server| it.pod != *pod && it.role == Role::Voter && it.condition.is_none();
        let is_trouble = |it: &Problem| it.severity != Severity::Warning && !it.pods.contains(pod);
        let assessment = &view.assessment;
        return Err(
            if assessment.servers.iter().any(is_successor)
                && !assessment.problems.iter().any(is_trouble)
            {
                format!(
                    "{pod} is the leader; to move the leadership, run `{}`",
                    maintenance::step_down()
                )
            } else {
                format!("{pod} is the leader, and no other server is known to be able to take over")
            },
        );
    }
    // A server that stays in the Raft configuration rejoins as a voter without data, so all other
    // voters must be healthy.
    if view.removal != Removal::Required {
        let mut others = view.assessment.servers.iter().filter(|it| {
            it.pod != *pod && view.observed.possible_voters().any(|voter| voter == it.pod)
        });
        if let Some(other) = others.find(|it| it.condition.is_some()) {
            return Err(format!(
                "{} is not healthy, so replacing {pod} needs a token that may remove it from Raft",
                other.pod
            ));
        }
        // If the leader stays active without this server, the other voters must form a quorum.
        if view.observed.membership.unknown().is_some()
            && !view.may_store_writes(pod)
            && leadership::find_followed(&view.observed).is_some()
        {
            return Ok(leader);
        }
    }
    if let Some(why) = view.observed.membership.unknown() {
        let remedy = if view.removal == Removal::Required {
            ""
        } else {
            "; to replace a running member, pass a token"
        };
        return Err(format!("cannot read the Raft configuration: {why}{remedy}"));
    }
    // Count the voters in the Raft configuration, not the pods: after a recovery, there are fewer
    // voters than pods.
    let voters: Vec<_> = view
        .list()
        .into_iter()
        .flat_map(Membership::voters)
        .collect();
    let is_healthy = |server: &&Server| {
        server.pod != *pod
            && server.condition.is_none()
            && view.peer(&server.pod).is_some_and(|it| it.voter)
    };
    let healthy: Vec<&Server> = view.assessment.servers.iter().filter(is_healthy).collect();
    let quorum = quorum(voters.len());
    if healthy.len() < quorum || healthy.iter().all(|it| it.pod != leader.pod.name) {
        return Err(format!(
            "fewer than {quorum} voters other than {pod} are healthy and caught up"
        ));
    }
    Ok(leader)
}
