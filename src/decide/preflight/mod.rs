//! The checks before the first change. All run; none stops another; what could
//! not be evaluated counts as failed.

mod access;
mod autopilot;
mod backup;
mod blocked;
pub mod chart;
mod cluster;
pub mod colours;
pub(super) mod config;
mod disruption_budget;
mod no_token;
mod node_id;
mod nodes;
mod ownership_marks;
mod per_pod;
mod plugins;
mod raft;
mod room;
mod seal;
pub(super) mod services;
mod storage;
mod version;
mod workload;

use crate::{
    decide::one_way_door,
    model::{
        command::Command,
        fact::Fact,
        finding::{Finding, Verdict},
        intent::Intent,
        next_step::NextStep,
        record::RunRecord,
        survey::Survey,
        waiver::Waiver,
    },
};

/// What the checks judge.
#[derive(Debug, Clone, Copy)]
pub struct Preflight<'a> {
    /// What the user asked for.
    pub intent: &'a Intent,
    /// The run as it would be recorded; for an unfinished one, as it is.
    pub run: &'a RunRecord,
    /// The run was found unfinished on the resource.
    pub resuming: bool,
    /// What was seen.
    pub survey: &'a Survey,
    /// The identity for locked writes is in use.
    pub as_operator: bool,
    /// The maintenance annotation goes into locked writes.
    pub maintenance: bool,
    /// Who wants to run it.
    pub invoker: Invoker<'a>,
}

/// Who runs a command.
#[derive(Debug, Clone, Copy)]
pub struct Invoker<'a> {
    /// As the API server knows them.
    pub user: &'a str,
    /// They are asked before anything is changed.
    pub asked: bool,
}

/// Evaluates every check.
#[must_use]
pub fn check(preflight: &Preflight<'_>) -> Vec<Finding> {
    let mut findings = Vec::new();
    access::check(preflight, &mut findings);
    cluster::check(preflight, &mut findings);
    ownership_marks::check(preflight, &mut findings);
    version::check(preflight, &mut findings);
    workload::check(preflight, &mut findings);
    findings.push(storage::check(preflight));
    findings.push(config::differences(preflight));
    findings.push(seal::unchanged(preflight));
    services::check(preflight, &mut findings);
    colours::check(preflight, &mut findings);
    nodes::check(preflight, &mut findings);
    raft::check(preflight, &mut findings);
    findings.push(node_id::check(preflight));
    autopilot::check(preflight, &mut findings);
    backup::check(preflight, &mut findings);
    chart::check(preflight, &mut findings);
    no_token::check(preflight, &mut findings);
    blocked::link(preflight, &mut findings);
    for finding in &mut findings {
        if (preflight.resuming || preflight.intent.take_over) && is_waited_for(finding) {
            finding.verdict = Verdict::Warn;
            finding
                .message
                .push_str("; the run waits until this is resolved");
        }
        let waived = preflight
            .run
            .waivers
            .iter()
            .chain(&preflight.intent.waivers)
            .any(|waiver| *waiver == Waiver::IgnoreCheck(finding.id.clone()));
        if finding.verdict.stops() && waived && !version::is_not_waived_by_id(preflight, finding) {
            finding.verdict = Verdict::Ignored;
        }
    }
    findings
}

/// Whether a door that opens one way has still to be passed. Who leads beyond it
/// already is seen, where the record does not tell: after the operator's own
/// upgrade.
fn is_door_ahead(preflight: &Preflight<'_>) -> bool {
    one_way_door::is_ahead(preflight.run, &preflight.survey.observed)
}

/// Whether nothing stops the upgrade but checks that could not be evaluated.
#[must_use]
pub fn only_unknown(findings: &[Finding]) -> bool {
    let stopping = || findings.iter().filter(|finding| finding.verdict.stops());
    stopping().next().is_some() && stopping().all(|finding| finding.verdict == Verdict::Unknown)
}

/// Whether an unfinished run waits for it anyway, before each of its steps: in
/// the middle of an upgrade a node may well be down, sealed or leaderless, and
/// refusing to go on would leave it so.
fn is_waited_for(finding: &Finding) -> bool {
    let waits = |ids: &[&str]| ids.contains(&finding.id.as_str());
    match finding.verdict {
        Verdict::Unknown => {
            finding.id.starts_with("bao.")
                || finding.id.starts_with("raft.")
                || finding.id.starts_with("auth.")
                || finding.id == "colours.certificate"
        }
        Verdict::Fail => waits(&[
            "raft.one-leader",
            "raft.in-sync",
            "raft.voters-are-pods",
            "bao.unsealed",
        ]),
        Verdict::Pass | Verdict::Warn | Verdict::Ignored | Verdict::Skipped => false,
    }
}

/// Every check's id with one line of what it asks, in the order of the report.
pub const CHECKS: &[(&str, &str)] = &[
    ("kube.reachable", "the Kubernetes API server responds"),
    (
        "kube.clock-skew",
        "the API server's clock matches the local clock",
    ),
    (
        "kube.permissions",
        "you have every Kubernetes permission that the run needs",
    ),
    (
        "kube.admission",
        "every planned write passes a server-side dry run",
    ),
    ("auth.login", "baoctl can log in to OpenBao"),
    ("auth.not-root", "the token is not a root token"),
    (
        "auth.capabilities",
        "the token has the capabilities that the run needs",
    ),
    ("auth.idle-entry", "the token can commit a no-op Raft entry"),
    (
        "cluster.exists",
        "the cluster exists and is not being deleted",
    ),
    ("cluster.initialized", "the cluster is initialized"),
    ("cluster.profile-set", "spec.profile is set"),
    (
        "cluster.strategy",
        "spec.upgrade.strategy matches the requested upgrade",
    ),
    (
        "cluster.operation-lock",
        "no other operation holds the operation lock",
    ),
    ("cluster.lease", "no other baoctl process holds the Lease"),
    (
        "cluster.unfinished-upgrade",
        "no other upgrade is unfinished",
    ),
    (
        "cluster.break-glass",
        "the operator is not in break-glass mode",
    ),
    (
        "cluster.paused-by",
        "no other user requested a pause, or you passed --end-pause",
    ),
    (
        "cluster.not-paused-by-other",
        "spec.paused was not set outside baoctl",
    ),
    (
        "cluster.restore",
        "the cluster is not locked by a restore and was not created by one",
    ),
    ("cluster.claim", "the cluster is not managed by a claim"),
    (
        "cluster.policies",
        "the operator's OpenBao policies are reconciled",
    ),
    ("cluster.gitops-owner", "no GitOps tool owns spec.version"),
    (
        "version.semver",
        "the current and target versions are valid",
    ),
    (
        "version.image-tag",
        "the image tag matches the target version",
    ),
    (
        "version.no-downgrade",
        "the target version is not older than the current version",
    ),
    (
        "version.known-bad-pair",
        "the upgrade between these versions is not known to fail",
    ),
    (
        "version.one-way-pair",
        "the upgrade is reversible, or you accepted that it is not",
    ),
    (
        "version.removed-seal",
        "the target version supports the cluster's seal",
    ),
    (
        "version.removed-storage",
        "the target version supports the cluster's storage type",
    ),
    (
        "version.removed-plugins",
        "no auth method or secrets engine depends on a removed built-in plugin",
    ),
    (
        "version.vulnerable",
        "the target version has no known vulnerability that a later release fixes",
    ),
    ("version.skipped-minor", "no minor version is skipped"),
    ("version.major", "the major version does not change"),
    (
        "workload.statefulset",
        "the StatefulSet's settings support a safe upgrade",
    ),
    ("workload.replicas-ready", "all pods are Ready"),
    (
        "workload.revisions-clean",
        "all pods run the current revision of the template",
    ),
    (
        "workload.disruption-budget",
        "the PodDisruptionBudget allows one pod to be evicted",
    ),
    (
        "workload.termination-grace",
        "the termination grace period is long enough for a leader to exit",
    ),
    (
        "workload.node-drain",
        "no pod is being evicted, and every node is Ready and not cordoned",
    ),
    (
        "workload.volumes",
        "every server's volume exists and survives the deletion of its pod",
    ),
    (
        "workload.downtime",
        "the cluster stays available, or you accepted downtime",
    ),
    (
        "workload.storage",
        "the Raft data is on a persistent volume, at the same path in the new pods",
    ),
    (
        "config.changes",
        "the new pods get the same settings as the running ones",
    ),
    ("config.seal", "the seal type stays the same"),
    (
        "service.selectors",
        "the Services that reach the leader can select the new pods",
    ),
    (
        "service.not-ready-addresses",
        "no Service sends clients to sealed pods",
    ),
    ("bao.unsealed", "every server responds and is unsealed"),
    (
        "bao.auto-unseal",
        "a restarted server unseals automatically",
    ),
    (
        "bao.tls",
        "the servers' certificates are trusted and not about to expire",
    ),
    ("bao.versions-uniform", "all servers run the same version"),
    (
        "bao.one-cluster-id",
        "all servers belong to the same cluster",
    ),
    (
        "bao.standby-reads",
        "standbys serve reads, which shows that they can become leader",
    ),
    (
        "bao.standby-forwards",
        "a write through each standby reaches the leader",
    ),
    (
        "raft.one-leader",
        "exactly one server is the leader, and the others agree",
    ),
    ("raft.voters-are-pods", "every pod is a voter"),
    ("raft.no-strangers", "every Raft voter has a matching pod"),
    (
        "raft.quorum-margin",
        "the cluster keeps quorum without one voter",
    ),
    ("raft.in-sync", "every server has caught up with the leader"),
    (
        "raft.addresses",
        "each server advertises an address of its own pod",
    ),
    (
        "raft.node-id",
        "each new pod gets the node ID that Raft lists",
    ),
    (
        "raft.autopilot",
        "autopilot reports that the cluster is healthy",
    ),
    (
        "raft.non-voter-list",
        "no voter is on autopilot's list of permanent non-voters",
    ),
    (
        "raft.snapshot-in-progress",
        "no operator backup is running, which would delay step-downs",
    ),
    (
        "backup.snapshot",
        "a snapshot will be taken if one is required",
    ),
    ("backup.recent", "the operator's last backup is recent"),
    (
        "backup.space",
        "there is enough disk space for the snapshot",
    ),
];

/// A finding that needs a login that cannot be made without writing: judged
/// again when the run has begun, before its first change.
fn deferred(preflight: &Preflight<'_>, id: &str) -> Option<Finding> {
    preflight.survey.login_deferred.then(|| {
        Finding::skipped(
            id,
            "the ServiceAccount for the login does not exist yet; this check runs again before \
             the first change",
        )
    })
}

/// The step that prints the Role for this kind of run.
fn print_role(preflight: &Preflight<'_>) -> NextStep {
    let run = preflight.run;
    let command = Command::baoctl("rbac", &preflight.intent.cluster)
        .optional("--for", run.blue_green.as_ref().map(|_| "bluegreen"))
        .args(run.template_image.is_some().then_some("--set-image"))
        .args(preflight.as_operator.then_some("--as-operator"));
    NextStep::run("To print a Role with the permissions to grant", command)
}

/// The step that prints the OpenBao policy for baoctl's token.
fn print_policy() -> NextStep {
    NextStep::run(
        "To print the OpenBao policy that the token needs",
        Command::new(Command::BAOCTL, "rbac --openbao-policy"),
    )
}

/// A fact as a finding: judged when known, unknown otherwise.
fn judge<T>(id: &str, what: &str, fact: &Fact<T>, judge: impl FnOnce(&T) -> Finding) -> Finding {
    match fact {
        Fact::Known(value) => judge(value),
        Fact::Unknown(why) => Finding::unknown(id, format!("{what} could not be read: {why}")),
    }
}

#[cfg(test)]
mod tests;
