//! What an examination reads besides the observation.

use std::collections::BTreeMap;

use jiff::Timestamp;

use crate::model::{
    config::{
        pending_change::Pending,
        server_config::{SealStatus, Server},
    },
    explanation::Explanation,
    fact::Fact,
    inventory::Inventory,
    kubernetes::{
        chart_hold::ChartHold, claim::MountedClaim, kube_node::Nodes, service::Service,
        template_revision::TemplateRevision, warning::Warning,
    },
    names::PodName,
    repair::Repair,
    server::{backends::NamespaceSeals, node::LeaderAnswer, raft::Membership, validity::Validity},
    version::Version,
};

/// The inputs of an assessment. Only `engine::examine` reads them. A pod without an entry in a map
/// is unknown, and a rule reports nothing from an unknown fact.
#[derive(Debug, Clone)]
pub(crate) struct Evidence {
    /// The logs of the servers that show a symptom, or of the container that keeps one from starting.
    pub(crate) logs: BTreeMap<PodName, Vec<String>>,
    /// What Kubernetes has reported about those pods, newest first.
    pub(crate) warnings: BTreeMap<PodName, Vec<Warning>>,
    /// The log lines that list Raft members, if the servers belong to several clusters or no
    /// majority of the pods confirms a leader.
    pub(crate) member_lists: BTreeMap<PodName, Vec<String>>,
    pub(crate) reads: BTreeMap<PodName, TestRead>,
    /// The applied index of each standby that was behind, if it was the same a few seconds later.
    pub(crate) applied_later: BTreeMap<PodName, u64>,
    /// For each standby that named another leader than the majority, its response a moment later.
    pub(crate) named_later: BTreeMap<PodName, LeaderAnswer>,
    /// For each standby that was ahead of the leader's log even afterwards, the end of that log.
    pub(crate) leader_behind: BTreeMap<PodName, u64>,
    /// The Raft IDs of the servers that are in contact with the leader. It is read only if a server's node is cordoned.
    pub(crate) in_contact: Fact<Vec<String>>,
    /// The last Raft configuration that a run read. It determines the quorum if no leader reports
    /// the current one.
    pub(crate) last_members: Option<Membership>,
    /// The type of an external seal. It is read only if the elected leader does not respond.
    pub(crate) external_seal: Option<String>,
    /// Whether each server that was asked is in a seal migration.
    pub(crate) seal_migrations: BTreeMap<PodName, bool>,
    /// The lines of each log that mention a seal migration, if a server is in one or may have left one.
    pub(crate) migration_logs: BTreeMap<PodName, Vec<String>>,
    /// Whether each unsealed server has the marker of the unfinished repair.
    pub(crate) markers: BTreeMap<PodName, Fact<bool>>,
    /// Whether a server reports the key shares of the temporary cluster of a cancelled
    /// `restore --reinitialize`. The servers for which other facts rule that cluster out are omitted.
    pub(crate) temporary: BTreeMap<PodName, Fact<bool>>,
    pub(crate) namespaces: NamespaceSeals,
    /// The certificates that the servers present. A run or a repair does not read them.
    pub(crate) certificates: BTreeMap<PodName, Certificates>,
    /// The voters' configuration, which also shows the storage of those that are empty or down.
    pub(crate) configuration: Fact<Vec<Server>>,
    pub(crate) pending: Pending,
    /// The history of the voters' pod template. It is read only if no leader shows the data's version.
    pub(crate) revisions: Fact<Vec<TemplateRevision>>,
    pub(crate) volume_version: VolumeVersion,
    pub(crate) hold: Fact<ChartHold>,
    /// The Services of the namespace.
    pub(crate) services: Fact<Vec<Service>>,
    pub(crate) nodes: Nodes,
    pub(crate) inventory: Inventory,
    /// The claims that the voters' pods mount. Only a run reads them, because it can have a second
    /// StatefulSet, which the inventory lacks.
    pub(crate) mounted: Fact<Vec<MountedClaim>>,
    /// The Secret with the seal's key, if it has changed since the servers started. It is read only
    /// if a claim is being deleted.
    pub(crate) replaced_key: Option<String>,
    /// The record of an unfinished repair.
    pub(crate) repair: Option<Repair>,
}

/// The newest version that has led, according to the servers' volumes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum VolumeVersion {
    /// It is not needed, or only a helper pod could read it.
    NotRead,
    Unreadable,
    Known(Version),
}

/// The fact that a skipped read leaves.
pub(crate) fn unread<T>() -> Fact<T> {
    Fact::not_read("not read")
}

impl Evidence {
    /// The evidence before any read, in which everything is unknown.
    pub(crate) fn unread() -> Self {
        Self {
            logs: BTreeMap::new(),
            warnings: BTreeMap::new(),
            member_lists: BTreeMap::new(),
            reads: BTreeMap::new(),
            applied_later: BTreeMap::new(),
            named_later: BTreeMap::new(),
            leader_behind: BTreeMap::new(),
            in_contact: unread(),
            last_members: None,
            external_seal: None,
            seal_migrations: BTreeMap::new(),
            migration_logs: BTreeMap::new(),
            markers: BTreeMap::new(),
            temporary: BTreeMap::new(),
            namespaces: NamespaceSeals::default(),
            certificates: BTreeMap::new(),
            configuration: unread(),
            pending: Pending::NotRead,
            revisions: unread(),
            volume_version: VolumeVersion::NotRead,
            hold: unread(),
            services: unread(),
            nodes: Nodes::default(),
            inventory: Inventory::default(),
            mounted: unread(),
            replaced_key: None,
            repair: None,
        }
    }

    /// The servers whose configuration is known.
    pub(crate) fn servers(&self) -> &[Server] {
        self.configuration.known().map_or(&[], Vec::as_slice)
    }
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct Certificates {
    pub(crate) served: Validity,
    /// The certificate in the pod's file. It is read only if the served one is near its end.
    pub(crate) mounted: Option<Validity>,
}

impl Certificates {
    /// Whether a reload or a restart would give the server a certificate that lasts.
    pub(crate) fn is_renewed(&self, now: Timestamp) -> bool {
        self.mounted
            .is_some_and(|it| it.until > self.served.until && !it.is_near_end(now))
    }
}

/// What an unsealed server did with a read that takes the path of a client's request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum TestRead {
    Served,
    /// A standby that redirects reads to the leader may have failed its setup.
    Redirected,
    /// Two reads timed out, although the server kept reporting its health.
    Hung,
    /// The server returned this error, or the connection failed.
    Failed(Explanation),
}

impl TestRead {
    pub(crate) const fn is_complete(&self) -> bool {
        matches!(self, Self::Served | Self::Redirected)
    }
}

/// A response of `sys/seal-status`.
#[derive(Debug, Clone)]
pub(crate) struct SealReport {
    pub(crate) status: SealStatus,
    /// The number of unseal or recovery keys.
    pub(crate) shares: u32,
    pub(crate) is_migrating: bool,
}
