//! Upgrades the read replicas of a blue/green cluster. Read replicas belong to neither the blue nor
//! the green StatefulSet. They are replaced one at a time, as in a rolling upgrade.
//!
//! An upgrade replaces them before green's first promotion, just as a rolling upgrade replaces them
//! before the first voter (`docs/facts/operator.md` P30). A rollback replaces them once blue serves
//! again.

use crate::{
    decide::{Decision, operator::partition::at_rest, steps::statefulset_step, world::World},
    model::{
        blue_green::revision::hex_digest,
        names::Pool,
        observation::Observation,
        run::{
            action::{Action, Hold},
            blocker::Blocker,
            record::RunRecord,
        },
    },
};

/// The next step to move the read replicas to the run's target. Returns `None` if they are all
/// healthy and on the target, or if there are none.
pub(crate) fn move_to_target(world: &World<'_>) -> Option<Decision> {
    if let Some(decision) = configure(world) {
        return Some(decision);
    }
    match statefulset_step::next(world, Pool::ReadReplicas) {
        statefulset_step::Next::Done => None,
        statefulset_step::Next::Decided(decision) => Some(decision),
    }
}

/// Writes the configuration while no pod can be replaced, so that each pod gets it together with the
/// image.
fn configure(world: &World<'_>) -> Option<Decision> {
    const POOL: Pool = Pool::ReadReplicas;
    let write = configure_replicas(world.run, world.observed)?;
    let set = world.observed.workload(POOL)?;
    Some(if !statefulset_step::is_held(set) {
        let hold = Hold::Partition(set.replicas);
        Decision::Act(Action::Hold { pool: POOL, hold })
    } else if set.is_observed() {
        Decision::Act(write)
    } else {
        Decision::wait(Blocker::NotObserved { pool: POOL })
    })
}

/// The write that gives the read replicas the configuration that the operator renders after the
/// run. Without it, the operator would replace them again (P62). Returns `None` if they have it.
pub(crate) fn configure_replicas(run: &RunRecord, observed: &Observation) -> Option<Action> {
    let set = observed
        .workload(Pool::ReadReplicas)
        .filter(|it| it.replicas > 0)?;
    let parts = observed.colour_parts.known()?.as_ref()?;
    let (rising, _) = run.rising_and_falling()?;
    let wanted =
        parts.derive_replica_config(observed.cluster.known()?, rising, &run.target.version)?;
    let is_written = *set.config_hash.as_ref()? == hex_digest(&wanted)
        && parts.replica_config.as_ref()?.text == wanted;
    (!is_written).then(|| Action::WriteReplicaConfig {
        revision: rising.clone(),
    })
}

/// Upgrades the read replicas, and then restores their StatefulSet's update strategy to the
/// operator's idle setting. Returns `None` once both are done.
pub(crate) fn finish(world: &World<'_>) -> Option<Decision> {
    move_to_target(world).or_else(|| at_rest::release_hold(world, Pool::ReadReplicas))
}
