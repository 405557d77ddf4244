//! Why a cluster or a run is in trouble, and what the user can do next.

pub mod absence;
pub mod advice;
pub mod another_target;
pub(super) mod blocked_eviction;
pub mod cluster_health;
pub(super) mod config_advice;
pub mod in_the_way;
pub(crate) mod login_advice;
pub mod pod_failure;
pub mod pod_state;
pub(crate) mod recovery;
pub mod restore_path;
pub mod server_log;
