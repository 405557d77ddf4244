//! The plan of `repair member`.

use super::Draft;
use crate::{
    decide::{
        assessment::{has_data_of, ways_to_keep},
        facts::{cluster_ids, leadership},
        repair::{Removal, View, checks, loss, new_volume},
        run_choice::Refusal,
    },
    model::{
        assessment::{ProblemId, Server},
        names::PodName,
        raft::{Membership, quorum},
        repair::Step,
        workload::Pod,
    },
};

impl Draft<'_> {
    pub(super) fn member(
        &mut self,
        pod: &PodName,
        is_original_known: bool,
    ) -> Result<Vec<Step>, Refusal> {
        self.known(pod)?;
        let view = self.view;
        if !is_original_known && !cluster_ids::groups(&view.observed).is_empty() {
            return Err(
                Refusal::new("it is unknown which servers have the original data")
                    .steps(ways_to_keep(&view.observed)),
            );
        }
        self.check_nodes_off(false);
        let leader = may_remove(pod, view).map_err(|why| self.status(why))?;
        if view.whole.may_have_snapshot(pod) {
            self.risk(loss::may_have_served(pod).why, None);
        } else if view.foreign.contains(pod) {
            self.warnings.push(format!(
                "{pod} belongs to another cluster. What clients wrote to it is set aside, and not \
                 merged"
            ));
        } else if !has_data_of(&leader.pod.name, pod, view.condition(pod), &view.observed)
            && (!view.logs_membership() || view.condition(pod) == Some(ProblemId::AheadOfLeader))
        {
            let why = if view.condition(pod) == Some(ProblemId::AheadOfLeader) {
                format!("{pod} is ahead of the leader, so it holds data that the others lack")
            } else {
                format!("the leader does not list {pod}, which may hold data that the others lack")
            };
            self.risk(
                why,
                view.is_sealed(pod)
                    .then(|| format!("Unseal {pod}, so that baoctl can compare its Raft index")),
            );
        }
        if let Some(lower) = self
            .set
            .held_up_by(pod)
            .filter(|it| !view.foreign.contains(&it.pod.name))
        {
            let lower = &lower.pod.name;
            let why =
                format!("the StatefulSet would not recreate {pod} while {lower} is not Ready");
            return Err(self.status(why).hint(format!("Repair {lower} first")));
        }
        self.check(checks::rejoins(pod, leader, self.set, view));
        // An unfinished upgrade has checked its own change of the seal.
        if view.observed.recorded_run().is_none() {
            self.check(checks::keeps_seal(&leader.pod.name, view));
        }

        let name = || pod.clone();
        let leave = if view.removal == Removal::Required {
            Step::RemovePeer { pod: name() }
        } else {
            self.warnings.push(format!(
                "baoctl has no token that may remove {pod} from Raft, so it stays a member. \
                 Restart no other server until it has caught up"
            ));
            Step::CatchUp { pod: name() }
        };
        // Nothing blocks a server on a new volume, so it must have left Raft before it starts.
        if let renew @ Step::Renew { .. } = self.clears(pod)? {
            if view.removal != Removal::Required {
                self.check(new_volume::check_stopped(pod, view));
            }
            return Ok(vec![leave, renew, self.join(pod)]);
        }
        // A blank server with `retry_join` could be removed while it joins.
        if view.blank.contains(pod) && !view.joins_itself(pod) {
            return Ok(vec![leave, self.join(pod)]);
        }
        // Stop the server before removing it from Raft, so that it can neither become the leader
        // nor join again in the meantime.
        Ok(vec![
            Step::SetAside { pod: name() },
            Step::replace(pod),
            leave,
            Step::Unblock { pod: name() },
            self.join(pod),
        ])
    }
}

/// Returns the leader if `pod` may be removed: it is not the leader, and the other healthy,
/// caught-up voters form a quorum that includes the leader. Otherwise returns the reason.
pub(in crate::decide::repair) fn may_remove<'a>(
    pod: &PodName,
    view: &'a View,
) -> Result<&'a Pod, String> {
    let leader = view.leader().ok_or("the cluster has no leader")?;
    if leader.pod.name == *pod {
        return Err(format!(
            "{pod} is the leader; to move the leadership, run `bao operator step-down`"
        ));
    }
    view.check_leader_data()?;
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
            && leadership::followed(&view.observed).is_some()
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
    let differs = view.whole.may_have_snapshot(pod);
    // Servers with the snapshot count only for each other, or none of several could be replaced.
    let is_healthy = |server: &&Server| {
        server.pod != *pod
            && (differs || !view.whole.may_have_snapshot(&server.pod))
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
