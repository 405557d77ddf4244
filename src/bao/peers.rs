//! Parses OpenBao's two member lists, the Raft configuration and the autopilot state, and maps the
//! members to pods.

use jiff::SignedDuration;
use std::collections::BTreeMap;

use serde::Deserialize;

use crate::{
    bao::wire::clean,
    model::{
        names::PodName,
        server::raft::{Autopilot, Membership, Peer},
    },
};

/// The response of `sys/storage/raft/configuration` (`docs/facts/openbao.md` O16). Its `index` is
/// ignored, because it was 0 in every observed response.
#[derive(Deserialize)]
pub(super) struct ConfigurationBody {
    config: Servers,
}

#[derive(Deserialize)]
struct Servers {
    servers: Vec<ServerBody>,
}

#[derive(Deserialize)]
struct ServerBody {
    node_id: String,
    #[serde(default)]
    address: String,
    #[serde(default)]
    leader: bool,
    voter: bool,
}

impl ConfigurationBody {
    /// Returns the members, voters first, and the leader.
    pub(super) fn members(self, pods: &[PodName]) -> Members {
        let mut servers = self.config.servers;
        let leader = servers
            .iter()
            .find(|server| server.leader)
            .map(|server| Peer::pod_of(&server.node_id, &server.address, pods));
        servers.sort_by_key(|server| !server.voter);
        let peers = servers
            .into_iter()
            .map(|server| Peer {
                pod: Peer::pod_of(&server.node_id, &server.address, pods),
                id: clean(&server.node_id),
                address: clean(&server.address),
                voter: server.voter,
                version: None,
            })
            .collect();
        Members {
            membership: Membership {
                peers,
                autopilot: None,
                assumed: false,
            },
            leader: Marked::of(leader),
        }
    }
}

/// `sys/storage/raft/autopilot/state` (O18).
#[derive(Deserialize)]
pub(super) struct AutopilotBody {
    healthy: bool,
    failure_tolerance: u32,
    leader: Option<String>,
    servers: BTreeMap<String, AutopilotServer>,
    #[serde(default)]
    non_voters: Option<Vec<String>>,
}

#[derive(Deserialize)]
struct AutopilotServer {
    id: String,
    #[serde(default)]
    address: String,
    status: String,
    version: Option<String>,
    #[serde(default)]
    last_contact: String,
}

impl AutopilotServer {
    /// A new leader counts from its election, but knows a standby's version only from its first echo (O18).
    fn is_in_contact(&self) -> bool {
        /// Autopilot's default threshold. A standby sends an echo every 5 seconds.
        const RECENT: SignedDuration = SignedDuration::from_secs(10);
        self.status == "leader"
            || self.version.as_ref().is_some_and(|it| !it.is_empty())
                && self
                    .last_contact
                    .parse()
                    .is_ok_and(|it: SignedDuration| it <= RECENT)
    }
}

impl AutopilotBody {
    /// Returns the members, voters first, and the leader.
    pub(super) fn members(self, pods: &[PodName]) -> Members {
        let leader = self
            .leader
            .and_then(|id| self.servers.get(&id))
            .map(|server| Peer::pod_of(&server.id, &server.address, pods));
        let in_contact = self.servers.values().filter(|it| it.is_in_contact());
        let in_contact = in_contact.map(|it| clean(&it.id)).collect();
        let mut peers: Vec<Peer> = self
            .servers
            .into_values()
            .map(|server| Peer {
                pod: Peer::pod_of(&server.id, &server.address, pods),
                id: clean(&server.id),
                address: clean(&server.address),
                voter: matches!(server.status.as_str(), "leader" | "voter"),
                // Empty right after a change of leader (O18).
                version: server.version.and_then(|version| version.parse().ok()),
            })
            .collect();
        peers.sort_by_key(|peer| !peer.voter);
        Members {
            membership: Membership {
                peers,
                autopilot: Some(Autopilot {
                    in_contact,
                    healthy: self.healthy,
                    failure_tolerance: self.failure_tolerance,
                    non_voters: self
                        .non_voters
                        .unwrap_or_default()
                        .iter()
                        .map(|id| clean(id))
                        .collect(),
                }),
                assumed: false,
            },
            leader: Marked::of(leader),
        }
    }
}

/// A member list and the leader that it names.
pub(super) struct Members {
    pub(super) membership: Membership,
    leader: Marked,
}

/// The leader according to a member list. `Stranger` is a leader that matches no known pod.
enum Marked {
    Nobody,
    Stranger,
    Pod(PodName),
}

impl Marked {
    #[expect(
        clippy::option_option,
        reason = "what a search for a mapped value gives"
    )]
    fn of(marked: Option<Option<PodName>>) -> Self {
        match marked {
            None => Self::Nobody,
            Some(None) => Self::Stranger,
            Some(Some(pod)) => Self::Pod(pod),
        }
    }
}

impl Members {
    /// Returns true if the list names `pod` as leader. Also returns true if the leader cannot be
    /// mapped to any pod and `pod` cannot be mapped to any member, because the two may then be the
    /// same server.
    pub(super) fn is_led_by(&self, pod: &PodName) -> bool {
        match &self.leader {
            Marked::Nobody => false,
            Marked::Stranger => self.membership.peer(pod).is_none(),
            Marked::Pod(leader) => leader == pod,
        }
    }
}
