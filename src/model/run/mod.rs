//! One run: its record and plan, what it does, why it waits, and how it ends.

pub mod action;
mod action_text;
pub mod blocker;
mod blocker_code;
pub(crate) mod blocker_text;
pub(crate) mod consent;
pub mod halt;
pub(crate) mod halt_cause;
pub(crate) mod history;
pub mod intent;
pub(crate) mod last_result;
pub(crate) mod notice;
pub mod past_run;
pub mod pause;
pub mod plan;
pub mod record;
pub(crate) mod run_kind;
pub mod upgrade_line;
pub mod verification;
pub mod way_back;
