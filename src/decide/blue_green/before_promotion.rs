//! Checks that green is healthy and has passed the gates that precede its promotion.

use std::time::Duration;

use super::{colours::Colours, hook};
use crate::{
    decide::{Decision, facts::leadership, safety::gates, world::World},
    model::{blocker::Blocker, blue_green::BlueGreenPhase, blue_green_run::Until, names::Pool},
};

/// Returns the blockers for the incoming servers (green, or blue in a rollback). Each server must
/// be healthy, run the target version, be a Raft member and be caught up. The cluster must also
/// have a leader.
///
/// Readiness and health checks alone are not enough. A server passes both even if it has
/// initialized its own cluster or started on an old volume (`docs/facts/openbao.md` O25, O26).
pub(super) fn trouble(world: &World<'_>, colours: &Colours<'_>) -> Vec<Blocker> {
    let side = &colours.rising;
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
        if own.is_empty() && colours.vote(name).is_none() {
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
pub(super) fn gate(world: &World<'_>, colours: &Colours<'_>) -> Option<Decision> {
    if colours.back || is_opened(colours) {
        return None;
    }
    if colours.votes(&colours.rising) && !is_held(colours) {
        return None;
    }
    let needed = Duration::from_secs(colours.run.min_sync_s);
    let synced = colours
        .status
        .start_time
        .filter(|_| colours.status.phase == Some(BlueGreenPhase::Syncing))
        .map(|since| world.observed.at.duration_since(since))
        .and_then(|synced| Duration::try_from(synced).ok())
        .unwrap_or_default();
    if synced < needed {
        return Some(Decision::wait(Blocker::Syncing {
            synced_ms: gates::millis(synced),
            needed_ms: gates::millis(needed),
        }));
    }
    if let Some(decision) = hook::passed(world, colours) {
        return Some(decision);
    }
    (colours.run.until == Until::Ready).then_some(Decision::Reached(Until::Ready))
}

/// Whether the stored phase shows that the run has passed the promotion gate.
fn is_opened(colours: &Colours<'_>) -> bool {
    let phase = colours.status.phase.as_ref();
    phase.is_some_and(|phase| phase.rank() > BlueGreenPhase::Syncing.rank())
}

/// Whether the promotion gate still applies: this is an upgrade, its stored phase has not passed
/// the gate, and blue still has voters.
///
/// If a green server already votes at this point, this run did not promote it. That vote is no
/// reason to demote blue, or to skip the hook or the sync time.
pub(super) fn is_held(colours: &Colours<'_>) -> bool {
    !colours.back && !is_opened(colours) && colours.votes(&colours.falling)
}

/// Blockers for the incoming servers that may have lost contact with the leader.
pub(super) fn out_of_step(world: &World<'_>, colours: &Colours<'_>) -> Vec<Blocker> {
    colours
        .rising
        .pods()
        .iter()
        .filter_map(|pod| gates::step_trouble(pod, world.observed, world.history, world.now))
        .collect()
}
