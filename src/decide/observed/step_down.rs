//! Tracks a requested step-down, and collects the evidence needed to evict the leader if the
//! step-down hangs.

use std::{collections::BTreeSet, time::Duration};

use crate::{
    decide::facts::limits::STEP_DOWN_TIMEOUT,
    model::{names::PodRef, observation::Observation},
};

/// A step-down that this process requested.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StepDown {
    /// The server that was asked to step down.
    pub node: PodRef,
    /// When the server accepted the request, or may have.
    pub at: Duration,
    /// Whether the server confirmed the request. False if the response was lost.
    pub accepted: bool,
    /// Whether the server has given up leadership: it reported that, or a later election was
    /// observed.
    pub left: bool,
    /// Whether the step-down is over: a leader was elected since, possibly the same server, or the
    /// request was dropped.
    pub settled: bool,
}

impl StepDown {
    /// A step-down that the server accepted at `at`.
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

/// What this process knows about its latest step-down.
#[derive(Debug, Clone, Default)]
pub struct StepDownWatch {
    /// The value of `--step-down-timeout`; the default if `None`.
    pub(crate) timeout: Option<Duration>,
    /// UIDs of the pods that had caught up when the step-down was sent.
    pub(crate) caught_up: BTreeSet<String>,
    /// Since when the leader has not responded to `sys/leader`.
    pub(crate) silent_since: Option<Duration>,
}

impl StepDownWatch {
    pub(crate) fn start(&mut self, caught_up: BTreeSet<String>) {
        self.caught_up = caught_up;
        self.silent_since = None;
    }

    pub(crate) fn observe(&mut self, leader: &PodRef, observed: &Observation, now: Duration) {
        let node = observed.node(&leader.name);
        if node.is_some_and(|node| node.leader.known().is_none()) {
            self.silent_since.get_or_insert(now);
        } else {
            self.silent_since = None;
        }
    }

    pub(crate) fn timeout(&self) -> Duration {
        self.timeout.unwrap_or(STEP_DOWN_TIMEOUT)
    }
}
