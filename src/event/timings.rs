//! The time spent in each stage of one pod's replacement.

use serde::{Deserialize, Serialize};

/// The time spent in each stage of a pod's replacement, in milliseconds. The stages add up to the
/// time from when the pod was next in line until it was verified. They are all zero if this
/// invocation of baoctl did not replace the pod.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct PodTimings {
    /// The time spent waiting for a stable leader before the pod's replacement. After a step-down,
    /// this covers the leader change and up to 12 seconds after it.
    pub settle_ms: u64,
    /// The time spent waiting for the PodDisruptionBudget to allow an eviction.
    pub budget_ms: u64,
    /// The time from the replacement request until the old pod is gone and the new pod exists.
    pub terminate_ms: u64,
    /// The time from the new pod's creation until it is Ready.
    pub start_ms: u64,
    /// The time from Ready until two checks confirmed that the server has caught up with the
    /// leader. Also includes any time before the replacement that was spent waiting for servers to
    /// become ready or catch up.
    pub catch_up_ms: u64,
    /// The remaining time, which baoctl spent reading state, deciding and writing changes.
    pub own_ms: u64,
}

impl PodTimings {
    /// The total of all stages.
    #[must_use]
    pub const fn total_ms(&self) -> u64 {
        self.settle_ms
            + self.budget_ms
            + self.terminate_ms
            + self.start_ms
            + self.catch_up_ms
            + self.own_ms
    }
}
