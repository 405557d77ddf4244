//! The findings that need no action, and that tell the user nothing new. Human output shortens them.

use serde::{Deserialize, Serialize};

use std::sync::LazyLock;

use regex::{Captures, Regex};

use crate::model::check::{
    CheckId,
    finding::{Finding, Verdict},
};

pub(crate) const MOUNTS_BY_LOG: &str =
    "some mounts could not be requested from the new servers, so only their logs were checked";
pub(crate) const DATA_DATE: &str = "version data as of";

/// What a check knows about its finding, besides the verdict.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub enum Remark {
    /// The user has accepted an irreversible upgrade.
    AcceptedOneWay,
    /// The user has accepted downtime.
    AcceptedDowntime,
    /// The user unseals each new pod.
    ManualUnseal,
    /// The upgrade's confirmation covers manual unsealing.
    UnsealToConfirm,
    /// The upgrade's confirmation covers an irreversible upgrade.
    OneWayToConfirm,
    /// The servers do not use TLS.
    PlainHttp,
    /// The run allows for the finding, or the user already knows it.
    Minor,
    /// The run waits until the finding is resolved.
    Awaited,
    /// The check applies only to the operator.
    OtherPlatform,
    /// The version does not change.
    SameVersion,
    /// The token may not read the mounts.
    MountsUnread,
    /// The message says what a proposed change would do.
    Answer,
}

/// How a report shortens a finding.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Brief {
    /// It names only the risk that the user has accepted with a flag.
    Accepted(&'static str),
    /// It names only the risk that the user accepts at the prompt.
    ToConfirm(&'static str),
    Counted,
    Omitted,
}

/// Returns `None` if the finding must be shown in full. `all` has the findings of the same report.
pub(crate) fn of(finding: &Finding, all: &[Finding]) -> Option<Brief> {
    let has_sent_token = all
        .iter()
        .any(|it| it.id == CheckId::AuthLogin && it.verdict == Verdict::Pass);
    let risk = match (finding.verdict, finding.remark) {
        (Verdict::Skipped, Some(Remark::OtherPlatform)) => return Some(Brief::Omitted),
        (Verdict::Warn, _) if is_minor(finding, all) => return Some(Brief::Counted),
        (Verdict::Warn, Some(Remark::OneWayToConfirm)) => {
            return Some(Brief::ToConfirm("irreversible upgrade"));
        }
        (Verdict::Warn, Some(Remark::UnsealToConfirm)) => {
            return Some(Brief::ToConfirm("manual unsealing"));
        }
        (Verdict::Warn, Some(Remark::AcceptedOneWay)) => "irreversible upgrade",
        (Verdict::Warn, Some(Remark::AcceptedDowntime)) => "downtime",
        (Verdict::Warn, Some(Remark::ManualUnseal)) => "manual unsealing",
        (Verdict::Warn, Some(Remark::PlainHttp)) if has_sent_token => "plain HTTP",
        (Verdict::Ignored, _) if finding.id == CheckId::BackupSnapshot => "no snapshot",
        _ => return None,
    };
    Some(Brief::Accepted(risk))
}

fn is_minor(warning: &Finding, all: &[Finding]) -> bool {
    // A pod that is down has its own warning.
    let follows_from_pod = warning.next_steps.is_empty()
        && all
            .iter()
            .any(|it| it.id == CheckId::WorkloadReplicasReady && it.verdict == Verdict::Warn);
    match warning.id {
        _ if warning.remark == Some(Remark::Minor) => true,
        CheckId::WorkloadTerminationGrace | CheckId::ServiceNotReadyAddresses => true,
        CheckId::VersionVulnerable | CheckId::VersionImageTag | CheckId::ChartBehind => {
            all.iter().any(|it| it.remark == Some(Remark::SameVersion))
        }
        CheckId::WorkloadReplacement => false,
        CheckId::WorkloadDisruptionBudget => follows_from_pod,
        CheckId::ConfigChanges => warning.next_steps.is_empty() && answer(all).next().is_some(),
        _ => warning.remark == Some(Remark::Awaited) && follows_from_pod,
    }
}

/// The sentences that say what a proposed change does. There are none if no flag lets it pass.
pub(crate) fn answer(all: &[Finding]) -> impl Iterator<Item = &str> {
    let may_run = all
        .iter()
        .all(|it| !it.verdict.stops() || !it.missing_flags.is_empty());
    let found = all
        .iter()
        .filter(move |it| may_run && it.remark == Some(Remark::Answer));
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
