//! How long each wait may last, and when to observe again.

pub(super) mod blocked_eviction;
pub(crate) mod deadlines;
pub mod merge_blockers;
pub mod requeue;
pub mod timeouts;
