//! Lists the checks that all kinds of run share, and the platforms to which each applies. The
//! `blue_green` and `chart` modules list the additional checks for blue/green and Helm chart runs.

use crate::model::{check_id, run_kind::RunKind};

/// The platforms to which a check applies.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Scope {
    All,
    Operator,
}

use Scope::{All, Operator};

/// The ID, platforms and description of each check, in the order of the report.
#[rustfmt::skip]
const CATALOG: &[(&str, Scope, &str)] = &[
    (check_id::KUBE_REACHABLE, All, "the Kubernetes API server responds"),
    (check_id::KUBE_CLOCK_SKEW, All, "the API server's clock matches the local clock"),
    (check_id::KUBE_PERMISSIONS, All, "you have every Kubernetes permission that the run needs"),
    (check_id::KUBE_ADMISSION, All, "every planned write passes a server-side dry run"),
    (check_id::AUTH_LOGIN, All, "baoctl can log in to OpenBao"),
    (check_id::AUTH_NOT_ROOT, All, "the token is not a root token"),
    (check_id::AUTH_LIFETIME, All, "the token outlasts the upgrade"),
    (check_id::AUTH_CAPABILITIES, All, "the token has the capabilities that the run needs"),
    (check_id::AUTH_IDLE_ENTRY, All, "the token can commit a no-op Raft entry"),
    (check_id::CLUSTER_EXISTS, All, "the cluster exists and is not being deleted"),
    (check_id::CLUSTER_INITIALIZED, Operator, "the cluster is initialized"),
    (check_id::CLUSTER_PROFILE_SET, Operator, "spec.profile is set"),
    (check_id::CLUSTER_STRATEGY, Operator, "spec.upgrade.strategy matches the requested upgrade"),
    (check_id::CLUSTER_OPERATION_LOCK, Operator, "no other operation holds the operation lock"),
    (check_id::CLUSTER_LEASE, All, "no other baoctl process holds the Lease"),
    (check_id::CLUSTER_UNFINISHED_UPGRADE, Operator, "no other upgrade is unfinished"),
    (check_id::CLUSTER_BREAK_GLASS, Operator, "the operator is not in break-glass mode"),
    (check_id::CLUSTER_PAUSED_BY, All, "no other user requested a pause, or you passed --end-pause"),
    (check_id::CLUSTER_NOT_PAUSED_BY_OTHER, Operator, "spec.paused was not set outside baoctl"),
    (check_id::CLUSTER_RESTORE, Operator, "the cluster is not locked by a restore and was not created by one"),
    (check_id::CLUSTER_CLAIM, Operator, "the cluster is not managed by a claim"),
    (check_id::CLUSTER_POLICIES, Operator, "the operator's OpenBao policies are reconciled"),
    (check_id::CLUSTER_GITOPS_OWNER, Operator, "no GitOps tool owns spec.version"),
    (check_id::CLUSTER_MIGRATION, Operator, "the cluster is not migrating between API groups"),
    (check_id::OPERATOR_TEMPLATE, Operator, "the operator starts no rollout of its own after the run"),
    (check_id::IMAGE_VERIFICATION, Operator, "the image is verified, if the cluster requires that"),
    (check_id::IMAGE_PINNED, Operator, "the image has a digest, if the cluster verifies images"),
    (check_id::OPERATOR_SPEC, Operator, "the spec has no other change that the operator applies after the run"),
    (check_id::VERSION_SEMVER, All, "the current and target versions are valid"),
    (check_id::VERSION_IMAGE_TAG, All, "the image tag matches the target version"),
    (check_id::VERSION_NO_DOWNGRADE, All, "the target version is not older than the current version"),
    (check_id::VERSION_KNOWN_BAD_PAIR, All, "the upgrade between these versions is not known to fail"),
    (check_id::VERSION_ONE_WAY_PAIR, All, "the upgrade is reversible, or you accepted that it is not"),
    (check_id::VERSION_REMOVED_SEAL, All, "the target version supports the cluster's seal"),
    (check_id::VERSION_REMOVED_STORAGE, All, "the target version supports the cluster's storage type"),
    (check_id::VERSION_REMOVED_PLUGINS, All, "no auth method or secrets engine depends on a plugin that the new pods lack"),
    (check_id::VERSION_REMOVED_AUDIT, All, "the target version supports the format of every audit device"),
    (check_id::VERSION_BEHAVIOR, All, "no known change in behavior affects clients"),
    (check_id::VERSION_VULNERABLE, All, "the target version has no known vulnerability that a later release fixes"),
    (check_id::VERSION_SKIPPED_MINOR, All, "no minor version is skipped"),
    (check_id::VERSION_MAJOR, All, "the major version does not change"),
    (check_id::WORKLOAD_STATEFULSET, All, "the StatefulSet's settings support a safe upgrade"),
    (check_id::WORKLOAD_REPLICAS_READY, All, "all pods are Ready"),
    (check_id::WORKLOAD_REVISIONS_CLEAN, Operator, "all pods run the current revision of the template"),
    (check_id::WORKLOAD_DISRUPTION_BUDGET, All, "the PodDisruptionBudget allows one pod to be evicted"),
    (check_id::WORKLOAD_TERMINATION_GRACE, All, "the termination grace period is long enough for a leader to exit"),
    (check_id::WORKLOAD_NODE_DRAIN, All, "no pod is being evicted, and every node is Ready and not cordoned"),
    (check_id::WORKLOAD_VOLUMES, All, "every server's volume exists and survives the deletion of its pod"),
    (check_id::WORKLOAD_DOWNTIME, All, "the cluster stays available, or you accepted downtime"),
    (check_id::WORKLOAD_REPLACEMENT, All, "admission, the quotas and a node accept the replacement of each pod"),
    (check_id::WORKLOAD_STORAGE, All, "the Raft data is on a persistent volume, at the same path in the new pods"),
    (check_id::CONFIG_CHANGES, All, "the new pods keep their storage, seal, plugins, listeners and addresses"),
    (check_id::CONFIG_SEAL, All, "the seal's type and key stay the same"),
    (check_id::CONFIG_PLUGINS, All, "the new and the old version can start with the plugin stanzas"),
    (check_id::CONFIG_AUDIT, All, "no audit stanza conflicts with a device, and none is new and untried in an irreversible upgrade"),
    (check_id::CONFIG_UNTESTED, All, "a standby, the trial or a check tests every change before it can cause an outage"),
    (check_id::SERVICE_SELECTORS, All, "the Services that reach the leader can select the new pods"),
    (check_id::SERVICE_NOT_READY_ADDRESSES, All, "no Service sends clients to sealed pods"),
    (check_id::BAO_UNSEALED, All, "every server responds and is unsealed"),
    (check_id::BAO_AUTO_UNSEAL, All, "a restarted server unseals automatically"),
    (check_id::BAO_TLS, All, "the servers' certificates are trusted and not about to expire"),
    (check_id::BAO_VERSIONS_UNIFORM, All, "all servers run the same version"),
    (check_id::BAO_ONE_CLUSTER_ID, All, "all servers belong to the same cluster"),
    (check_id::BAO_STANDBY_READS, All, "standbys serve reads, which shows that they can become leader"),
    (check_id::BAO_STANDBY_FORWARDS, All, "a write through each standby reaches the leader"),
    (check_id::BAO_SEAL_SERVICE, All, "the leader has not failed to use the external service of its seal"),
    (check_id::BAO_NAMESPACE_SEALS, All, "no namespace with its own seal needs its key holders after the run"),
    (check_id::BAO_REVIEWER_TOKEN, All, "no Kubernetes auth method stores a reviewer token that may expire with a pod"),
    (check_id::RAFT_ONE_LEADER, All, "exactly one server is the leader, and the others agree"),
    (check_id::RAFT_VOTERS_ARE_PODS, All, "every pod is a voter, or a permanent non-voter beside three voters"),
    (check_id::RAFT_NO_STRANGERS, All, "every Raft voter has a matching pod"),
    (check_id::RAFT_QUORUM_MARGIN, All, "the cluster keeps quorum without one voter"),
    (check_id::RAFT_IN_SYNC, All, "every server has caught up with the leader"),
    (check_id::RAFT_ADDRESSES, All, "each server advertises an address of its own pod that survives a restart"),
    (check_id::RAFT_NODE_ID, All, "each new pod gets the node ID that Raft lists"),
    (check_id::RAFT_AUTOPILOT, All, "autopilot reports that the cluster is healthy"),
    (check_id::RAFT_DEAD_SERVERS, All, "autopilot does not remove a server while the run still waits for it"),
    (check_id::RAFT_NON_VOTER_LIST, All, "no voter is on autopilot's list of permanent non-voters"),
    (check_id::RAFT_SNAPSHOT_IN_PROGRESS, All, "no operator backup is running, which would delay step-downs"),
    (check_id::BACKUP_SNAPSHOT, All, "a snapshot will be taken if one is required"),
    (check_id::BACKUP_RECENT, Operator, "the operator's last backup is recent"),
    (check_id::BACKUP_SPACE, All, "there is enough disk space for the snapshot"),
    (check_id::TRIAL_SERVER, All, "a throwaway server starts, leads and loads the mounts with the new template"),
];

/// The ID and a one-line description of each check, in the order of the report.
pub const CHECKS: &[(&str, &str)] = &{
    let mut checks = [("", ""); CATALOG.len()];
    let mut at = 0;
    while at < CATALOG.len() {
        checks[at] = (CATALOG[at].0, CATALOG[at].2);
        at += 1;
    }
    checks
};

/// Whether the check with this id applies to the platform of a run.
pub(super) fn applies(id: &str, kind: RunKind) -> bool {
    let is_for_operator =
        |(known, scope, _): &(&str, Scope, &str)| *known == id && *scope == Operator;
    !(kind.is_on_chart() && CATALOG.iter().any(is_for_operator))
}
