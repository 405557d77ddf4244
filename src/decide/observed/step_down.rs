//! A step-down that was asked for, until something came of it.

use std::time::Duration;

use crate::model::names::PodRef;

/// A step-down asked for by this process.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StepDown {
    /// The node that was asked.
    pub node: PodRef,
    /// When it accepted, or may have.
    pub at: Duration,
    /// It said that it accepts; otherwise its answer was lost.
    pub accepted: bool,
    /// It has let go since, by its own word or because a later leadership was seen.
    pub left: bool,
    /// Another leader, or the same one anew, has been seen since.
    pub settled: bool,
}

impl StepDown {
    /// One that was accepted just now.
    #[must_use]
    pub const fn accepted(node: PodRef, at: Duration) -> Self {
        Self {
            node,
            at,
            accepted: true,
            left: false,
            settled: false,
        }
    }
}
