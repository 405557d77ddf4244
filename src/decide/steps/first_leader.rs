//! Moves leadership to ordinal 0, which a descending partition reaches last.

use crate::{
    decide::{
        Decision,
        facts::{
            leadership,
            limits::{TRIES_TO_LEAD_FIRST, TRIES_TO_STEP_DOWN},
            members,
        },
        safety::{
            leader_candidates,
            may_disrupt::{disturbing, in_step},
        },
        world::World,
    },
    model::{
        fact::Fact,
        kubernetes::workload::{Pod, Workload},
        names::Pool,
        run::{
            blocker::Blocker,
            halt::{Halt, HaltReason},
            record::RunRecord,
        },
    },
};

/// Whether the pod itself has the target image, regardless of the template. baoctl does not step
/// such a leader down to make ordinal 0 lead: the pod is not replaced again, and after an
/// irreversible upgrade no old server could take over.
pub(crate) fn runs_the_target(run: &RunRecord, pod: &Pod) -> bool {
    run.target.is_image(pod.image.as_deref())
}

/// Moves leadership to ordinal 0 while all servers are still old. A step-down cannot choose the
/// successor, so this may take several attempts.
pub(crate) fn lead_first(world: &World<'_>) -> Option<Decision> {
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
        let still = leader_candidates::halt_for_same_leader(world, &leader.pod.pod, in_vain);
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
