//! Tracks how long the current leader has been active.

use std::time::Duration;

use jiff::Timestamp;

use crate::{decide::facts::leadership::Leader, model::names::PodRef};

/// An uninterrupted period in which one server is the leader.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LeaderSince {
    /// The leader's pod.
    pub pod: PodRef,
    /// When this process first observed the period, on the local clock.
    pub since: Duration,
    /// When the period was last observed, on the server's clock, in whole seconds.
    pub seen_at: Option<Timestamp>,
    /// When the period began on the server's clock, as last reported.
    pub active_time: Option<Timestamp>,
    /// Whether this process saw the change of leader. If not, the period began before the first
    /// observation.
    pub witnessed: bool,
}

impl LeaderSince {
    /// Starts a period that was first observed at `now`.
    pub(crate) fn seen(leader: &Leader<'_>, now: Duration, witnessed: bool) -> Self {
        Self {
            pod: leader.pod.pod.clone(),
            since: now,
            seen_at: leader.server_time(),
            active_time: active_time(leader),
            witnessed,
        }
    }

    /// Records that the period continues.
    pub(crate) fn seen_again(&mut self, leader: &Leader<'_>) {
        self.seen_at = leader.server_time().or(self.seen_at);
        self.active_time = active_time(leader).or(self.active_time);
    }

    /// Whether the same server has lost and regained leadership since it was last observed. This
    /// uses the server's clock: the local one is unreliable, because an observation may wait
    /// seconds for an unresponsive server after the leader has responded.
    pub(crate) fn has_begun_again(&self, leader: &Leader<'_>) -> bool {
        let active = active_time(leader);
        // Allow one second, because the server's time is truncated to whole seconds. Also require
        // that `active_time` has changed: if the server's clock was set back, an unchanged
        // `active_time` would look like a new election at every observation.
        active != self.active_time
            && matches!((active, self.seen_at), (Some(active), Some(seen))
                if active > seen + Duration::from_secs(1))
    }
}

fn active_time(leader: &Leader<'_>) -> Option<Timestamp> {
    leader.node.leader.known()?.active_time
}
