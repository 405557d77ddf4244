//! How long each wait may last, and when to observe again.

pub(super) mod blocked_eviction;
pub(crate) mod deadlines;
pub(crate) mod merge_blockers;
pub(crate) mod requeue;
pub(crate) mod timeouts;
