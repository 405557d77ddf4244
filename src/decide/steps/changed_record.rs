//! A run that somebody else drove on while this command waited for a person or the lease.

use crate::{
    decide::{Decision, operator::at_rest::is_at_rest, world::World},
    model::{
        cluster::Cluster,
        fact::Fact,
        halt::{Halt, HaltReason},
    },
};

/// What was typed was decided on another record than there is now: to begin with it would
/// write what is over across what has happened since. `None` once this process has begun.
pub(crate) fn decided_by(world: &World<'_>, cluster: &Cluster) -> Option<Decision> {
    let before = world.history.record_before.as_ref()?;
    // Another run's is told of as such, what cannot be read as that, and this process may
    // have written its own before it counts as begun.
    let is_told_or_ours = match &cluster.run {
        Fact::Unknown(_) => true,
        Fact::Known(None) => false,
        Fact::Known(Some(stored)) => stored.id != world.run.id || stored == world.run,
    };
    if world.history.begun || is_told_or_ours || *before == cluster.run {
        return None;
    }
    let is_over = cluster.run == Fact::Known(None);
    if is_over && is_at_rest(world, cluster) {
        return Some(Decision::Done);
    }
    let what = if is_over {
        "was finished or abandoned"
    } else {
        "was continued"
    };
    Some(Decision::Halt(Halt::new(
        HaltReason::LockLost,
        format!(
            "run {} {what} by another baoctl process after this command read it; nothing was \
             changed",
            world.run.id
        ),
    )))
}
