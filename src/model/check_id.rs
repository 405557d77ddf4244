//! The ids of the preflight checks. Scripts and stored waivers contain them, so none may change.

pub(crate) const KUBE_REACHABLE: &str = "kube.reachable";
pub(crate) const KUBE_CLOCK_SKEW: &str = "kube.clock-skew";
pub(crate) const KUBE_PERMISSIONS: &str = "kube.permissions";
pub(crate) const KUBE_ADMISSION: &str = "kube.admission";
pub(crate) const CLUSTER_EXISTS: &str = "cluster.exists";
pub(crate) const CLUSTER_INITIALIZED: &str = "cluster.initialized";
pub(crate) const CLUSTER_PROFILE_SET: &str = "cluster.profile-set";
pub(crate) const CLUSTER_STRATEGY: &str = "cluster.strategy";
pub(crate) const CLUSTER_OPERATION_LOCK: &str = "cluster.operation-lock";
pub(crate) const CLUSTER_LEASE: &str = "cluster.lease";
pub(crate) const CLUSTER_UNFINISHED_UPGRADE: &str = "cluster.unfinished-upgrade";
pub(crate) const CLUSTER_BREAK_GLASS: &str = "cluster.break-glass";
pub(crate) const CLUSTER_PAUSED_BY: &str = "cluster.paused-by";
pub(crate) const CLUSTER_NOT_PAUSED_BY_OTHER: &str = "cluster.not-paused-by-other";
pub(crate) const CLUSTER_RESTORE: &str = "cluster.restore";
pub(crate) const CLUSTER_CLAIM: &str = "cluster.claim";
pub(crate) const CLUSTER_POLICIES: &str = "cluster.policies";
pub(crate) const CLUSTER_GITOPS_OWNER: &str = "cluster.gitops-owner";
pub(crate) const CLUSTER_MIGRATION: &str = "cluster.migration";
pub(crate) const OPERATOR_TEMPLATE: &str = "operator.template";
pub(crate) const OPERATOR_SPEC: &str = "operator.spec";
pub(crate) const IMAGE_VERIFICATION: &str = "image.verification";
pub(crate) const IMAGE_PINNED: &str = "image.pinned";
pub(crate) const VERSION_SEMVER: &str = "version.semver";
pub(crate) const VERSION_IMAGE_TAG: &str = "version.image-tag";
pub(crate) const VERSION_NO_DOWNGRADE: &str = "version.no-downgrade";
pub(crate) const VERSION_KNOWN_BAD_PAIR: &str = "version.known-bad-pair";
pub(crate) const VERSION_ONE_WAY_PAIR: &str = "version.one-way-pair";
pub(crate) const VERSION_REMOVED_SEAL: &str = "version.removed-seal";
pub(crate) const VERSION_REMOVED_STORAGE: &str = "version.removed-storage";
pub(crate) const VERSION_REMOVED_AUDIT: &str = "version.removed-audit";
pub(crate) const VERSION_REMOVED_PLUGINS: &str = "version.removed-plugins";
pub(crate) const VERSION_BEHAVIOR: &str = "version.behavior";
pub(crate) const VERSION_VULNERABLE: &str = "version.vulnerable";
pub(crate) const VERSION_SKIPPED_MINOR: &str = "version.skipped-minor";
pub(crate) const VERSION_MAJOR: &str = "version.major";
pub(crate) const WORKLOAD_STATEFULSET: &str = "workload.statefulset";
pub(crate) const WORKLOAD_REPLICAS_READY: &str = "workload.replicas-ready";
pub(crate) const WORKLOAD_REVISIONS_CLEAN: &str = "workload.revisions-clean";
pub(crate) const WORKLOAD_DISRUPTION_BUDGET: &str = "workload.disruption-budget";
pub(crate) const WORKLOAD_TERMINATION_GRACE: &str = "workload.termination-grace";
pub(crate) const WORKLOAD_NODE_DRAIN: &str = "workload.node-drain";
pub(crate) const WORKLOAD_REPLACEMENT: &str = "workload.replacement";
pub(crate) const WORKLOAD_VOLUMES: &str = "workload.volumes";
pub(crate) const WORKLOAD_DOWNTIME: &str = "workload.downtime";
pub(crate) const WORKLOAD_STORAGE: &str = "workload.storage";
pub(crate) const CONFIG_CHANGES: &str = "config.changes";
pub(crate) const CONFIG_SEAL: &str = "config.seal";
pub(crate) const CONFIG_PLUGINS: &str = "config.plugins";
pub(crate) const CONFIG_AUDIT: &str = "config.audit";
pub(crate) const CONFIG_UNTESTED: &str = "config.untested";
pub(crate) const TRIAL_SERVER: &str = "trial.server";
pub(crate) const BAO_REVIEWER_TOKEN: &str = "bao.reviewer-token";
pub(crate) const SERVICE_SELECTORS: &str = "service.selectors";
pub(crate) const SERVICE_NOT_READY_ADDRESSES: &str = "service.not-ready-addresses";
pub(crate) const BACKUP_SNAPSHOT: &str = "backup.snapshot";
pub(crate) const BACKUP_RECENT: &str = "backup.recent";
pub(crate) const BACKUP_SPACE: &str = "backup.space";
pub(crate) const CHART_STRATEGY: &str = "chart.strategy";
pub(crate) const CHART_OWNER: &str = "chart.owner";
pub(crate) const CHART_BEHIND: &str = "chart.behind";
pub(crate) const COLOURS_BLUE: &str = "colours.blue";
pub(crate) const COLOURS_VOLUMES: &str = "colours.volumes";
pub(crate) const COLOURS_ROOM: &str = "colours.room";
pub(crate) const COLOURS_CERTIFICATE: &str = "colours.certificate";
pub(crate) const COLOURS_HOOK: &str = "colours.hook";

/// Declares check ids and a list of them, for rules that apply to the whole group.
macro_rules! group {
    ($group:ident: $($name:ident = $id:literal,)*) => {
        $(pub(crate) const $name: &str = $id;)*
        pub(crate) const $group: &[&str] = &[$($name),*];
    };
}

group! { OF_TOKEN:
    AUTH_LOGIN = "auth.login",
    AUTH_NOT_ROOT = "auth.not-root",
    AUTH_LIFETIME = "auth.lifetime",
    AUTH_CAPABILITIES = "auth.capabilities",
    AUTH_IDLE_ENTRY = "auth.idle-entry",
}

group! { OF_SERVERS:
    BAO_UNSEALED = "bao.unsealed",
    BAO_AUTO_UNSEAL = "bao.auto-unseal",
    BAO_SEAL_SERVICE = "bao.seal-service",
    BAO_NAMESPACE_SEALS = "bao.namespace-seals",
    BAO_TLS = "bao.tls",
    BAO_VERSIONS_UNIFORM = "bao.versions-uniform",
    BAO_ONE_CLUSTER_ID = "bao.one-cluster-id",
    BAO_STANDBY_READS = "bao.standby-reads",
    BAO_STANDBY_FORWARDS = "bao.standby-forwards",
}

group! { OF_RAFT:
    RAFT_ONE_LEADER = "raft.one-leader",
    RAFT_VOTERS_ARE_PODS = "raft.voters-are-pods",
    RAFT_NO_STRANGERS = "raft.no-strangers",
    RAFT_QUORUM_MARGIN = "raft.quorum-margin",
    RAFT_IN_SYNC = "raft.in-sync",
    RAFT_ADDRESSES = "raft.addresses",
    RAFT_NODE_ID = "raft.node-id",
    RAFT_AUTOPILOT = "raft.autopilot",
    RAFT_DEAD_SERVERS = "raft.dead-servers",
    RAFT_NON_VOTER_LIST = "raft.non-voter-list",
    RAFT_SNAPSHOT_IN_PROGRESS = "raft.snapshot-in-progress",
}
