//! Detects a run that is stalled because neither baoctl nor a client writes to the cluster.

use std::time::Duration;

use crate::{
    decide::{facts::leadership, world::World},
    model::{
        advice::{command::Command, next_step::NextStep},
        observation::Observation,
        run::{blocker::Blocker, blocker_text::WRITE_LOOP},
    },
};

/// The advice to generate writes.
pub(crate) fn remedy() -> NextStep {
    NextStep::run(
        "If the cluster is idle, generate writes with any token until the upgrade finishes",
        Command::new("sh", "-c").arg(WRITE_LOOP),
    )
}

/// Whether the run uses no token, and so cannot commit an entry itself.
pub(crate) fn cannot_write(observed: &Observation) -> bool {
    observed.membership.known().is_some_and(|it| it.assumed)
}

/// Returns true if this blocker cannot clear until a client writes, because the run has no token.
pub(crate) fn needs_write(blocker: &Blocker, world: &World<'_>) -> bool {
    cannot_write(world.observed) && needs_entry(blocker, world)
}

/// Returns true if the cluster is idle, and the standby has applied every committed entry. It needs
/// a new entry to show that it follows the leader.
pub(crate) fn needs_entry(blocker: &Blocker, world: &World<'_>) -> bool {
    let Blocker::NotCaughtUp {
        applied, wanted, ..
    } = blocker
    else {
        return false;
    };
    let leader = leadership::leader(world.observed).ok();
    let committed = leader.and_then(|leader| leader.node.leader.known()?.committed_index);
    committed.is_some_and(|committed| *applied >= committed && *wanted > committed)
        && world.now.saturating_sub(world.history.last_commit_at) >= QUIET
}

/// How long the cluster must have committed nothing to count as idle.
const QUIET: Duration = Duration::from_secs(3);
