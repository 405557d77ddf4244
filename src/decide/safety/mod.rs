//! The safety gates: when a pod may be replaced or the leader moved.

pub(crate) mod checked_input;
pub(crate) mod cluster_health;
pub(crate) mod gates;
pub(crate) mod idle;
pub(crate) mod irreversible;
pub(crate) mod leader_candidates;
pub(crate) mod leaderless;
pub(crate) mod may_disrupt;
pub(crate) mod mounts;
pub(crate) mod node_id;
pub(crate) mod pod_deletion;
pub(crate) mod quorum;
pub(crate) mod replacement;
pub(crate) mod seal;
pub(crate) mod services;
pub(crate) mod stability;
pub(crate) mod verification;
