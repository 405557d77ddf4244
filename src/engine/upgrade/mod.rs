//! The survey before an upgrade, and its loop: observe, decide, act, report, wait.

mod action_limits;
mod changes;
mod checked_input;
mod execute;
mod execute_blue_green;
mod failed_election;
mod fence;
mod final_observation;
mod guarded;
mod halt;
mod halt_report;
mod hold_observed;
mod last_snapshot;
mod leader_mounts;
mod leaving;
mod mounts;
mod new_pods;
mod observe_run;
mod outcome;
mod own_entries;
mod pass;
mod progress;
mod reconcile;
mod replacement;
mod run_state;
mod seal;
mod server_errors;
mod shown_phase;
mod stability;
mod stall;
mod stopwatch;
mod survey;
mod unpaused;
mod verification;

pub(crate) use outcome::{End, Outcome};
pub(crate) use reconcile::Engine;

pub(crate) use survey::{catch_up, survey};
pub(crate) use verification::Verifier;
