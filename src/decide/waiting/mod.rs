//! How long each wait may last, and when to observe again.

pub mod limits;
pub mod merge_blockers;
pub mod requeue;
pub mod timeouts;
