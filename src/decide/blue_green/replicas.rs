//! Upgrades the read replicas of a blue/green cluster. Read replicas belong to neither the blue nor
//! the green StatefulSet. They are replaced one at a time, as in a rolling upgrade.
//!
//! An upgrade replaces them before green's first promotion, just as a rolling upgrade replaces them
//! before the first voter (`docs/facts/operator.md` P30). A rollback replaces them once blue serves
//! again.

use crate::{
    decide::{Decision, operator::at_rest, steps::statefulset_step, world::World},
    model::names::Pool,
};

/// The next step to move the read replicas to the run's target. Returns `None` if they are all
/// healthy and on the target, or if there are none.
pub(super) fn moved(world: &World<'_>) -> Option<Decision> {
    match statefulset_step::next(world, Pool::ReadReplicas) {
        statefulset_step::Next::Done => None,
        statefulset_step::Next::Decided(decision) => Some(decision),
    }
}

/// Upgrades the read replicas, and then restores their StatefulSet's update strategy to the
/// operator's idle setting. Returns `None` once both are done.
pub(super) fn at_rest(world: &World<'_>) -> Option<Decision> {
    moved(world).or_else(|| at_rest::unheld(world, Pool::ReadReplicas))
}
