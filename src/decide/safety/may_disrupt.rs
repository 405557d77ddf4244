//! Checks whether it is safe to remove a pod or move leadership now.

use crate::model::{
    kubernetes::workload::Workload,
    names::{PodName, Pool},
    run::blocker::Blocker,
};

use super::{gates, quorum};
use crate::decide::{Decision, world::World};

/// Returns every reason not to remove a pod or move leadership now (invariants S2, S5, R8). All
/// voters must be healthy, not only a majority: three servers tolerate one failure, and the planned
/// restart uses it.
#[must_use]
pub(crate) fn disturbing(world: &World<'_>, workload: &Workload, kind: Pool) -> Vec<Blocker> {
    if let Some(pending) = world.history.pending_step_down() {
        return vec![Blocker::SteppingDown {
            node: pending.node.name.clone(),
        }];
    }
    let mut blockers = Vec::new();
    let mut pools = vec![(kind, workload)];
    if kind == Pool::ReadReplicas
        && let Some(voters) = world.observed.voters.known()
    {
        pools.push((Pool::Voters, voters));
    }
    for (kind, workload) in pools {
        for ordinal in 0..workload.replicas {
            match workload.pod(ordinal) {
                None => {
                    let name = PodName::of(&workload.name, ordinal);
                    blockers.push(gates::missing(&name, Some(workload)));
                }
                Some(pod) => blockers.extend(gates::trouble(
                    kind,
                    pod,
                    world.run,
                    world.observed,
                    world.history,
                )),
            }
        }
    }
    // Check the quorum only if every pod is healthy. A voter that is down already has a more
    // specific blocker.
    if blockers.is_empty() {
        blockers.extend(quorum::margin(world, None));
    }
    if let Err(blocker) = gates::settled_leader(world.observed, world.history, world.now) {
        blockers.push(blocker);
    }
    blockers
}

/// Replaces an action with a wait if a voter has not applied a recent entry, because it may have
/// been cut off since it caught up. Call this after all other checks, because an entry counts as
/// recent for only a few observations. `down` names a pod to skip because it is already down.
#[must_use]
pub(crate) fn in_step(world: &World<'_>, decision: Decision, down: Option<&PodName>) -> Decision {
    if !matches!(decision, Decision::Act(_)) {
        return decision;
    }
    let blockers = out_of_step(world, down);
    if blockers.is_empty() {
        decision
    } else {
        Decision::Wait { blockers }
    }
}

/// Returns a blocker for each voter, except `down`, that has not applied an entry committed during
/// the last few observations.
#[must_use]
pub(crate) fn out_of_step(world: &World<'_>, down: Option<&PodName>) -> Vec<Blocker> {
    let voters = world.observed.voters.known();
    voters
        .into_iter()
        .filter(|voters| voters.replicas > 1)
        .flat_map(|voters| &voters.pods)
        .filter(|pod| Some(&pod.pod.name) != down)
        .filter_map(|pod| gates::step_trouble(pod, world.observed, world.history, world.now))
        .collect()
}
