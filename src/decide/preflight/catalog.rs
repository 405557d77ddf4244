//! The checks of every run, and the platforms to which each applies. Blue/green and Helm chart
//! runs add those of `colours` and `chart`.

use crate::model::run_kind::RunKind;

/// The platforms to which a check applies.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Scope {
    All,
    Operator,
}

use Scope::{All, Operator};

/// In the order of the report.
#[rustfmt::skip]
const CATALOG: &[(&str, Scope, &str)] = &[
    ("kube.reachable", All, "the Kubernetes API server responds"),
    ("kube.clock-skew", All, "the API server's clock matches the local clock"),
    ("kube.permissions", All, "you have every Kubernetes permission that the run needs"),
    ("kube.admission", All, "every planned write passes a server-side dry run"),
    ("auth.login", All, "baoctl can log in to OpenBao"),
    ("auth.not-root", All, "the token is not a root token"),
    ("auth.lifetime", All, "the token outlasts the upgrade"),
    ("auth.capabilities", All, "the token has the capabilities that the run needs"),
    ("auth.idle-entry", All, "the token can commit a no-op Raft entry"),
    ("cluster.exists", All, "the cluster exists and is not being deleted"),
    ("cluster.initialized", Operator, "the cluster is initialized"),
    ("cluster.profile-set", Operator, "spec.profile is set"),
    ("cluster.strategy", Operator, "spec.upgrade.strategy matches the requested upgrade"),
    ("cluster.operation-lock", Operator, "no other operation holds the operation lock"),
    ("cluster.lease", All, "no other baoctl process holds the Lease"),
    ("cluster.unfinished-upgrade", Operator, "no other upgrade is unfinished"),
    ("cluster.break-glass", Operator, "the operator is not in break-glass mode"),
    ("cluster.paused-by", All, "no other user requested a pause, or you passed --end-pause"),
    ("cluster.not-paused-by-other", Operator, "spec.paused was not set outside baoctl"),
    ("cluster.restore", Operator, "the cluster is not locked by a restore and was not created by one"),
    ("cluster.claim", Operator, "the cluster is not managed by a claim"),
    ("cluster.policies", Operator, "the operator's OpenBao policies are reconciled"),
    ("cluster.gitops-owner", Operator, "no GitOps tool owns spec.version"),
    ("cluster.migration", Operator, "the cluster is not migrating between API groups"),
    ("operator.template", Operator, "the operator starts no rollout of its own after the run"),
    ("image.verification", Operator, "the image is verified, if the cluster requires that"),
    ("image.pinned", Operator, "the image has a digest, if the cluster verifies images"),
    ("version.semver", All, "the current and target versions are valid"),
    ("version.image-tag", All, "the image tag matches the target version"),
    ("version.no-downgrade", All, "the target version is not older than the current version"),
    ("version.known-bad-pair", All, "the upgrade between these versions is not known to fail"),
    ("version.one-way-pair", All, "the upgrade is reversible, or you accepted that it is not"),
    ("version.removed-seal", All, "the target version supports the cluster's seal"),
    ("version.removed-storage", All, "the target version supports the cluster's storage type"),
    ("version.removed-plugins", All, "no auth method or secrets engine depends on a removed built-in plugin"),
    ("version.vulnerable", All, "the target version has no known vulnerability that a later release fixes"),
    ("version.skipped-minor", All, "no minor version is skipped"),
    ("version.major", All, "the major version does not change"),
    ("workload.statefulset", All, "the StatefulSet's settings support a safe upgrade"),
    ("workload.replicas-ready", All, "all pods are Ready"),
    ("workload.revisions-clean", Operator, "all pods run the current revision of the template"),
    ("workload.disruption-budget", All, "the PodDisruptionBudget allows one pod to be evicted"),
    ("workload.termination-grace", All, "the termination grace period is long enough for a leader to exit"),
    ("workload.node-drain", All, "no pod is being evicted, and every node is Ready and not cordoned"),
    ("workload.volumes", All, "every server's volume exists and survives the deletion of its pod"),
    ("workload.downtime", All, "the cluster stays available, or you accepted downtime"),
    ("workload.storage", All, "the Raft data is on a persistent volume, at the same path in the new pods"),
    ("config.changes", All, "the new pods get the same settings as the running ones"),
    ("config.seal", All, "the seal type stays the same"),
    ("service.selectors", All, "the Services that reach the leader can select the new pods"),
    ("service.not-ready-addresses", All, "no Service sends clients to sealed pods"),
    ("bao.unsealed", All, "every server responds and is unsealed"),
    ("bao.auto-unseal", All, "a restarted server unseals automatically"),
    ("bao.tls", All, "the servers' certificates are trusted and not about to expire"),
    ("bao.versions-uniform", All, "all servers run the same version"),
    ("bao.one-cluster-id", All, "all servers belong to the same cluster"),
    ("bao.standby-reads", All, "standbys serve reads, which shows that they can become leader"),
    ("bao.standby-forwards", All, "a write through each standby reaches the leader"),
    ("raft.one-leader", All, "exactly one server is the leader, and the others agree"),
    ("raft.voters-are-pods", All, "every pod is a voter"),
    ("raft.no-strangers", All, "every Raft voter has a matching pod"),
    ("raft.quorum-margin", All, "the cluster keeps quorum without one voter"),
    ("raft.in-sync", All, "every server has caught up with the leader"),
    ("raft.addresses", All, "each server advertises an address of its own pod"),
    ("raft.node-id", All, "each new pod gets the node ID that Raft lists"),
    ("raft.autopilot", All, "autopilot reports that the cluster is healthy"),
    ("raft.non-voter-list", All, "no voter is on autopilot's list of permanent non-voters"),
    ("raft.snapshot-in-progress", All, "no operator backup is running, which would delay step-downs"),
    ("backup.snapshot", All, "a snapshot will be taken if one is required"),
    ("backup.recent", Operator, "the operator's last backup is recent"),
    ("backup.space", All, "there is enough disk space for the snapshot"),
];

/// Every check's id with one line of what it asks, in the order of the report.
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
