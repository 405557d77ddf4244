//! The steps before the first pod is replaced.

use super::statefulset_step;
use crate::{
    decide::{
        Decision,
        facts::{
            leadership,
            limits::{TRIES_TO_LEAD_FIRST, TRIES_TO_STEP_DOWN},
            members,
        },
        operator::{
            at_rest::{asks_for_target, is_completed},
            published_progress,
        },
        safety::{
            gates, irreversible, leader_candidates,
            may_disrupt::{disturbing, in_step},
        },
        world::World,
    },
    model::{
        action::Action,
        blocker::Blocker,
        cluster::Cluster,
        fact::Fact,
        halt::{Halt, HaltReason},
        intent::Order,
        names::Pool,
        record::RunRecord,
        workload::{Pod, Workload},
    },
};

/// The next preparatory step: take the snapshot, move leadership to ordinal 0 for reverse-ordinal
/// order, write the target to the spec, and write `status.upgrade`. Returns `None` once all are
/// done.
pub(crate) fn prepare(world: &World<'_>, cluster: &Cluster) -> Option<Decision> {
    let run = world.run;
    if run.is_restart() {
        // A restart does not change the spec.
        return snapshot(world);
    }
    // Also check the template. If only the image changes and the spec already has the new one, the
    // spec and the status look finished although the template still has the old image.
    let voters = world.observed.voters.known();
    let is_pending = voters.is_some_and(|voters| !run.target.is_image(voters.image.as_deref()));
    if is_completed(run, cluster) && !is_pending {
        return snapshot(world).filter(|_| run.took_over);
    }
    if let Some(decision) = snapshot(world) {
        return Some(decision);
    }
    let declared = asks_for_target(run, cluster);
    if (!declared || is_pending && world.history.published.is_none())
        && run.order == Order::ReverseOrdinal
        && !irreversible::needs_new_leader(run, world.observed)
        && let Some(decision) = lead_first(world)
    {
        return Some(decision);
    }
    if !declared {
        if let Some(decision) = statefulset_step::hold(world) {
            return Some(decision);
        }
        if published_progress::blocks_target(run, cluster) {
            return Some(Decision::Act(Action::ResetProgress));
        }
        return Some(Decision::Act(Action::Declare {
            version: run.target.version.clone(),
            image: run.target.image.clone(),
        }));
    }
    // Publish the run in the OpenBaoCluster's status before any pod is changed.
    if world.history.published.is_none() {
        return published_progress::publish(world, cluster);
    }
    None
}

/// Takes the requested snapshot before any disruption (S14). Returns `None` if none is pending, or
/// if the run must continue without it for now.
pub(crate) fn snapshot(world: &World<'_>) -> Option<Decision> {
    let run = world.run;
    let file = run.pending_snapshot()?;
    let is_possible = match run.snapshot {
        Some(_) => irreversible::can_refresh_snapshot(run, world.observed),
        None if irreversible::is_ahead(run, world.observed) => true,
        // A snapshot needs a leader, and a rollback or takeover may be the only way to get one
        // back. So postpone the snapshot until a server claims to lead.
        None if run.abandoned.is_some() || run.took_over => leadership::is_claimed(world.observed),
        None => !irreversible::needs_new_leader(run, world.observed),
    };
    if !is_possible {
        return None;
    }
    let leader = gates::settled_leader(world.observed, world.history, world.now);
    Some(match leader {
        Ok(leader) => Decision::Act(Action::TakeSnapshot {
            node: leader.pod.pod.clone(),
            file: file.clone(),
        }),
        Err(blocker) => Decision::wait(blocker),
    })
}

/// Whether the pod itself has the target image, regardless of the template. baoctl does not step
/// such a leader down to make ordinal 0 lead: the pod is not replaced again, and after an
/// irreversible upgrade no old server could take over.
pub(crate) fn runs_the_target(run: &RunRecord, pod: &Pod) -> bool {
    run.target.is_image(pod.image.as_deref())
}

/// Moves leadership to ordinal 0 while all servers are still old. A step-down cannot choose the
/// successor, so this may take several attempts.
fn lead_first(world: &World<'_>) -> Option<Decision> {
    let voters = match &world.observed.voters {
        Fact::Known(voters) => voters,
        Fact::Unknown(why) => return Some(Decision::unseen("the voters", why)),
    };
    if voters.replicas == 1 || world.run.target.is_image(voters.image.as_deref()) {
        return None;
    }
    move_leader_to_first(world, voters)
}

/// The next step towards a leader on ordinal 0. Returns `None` if the leader can stay.
pub(super) fn move_leader_to_first(world: &World<'_>, voters: &Workload) -> Option<Decision> {
    if let Some(pending) = world.history.pending_step_down() {
        return Some(Decision::wait(Blocker::SteppingDown {
            node: pending.node.name.clone(),
        }));
    }
    let leader = match leadership::leader(world.observed) {
        Ok(leader) => leader,
        Err(blocker) => return Some(Decision::wait(blocker)),
    };
    if leader.pod.ordinal == 0 || runs_the_target(world.run, leader.pod) {
        return None;
    }
    let first = voters.pod_names().next();
    if let Some(first) = first.filter(|it| members::is_permanent_non_voter(it, world.observed)) {
        let message = format!("{first} is a permanent non-voter, so it cannot become the leader");
        return Some(Decision::Halt(Halt::new(
            HaltReason::LeaderNotFirst,
            message,
        )));
    }
    let asked = world.history.step_downs.iter();
    let in_vain = asked.filter(|asked| asked.node == leader.pod.pod).count();
    let is_in_vain = in_vain >= TRIES_TO_STEP_DOWN;
    if is_in_vain {
        let still = leader_candidates::still_leads(world, &leader.pod.pod, in_vain);
        if still.reason == HaltReason::StepDownIgnored {
            return Some(Decision::Halt(still));
        }
    }
    let tries = world.history.step_downs.len();
    if is_in_vain || tries >= TRIES_TO_LEAD_FIRST {
        return Some(Decision::Halt(Halt::new(
            HaltReason::LeaderNotFirst,
            format!(
                "{} is the leader instead of ordinal 0 after {tries} step-downs: OpenBao cannot \
                 transfer leadership to a specific server",
                leader.pod.pod.name
            ),
        )));
    }
    let blockers = disturbing(world, voters, Pool::Voters);
    Some(if blockers.is_empty() {
        let step_down = leader_candidates::step_down(world, voters, leader.pod);
        in_step(world, step_down, None)
    } else {
        Decision::Wait { blockers }
    })
}
