//! Lists the checks that all kinds of run share, and when each applies. The
//! `blue_green` and `chart` modules list the additional checks for blue/green and Helm chart runs.

use crate::model::{check_id, run_kind::RunKind};

/// The platforms to which a check applies.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Scope {
    All,
    Operator,
}

/// When a check applies to a change that restarts no server.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum When {
    Always,
    /// If the pod template changes.
    Template,
    /// If the check stops a run, which shows a fault of the cluster or of the access to it.
    Unhealthy,
    /// Never: the check applies only to a restart.
    Restart,
}

use Scope::{All, Operator};
use When::{Always, Restart, Unhealthy};

/// The ID, platforms, occasions and description of each check, in the order of the report.
#[rustfmt::skip]
const CATALOG: &[(&str, Scope, When, &str)] = &[
    (check_id::KUBE_REACHABLE, All, Unhealthy, "the Kubernetes API server responds"),
    (check_id::KUBE_CLOCK_SKEW, All, Unhealthy, "the API server's clock matches the local clock"),
    (check_id::KUBE_PERMISSIONS, All, Unhealthy, "you have every Kubernetes permission that the run needs"),
    (check_id::KUBE_ADMISSION, All, Unhealthy, "every planned write passes a server-side dry run"),
    (check_id::AUTH_LOGIN, All, Unhealthy, "baoctl can log in to OpenBao"),
    (check_id::AUTH_NOT_ROOT, All, Unhealthy, "the token is not a root token"),
    (check_id::AUTH_LIFETIME, All, Unhealthy, "the token outlasts the upgrade"),
    (check_id::AUTH_CAPABILITIES, All, Unhealthy, "the token has the capabilities that the run needs"),
    (check_id::AUTH_IDLE_ENTRY, All, Unhealthy, "the token can commit a no-op Raft entry"),
    (check_id::CLUSTER_EXISTS, All, Unhealthy, "the cluster exists and is not being deleted"),
    (check_id::CLUSTER_INITIALIZED, Operator, Unhealthy, "the cluster is initialized"),
    (check_id::CLUSTER_PROFILE_SET, Operator, Unhealthy, "spec.profile is set"),
    (check_id::CLUSTER_STRATEGY, Operator, Unhealthy, "spec.upgrade.strategy matches the requested upgrade"),
    (check_id::CLUSTER_OPERATION_LOCK, Operator, Unhealthy, "no other operation holds the operation lock"),
    (check_id::CLUSTER_LEASE, All, Unhealthy, "no other baoctl process holds the Lease"),
    (check_id::CLUSTER_UNFINISHED_UPGRADE, Operator, Unhealthy, "no other upgrade is unfinished"),
    (check_id::CLUSTER_BREAK_GLASS, Operator, Unhealthy, "the operator is not in break-glass mode"),
    (check_id::CLUSTER_PAUSED_BY, All, Unhealthy, "no other user requested a pause, or you passed --end-pause"),
    (check_id::CLUSTER_NOT_PAUSED_BY_OTHER, Operator, Unhealthy, "spec.paused was not set outside baoctl"),
    (check_id::CLUSTER_RESTORE, Operator, Unhealthy, "the cluster is not locked by a restore and was not created by one"),
    (check_id::CLUSTER_CLAIM, Operator, Unhealthy, "the cluster is not managed by a claim"),
    (check_id::CLUSTER_POLICIES, Operator, Unhealthy, "the operator's OpenBao policies are reconciled"),
    (check_id::CLUSTER_GITOPS_OWNER, Operator, Unhealthy, "no GitOps tool owns spec.version"),
    (check_id::CLUSTER_MIGRATION, Operator, Unhealthy, "the cluster is not migrating between API groups"),
    (check_id::OPERATOR_TEMPLATE, Operator, Restart, "the operator starts no rollout of its own after the run"),
    (check_id::IMAGE_VERIFICATION, Operator, Restart, "the image is verified, if the cluster requires that"),
    (check_id::IMAGE_PINNED, Operator, Restart, "the image has a digest, if the cluster verifies images"),
    (check_id::OPERATOR_SPEC, Operator, Restart, "the spec has no other change that the operator applies after the run"),
    (check_id::VERSION_SEMVER, All, Restart, "the current and target versions are valid"),
    (check_id::VERSION_IMAGE_TAG, All, Restart, "the image tag matches the target version"),
    (check_id::VERSION_NO_DOWNGRADE, All, Restart, "the target version is not older than the current version"),
    (check_id::VERSION_KNOWN_BAD_PAIR, All, Restart, "the upgrade between these versions is not known to fail"),
    (check_id::VERSION_ONE_WAY_PAIR, All, Restart, "the upgrade is reversible, or you accepted that it is not"),
    (check_id::VERSION_REMOVED_SEAL, All, Restart, "the target version supports the cluster's seal"),
    (check_id::VERSION_REMOVED_STORAGE, All, Restart, "the target version supports the cluster's storage type"),
    (check_id::VERSION_REMOVED_PLUGINS, All, Restart, "no auth method or secrets engine depends on a plugin that the new pods lack"),
    (check_id::VERSION_REMOVED_AUDIT, All, Restart, "the target version supports the format of every audit device"),
    (check_id::VERSION_BEHAVIOR, All, Restart, "no known change in behavior affects clients"),
    (check_id::VERSION_VULNERABLE, All, Restart, "the target version has no known vulnerability that a later release fixes"),
    (check_id::VERSION_SKIPPED_MINOR, All, Restart, "no minor version is skipped"),
    (check_id::VERSION_MAJOR, All, Restart, "the major version does not change"),
    (check_id::WORKLOAD_STATEFULSET, All, Restart, "the StatefulSet's settings support a safe upgrade"),
    (check_id::WORKLOAD_REPLICAS_READY, All, Always, "all pods are Ready"),
    (check_id::WORKLOAD_REVISIONS_CLEAN, Operator, Restart, "all pods run the current revision of the template"),
    (check_id::WORKLOAD_DISRUPTION_BUDGET, All, Restart, "the PodDisruptionBudget allows one pod to be evicted"),
    (check_id::WORKLOAD_TERMINATION_GRACE, All, Restart, "the termination grace period is long enough for a leader to exit"),
    (check_id::WORKLOAD_NODE_DRAIN, All, Restart, "no pod is being evicted, and every node is Ready and not cordoned"),
    (check_id::WORKLOAD_VOLUMES, All, Restart, "every server's volume exists and survives the deletion of its pod"),
    (check_id::WORKLOAD_DOWNTIME, All, Restart, "the cluster stays available, or you accepted downtime"),
    (check_id::WORKLOAD_REPLACEMENT, All, Restart, "admission, the quotas and a node accept the replacement of each pod"),
    (check_id::WORKLOAD_STORAGE, All, Restart, "the Raft data is on a persistent volume, at the same path in the new pods"),
    (check_id::CONFIG_CHANGES, All, Always, "the new pods keep their storage, seal, plugins, listeners and addresses"),
    (check_id::CONFIG_SEAL, All, Restart, "the seal's type and key stay the same"),
    (check_id::CONFIG_PLUGINS, All, Restart, "the new and the old version can start with the plugin stanzas"),
    (check_id::CONFIG_AUDIT, All, Restart,
        "no audit stanza conflicts with a device, and none is new and untried"),
    (check_id::CONFIG_UNTESTED, All, Restart, "a standby, the trial or a check tests every change before it can cause an outage"),
    (check_id::SERVICE_SELECTORS, All, Restart, "the Services that reach the leader can select the new pods"),
    (check_id::SERVICE_NOT_READY_ADDRESSES, All, Restart, "no Service sends clients to sealed pods"),
    (check_id::BAO_UNSEALED, All, Unhealthy, "every server responds and is unsealed"),
    (check_id::BAO_AUTO_UNSEAL, All, Unhealthy, "a restarted server unseals automatically"),
    (check_id::BAO_TLS, All, Unhealthy, "the servers' certificates are trusted and not about to expire"),
    (check_id::BAO_VERSIONS_UNIFORM, All, Unhealthy, "all servers run the same version"),
    (check_id::BAO_ONE_CLUSTER_ID, All, Unhealthy, "all servers belong to the same cluster"),
    (check_id::BAO_STANDBY_READS, All, Unhealthy, "standbys serve reads, which shows that they can become leader"),
    (check_id::BAO_STANDBY_FORWARDS, All, Unhealthy, "a write through each standby reaches the leader"),
    (check_id::BAO_SEAL_SERVICE, All, Unhealthy, "the leader has not failed to use the external service of its seal"),
    (check_id::BAO_NAMESPACE_SEALS, All, Unhealthy, "no namespace with its own seal needs its key holders after the run"),
    (check_id::BAO_REVIEWER_TOKEN, All, Restart, "no Kubernetes auth method stores a reviewer token that may expire with a pod"),
    (check_id::RAFT_ONE_LEADER, All, Unhealthy, "exactly one server is the leader, and the others agree"),
    (check_id::RAFT_VOTERS_ARE_PODS, All, Unhealthy, "every pod is a voter, or a permanent non-voter beside three voters"),
    (check_id::RAFT_NO_STRANGERS, All, Unhealthy, "every Raft voter has a matching pod"),
    (check_id::RAFT_QUORUM_MARGIN, All, Unhealthy, "the cluster keeps quorum without one voter"),
    (check_id::RAFT_IN_SYNC, All, Unhealthy, "every server has caught up with the leader"),
    (check_id::RAFT_ADDRESSES, All, Unhealthy, "each server advertises an address of its own pod that survives a restart"),
    (check_id::RAFT_NODE_ID, All, Unhealthy, "each new pod gets the node ID that Raft lists"),
    (check_id::RAFT_AUTOPILOT, All, Unhealthy, "autopilot reports that the cluster is healthy"),
    (check_id::RAFT_DEAD_SERVERS, All, Unhealthy, "autopilot does not remove a server while the run still waits for it"),
    (check_id::RAFT_NON_VOTER_LIST, All, Unhealthy, "no voter is on autopilot's list of permanent non-voters"),
    (check_id::RAFT_SNAPSHOT_IN_PROGRESS, All, Unhealthy, "no backup Job is running, which would delay step-downs"),
    (check_id::BACKUP_SNAPSHOT, All, Restart, "a snapshot will be taken if one is required"),
    (check_id::BACKUP_RECENT, Operator, Restart, "the operator's last backup is recent"),
    (check_id::BACKUP_SPACE, All, Restart, "there is enough disk space for the snapshot"),
    (check_id::TRIAL_SERVER, All, Restart, "a throwaway server starts, leads and loads the mounts with the new template"),
];

/// Whether a check reports the state of the cluster, which must not keep a bad commit from being reverted.
pub(super) fn is_about_health(id: &str) -> bool {
    when(id) == Unhealthy
        || [
            check_id::WORKLOAD_REPLICAS_READY,
            check_id::WORKLOAD_DISRUPTION_BUDGET,
            check_id::WORKLOAD_NODE_DRAIN,
        ]
        .contains(&id)
}

/// The ID and a one-line description of each check, in the order of the report.
pub const CHECKS: &[(&str, &str)] = &{
    let mut checks = [("", ""); CATALOG.len()];
    let mut at = 0;
    while at < CATALOG.len() {
        checks[at] = (CATALOG[at].0, CATALOG[at].3);
        at += 1;
    }
    checks
};

/// Whether the check with this id applies to the platform of a run.
pub(super) fn applies(id: &str, kind: RunKind) -> bool {
    !(kind.is_on_chart() && CATALOG.iter().any(|it| it.0 == id && it.1 == Operator))
}

pub(super) fn when(id: &str) -> When {
    match CATALOG.iter().find(|it| it.0 == id) {
        Some(entry) => entry.2,
        None if id == check_id::CHART_STRATEGY => When::Template,
        None => Restart,
    }
}
