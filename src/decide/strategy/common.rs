//! The checks and steps that the strategies share, which come before their own steps.

use crate::{
    decide::{
        Decision,
        safety::irreversible,
        steps::{hung_step_down, no_old_leader},
        world::World,
    },
    model::run::{action::Action, record::RunRecord},
};

/// The checks that precede each upgrade step. They record which version has led, stop a rollback if
/// the old version may be unable to lead, and evict a leader whose step-down hangs. `own` is the
/// protocol's check that must not wait for an unknown fact.
pub(crate) fn guard(world: &World<'_>, own: impl FnOnce() -> Option<Decision>) -> Option<Decision> {
    record_new_facts(world)
        .or_else(|| no_old_leader::during_rollback(world))
        .or_else(|| irreversible::halt(world).map(Decision::Halt))
        .or_else(own)
        .or_else(|| irreversible::unknown(world))
        .or_else(|| hung_step_down::next(world))
}

/// Immediately records two facts that a later run might be unable to observe: the target image
/// after any rewrite by an admission webhook or the operator, and the newest version that has led.
pub(crate) fn record_new_facts(world: &World<'_>) -> Option<Decision> {
    let run = world.run;
    let stored = world.observed.cluster.known()?.run.known()?.as_ref();
    if stored.is_some_and(|stored| stored.target.admitted_image != run.target.admitted_image) {
        return Some(Decision::Act(Action::Record {
            record: Box::new(run.clone()),
        }));
    }
    let newest = irreversible::newest_leading(run, world.observed)?;
    if run
        .newest_active
        .as_ref()
        .is_none_or(|known| known < newest)
    {
        return Some(Decision::Act(Action::Record {
            record: Box::new(RunRecord {
                newest_active: Some(newest.clone()),
                ..run.clone()
            }),
        }));
    }
    None
}
