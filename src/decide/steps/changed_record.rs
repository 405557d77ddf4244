//! Detects that another baoctl process continued the run while this command waited for the user's
//! confirmation or for the Lease.

use crate::{
    decide::{
        Decision,
        world::{World, is_at_rest},
    },
    model::{
        cluster::Cluster,
        fact::Fact,
        run::halt::{Halt, HaltReason},
    },
};

/// Stops the command if the stored record changed after the command read it, because starting would
/// overwrite newer progress with stale data. Returns `None` once this process has begun the run.
pub(crate) fn stop_if_changed(world: &World<'_>, cluster: &Cluster) -> Option<Decision> {
    let before = world.history.record_before.as_ref()?;
    // Skip another run's record and an unreadable record, which are reported elsewhere. Also skip
    // this process's own record, which may be stored before `history.begun` is set.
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
