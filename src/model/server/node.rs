//! The state that one OpenBao server reports about itself.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::model::{
    explanation::Explanation, fact::Fact, server::connection_failure::ConnectionFailure,
    version::Version,
};

/// The responses of one server in one observation. The server answers both requests locally, and
/// neither needs a token (`docs/facts/openbao.md` O13, O14).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct NodeView {
    /// The response from `sys/health`.
    pub health: Fact<Health>,
    /// The response from `sys/leader`.
    pub leader: Fact<LeaderAnswer>,
}

impl NodeView {
    /// Why baoctl cannot connect to the server, if that is known.
    pub(crate) fn connection_failure(&self) -> Option<ConnectionFailure> {
        self.health.cause()?.connection_failure()
    }

    /// Creates a view in which both responses are unknown for the same reason.
    #[must_use]
    pub fn unknown(why: impl Into<Explanation>) -> Self {
        let why = why.into();
        Self {
            health: Fact::Unknown(why.clone()),
            leader: Fact::Unknown(why),
        }
    }

    /// Returns true if the server reports in `sys/leader` that it is active. Status 200 from
    /// `sys/health` is not proof, because a hung server can return it indefinitely (O12).
    #[must_use]
    pub fn is_active(&self) -> bool {
        self.leader.known().is_some_and(|leader| leader.is_self)
    }

    /// Returns the version of the running process, if the server reported it.
    #[must_use]
    pub fn version(&self) -> Option<&Version> {
        self.health
            .known()
            .and_then(|health| health.version.as_ref())
    }

    /// Returns true if the server reported that it is initialized and unsealed.
    #[must_use]
    pub fn is_unsealed(&self) -> bool {
        self.health
            .known()
            .is_some_and(|health| health.initialized && !health.sealed)
    }

    /// Returns the Raft index that the server has applied, if it reported one.
    #[must_use]
    pub fn applied_index(&self) -> Option<u64> {
        self.leader.known().and_then(|leader| leader.applied_index)
    }

    /// The last index in the server's Raft log (`docs/facts/openbao.md` O14).
    pub(crate) fn last_index(&self) -> Option<u64> {
        let reported = self.leader.known()?;
        reported.committed_index.max(reported.applied_index)
    }
}

/// The body of a `sys/health` response. It is present with every status code.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Health {
    /// Whether the server considers the cluster initialized.
    pub initialized: bool,
    /// Whether this node is sealed.
    pub sealed: bool,
    /// Whether the server reports being a standby. A sealed server also reports true.
    pub standby: bool,
    /// The running binary's version; absent when it does not parse.
    pub version: Option<Version>,
    /// The ID of the server's cluster; absent while the server is sealed or uninitialized.
    pub cluster_id: Option<String>,
    /// The time on the server's own clock, in whole seconds.
    pub server_time: Option<Timestamp>,
    /// The unseal progress, if the server is sealed and must be unsealed manually.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub keys: Option<UnsealKeys>,
    /// The storage type from `sys/seal-status`. It is only requested from a server that is sealed
    /// or reports no Raft index.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub storage: Option<String>,
    /// The Raft node ID, if `enable_response_header_raft_node_id` is set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node_id: Option<String>,
}

/// The progress of unsealing a server that has a Shamir seal. A restart loses the progress, so all
/// keys must be entered again.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct UnsealKeys {
    /// The number of unseal keys entered so far.
    pub given: u32,
    /// The number of unseal keys required.
    pub needed: u32,
}

/// The body of a `sys/leader` response. Any field except `is_self` can be absent, and the absent
/// fields differ between 2.4, 2.6 and 2.7 (O14).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct LeaderAnswer {
    /// Whether this server is active. This is the only proof of leadership.
    pub is_self: bool,
    /// The API address of the server that this one believes is active. It is only a hint, and can
    /// be stale for seconds after a leader change.
    pub leader_address: Option<String>,
    /// The cluster address of the server that this one believes is active. Unlike an API address, a
    /// cluster address is never shared by several servers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub leader_cluster_address: Option<String>,
    /// When this node became active, by its own clock; only on the active node.
    pub active_time: Option<Timestamp>,
    /// This node's raft commit index.
    pub committed_index: Option<u64>,
    /// The last Raft index that this server has applied. The server reports its own, exact value.
    pub applied_index: Option<u64>,
}
