//! Raft membership and quorum.

use serde::{Deserialize, Serialize};

use crate::model::{names::PodName, version::Version};

/// Returns the number of voters that must be available to commit an entry.
#[must_use]
pub const fn quorum(voters: usize) -> usize {
    voters / 2 + 1
}

/// How many more voters can stop before quorum is lost. `None` if it is already lost.
pub(crate) const fn failure_tolerance(voters: usize, serving: usize) -> Option<usize> {
    serving.checked_sub(quorum(voters))
}

/// Whether the cluster keeps quorum if one more voter stops.
pub(crate) const fn may_lose_voter(voters: usize, serving: usize) -> bool {
    matches!(failure_tolerance(voters, serving), Some(1..))
}

/// The Raft members, as the leader lists them. This list is the only way to detect that a server
/// was removed from Raft, because a removed server still responds like a healthy one
/// (`docs/facts/openbao.md` O17).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Membership {
    /// All members, voters first.
    pub peers: Vec<Peer>,
    /// Autopilot's summary, if its state was read. It flaps under load and is stale after a fast
    /// restart (O18), so no decision relies on it alone.
    pub autopilot: Option<Autopilot>,
    /// True if the list was not read because the run has no token, so every pod is assumed to be a
    /// voter. Such a run cannot ask the leader to step down either.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub assumed: bool,
}

impl Membership {
    /// Creates the membership for a run without a token, with every pod as a voter.
    #[must_use]
    pub fn assumed(pods: &[PodName]) -> Self {
        let peer = |pod: &PodName| Peer {
            id: pod.to_string(),
            address: String::new(),
            pod: Some(pod.clone()),
            voter: true,
            version: None,
        };
        Self {
            peers: pods.iter().map(peer).collect(),
            autopilot: None,
            assumed: true,
        }
    }

    /// The voters.
    pub fn voters(&self) -> impl Iterator<Item = &Peer> {
        self.peers.iter().filter(|peer| peer.voter)
    }

    /// Returns the member that corresponds to this pod.
    #[must_use]
    pub fn peer(&self, pod: &PodName) -> Option<&Peer> {
        self.peers
            .iter()
            .find(|peer| peer.pod.as_ref() == Some(pod))
    }
}

/// One member of the raft cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Peer {
    /// Its raft `node_id`.
    pub id: String,
    /// Host and port, as configured.
    pub address: String,
    /// The member's pod: the one whose name equals the ID or the first DNS label of the address.
    /// `None` if no pod of this cluster matches.
    pub pod: Option<PodName>,
    /// Whether it votes.
    pub voter: bool,
    /// The version that autopilot last saw; `None` if autopilot reports none, or if the member was
    /// read from the Raft configuration, which has no versions.
    pub version: Option<Version>,
}

impl Peer {
    /// Returns the pod of a Raft member. Looks for a pod named `id`, then for a pod named after the
    /// first DNS label of `address` (`docs/facts/chart.md` H5). Pass unsanitized values, because
    /// sanitizing could make two different names equal.
    #[must_use]
    pub fn pod_of(id: &str, address: &str, pods: &[PodName]) -> Option<PodName> {
        let host = address.rsplit_once(':').map_or(address, |(host, _)| host);
        let label = host.split_once('.').map_or(host, |(label, _)| label);
        [id, label]
            .iter()
            .find_map(|name| pods.iter().find(|pod| pod.as_str() == *name))
            .cloned()
    }
}

/// A running server's node ID.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Identity {
    /// The ID that the server uses.
    pub id: String,
    /// The ID that Raft listed for the server's address, from the member list that the server
    /// logged at startup. A run without a token cannot read the list in any other way.
    pub listed_at_start: Option<String>,
}

impl Identity {
    pub(crate) const fn new(id: String) -> Self {
        Self {
            id,
            listed_at_start: None,
        }
    }
}

/// Autopilot's summary.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Autopilot {
    /// False if autopilot considers any member unhealthy.
    pub healthy: bool,
    /// The number of healthy voters in excess of a majority.
    pub failure_tolerance: u32,
    /// The Raft IDs of the permanent non-voters.
    pub non_voters: Vec<String>,
    /// The Raft IDs of the members from which the leader has heard in the last few seconds, and its own.
    #[serde(skip)]
    pub in_contact: Vec<String>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pod_is_only_found_by_its_whole_name() {
        let pods = [PodName::of("bao", 1), PodName::of("bao", 10)];
        let found = |id, address| Peer::pod_of(id, address, &pods).map(|pod| pod.0);
        assert_eq!(found("bao-1", ""), Some("bao-1".to_owned()));
        assert_eq!(
            found("uuid", "bao-10.bao.ns.svc:8201"),
            Some("bao-10".to_owned())
        );
        assert_eq!(found("uuid", "bao-1:8201"), Some("bao-1".to_owned()));
        for (id, address) in [
            ("bao-11", "bao-11.bao:8201"),
            ("bao", "x.bao-1.ns.svc:8201"),
            ("bao-1\u{7}", "[::1]:8201"),
            ("", ""),
        ] {
            assert_eq!(found(id, address), None, "{id} {address}");
        }
    }

    #[test]
    fn a_majority_is_more_than_half() {
        assert_eq!([1, 2, 3, 4, 5, 6].map(quorum), [1, 2, 2, 3, 3, 4]);
    }
}
