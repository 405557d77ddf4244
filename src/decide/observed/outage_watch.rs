//! Collects the evidence that the cluster has no leader because the old version can no longer lead.
//! `no_old_leader` acts on it.

use std::time::Duration;

use crate::{
    decide::facts::{leadership, server_log},
    model::{node::NodeView, observation::Observation},
};

/// What this process has observed of the current outage.
#[derive(Debug, Clone, Default)]
pub struct OutageWatch {
    /// Since when no server has claimed to be active.
    pub(crate) leaderless_since: Option<Duration>,
    /// Since when every voter has been unsealed during this outage.
    pub(crate) unsealed_since: Option<Duration>,
    /// When the logs were last searched during this outage.
    pub(crate) logs_read_at: Option<Duration>,
    /// Whether a server logged that a newer version has been leader.
    pub(crate) confirmed: bool,
}

impl OutageWatch {
    pub(crate) fn observe(&mut self, observed: &Observation, now: Duration) {
        if leadership::claimants(observed).next().is_some() {
            *self = Self::default();
        } else {
            self.leaderless_since.get_or_insert(now);
            let since = self.unsealed_since.unwrap_or(now);
            self.unsealed_since = are_all_unsealed(observed).then_some(since);
        }
    }

    /// Records the result of searching the logs for [`server_log::NEWER_HAS_LED`].
    pub(crate) fn read_logs(&mut self, lines: &[String], now: Duration) {
        self.logs_read_at = Some(now);
        self.confirmed = lines
            .iter()
            .any(|line| server_log::shows_newer_leader(line));
    }
}

fn are_all_unsealed(observed: &Observation) -> bool {
    observed.voters.known().is_some_and(|voters| {
        let mut nodes = voters.pods.iter().map(|pod| observed.node(&pod.pod.name));
        voters.pods.len() == voters.replicas as usize
            && nodes.all(|node| node.is_some_and(NodeView::is_unsealed))
    })
}
