//! The evidence that `hung_step_down` requires.

use std::{collections::BTreeSet, time::Duration};

use crate::model::{names::PodRef, observation::Observation};

use crate::decide::limits::STEP_DOWN_TIMEOUT;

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
