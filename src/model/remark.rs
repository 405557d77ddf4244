//! The findings that need no action, and that tell the user nothing new. Human output shortens them.
//!
//! A recording stores only a finding's ID, verdict and message, so the checks build their messages
//! from the phrases here.

use std::sync::LazyLock;

use regex::{Captures, Regex};

use super::{
    check::CheckId,
    finding::{Finding, Verdict},
};

pub(crate) const ACCEPTED: &str = "you accepted";
pub(crate) const DELETES_PODS: &str = "with --allow-downtime, baoctl deletes each pod instead";
pub(crate) const STAYS_SEALED: &str = "each new pod stays sealed until you unseal it";
pub(crate) const NO_TLS: &str = "the servers do not use TLS";
pub(crate) const NO_OPERATOR: &str = "this cluster is not managed by the operator";
pub(crate) const GUIDE_WAITS: &str = "a guided upgrade waits for new Helm values";
pub(crate) const MOUNTS_UNREAD: &str = "the mounts were not read";
pub(crate) const MOUNTS_BY_LOG: &str =
    "some mounts could not be requested from the new servers, so only their logs were checked";
pub(crate) const SAME_VERSION: &str = "the version does not change";
pub(crate) const SAME_PLACEMENT: &str = "their requests and node rules stay the same";
pub(crate) const RUN_WAITS: &str = "; the run waits until this is resolved";
pub(crate) const NO_BUDGET: &str = "the cluster's pods have no PodDisruptionBudget";
/// The start of the answer of `preflight -f`.
pub(crate) const RESTARTS: &str = "the upgrade restarts";
pub(crate) const DATA_DATE: &str = "version data as of";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Remark {
    /// A risk that the user has accepted with a flag.
    Accepted(&'static str),
    /// Something that the run allows for, or that the user has already been told.
    Minor,
    OtherPlatform,
}

/// Returns `None` if the finding must be shown in full. `all` has the findings of the same report.
pub(crate) fn of(finding: &Finding, all: &[Finding]) -> Option<Remark> {
    let says = |phrase| finding.message.contains(phrase);
    let has_sent_token =
        || (all.iter()).any(|it| it.id == CheckId::AuthLogin && it.verdict == Verdict::Pass);
    // A pod that is down has its own warning.
    let follows_from_pod = || {
        finding.next_steps.is_empty()
            && all
                .iter()
                .any(|it| it.id == CheckId::WorkloadReplicasReady && it.verdict == Verdict::Warn)
    };
    let is_minor = match finding.id {
        CheckId::VersionVulnerable | CheckId::VersionImageTag | CheckId::ChartBehind => {
            all.iter().any(|it| it.message == SAME_VERSION)
        }
        CheckId::WorkloadReplacement => says(SAME_PLACEMENT),
        CheckId::WorkloadDisruptionBudget => says(NO_BUDGET) || follows_from_pod(),
        CheckId::ConfigChanges => finding.next_steps.is_empty() && answer(all).next().is_some(),
        _ => says(RUN_WAITS) && follows_from_pod(),
    };
    if is_minor && finding.verdict == Verdict::Warn {
        return Some(Remark::Minor);
    }
    let risk = match (finding.verdict, finding.id) {
        (Verdict::Skipped, _) if says(NO_OPERATOR) => return Some(Remark::OtherPlatform),
        (Verdict::Warn, CheckId::WorkloadTerminationGrace | CheckId::ServiceNotReadyAddresses) => {
            return Some(Remark::Minor);
        }
        (Verdict::Warn, CheckId::ClusterPausedBy) if says(GUIDE_WAITS) => {
            return Some(Remark::Minor);
        }
        (Verdict::Warn, CheckId::VersionOneWayPair) if says(ACCEPTED) => "irreversible upgrade",
        (Verdict::Warn, CheckId::WorkloadDowntime) if says(ACCEPTED) => "downtime",
        (Verdict::Warn, CheckId::WorkloadDisruptionBudget) if says(DELETES_PODS) => "downtime",
        (Verdict::Warn, CheckId::BaoAutoUnseal) if says(STAYS_SEALED) => "manual unsealing",
        (Verdict::Warn, CheckId::BaoTls) if says(NO_TLS) && has_sent_token() => "plain HTTP",
        (Verdict::Ignored, CheckId::BackupSnapshot) => "no snapshot",
        _ => return None,
    };
    Some(Remark::Accepted(risk))
}

/// The sentences that say what a proposed change does. There are none if no flag lets it pass.
pub(crate) fn answer(all: &[Finding]) -> impl Iterator<Item = &str> {
    let may_run = all
        .iter()
        .all(|it| !it.verdict.stops() || !it.missing_flags.is_empty());
    let found = all.iter().filter(move |it| {
        may_run && it.id == CheckId::ChartBehind && it.message.starts_with(RESTARTS)
    });
    found.flat_map(|it| it.message.split("; "))
}

/// Splits a message into its text and the date of the version data that it is based on.
pub(crate) fn split_date(message: &str) -> Option<(&str, &str)> {
    let at = message.find(&format!(" ({DATA_DATE} "))?;
    Some((&message[..at], message[at + 2..].strip_suffix(')')?))
}

/// Counts the advisories that a message names.
pub(crate) fn without_advisory_ids(message: &str) -> String {
    static IDS: LazyLock<Option<Regex>> = LazyLock::new(|| {
        Regex::new(r"( \()?(?:GHSA|CVE)-[0-9a-z-]+(?:, (?:GHSA|CVE)-[0-9a-z-]+)*\)?").ok()
    });
    let count = |found: &Captures<'_>| match (found.get(1), found[0].split(", ").count()) {
        (Some(_), _) => String::new(),
        (None, 1) => "1 advisory".to_owned(),
        (None, all) => format!("{all} advisories"),
    };
    IDS.as_ref().map_or_else(
        || message.to_owned(),
        |it| it.replace_all(message, count).into_owned(),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn advisories_are_counted_and_their_impact_is_kept() {
        let message = "lacks fixes for GHSA-a1-b, CVE-2026-1, including code execution \
                       (GHSA-a1-b) (as of May)";
        assert_eq!(
            without_advisory_ids(message),
            "lacks fixes for 2 advisories, including code execution (as of May)"
        );
    }
}
