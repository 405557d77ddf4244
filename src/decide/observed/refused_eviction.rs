//! The latest refused eviction, which delays the next attempt.

use std::time::Duration;

use crate::model::names::PodRef;

/// An eviction the API server refused.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Refusal {
    /// The pod that was to be evicted.
    pub pod: PodRef,
    /// When the eviction was refused.
    pub at: Duration,
    /// The API server's message.
    pub why: String,
    /// Whether the precondition failed. Such an eviction still consumes the disruption budget for
    /// up to two minutes (`docs/facts/kubernetes.md` K20).
    pub conflict: bool,
}
