//! The Raft data on a pod's volume, which survives restarts.

use super::log::Log;

/// The identity of a cluster that was initialized separately from the original one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Foreign {
    /// The cluster ID, a UUID.
    pub(super) id: String,
    /// The cluster name that OpenBao generated.
    pub(super) name: String,
}

/// The data of one pod's volume.
#[derive(Debug, Clone, Default)]
pub(super) struct Volume {
    /// The name of the pod that uses the volume.
    pub(super) pod: String,
    /// Whether the volume belongs to an initialized cluster.
    pub(super) initialized: bool,
    /// The separately initialized cluster that the volume belongs to, or `None` for the original
    /// cluster.
    pub(super) cluster: Option<Foreign>,
    /// The raft term.
    pub(super) term: u64,
    /// The candidate that the server voted for in `term`.
    pub(super) voted_for: Option<String>,
    /// The server's Raft log.
    pub(super) log: Log,
    /// The commit index. Committed entries are applied immediately.
    pub(super) committed: u64,
    #[cfg(test)]
    pub(super) condition: super::recovery::Condition,
    #[cfg(test)]
    pub(super) diverged: Option<super::recovery::Diverged>,
}

impl Volume {
    /// Creates an empty volume for a pod.
    pub(super) fn empty(pod: &str) -> Self {
        Self {
            pod: pod.to_owned(),
            ..Self::default()
        }
    }

    /// Advances to `term` if it is higher, and clears the recorded vote.
    pub(super) fn enter(&mut self, term: u64) {
        if term > self.term {
            self.term = term;
            self.voted_for = None;
        }
    }

    /// Whether the server is a voter according to its own Raft configuration.
    pub(super) fn is_voter(&self) -> bool {
        let list = self.log.configuration();
        list.and_then(|list| list.voter(&self.pod)) == Some(true)
    }

    /// The pod that this volume's committed leader record names.
    pub(super) fn leader(&self) -> Option<&str> {
        self.log.leader(self.committed)
    }
}
