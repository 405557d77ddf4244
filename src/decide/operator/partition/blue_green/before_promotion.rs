//! Checks that green is healthy and has passed the gates that precede its promotion.

use std::time::Duration;

use super::{hook, sides::Sides};
use crate::{
    decide::{Decision, facts::leadership, safety::gates, world::World},
    model::{
        blue_green::{blue_green_run::Until, status::BlueGreenPhase},
        names::Pool,
        run::blocker::Blocker,
    },
};

/// Returns the blockers for the incoming servers (green, or blue in a rollback). Each server must
/// be healthy, run the target version, be a Raft member and be caught up. The cluster must also
/// have a leader.
///
/// Readiness and health checks alone are not enough. A server passes both even if it has
/// initialized its own cluster or started on an old volume (`docs/facts/openbao.md` O25, O26).
pub(super) fn incoming_blockers(world: &World<'_>, sides: &Sides<'_>) -> Vec<Blocker> {
    let side = &sides.rising;
    let mut found = Vec::new();
    for name in &side.names {
        let Some(pod) = side.pods().iter().find(|pod| pod.pod.name == *name) else {
            // With `OrderedReady`, a pod is created only after all earlier pods are Ready. Report
            // this pod as missing only if no earlier pod has a problem.
            let is_next = side.set.is_none_or(|set| !set.ordered_ready) || found.is_empty();
            if is_next {
                found.push(gates::missing(name, side.set));
            }
            continue;
        };
        // Apply the checks for a read replica, which do not require a vote. Promotion is a separate
        // step.
        let mut own = gates::trouble(
            Pool::ReadReplicas,
            pod,
            world.run,
            world.observed,
            world.history,
        );
        own.extend(gates::version_trouble(pod, world.run, world.observed));
        if own.is_empty() && sides.vote(name).is_none() {
            own.push(Blocker::NotMember { pod: name.clone() });
        }
        found.extend(own);
    }
    if let Err(blocker) = leadership::leader(world.observed) {
        found.push(blocker);
    }
    found
}

/// The gates before green's first promotion: the minimum sync time, the pre-promotion hook, and the
/// stop that `--until ready` requests. Returns `None` if promotion may proceed.
pub(super) fn gate(world: &World<'_>, sides: &Sides<'_>) -> Option<Decision> {
    if sides.back || is_opened(sides) {
        return None;
    }
    if sides.votes(&sides.rising) && !is_held(sides) {
        return None;
    }
    let needed = Duration::from_secs(sides.run.min_sync_s);
    let synced = sides
        .status
        .start_time
        .filter(|_| sides.status.phase == Some(BlueGreenPhase::Syncing))
        .map(|since| world.observed.at.duration_since(since))
        .and_then(|synced| Duration::try_from(synced).ok())
        .unwrap_or_default();
    if synced < needed {
        return Some(Decision::wait(Blocker::Syncing {
            synced_ms: gates::millis(synced),
            needed_ms: gates::millis(needed),
        }));
    }
    if let Some(decision) = hook::next_step(world, sides) {
        return Some(decision);
    }
    (sides.run.until == Until::Ready).then_some(Decision::Reached(Until::Ready))
}

/// Whether the stored phase shows that the run has passed the promotion gate.
fn is_opened(sides: &Sides<'_>) -> bool {
    let phase = sides.status.phase.as_ref();
    phase.is_some_and(|phase| phase.rank() > BlueGreenPhase::Syncing.rank())
}

/// Whether the promotion gate still applies: this is an upgrade, its stored phase has not passed
/// the gate, and blue still has voters.
///
/// If a green server already votes at this point, this run did not promote it. That vote is no
/// reason to demote blue, or to skip the hook or the sync time.
pub(super) fn is_held(sides: &Sides<'_>) -> bool {
    !sides.back && !is_opened(sides) && sides.votes(&sides.falling)
}

/// Blockers for the incoming servers that may have lost contact with the leader.
pub(super) fn out_of_step(world: &World<'_>, sides: &Sides<'_>) -> Vec<Blocker> {
    sides
        .rising
        .pods()
        .iter()
        .filter_map(|pod| gates::step_trouble(pod, world.observed, world.history, world.now))
        .collect()
}
