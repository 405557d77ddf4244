//! Autopilot's automatic removal of dead servers.

use std::time::Duration;

use crate::model::server::raft::Membership;

/// The lowest `min_quorum` with which autopilot accepts `cleanup_dead_servers`.
const LOWEST_MINIMUM: usize = 3;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Cleanup {
    Off,
    On {
        /// How long a server may be out of contact with the leader before it is removed. A sealed
        /// server counts as out of contact.
        threshold: Duration,
        /// Autopilot keeps at least this many voters.
        min_quorum: usize,
    },
}

impl Cleanup {
    /// Returns true if the cluster is known to be large enough for cleanup to remove a member.
    pub(crate) fn is_possible(list: &Membership) -> bool {
        !list.assumed && list.peers.len() > LOWEST_MINIMUM
    }

    /// How long a restarting server can be down before autopilot removes it. `None` if autopilot
    /// would not remove any server.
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
