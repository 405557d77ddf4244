//! The ids of the preflight checks. Scripts and stored waivers contain them, so none may change.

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

group! { OF_VERSION:
    VERSION_SEMVER = "version.semver",
    VERSION_IMAGE_TAG = "version.image-tag",
    VERSION_NO_DOWNGRADE = "version.no-downgrade",
    VERSION_KNOWN_BAD_PAIR = "version.known-bad-pair",
    VERSION_ONE_WAY_PAIR = "version.one-way-pair",
    VERSION_REMOVED_SEAL = "version.removed-seal",
    VERSION_REMOVED_STORAGE = "version.removed-storage",
    VERSION_REMOVED_AUDIT = "version.removed-audit",
    VERSION_REMOVED_PLUGINS = "version.removed-plugins",
    VERSION_BEHAVIOR = "version.behavior",
    VERSION_VULNERABLE = "version.vulnerable",
    VERSION_SKIPPED_MINOR = "version.skipped-minor",
    VERSION_MAJOR = "version.major",
}

group! { OTHERS:
    KUBE_REACHABLE = "kube.reachable",
    KUBE_CLOCK_SKEW = "kube.clock-skew",
    KUBE_PERMISSIONS = "kube.permissions",
    KUBE_ADMISSION = "kube.admission",
    CLUSTER_EXISTS = "cluster.exists",
    CLUSTER_INITIALIZED = "cluster.initialized",
    CLUSTER_PROFILE_SET = "cluster.profile-set",
    CLUSTER_STRATEGY = "cluster.strategy",
    CLUSTER_OPERATION_LOCK = "cluster.operation-lock",
    CLUSTER_LEASE = "cluster.lease",
    CLUSTER_UNFINISHED_UPGRADE = "cluster.unfinished-upgrade",
    CLUSTER_BREAK_GLASS = "cluster.break-glass",
    CLUSTER_PAUSED_BY = "cluster.paused-by",
    CLUSTER_NOT_PAUSED_BY_OTHER = "cluster.not-paused-by-other",
    CLUSTER_RESTORE = "cluster.restore",
    CLUSTER_CLAIM = "cluster.claim",
    CLUSTER_POLICIES = "cluster.policies",
    CLUSTER_GITOPS_OWNER = "cluster.gitops-owner",
    CLUSTER_MIGRATION = "cluster.migration",
    OPERATOR_TEMPLATE = "operator.template",
    OPERATOR_SPEC = "operator.spec",
    IMAGE_VERIFICATION = "image.verification",
    IMAGE_PINNED = "image.pinned",
    WORKLOAD_STATEFULSET = "workload.statefulset",
    WORKLOAD_REPLICAS_READY = "workload.replicas-ready",
    WORKLOAD_REVISIONS_CLEAN = "workload.revisions-clean",
    WORKLOAD_DISRUPTION_BUDGET = "workload.disruption-budget",
    WORKLOAD_TERMINATION_GRACE = "workload.termination-grace",
    WORKLOAD_NODE_DRAIN = "workload.node-drain",
    WORKLOAD_REPLACEMENT = "workload.replacement",
    WORKLOAD_VOLUMES = "workload.volumes",
    WORKLOAD_DOWNTIME = "workload.downtime",
    WORKLOAD_STORAGE = "workload.storage",
    CONFIG_CHANGES = "config.changes",
    CONFIG_SEAL = "config.seal",
    CONFIG_PLUGINS = "config.plugins",
    CONFIG_AUDIT = "config.audit",
    CONFIG_UNTESTED = "config.untested",
    TRIAL_SERVER = "trial.server",
    BAO_REVIEWER_TOKEN = "bao.reviewer-token",
    SERVICE_SELECTORS = "service.selectors",
    SERVICE_NOT_READY_ADDRESSES = "service.not-ready-addresses",
    BACKUP_SNAPSHOT = "backup.snapshot",
    BACKUP_RECENT = "backup.recent",
    BACKUP_SPACE = "backup.space",
    CHART_STRATEGY = "chart.strategy",
    CHART_OWNER = "chart.owner",
    CHART_BEHIND = "chart.behind",
    COLOURS_BLUE = "colours.blue",
    COLOURS_VOLUMES = "colours.volumes",
    COLOURS_ROOM = "colours.room",
    COLOURS_CERTIFICATE = "colours.certificate",
    COLOURS_HOOK = "colours.hook",
}

/// Whether this release has a check with this id.
pub(crate) fn is_known(id: &str) -> bool {
    [OF_TOKEN, OF_SERVERS, OF_RAFT, OF_VERSION, OTHERS]
        .iter()
        .any(|it| it.contains(&id))
}
