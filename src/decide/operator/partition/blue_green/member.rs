//! Decides every Raft membership change of a blue/green run. The incoming side (`rising`) is green
//! in an upgrade and blue in a rollback; the other side is outgoing (`falling`).
//!
//! A requested promotion or demotion takes effect in autopilot's next round
//! (`docs/facts/openbao.md` O23). To fit several changes into one round, baoctl may request a
//! change before the previous one has taken effect. It does so only if, after each change, the
//! cluster can still lose one server without losing quorum.

use std::time::Duration;

use super::{before_promotion, sides::Sides};
use crate::{
    decide::{
        Decision,
        facts::leadership,
        safety::{leader_candidates, quorum},
        world::World,
    },
    model::{
        names::PodName,
        run::{
            action::{Action, MemberChange},
            blocker::Blocker,
            halt::{Halt, HaltReason},
        },
        server::{
            node::NodeView,
            raft::{failure_tolerance, may_lose_voter},
        },
    },
};

/// How long to wait for a change before requesting it again: one and a half autopilot rounds.
/// Requests can be lost. In one test, a real leader acknowledged three promotions sent within 0.3
/// s, but applied only two.
pub(super) const ASK_AGAIN: Duration = Duration::from_secs(15);

/// How long to keep requesting the same change from one leader before the run halts. The limit is
/// generous because, under load, autopilot alternates between reporting members healthy and
/// unhealthy (`docs/facts/openbao.md` O18).
const UNHEARD: Duration = Duration::from_mins(5);

/// Requests `change` for the next of `pods`, or waits for the requests to take effect. Returns
/// `None` once no pod needs the change.
pub(super) fn change_role(
    world: &World<'_>,
    sides: &Sides<'_>,
    pods: &[PodName],
    change: MemberChange,
) -> Option<Decision> {
    let wanted = change == MemberChange::Promote;
    let left: Vec<&PodName> = pods
        .iter()
        .filter(|pod| sides.vote(pod) == Some(!wanted) || (wanted && sides.is_to_lose_vote(pod)))
        .collect();
    let first = left.iter().find(|pod| !is_asked(world, pod, change));
    let pending: Vec<Blocker> = left
        .iter()
        .map(|pod| Blocker::VotePending {
            pod: (**pod).clone(),
            vote: wanted,
        })
        .collect();
    if left.is_empty() {
        return None;
    }
    let Some(pod) = first.copied() else {
        return Some(Decision::Wait { blockers: pending });
    };
    if !wanted && may_lose_others(world, sides) {
        return Some(Decision::Wait { blockers: pending });
    }
    // Include all earlier requests in the quorum check, however old they are. No request takes
    // effect while there is no leader, so even an old one may still be pending.
    let was_asked = |pod: &PodName| {
        let asked = world.history.members_asked.get(pod);
        asked.is_some_and(|asked| asked.change == change)
    };
    let asked = || {
        left.iter()
            .filter(|other| **other != pod && was_asked(other))
    };
    // Do not count the demotion of a voter that is down: it removes no live vote, and can only
    // reduce the number of votes that a quorum requires.
    let counts = |pod: &PodName| wanted || is_alive(world, pod);
    let changes = asked().chain([&pod]).filter(|pod| counts(pod)).count();
    if !keeps_margin(world, sides, changes, change) {
        // Wait for the earlier requests to take effect. If there are none, report why the current
        // membership cannot tolerate the change.
        return Some(match quorum::margin(world, None) {
            Some(blocker) if asked().next().is_none() => Decision::wait(blocker),
            _ => Decision::Wait { blockers: pending },
        });
    }
    Some(unheard(world, pod, change).unwrap_or_else(|| ask(world, sides, pod, change)))
}

/// Halts if the same leader has not applied a change within `UNHEARD`, despite repeated requests.
fn unheard(world: &World<'_>, pod: &PodName, change: MemberChange) -> Option<Decision> {
    let asked = world.history.members_asked.get(pod)?;
    let since_first = asked.unheard_for(change, world.now);
    if since_first.min(seen_leading(world)) < UNHEARD {
        return None;
    }
    let seconds = since_first.as_secs();
    let halt = if change == MemberChange::Promote {
        let what = format!(
            "{pod} is still a non-voter {seconds} s after its promotion was requested: autopilot \
             promotes a server only after it has been healthy for 10 s"
        );
        Halt::new(HaltReason::NotVoter, what)
    } else {
        let what = format!("{pod} is still a voter {seconds} s after its demotion was requested");
        Halt::new(HaltReason::WaitedTooLong, what)
    };
    Some(Decision::Halt(halt.about(pod)))
}

/// Removes the next outgoing server from Raft, once it is a non-voter.
pub(super) fn remove(world: &World<'_>, sides: &Sides<'_>) -> Option<Decision> {
    let peer = sides.members_of(&sides.falling).next()?;
    let pod = PodName(peer.id.clone());
    if peer.voter {
        return Some(Decision::wait(Blocker::VotePending { pod, vote: false }));
    }
    // Removing a non-voter does not affect quorum, so it requires only a leader.
    Some(match leadership::leader(world.observed) {
        Ok(leader) => Decision::Act(Action::ChangeMember {
            leader: leader.pod.pod.clone(),
            member: pod,
            change: MemberChange::Remove,
        }),
        Err(blocker) => Decision::wait(blocker),
    })
}

/// Requests the change, unless something blocks membership changes.
fn ask(world: &World<'_>, sides: &Sides<'_>, member: &PodName, change: MemberChange) -> Decision {
    let mut blockers = before_promotion::incoming_blockers(world, sides);
    if blockers.is_empty() {
        blockers = before_promotion::out_of_step(world, sides);
    }
    // Before an outgoing server is demoted, every incoming voter must be able to take over as
    // leader (S2).
    if blockers.is_empty() && change == MemberChange::Demote {
        let unproven = |pod| leader_candidates::require_proof(world, pod);
        blockers = sides.rising.pods().iter().filter_map(unproven).collect();
    }
    if let Some(pending) = world.history.pending_step_down() {
        blockers.push(Blocker::SteppingDown {
            node: pending.node.name.clone(),
        });
    }
    // Send the request without waiting for the leader to have been active for a minimum time. A new
    // leader can already handle it, and the old leader should be demoted before it can stand for
    // election again.
    match leadership::leader(world.observed) {
        Ok(leader) if blockers.is_empty() => Decision::Act(Action::ChangeMember {
            leader: leader.pod.pod.clone(),
            member: member.clone(),
            change,
        }),
        Ok(_) => Decision::Wait { blockers },
        Err(blocker) => {
            blockers.push(blocker);
            Decision::Wait { blockers }
        }
    }
}

fn is_asked(world: &World<'_>, pod: &PodName, change: MemberChange) -> bool {
    world.history.members_asked.get(pod).is_some_and(|asked| {
        asked.change == change && world.now.saturating_sub(asked.last) < ASK_AGAIN
    })
}

/// Whether to delay this process's first demotion, because an earlier process may have requested
/// demotions that are still pending.
///
/// Both sets of demotions together could leave too few voters. For example, a rollback that demotes
/// green while blue's demotions are pending would leave a single voter. Pending demotions take
/// effect within `ASK_AGAIN` if the leader does not change.
fn may_lose_others(world: &World<'_>, sides: &Sides<'_>) -> bool {
    let history = world.history;
    let mut asked = history.members_asked.values();
    if asked.any(|asked| asked.change == MemberChange::Demote) {
        return false;
    }
    let voters = sides.members.voters().count();
    let is_one_down = quorum::alive(sides.members, world.observed).count() < voters;
    seen_leading(world) < ASK_AGAIN && (sides.back || is_one_down)
}

/// Returns how long this process has observed the current leader. Once this duration reaches
/// [`ASK_AGAIN`], any membership change that an earlier process requested from that leader has
/// taken effect.
pub(super) fn seen_leading(world: &World<'_>) -> Duration {
    let leader_since = world.history.leader.as_ref();
    leader_since.map_or(Duration::ZERO, |leader_since| {
        world.now.saturating_sub(leader_since.since)
    })
}

fn is_alive(world: &World<'_>, pod: &PodName) -> bool {
    let node = world.observed.node(pod);
    node.is_some_and(NodeView::is_unsealed)
}

/// Whether the cluster can lose one more server after each of the next `changes` changes.
///
/// In a rollback, a promotion is also allowed if it does not lower the failure tolerance. A
/// rollback is needed most when green is unhealthy, and the tolerance may then be 0 already.
fn keeps_margin(
    world: &World<'_>,
    sides: &Sides<'_>,
    changes: usize,
    change: MemberChange,
) -> bool {
    if !quorum::strangers(sides.members, world.observed).is_empty() {
        return false;
    }
    let voters = sides.members.voters().count();
    let alive = quorum::alive(sides.members, world.observed).count();
    let present = failure_tolerance(voters, alive);
    let is_way_out = sides.back && present.is_some();
    (1..=changes).all(|count| match change {
        MemberChange::Promote => {
            let voters = voters + count;
            let alive = alive + count;
            bears_a_loss(voters, alive) || is_way_out && failure_tolerance(voters, alive) >= present
        }
        MemberChange::Demote | MemberChange::Remove => {
            bears_a_loss(voters.saturating_sub(count), alive.saturating_sub(count))
        }
    })
}

/// Whether quorum survives the failure of one live voter. A cluster of one or two voters can never
/// survive that, so for such a cluster, returns true if all voters are alive.
fn bears_a_loss(voters: usize, alive: usize) -> bool {
    if voters <= 2 {
        return voters > 0 && alive >= voters;
    }
    may_lose_voter(voters, alive)
}
