//! The one rule for a read that got no response. It is neither a pass nor a fault of the cluster, so the command
//! repeats its checks, and then exits with the code that a pipeline retries.

use super::{Preflight, doubt};
use crate::model::{
    check::{
        CheckId,
        finding::{Finding, Verdict},
    },
    config::server_config::Gap,
    explanation::Explanation,
    fact::Fact,
    survey::{DryRun, Survey},
};

/// The unanswered reads that their checks would do without, as they do if the user lacks the permission.
fn optional_reads(survey: &Survey) -> impl Iterator<Item = (CheckId, &Explanation)> {
    let reviewer_tokens = survey.reviewer_tokens.as_ref().and_then(Fact::unanswered);
    let reads = [
        (CheckId::ConfigAudit, survey.audit_table.unanswered()),
        (CheckId::BaoReviewerToken, reviewer_tokens),
        (
            CheckId::ServiceSelectors,
            survey.evidence.services.unanswered(),
        ),
        (CheckId::WorkloadNodeDrain, survey.kube_nodes.unanswered()),
        (
            CheckId::WorkloadReplacement,
            survey.failed_probe.unanswered(),
        ),
        (CheckId::WorkloadVolumes, survey.claims.unanswered()),
    ];
    reads.into_iter().filter_map(|(id, why)| Some((id, why?)))
}

/// A server whose pod is not Ready has a reason not to respond.
fn has_unanswered_read(survey: &Survey) -> bool {
    let observed = &survey.observed;
    let pods = observed.workloads().flat_map(|set| &set.pods);
    let servers = pods
        .filter(|it| it.ready)
        .filter_map(|it| observed.node(&it.pod.name));
    let dry_runs = survey.dry_runs.iter().map(|it| match &it.1 {
        DryRun::Untried { why } => Some(why),
        _ => None,
    });
    let reads = [
        observed.cluster.unanswered(),
        observed.voters.unanswered(),
        observed.read_replicas.unanswered(),
        observed.colour_parts.unanswered(),
        observed.hook.unanswered(),
        observed.membership.unanswered(),
        observed.disruptions_allowed.unanswered(),
        observed.active_jobs.unanswered(),
        survey.server_version.unanswered(),
        survey.config.unanswered(),
        survey.evidence.configuration.unanswered(),
        survey.evidence.namespaces.gap.as_ref(),
        survey.backends.as_ref().and_then(Fact::unanswered),
        survey.login.unanswered(),
        survey.has_key_backup.unanswered(),
        survey.idle_entry.unanswered(),
        survey.autopilot.unanswered(),
        survey.lease_holder.unanswered(),
        survey.room.unanswered(),
        survey.certificate.unanswered(),
        survey.replacements.as_ref().and_then(Fact::unanswered),
    ];
    let mut reads = (reads.into_iter().chain(dry_runs))
        .chain(servers.flat_map(|it| [it.health.unanswered(), it.leader.unanswered()]))
        .chain(survey.permissions.iter().map(|it| it.1.unanswered()))
        .chain(survey.forwards.iter().map(|it| it.1.unanswered()));
    let mut configs = survey
        .servers()
        .iter()
        .flat_map(|it| it.running.iter().chain([&it.next]));
    reads.any(|it| it.is_some_and(Explanation::is_unanswered))
        || optional_reads(survey).next().is_some()
        || configs.any(|it| matches!(it.gap, Some(Gap::RequestFailed(_))))
}

pub(super) fn mark(preflight: &Preflight<'_>, findings: &mut [Finding]) {
    let survey = preflight.survey;
    if !has_unanswered_read(survey) {
        return;
    }
    for finding in findings {
        if let Some((id, why)) = optional_reads(survey).find(|it| it.0 == finding.id)
            && !finding.verdict.stops()
            && !doubt::is_recovery(preflight)
        {
            *finding = Finding::unknown(id, format!("this check could not be completed: {why}"));
        }
        finding.is_unanswered = finding.verdict == Verdict::Unknown;
    }
}
