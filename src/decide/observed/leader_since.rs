//! A period of leadership, as a process has seen it.

use std::time::Duration;

use jiff::Timestamp;

use crate::{decide::facts::leadership::Leader, model::names::PodRef};

/// A period of leadership.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LeaderSince {
    /// The leader.
    pub pod: PodRef,
    /// Since when, by our clock.
    pub since: Duration,
    /// When it was last seen to last, by the node's own clock, in whole seconds.
    pub seen_at: Option<Timestamp>,
    /// When it began by the node's own clock, as that was last heard.
    pub active_time: Option<Timestamp>,
    /// We saw it begin; otherwise it began before we looked.
    pub witnessed: bool,
}

impl LeaderSince {
    /// First seen now.
    pub(crate) fn seen(leader: &Leader<'_>, now: Duration, witnessed: bool) -> Self {
        Self {
            pod: leader.pod.pod.clone(),
            since: now,
            seen_at: leader.server_time(),
            active_time: active_time(leader),
            witnessed,
        }
    }

    /// It lasts.
    pub(crate) fn seen_again(&mut self, leader: &Leader<'_>) {
        self.seen_at = leader.server_time().or(self.seen_at);
        self.active_time = active_time(leader).or(self.active_time);
    }

    /// Whether the same node has lost and won leadership since it was last seen to
    /// lead, by its own clock. Ours does not tell: a look may have waited seconds for
    /// a node that is silent, after the leader had answered.
    pub(crate) fn has_begun_again(&self, leader: &Leader<'_>) -> bool {
        let active = active_time(leader);
        // It answers in whole seconds, and began at a part of one. Where its clock was set
        // back since it began, that lies ahead at every look.
        active != self.active_time
            && matches!((active, self.seen_at), (Some(active), Some(seen))
                if active > seen + Duration::from_secs(1))
    }
}

fn active_time(leader: &Leader<'_>) -> Option<Timestamp> {
    leader.node.leader.known()?.active_time
}
