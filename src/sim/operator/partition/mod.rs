//! How operators up to 0.7 upgrade a cluster: with the partition, or with blue/green StatefulSets.

pub(in crate::sim) mod blue_green;
pub(in crate::sim) mod blue_green_sets;
pub(in crate::sim) mod catch_up;
pub(in crate::sim) mod entry;
pub(in crate::sim) mod executor;
pub(in crate::sim) mod jobs;
pub(in crate::sim) mod limits;
pub(in crate::sim) mod pass;
pub(in crate::sim) mod pending;
pub(in crate::sim) mod phases;
pub(in crate::sim) mod retry_reset;
pub(in crate::sim) mod rolling;
pub(in crate::sim) mod step;
pub(in crate::sim) mod stuck;
pub(in crate::sim) mod template_guard;
pub(in crate::sim) mod voter_rollout;
pub(in crate::sim) mod voters;
