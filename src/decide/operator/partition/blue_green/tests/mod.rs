//! Tests of the blue/green upgrade logic, one decision at a time.

mod clients;
mod earlier_runs;
mod effects;
mod forward;
mod hook;
mod retention;
mod rollback;
mod stage;
mod stuck;
mod unsafe_to_stop;

use crate::{decide::Decision, model::run::blocker::Blocker};

fn codes(decision: &Decision) -> Vec<&'static str> {
    match decision {
        Decision::Wait { blockers } => blockers.iter().map(Blocker::code).collect(),
        other => panic!("{other:?}"),
    }
}

/// The position of the first performed action that starts with `act`. Panics if there is none.
fn index(acts: &[String], act: &str) -> usize {
    let found = acts.iter().position(|done| done.starts_with(act));
    found.unwrap_or_else(|| panic!("no {act} in {acts:#?}"))
}
