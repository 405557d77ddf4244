//! The survey before an upgrade, and its loop: observe, decide, act, report, wait.

mod action_limits;
mod changes;
mod execute;
mod execute_blue_green;
mod fence;
mod final_observation;
mod guarded;
mod halt;
mod halt_report;
mod hold_observed;
mod leader_mounts;
mod leaving;
mod mounts;
mod new_pods;
mod observe_run;
mod outcome;
mod own_entries;
mod pass;
mod plugin_registration;
mod progress;
mod reconcile;
mod run_state;
mod seal;
mod server_errors;
mod stall;
mod stopwatch;
mod survey;
mod unpaused;
mod verification;

pub use outcome::{End, Outcome};
pub use reconcile::Engine;
pub(crate) use reconcile::Inspectors;
pub(crate) use survey::is_locked_by_admission;
pub use survey::{catch_up, survey};
pub(crate) use verification::Verifier;
