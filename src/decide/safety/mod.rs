//! The safety gates, and the facts about Raft and versions that they rest on.

pub(crate) mod downtime;
pub mod gates;
pub mod heirs;
pub(super) mod idle;
pub(crate) mod image_version;
pub mod leaderless;
pub mod leadership;
pub mod may_disrupt;
pub(crate) mod node_id;
pub mod one_way_door;
pub mod pinned_target;
pub mod quorum;
pub mod safe_point;
pub(crate) mod services;
pub(crate) mod storage_type;
pub(crate) mod verification;
pub mod versions;
