//! The rules of `Protocol::Partition`, which operators up to 0.7 use. A run takes the operation lock, pauses
//! the operator, and writes the StatefulSets and the status in its place.

pub mod at_rest;
pub mod blue_green;
pub(crate) mod blue_green_run;
pub(crate) mod blue_green_take_over;
pub(crate) mod checks;
pub(crate) mod cr_only;
pub(crate) mod driver_change;
pub mod hand_over;
pub mod operation_lock;
pub(crate) mod plan;
pub mod published_progress;
pub(crate) mod rendering;
pub mod rollout_hold;
pub mod safe_to_unpause;
pub(crate) mod steps;
