//! The evidence that `stranded` requires.

use std::time::Duration;

use crate::model::observation::Observation;

use crate::decide::{leadership, server_log};

/// What this process has observed of the current outage.
#[derive(Debug, Clone, Default)]
pub struct OutageWatch {
    /// Since when no server has claimed to be active.
    pub(crate) leaderless_since: Option<Duration>,
    /// When the logs were last searched during this outage.
    pub(crate) logs_read_at: Option<Duration>,
    /// A server logged that a newer version has led.
    pub(crate) confirmed: bool,
}

impl OutageWatch {
    pub(crate) fn observe(&mut self, observed: &Observation, now: Duration) {
        if leadership::claimants(observed).next().is_some() {
            *self = Self::default();
        } else {
            self.leaderless_since.get_or_insert(now);
        }
    }

    /// Takes in the log lines that contain [`server_log::NEWER_HAS_LED`].
    pub(crate) fn read_logs(&mut self, lines: &[String], now: Duration) {
        self.logs_read_at = Some(now);
        self.confirmed = lines
            .iter()
            .any(|line| server_log::shows_newer_leader(line));
    }
}
