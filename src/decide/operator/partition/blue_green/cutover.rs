//! The cutover: promotes the incoming servers, demotes the outgoing ones, and moves leadership. The
//! incoming side (`rising`) is green in an upgrade and blue in a rollback.

use jiff::Timestamp;

use super::{before_promotion, member, public_service, replicas, sides::Sides};
use crate::{
    decide::{
        Decision,
        facts::{
            leadership,
            limits::{BETWEEN_STEP_DOWNS, TRIES_TO_STEP_DOWN},
        },
        safety::{gates, leader_candidates},
        world::World,
    },
    model::{
        blue_green::blue_green_run::BlueGreenRun,
        names::PodName,
        run::{
            action::{Action, MemberChange},
            blocker::Blocker,
            record::RunRecord,
        },
    },
};

/// Returns the next step of the cutover, or `None` once it is complete. At that point, all incoming
/// servers are voters, one of them is the leader, the Service routes to their pods, and the
/// outgoing side has no voters.
pub(super) fn next(world: &World<'_>, sides: &Sides<'_>) -> Option<Decision> {
    let rising = &sides.rising;
    let falling = &sides.falling;
    let leader = leadership::leader(world.observed);
    let falling_leads = leader
        .as_ref()
        .is_ok_and(|leader| falling.owns(&leader.pod.pod.name));
    let rising_leads = leader
        .as_ref()
        .is_ok_and(|leader| rising.owns(&leader.pod.pod.name));
    let nothing_left = rising_leads
        && !sides.votes(falling)
        && rising
            .names
            .iter()
            .all(|pod| sides.vote(pod) == Some(true) && !sides.is_to_lose_vote(pod));
    if nothing_left {
        return public_service::wait_for_endpoints(sides);
    }
    let trouble = before_promotion::incoming_blockers(world, sides);
    if !trouble.is_empty() {
        return Some(Decision::Wait { blockers: trouble });
    }
    if let Some(decision) = before_promotion::gate(world, sides) {
        return Some(decision);
    }
    if !sides.back
        && !sides.votes(rising)
        && let Some(decision) = replicas::move_to_target(world)
    {
        return Some(decision);
    }
    if let Some(decision) = member::change_role(world, sides, &rising.names, MemberChange::Promote)
    {
        return Some(decision);
    }
    let leader = match leader {
        Ok(leader) => leader,
        Err(blocker) => return Some(Decision::wait(blocker)),
    };
    let standbys: Vec<PodName> = falling
        .names
        .iter()
        .filter(|name| **name != leader.pod.pod.name)
        .cloned()
        .collect();
    // Demote the outgoing standbys before the step-down, so that none of them can win the election.
    // In a measurement, such a win left the cluster without a leader for 9 s
    // (`docs/facts/operator.md` P40).
    if let Some(decision) = member::change_role(world, sides, &standbys, MemberChange::Demote) {
        return Some(decision);
    }
    falling_leads.then(|| stepped_down(world, sides))
}

/// Steps down the outgoing leader. By now, all other voters are on the incoming side.
fn stepped_down(world: &World<'_>, sides: &Sides<'_>) -> Decision {
    if let Some(pending) = world.history.pending_step_down() {
        return Decision::wait(Blocker::SteppingDown {
            node: pending.node.name.clone(),
        });
    }
    let leader = match gates::settled_leader(world.observed, world.history, world.now) {
        Ok(leader) => leader,
        Err(blocker) => return Decision::wait(blocker),
    };
    let removed = removed_externally(world, sides);
    if !removed.is_empty() {
        return Decision::Wait { blockers: removed };
    }
    // During a rollback, wait until any promotion that the upgrade requested has taken effect. A
    // late promotion would let another green server win the election.
    let seen = member::seen_leading(world);
    if sides.back && seen < member::ASK_AGAIN {
        return Decision::wait(Blocker::LeaderUnsettled {
            leader: leader.pod.pod.name.clone(),
            active_ms: gates::millis(seen),
            needed_ms: gates::millis(member::ASK_AGAIN),
        });
    }
    let tries = world.history.step_downs.len();
    if let Some(last) = world.history.step_downs.last() {
        if tries >= TRIES_TO_STEP_DOWN {
            return Decision::Halt(leader_candidates::halt_for_same_leader(
                world,
                &leader.pod.pod,
                tries,
            ));
        }
        if world.now.saturating_sub(last.at) < BETWEEN_STEP_DOWNS {
            return Decision::wait(Blocker::SteppingDown {
                node: leader.pod.pod.name.clone(),
            });
        }
    }
    let blockers = before_promotion::out_of_step(world, sides);
    if !blockers.is_empty() {
        return Decision::Wait { blockers };
    }
    match sides.rising.set {
        Some(set) => leader_candidates::step_down(world, set, leader.pod),
        None => Decision::wait(Blocker::NoLeader),
    }
}

/// Blockers for the outgoing pods that still respond but were removed from Raft. A removed server
/// keeps naming the last leader that it knew (`docs/facts/openbao.md` O17), so the servers would
/// never agree on the next leader.
fn removed_externally(world: &World<'_>, sides: &Sides<'_>) -> Vec<Blocker> {
    let answers = |pod: &&PodName| {
        let node = world.observed.node(pod);
        node.is_some_and(|node| node.leader.known().is_some())
    };
    let pods = sides.falling.pods().iter().map(|pod| &pod.pod.name);
    pods.filter(|pod| sides.vote(pod).is_none())
        .filter(answers)
        .map(|pod| Blocker::NotVoter { pod: pod.clone() })
        .collect()
}

/// Records the time of the cutover, unless the run record already has it.
pub(super) fn record_cutover(world: &World<'_>, sides: &Sides<'_>) -> Option<Decision> {
    if sides.run.cut_over_at.is_some() {
        return None;
    }
    Some(Decision::Act(Action::Record {
        record: Box::new(with_cutover(world.run, sides.run, world.observed.at)),
    }))
}

fn with_cutover(run: &RunRecord, sides: &BlueGreenRun, at: Timestamp) -> RunRecord {
    RunRecord {
        blue_green: Some(BlueGreenRun {
            cut_over_at: Some(at),
            ..sides.clone()
        }),
        ..run.clone()
    }
}
