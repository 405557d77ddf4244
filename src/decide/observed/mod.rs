//! Facts that only a sequence of observations can show.

pub mod broken;
pub mod catch_up_progress;
pub mod caught_up;
pub mod history;
pub mod hook_seen;
pub(super) mod leader_since;
pub(super) mod member_request;
pub mod operator_idle;
pub(super) mod outage_watch;
pub(super) mod readiness;
pub mod recent_commits;
pub(super) mod refused_eviction;
pub(super) mod render_window;
pub(super) mod step_down;
pub(super) mod unpaused;
pub mod voters_from_logs;
