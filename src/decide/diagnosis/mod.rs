//! Why a cluster or a run is in trouble, and what the user can do next.

pub(crate) mod advice;
pub(crate) mod another_target;
pub(super) mod config_advice;
pub(crate) mod halt_cause;
pub(crate) mod login_advice;
pub(crate) mod obstacles;
pub(crate) mod restore_path;
pub(crate) mod stall;
