//! Links each check that could not be evaluated to the check that reports the cause.

use super::{Preflight, Problems, nodes};
use crate::{
    decide::facts::leadership,
    model::{
        assessment::ProblemId,
        check_id,
        finding::{Finding, Verdict},
        survey::Login,
    },
};

/// Checks that do not need the cluster's resource.
const INDEPENDENT: &[&str] = &[
    check_id::KUBE_REACHABLE,
    check_id::CLUSTER_LEASE,
    check_id::SERVICE_SELECTORS,
    check_id::SERVICE_NOT_READY_ADDRESSES,
    check_id::BACKUP_SPACE,
];

/// Checks that need the voters' StatefulSet, in addition to `check_id::OF_SERVERS`.
const NEED_VOTERS: &[&str] = &[
    check_id::WORKLOAD_REPLICAS_READY,
    check_id::WORKLOAD_REVISIONS_CLEAN,
    check_id::WORKLOAD_TERMINATION_GRACE,
    check_id::WORKLOAD_DOWNTIME,
    check_id::WORKLOAD_NODE_DRAIN,
    check_id::WORKLOAD_VOLUMES,
    check_id::WORKLOAD_STORAGE,
    check_id::VERSION_REMOVED_SEAL,
    check_id::VERSION_REMOVED_STORAGE,
    check_id::CONFIG_CHANGES,
    check_id::CONFIG_SEAL,
    check_id::RAFT_ONE_LEADER,
    check_id::RAFT_QUORUM_MARGIN,
    check_id::RAFT_NODE_ID,
    check_id::CHART_STRATEGY,
    check_id::CHART_OWNER,
    check_id::CHART_BEHIND,
    check_id::COLOURS_BLUE,
];

/// Checks that need a response from every server.
const NEED_SERVERS: &[&str] = &[
    check_id::BAO_UNSEALED,
    check_id::BAO_TLS,
    check_id::BAO_VERSIONS_UNIFORM,
    check_id::BAO_ONE_CLUSTER_ID,
    check_id::RAFT_ONE_LEADER,
    check_id::RAFT_QUORUM_MARGIN,
];

/// Checks that need a leader, in addition to those that need a login.
const NEED_LEADER: &[&str] = &[
    check_id::BAO_TLS,
    check_id::RAFT_ADDRESSES,
    check_id::RAFT_IN_SYNC,
    check_id::COLOURS_CERTIFICATE,
];

/// Checks that need a login, in addition to `check_id::OF_TOKEN`.
const NEED_LOGIN: &[&str] = &[
    check_id::BAO_STANDBY_FORWARDS,
    check_id::RAFT_VOTERS_ARE_PODS,
    check_id::RAFT_NO_STRANGERS,
    check_id::RAFT_AUTOPILOT,
    check_id::RAFT_NON_VOTER_LIST,
];

/// Sets `blocked_by` on each check that could not be evaluated. Call this before waivers change any
/// verdict. The most fundamental cause comes first, and a finding keeps the first cause that
/// applies to it.
pub(super) fn link(preflight: &Preflight<'_>, problems: &Problems, findings: &mut [Finding]) {
    if problems.has(ProblemId::SeveralClusters) {
        link_to_several_clusters(findings);
    }
    let survey = preflight.survey;
    let observed = &survey.observed;
    let servers = unreachable_servers(preflight, findings);
    let mut block = |cause: &str, needs_it: &dyn Fn(&str) -> bool| {
        link_to(preflight, findings, cause, needs_it);
    };
    if observed.cluster.unknown().is_some() {
        if survey.server_version.unknown().is_some() {
            block(check_id::KUBE_REACHABLE, &|id: &str| {
                id != check_id::BACKUP_SPACE
            });
        }
        block(check_id::CLUSTER_EXISTS, &|id: &str| {
            !INDEPENDENT.contains(&id)
        });
    }
    if observed.voters.unknown().is_some() {
        block(check_id::WORKLOAD_STATEFULSET, &|id: &str| {
            NEED_VOTERS.contains(&id) || check_id::OF_SERVERS.contains(&id)
        });
    }
    if let Some(cause) = servers {
        block(cause, &|id: &str| NEED_SERVERS.contains(&id));
    }
    if leadership::leader(observed).is_err() {
        // Without Raft, that check is skipped.
        let cause = super::without_raft::storage(preflight)
            .map_or(check_id::RAFT_ONE_LEADER, |_| check_id::BAO_UNSEALED);
        block(cause, &needs_leader);
    }
    if survey.login.unknown().is_some() {
        block(check_id::AUTH_LOGIN, &needs_login);
    }
    if survey.login.known().is_some_and(Login::is_root) {
        block(check_id::AUTH_NOT_ROOT, &needs_login);
    }
    // These two checks need a response from the standbys, even if the leader and the login work.
    if let Some(cause) = servers.filter(|_| survey.idle_entry.known().is_some()) {
        block(cause, &|id: &str| id == check_id::BAO_STANDBY_FORWARDS);
    }
    if let Some(cause) = servers {
        block(cause, &|id: &str| id == check_id::RAFT_IN_SYNC);
    }
}

/// Links the failed Raft and token checks to the differing cluster IDs, and withholds their remedies.
/// Those assume one cluster, and could destroy the only copy of the data.
fn link_to_several_clusters(findings: &mut [Finding]) {
    for finding in findings.iter_mut().filter(|it| it.verdict.stops()) {
        let id = finding.id.as_str();
        if check_id::OF_RAFT.contains(&id) || check_id::OF_TOKEN.contains(&id) {
            (finding.remedy, finding.next_steps) = (None, Vec::new());
            finding.blocked_by = Some(check_id::BAO_ONE_CLUSTER_ID.to_owned());
        }
    }
}

/// The check that reports why servers were not reached, if any were not.
fn unreachable_servers(preflight: &Preflight<'_>, findings: &[Finding]) -> Option<&'static str> {
    if preflight.survey.no_trust.is_some() {
        return Some(check_id::BAO_TLS);
    }
    nodes::silent(preflight)?;
    let rejects_certificate =
        |it: &Finding| it.id == check_id::BAO_TLS && it.verdict == Verdict::Fail;
    if findings.iter().any(rejects_certificate) {
        return Some(check_id::BAO_TLS);
    }
    // `bao.unsealed` normally reports the unreachable servers. If another server is sealed, it
    // reports only the sealed one, so use `bao.tls` as the cause instead.
    let reports_it =
        |it: &Finding| it.id == check_id::BAO_UNSEALED && it.verdict == Verdict::Unknown;
    Some(if findings.iter().any(reports_it) {
        check_id::BAO_UNSEALED
    } else {
        check_id::BAO_TLS
    })
}

pub(super) fn needs_every_server(id: &str) -> bool {
    NEED_SERVERS.contains(&id)
        || [check_id::BAO_STANDBY_FORWARDS, check_id::RAFT_IN_SYNC].contains(&id)
}

pub(super) fn needs_leader(id: &str) -> bool {
    NEED_LEADER.contains(&id) || needs_login(id)
}

fn needs_login(id: &str) -> bool {
    NEED_LOGIN.contains(&id) || check_id::OF_TOKEN.contains(&id)
}

/// Sets `blocked_by` on the unevaluated findings that depend on the failed check `cause`. If
/// `cause` is itself blocked, they link to the check that blocks it.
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
    // Never mark a finding as blocked if it is itself a cause, so that links do not form chains.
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

/// Whether a check could not be evaluated. For `raft.autopilot`, which never stops an upgrade, that
/// shows as a warning instead of `Unknown`.
fn is_unevaluated(preflight: &Preflight<'_>, finding: &Finding) -> bool {
    finding.verdict == Verdict::Unknown
        || (finding.id == check_id::RAFT_AUTOPILOT
            && finding.verdict == Verdict::Warn
            && preflight.survey.autopilot.unknown().is_some())
}
