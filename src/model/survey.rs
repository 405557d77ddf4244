//! The data that preflight gathers in addition to an observation.

use serde::{Deserialize, Serialize};

use super::operator::spec::ImageFailurePolicy;
use crate::model::{
    check::finding::Finding,
    config::{audit_device::AuditDevice, pending_spec::PendingSpec, server_config::Server},
    evidence::{Evidence, unread},
    explanation::Explanation,
    fact::Fact,
    kubernetes::{claim::MountedClaim, kube_node::KubeNode, replacement::Replacement, room::Room},
    names::PodName,
    observation::Observation,
    run::action::Action,
    server::{
        backends::Backends, certificate::ServerCertificate, dead_servers::Cleanup,
        login_failure::LoginFailure, raft::Autopilot, reviewer_token::ReviewerToken,
    },
    version::Version,
};

/// All input to the preflight checks. It comes from reads, access reviews and server-side dry runs.
/// The only real writes are an OpenBao login and Raft entries that change no data.
#[derive(Debug, Clone)]
pub struct Survey {
    /// The current state of the cluster.
    pub observed: Observation,
    /// The API server's version, as `major.minor`.
    pub server_version: Fact<String>,
    /// The API server's clock minus ours, in seconds.
    pub clock_skew_s: Fact<i64>,
    /// The result of an access review for each permission that the run needs.
    pub permissions: Vec<(Permission, Fact<bool>)>,
    /// The result of a server-side dry run for each kind of planned write.
    pub dry_runs: Vec<(Action, DryRun)>,
    /// The text of the configuration file that the operator or the chart generates.
    pub config: Fact<String>,
    /// It has the configuration of the servers and the Services, which can be proposed ones.
    pub(crate) evidence: Evidence,
    /// The mounted auth methods and secrets engines; `None` if the target version removes none, or
    /// if the login failed or the token is a root token.
    pub backends: Option<Fact<Backends>>,
    /// The result of logging in to OpenBao with the identity that the run will use.
    pub login: Fact<Login>,
    /// Whether baoctl could use its token to commit a Raft entry that changes no data.
    pub idle_entry: Fact<bool>,
    /// Autopilot's summary; `None` if the token is not allowed to read it.
    pub autopilot: Fact<Option<Autopilot>>,
    /// The result of a write through each unsealed standby: `Known` if the leader processed it.
    /// Empty if no entry can be committed at all.
    pub forwards: Vec<(PodName, Fact<()>)>,
    /// Whether the login is postponed because its ServiceAccount does not exist yet. Preflight must
    /// not create objects, so the account is created when the run begins, and the checks that need
    /// a login run then.
    pub login_deferred: bool,
    /// The holder that the Lease `baoctl-<cluster>` names, if any. That process may have died.
    pub lease_holder: Fact<Option<String>>,
    /// The quota that remains for green's pods; `None` if green does not need to be created.
    pub room: Fact<Option<Room>>,
    /// The claims of the volumes that the servers mount.
    pub claims: Fact<Vec<MountedClaim>>,
    /// The Kubernetes nodes that the servers run on; `None` if the user is not allowed to read
    /// them.
    pub kube_nodes: Fact<Option<Vec<KubeNode>>>,
    /// The free bytes at the snapshot's destination; `None` if no snapshot file remains to be
    /// written.
    pub free_bytes: Fact<Option<u64>>,
    /// The size of the cluster's newest snapshot at that destination.
    pub last_snapshot_bytes: Option<u64>,
    /// The leader's certificate, checked against the names of the pods that the run will create.
    pub certificate: Fact<ServerCertificate>,
    /// The reason why baoctl cannot verify the servers' certificates. If this is set, the servers
    /// were not queried.
    pub no_trust: Option<String>,
    pub(crate) login_failure: Option<LoginFailure>,
    pub(crate) image_failure_policy: ImageFailurePolicy,
    pub(crate) pending_spec: PendingSpec,
    /// Autopilot's settings for removing dead servers. `None` if they were not needed, or the token
    /// may not read them.
    pub(crate) cleanup: Option<Fact<Cleanup>>,
    /// The type of an external seal, and the lines about it in the leader's log.
    pub(crate) seal_log: Option<(String, Vec<String>)>,
    /// The cluster's audit devices, if a stanza needs to be compared with them.
    pub(crate) audit_table: Fact<Vec<AuditDevice>>,
    /// The reviewer tokens that Kubernetes auth methods store. `None` if no server could be asked.
    pub(crate) reviewer_tokens: Option<Fact<Vec<ReviewerToken>>>,
    /// Whether the cluster stores a backup of key shares. It is read only if the upgrade affects those.
    pub(crate) has_key_backup: Fact<bool>,
    /// The version of the data, if the leader, a volume or a log shows it.
    pub(crate) data_version: Option<Version>,
    /// What is wrong with the file of the run's snapshot on this machine.
    pub(crate) snapshot_file: Option<Finding>,
    /// `None` if the run stops no pod.
    pub(crate) replacements: Option<Fact<Vec<Replacement>>>,
    /// A changed probe that a running server fails. It is requested only if no server is spare.
    pub(crate) failed_probe: Fact<Option<String>>,
}

impl Survey {
    /// The survey before any read besides the observation.
    pub(crate) fn unread(observed: Observation) -> Self {
        Self {
            observed,
            server_version: unread(),
            clock_skew_s: unread(),
            permissions: Vec::new(),
            dry_runs: Vec::new(),
            config: unread(),
            evidence: Evidence::unread(),
            backends: None,
            login: unread(),
            idle_entry: unread(),
            autopilot: unread(),
            forwards: Vec::new(),
            login_deferred: false,
            lease_holder: unread(),
            room: unread(),
            claims: unread(),
            kube_nodes: unread(),
            free_bytes: unread(),
            last_snapshot_bytes: None,
            certificate: unread(),
            no_trust: None,
            login_failure: None,
            image_failure_policy: ImageFailurePolicy::default(),
            pending_spec: PendingSpec::default(),
            cleanup: None,
            seal_log: None,
            audit_table: unread(),
            reviewer_tokens: None,
            has_key_backup: unread(),
            data_version: None,
            snapshot_file: None,
            replacements: None,
            failed_probe: Fact::Known(None),
        }
    }

    /// The servers whose configuration is known.
    pub(crate) fn servers(&self) -> &[Server] {
        self.evidence.servers()
    }

    /// The replacements that are known.
    pub(crate) fn replacements(&self) -> &[Replacement] {
        self.replacements
            .as_ref()
            .and_then(Fact::known)
            .map_or(&[], Vec::as_slice)
    }
}

/// One permission.
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Permission {
    /// API group, empty for core.
    pub group: String,
    /// Resource, with its subresource after a slash.
    pub resource: String,
    /// Verb.
    pub verb: String,
    /// The name of an object, if the run needs only that one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// The namespace. `Some("")` means cluster-wide, and `None` means the run's namespace.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub namespace: Option<String>,
    /// What it is needed for.
    pub why: String,
}

impl std::fmt::Display for Permission {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} {}", self.verb, self.resource)?;
        if !self.group.is_empty() {
            write!(f, ".{}", self.group)?;
        }
        match &self.name {
            Some(name) => write!(f, " {name}"),
            None => Ok(()),
        }
    }
}

/// The result of one server-side dry run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(
    tag = "answer",
    rename_all = "camelCase",
    rename_all_fields = "camelCase"
)]
pub enum DryRun {
    /// The write would be accepted.
    Accepted,
    /// Admission denies it.
    Denied {
        /// The policy or webhook that denied the write, if the response names one.
        policy: Option<String>,
        /// The API server's text.
        message: String,
    },
    /// Authorization denies it.
    Forbidden {
        /// The API server's text.
        message: String,
    },
    /// The dry run could not be performed.
    Untried {
        /// The reason.
        why: Explanation,
    },
}

/// What the token in use may do.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Login {
    /// A description of the token's source, such as `TokenRequest ...`. It contains no part of the
    /// token.
    pub source: String,
    /// The token's policies; empty if the token is not allowed to look itself up.
    pub policies: Vec<String>,
    /// The TTL in seconds; 0 if the token never expires or is not allowed to look itself up.
    pub ttl_s: u64,
    /// The requests that the token may still make, if it has a use limit.
    #[serde(default)]
    pub uses_left: Option<u64>,
    /// Whether baoctl logs in again before the token expires.
    #[serde(default)]
    pub is_repeated: bool,
    /// The token's capabilities on each path. If `sys/capabilities-self` is denied, this lists only
    /// the paths that baoctl could test by sending a request.
    pub capabilities: Vec<(String, Vec<String>)>,
}

impl Login {
    pub(crate) fn root(source: String) -> Self {
        Self {
            source,
            policies: vec!["root".to_owned()],
            ttl_s: 0,
            uses_left: None,
            is_repeated: false,
            capabilities: Vec::new(),
        }
    }

    /// Whether the token's policies and lifetime are unknown.
    pub(crate) const fn is_opaque(&self) -> bool {
        self.policies.is_empty() && !self.is_repeated
    }

    /// Whether it is a root token, which baoctl never uses.
    #[must_use]
    pub fn is_root(&self) -> bool {
        self.policies.iter().any(|policy| policy == "root")
    }
}
