//! The steps before the first pod is replaced.

use super::{first_leader::lead_first, statefulset_step};
use crate::{
    decide::{
        Decision,
        facts::leadership,
        operator::{
            at_rest::{asks_for_target, is_completed},
            published_progress,
        },
        safety::{gates, irreversible},
        world::World,
    },
    model::{
        cluster::Cluster,
        run::{action::Action, intent::Order},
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
        return if run.took_over { snapshot(world) } else { None };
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
        return Some(Decision::Act(Action::declare(run)));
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
