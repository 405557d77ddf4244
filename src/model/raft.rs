//! The raft membership and what a majority of it is.

use serde::{Deserialize, Serialize};

use super::{names::PodName, version::Version};

/// How many of `voters` voters must be there for anything to be committed.
#[must_use]
pub const fn quorum(voters: usize) -> usize {
    voters / 2 + 1
}

/// The members as the active node lists them. A removed peer answers every
/// other question as a healthy one would, so only this list shows it
/// (`docs/facts/openbao.md` O17).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Membership {
    /// All members, voters first.
    pub peers: Vec<Peer>,
    /// Autopilot's opinion, where its state was the source. It flaps under
    /// load and is stale after a fast restart (O18): it informs and never
    /// decides alone.
    pub autopilot: Option<Autopilot>,
    /// Nobody was asked, as no token is used: each pod is taken for a voter. Nobody can
    /// ask the leader to step down then either.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub assumed: bool,
}

impl Membership {
    /// The members where nobody may be asked.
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

    /// The member that is exactly this pod.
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
    /// The pod it is, by exact equality of the id or of the address's first
    /// label with a pod's name; `None` when it is no pod of this cluster.
    pub pod: Option<PodName>,
    /// Whether it votes.
    pub voter: bool,
    /// What autopilot last heard; empty answers are `None`.
    pub version: Option<Version>,
}

impl Peer {
    /// The pod a peer is: the one whose name is exactly its id, else the one whose
    /// name is exactly the first label of its address (`docs/facts/chart.md` H5). To be
    /// compared before any cleaning, which could make two names alike.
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
    /// The ID for its address in the member list that it logged at startup. A run without a
    /// token has no other list.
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
    /// False as soon as any member is unhealthy in its eyes.
    pub healthy: bool,
    /// Healthy voters beyond a majority.
    pub failure_tolerance: u32,
    /// Ids on the permanent non-voter list.
    pub non_voters: Vec<String>,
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
