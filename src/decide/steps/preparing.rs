//! The steps before the first pod is replaced.

use crate::{
    decide::{
        Decision,
        facts::leadership,
        safety::{gates, irreversible},
        world::World,
    },
    model::run::action::Action,
};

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
