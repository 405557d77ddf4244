//! Links each check that could not be evaluated to the check that reports the cause.

use super::{Preflight, Problems, nodes};
use crate::{
    decide::facts::leadership,
    model::{
        assessment::ProblemId,
        check::{
            CheckId, Need,
            finding::{Finding, Verdict},
        },
        survey::Login,
    },
};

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
    let mut block = |cause: CheckId, needs_it: &dyn Fn(CheckId) -> bool| {
        link_to(preflight, findings, cause, needs_it);
    };
    if observed.cluster.unknown().is_some() {
        if survey.server_version.unknown().is_some() {
            block(CheckId::KubeReachable, &|id| id != CheckId::BackupSpace);
        }
        block(CheckId::ClusterExists, &|id| id.rules().needs_resource);
    }
    if observed.voters.unknown().is_some() {
        block(CheckId::WorkloadStatefulset, &|id| id.needs(Need::Voters));
    }
    if let Some(cause) = servers {
        block(cause, &|id| id.needs(Need::EveryServer));
    }
    if leadership::leader(observed).is_err() {
        // Without Raft, that check is skipped.
        let cause = super::without_raft::storage(preflight)
            .map_or(CheckId::RaftOneLeader, |_| CheckId::BaoUnsealed);
        block(cause, &CheckId::needs_leader);
    }
    if survey.login.unknown().is_some() {
        block(CheckId::AuthLogin, &|id| id.needs(Need::Login));
    }
    if survey.login.known().is_some_and(Login::is_root) {
        block(CheckId::AuthNotRoot, &|id| id.needs(Need::Login));
    }
    // These two checks need a response from the standbys, even if the leader and the login work.
    if let Some(cause) = servers
        && survey.idle_entry.known().is_some()
    {
        block(cause, &|id| id == CheckId::BaoStandbyForwards);
    }
    if let Some(cause) = servers {
        block(cause, &|id| id == CheckId::RaftInSync);
    }
}

/// Links the failed Raft and token checks to the differing cluster IDs, and withholds their remedies.
/// Those assume one cluster, and could destroy the only copy of the data.
fn link_to_several_clusters(findings: &mut [Finding]) {
    for finding in findings.iter_mut().filter(|it| it.verdict.stops()) {
        let id = finding.id;
        if id.is_of_raft() || id.is_of_token() {
            (finding.remedy, finding.next_steps) = (None, Vec::new());
            finding.blocked_by = Some(CheckId::BaoOneClusterId);
        }
    }
}

/// The check that reports why servers were not reached, if any were not.
fn unreachable_servers(preflight: &Preflight<'_>, findings: &[Finding]) -> Option<CheckId> {
    if preflight.survey.no_trust.is_some() {
        return Some(CheckId::BaoTls);
    }
    nodes::silent(preflight)?;
    let rejects_certificate =
        |it: &Finding| it.id == CheckId::BaoTls && it.verdict == Verdict::Fail;
    if findings.iter().any(rejects_certificate) {
        return Some(CheckId::BaoTls);
    }
    // `bao.unsealed` normally reports the unreachable servers. If another server is sealed, it
    // reports only the sealed one, so use `bao.tls` as the cause instead.
    let reports_it = |it: &Finding| it.id == CheckId::BaoUnsealed && it.verdict == Verdict::Unknown;
    Some(if findings.iter().any(reports_it) {
        CheckId::BaoUnsealed
    } else {
        CheckId::BaoTls
    })
}

/// Sets `blocked_by` on the unevaluated findings that depend on the failed check `cause`. If
/// `cause` is itself blocked, they link to the check that blocks it.
fn link_to(
    preflight: &Preflight<'_>,
    findings: &mut [Finding],
    cause: CheckId,
    needs_it: &dyn Fn(CheckId) -> bool,
) {
    let failed = |it: &&Finding| it.id == cause && it.verdict.stops();
    let Some(found) = findings.iter().find(failed) else {
        return;
    };
    let root = found.blocked_by.unwrap_or(found.id);
    // Never mark a finding as blocked if it is itself a cause, so that links do not form chains.
    let linked = findings.iter().filter_map(|it| it.blocked_by);
    let causes: Vec<CheckId> = linked.chain([root]).collect();
    for finding in findings {
        if finding.blocked_by.is_none()
            && is_unevaluated(preflight, finding)
            && needs_it(finding.id)
            && !causes.contains(&finding.id)
        {
            finding.blocked_by = Some(root);
        }
    }
}

/// Whether a check could not be evaluated. For `raft.autopilot`, which never stops an upgrade, that
/// shows as a warning instead of `Unknown`.
fn is_unevaluated(preflight: &Preflight<'_>, finding: &Finding) -> bool {
    finding.verdict == Verdict::Unknown
        || (finding.id == CheckId::RaftAutopilot
            && finding.verdict == Verdict::Warn
            && preflight.survey.autopilot.unknown().is_some())
}
