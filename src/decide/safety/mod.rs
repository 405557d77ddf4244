//! The safety gates: when a pod may be replaced or the leader moved.

pub(crate) mod checked_input;
pub mod cluster_health;
pub mod gates;
pub(crate) mod idle;
pub mod irreversible;
pub mod leader_candidates;
pub mod leaderless;
pub mod may_disrupt;
pub(crate) mod mounts;
pub(crate) mod node_id;
pub(crate) mod pod_deletion;
pub(crate) mod quorum;
pub(crate) mod replacement;
pub(crate) mod seal;
pub(crate) mod services;
pub(crate) mod stability;
pub(crate) mod verification;
