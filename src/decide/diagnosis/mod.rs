//! Why a cluster or a run is in trouble, and what the user can do next.

pub mod advice;
pub mod another_target;
pub(super) mod config_advice;
pub mod in_the_way;
pub(crate) mod login_advice;
pub mod restore_path;
