//! The initial settings of the simulated servers.

use std::time::Duration;

use super::release::Release;

/// The configuration of a simulated OpenBao cluster.
#[derive(Debug, Clone)]
pub struct ServersShape {
    /// The cluster's name, as in its addresses
    /// `https://prod-0.prod.vault.svc:8200`.
    pub cluster: String,
    /// The cluster's Kubernetes namespace.
    pub namespace: String,
    /// OpenBao's cluster id, a UUID.
    pub cluster_id: String,
    /// The `cluster_name` that `sys/health` reports, such as `vault-cluster-92134195`.
    pub cluster_name: String,
    /// The seal type: `static` for auto-unseal, or `shamir` for manual unseal.
    pub seal: String,
    /// How long after a server starts listening the key holders unseal it. `None` means
    /// auto-unseal.
    pub keys_after: Option<Duration>,
    /// The mount of the JWT method: `jwt-operator`.
    pub mount: String,
    /// The JWT role that baoctl logs in with.
    pub role: String,
    /// The permissions that the role's policy grants.
    pub rights: Rights,
    /// Pods whose names begin with one of these join as permanent non-voters.
    pub non_voting: Vec<String>,
    /// How often the client writes; `None` for no client.
    pub writes_every: Option<Duration>,
    /// The length of a snapshot's state, in bytes.
    pub snapshot_bytes: usize,
    /// The servers that are already running, or `None` if the cluster has yet to initialize.
    pub formed: Option<Formed>,
}

/// The optional permissions of the upgrade role. It can always read the autopilot state.
#[derive(Debug, Clone, Copy)]
#[expect(clippy::struct_excessive_bools, reason = "each is one stanza")]
pub struct Rights {
    /// Allows reading `sys/storage/raft/configuration`. The role for rolling upgrades lacks this
    /// (`docs/facts/operator.md` P8).
    pub reads_configuration: bool,
    /// Allows reading `sys/storage/raft/snapshot`.
    pub takes_snapshots: bool,
    /// Allows the Raft operations `promote`, `demote` and `remove-peer`.
    pub changes_members: bool,
    /// Grants `update` and `sudo` on `sys/step-down`.
    pub steps_down: bool,
    /// Allows `auth/token/renew-self`, as the `default` policy does. False simulates a batch token.
    pub renews: bool,
    /// Allows `sys/wrapping/wrap`, as the `default` policy does.
    pub wraps: bool,
}

impl Rights {
    /// Whether tokens have the `default` policy, which also lets them look themselves up, list
    /// their capabilities and revoke themselves.
    pub(super) const fn has_default_policy(self) -> bool {
        self.renews || self.wraps
    }
}

/// An initial cluster whose servers are all unsealed and caught up.
#[derive(Debug, Clone)]
pub struct Formed {
    /// The servers, voters in the order they joined.
    pub servers: Vec<FormedServer>,
    /// The IDs of voters that no longer have a server.
    pub dead: Vec<String>,
    /// The pod of the leader.
    pub leader: String,
    /// The raft term.
    pub term: u64,
    /// The index of the last entry.
    pub last_index: u64,
}

/// A server that is running when the simulation starts.
#[derive(Debug, Clone)]
pub struct FormedServer {
    /// The name of the server's pod.
    pub pod: String,
    /// The UID of the server's pod.
    pub uid: String,
    /// The server's OpenBao version.
    pub release: Release,
    /// Whether the server is a voter. Otherwise it is a permanent non-voter.
    pub voter: bool,
}

impl ServersShape {
    /// The API address of a pod's server.
    pub(super) fn api(&self, pod: &str) -> String {
        format!("https://{pod}.{}.{}.svc:8200", self.cluster, self.namespace)
    }

    /// The raft address of a pod.
    pub(super) fn raft(&self, pod: &str) -> String {
        format!("{pod}.{}.{}.svc:8201", self.cluster, self.namespace)
    }

    /// Whether a new pod joins as a permanent non-voter.
    pub(super) fn joins_without_vote(&self, pod: &str) -> bool {
        let mut prefixes = self.non_voting.iter();
        prefixes.any(|prefix| pod.starts_with(prefix))
    }
}
