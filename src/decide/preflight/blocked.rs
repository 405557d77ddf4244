//! Links each check that could not be evaluated to the check that reports the cause.

use super::{Preflight, nodes};
use crate::{
    decide::facts::leadership,
    model::{
        finding::{Finding, Verdict},
        survey::Login,
    },
};

// Each entry of these lists is a check id or the start of one.

/// Checks that do not need the cluster's resource.
const INDEPENDENT: &[&str] = &[
    "kube.reachable",
    "cluster.lease",
    "service.",
    "backup.space",
];

/// Checks that need the voters' StatefulSet, in addition to those that need a leader.
const NEED_VOTERS: &[&str] = &[
    "workload.replicas-ready",
    "workload.revisions-clean",
    "workload.termination-grace",
    "workload.downtime",
    "workload.node-drain",
    "workload.volumes",
    "workload.storage",
    "version.removed-seal",
    "version.removed-storage",
    "config.",
    "bao.",
    "raft.one-leader",
    "raft.quorum-margin",
    "raft.node-id",
    "chart.",
    "colours.blue",
];

/// Checks that need a response from every server.
const NEED_SERVERS: &[&str] = &[
    "bao.unsealed",
    "bao.tls",
    "bao.versions-uniform",
    "bao.one-cluster-id",
    "raft.one-leader",
    "raft.quorum-margin",
];

/// Checks that need a leader, in addition to those that need a login.
const NEED_LEADER: &[&str] = &[
    "bao.tls",
    "raft.addresses",
    "raft.in-sync",
    "colours.certificate",
];

/// Checks that need a login.
const NEED_LOGIN: &[&str] = &[
    "auth.",
    "bao.standby-forwards",
    "raft.voters-are-pods",
    "raft.no-strangers",
    "raft.autopilot",
    "raft.non-voter-list",
];

/// Sets `blocked_by`, before waivers change any verdict. The most fundamental cause comes
/// first, and a finding keeps the first cause that applies to it.
pub(super) fn link(preflight: &Preflight<'_>, findings: &mut [Finding]) {
    let survey = preflight.survey;
    let observed = &survey.observed;
    let servers = unreachable_servers(preflight, findings);
    let mut block = |cause: &str, needs_it: &dyn Fn(&str) -> bool| {
        link_to(preflight, findings, cause, needs_it);
    };
    if observed.cluster.unknown().is_some() {
        if survey.server_version.unknown().is_some() {
            block("kube.reachable", &|id: &str| id != "backup.space");
        }
        block("cluster.exists", &|id: &str| !is_in(INDEPENDENT, id));
    }
    if observed.voters.unknown().is_some() {
        block("workload.statefulset", &|id: &str| is_in(NEED_VOTERS, id));
    }
    if let Some(cause) = servers {
        block(cause, &|id: &str| is_in(NEED_SERVERS, id));
    }
    if leadership::leader(observed).is_err() {
        block("raft.one-leader", &|id: &str| {
            is_in(NEED_LEADER, id) || is_in(NEED_LOGIN, id)
        });
    }
    if survey.login.unknown().is_some() {
        block("auth.login", &|id: &str| is_in(NEED_LOGIN, id));
    }
    if survey.login.known().is_some_and(Login::is_root) {
        block("auth.not-root", &|id: &str| is_in(NEED_LOGIN, id));
    }
    // With a leader and a login, these two still need the standbys.
    if let Some(cause) = servers.filter(|_| survey.idle_entry.known().is_some()) {
        block(cause, &|id: &str| id == "bao.standby-forwards");
    }
    if let Some(cause) = servers {
        block(cause, &|id: &str| id == "raft.in-sync");
    }
}

/// The check that reports why servers were not reached, if any were not.
fn unreachable_servers(preflight: &Preflight<'_>, findings: &[Finding]) -> Option<&'static str> {
    if preflight.survey.no_trust.is_some() {
        return Some("bao.tls");
    }
    nodes::silent(preflight)?;
    // If a server is also sealed, `bao.unsealed` reports only that.
    let reports_it = |it: &Finding| it.id == "bao.unsealed" && it.verdict == Verdict::Unknown;
    Some(if findings.iter().any(reports_it) {
        "bao.unsealed"
    } else {
        "bao.tls"
    })
}

fn is_in(list: &[&str], id: &str) -> bool {
    list.iter().any(|start| id.starts_with(*start))
}

/// Links the unevaluated findings that need `cause` to it, or to whatever blocks `cause`.
fn link_to(
    preflight: &Preflight<'_>,
    findings: &mut [Finding],
    cause: &str,
    needs_it: &dyn Fn(&str) -> bool,
) {
    let failed = |it: &&Finding| it.id == cause && it.verdict.stops();
    let Some(found) = findings.iter().find(failed) else {
        return;
    };
    let root = found.blocked_by.as_ref().unwrap_or(&found.id).clone();
    // A cause is never blocked itself, so there are no chains.
    let linked = findings.iter().filter_map(|it| it.blocked_by.clone());
    let causes: Vec<String> = linked.chain([root.clone()]).collect();
    for finding in findings {
        if finding.blocked_by.is_none()
            && is_unevaluated(preflight, finding)
            && needs_it(&finding.id)
            && !causes.contains(&finding.id)
        {
            finding.blocked_by = Some(root.clone());
        }
    }
}

/// `raft.autopilot` never stops an upgrade, so it only warns if it cannot be evaluated.
fn is_unevaluated(preflight: &Preflight<'_>, finding: &Finding) -> bool {
    finding.verdict == Verdict::Unknown
        || (finding.id == "raft.autopilot"
            && finding.verdict == Verdict::Warn
            && preflight.survey.autopilot.unknown().is_some())
}
