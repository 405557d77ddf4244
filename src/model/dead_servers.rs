//! Autopilot's removal of servers that stay away.

use std::time::Duration;

use super::raft::Membership;

/// The lowest `min_quorum` with which autopilot accepts `cleanup_dead_servers`.
const LOWEST_MINIMUM: usize = 3;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Cleanup {
    Off,
    On {
        /// How long a server may be without contact to the leader. A sealed server has none.
        threshold: Duration,
        /// Autopilot keeps this many voters.
        min_quorum: usize,
    },
}

impl Cleanup {
    /// Whether any configuration could remove a member.
    pub(crate) fn is_possible(list: &Membership) -> bool {
        !list.assumed && list.peers.len() > LOWEST_MINIMUM
    }

    /// After how long a server that restarts is removed. `None` if none is.
    pub(crate) fn limit(self, list: &Membership) -> Option<Duration> {
        let Self::On {
            threshold,
            min_quorum,
        } = self
        else {
            return None;
        };
        let voters = list.voters().count();
        (voters > min_quorum || list.peers.len() > voters).then_some(threshold)
    }
}
