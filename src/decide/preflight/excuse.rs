//! Applies the excuses and the waivers that the table gives a check.

use super::{Preflight, Subject, cure, doubt, occasion, scaling::Scaling, version, without_raft};
use crate::{
    decide::safety::irreversible,
    model::check::{
        CheckId, Excuse, Waivable,
        finding::{Finding, Verdict},
        remark::Remark,
    },
};

/// Gives a finding its final verdict.
pub(super) fn apply(
    preflight: &Preflight<'_>,
    scaling: Option<&Scaling<'_>>,
    mut finding: Finding,
) -> Finding {
    if is_awaited(preflight, &finding) {
        finding.verdict = Verdict::Warn;
        finding.remark = Some(Remark::Awaited);
        finding
            .message
            .push_str("; the run waits until this is resolved");
    } else if finding.verdict.stops() && is_waived(preflight, &finding) {
        finding.verdict = Verdict::Ignored;
    }
    let finding = occasion::conclude(preflight, finding);
    if finding.verdict.stops()
        && let Some(why) = scaling.and_then(|it| it.exemption(finding.id))
    {
        return Finding::skipped(finding.id, why);
    }
    if preflight.run.is_cure() {
        return cure::conclude(preflight, finding);
    }
    finding
}

fn is_awaited(preflight: &Preflight<'_>, finding: &Finding) -> bool {
    let excuse = match finding.verdict {
        Verdict::Unknown => Excuse::WaitIfUnknown,
        Verdict::Fail => Excuse::WaitIfFailed,
        Verdict::Pass | Verdict::Warn | Verdict::Ignored | Verdict::Skipped => return false,
    };
    // If only the new version can lead, the run itself brings the leader back.
    let ends_outage = preflight.run.kind().replaces_pods()
        && irreversible::needs_new_leader(preflight.run, &preflight.survey.observed);
    // A run repeats its checks once a server leads, but `preflight` would pass a change that it has not checked.
    let hides_change = finding.id == CheckId::RaftOneLeader
        && preflight.run.lacks_checks
        && !matches!(preflight.intent.subject, Subject::Run)
        && !doubt::is_recovery(preflight);
    finding.id.is_excused_by(excuse)
        && !hides_change
        && (preflight.resuming || preflight.intent.take_over || ends_outage)
}

fn is_waived(preflight: &Preflight<'_>, finding: &Finding) -> bool {
    let is_accepted = finding.is_doubt && preflight.run.accepts_doubt(finding.id);
    if !is_accepted && !preflight.run.waives(&finding.waiver()) {
        return false;
    }
    let run = preflight.run;
    let observed = &preflight.survey.observed;
    let versions = &preflight.intent.versions;
    match finding.id.rules().waivable {
        Waivable::ById => true,
        Waivable::Never => false,
        Waivable::UnlessIrreversible => {
            !irreversible::needs_consent(versions, run, observed)
                && version::added_irreversible_step(preflight, versions).is_none()
        }
        Waivable::UnlessNewerHasLed => {
            irreversible::find_lockout(&run.target.version, run, observed).is_none()
        }
        Waivable::OnlyWithRaft => without_raft::storage(preflight).is_none(),
        Waivable::UnlessUnknownOnResume => {
            !preflight.resuming || finding.verdict != Verdict::Unknown
        }
    }
}
