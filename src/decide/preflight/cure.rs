//! Which findings do not stop a cure. Every other finding does, so a new check counts by default.

use super::{Preflight, Subject};
use crate::{
    decide::facts::leadership,
    model::{
        assessment::{Problem, ProblemId},
        check::{
            Excuse, Need,
            finding::{Finding, Verdict},
            missing_flag::MissingFlag,
        },
        names::PodName,
    },
};

/// Whether the server that does not serve causes this finding, or the lack of a leader does.
pub(super) fn excuses(preflight: &Preflight<'_>, finding: &Finding) -> bool {
    let id = finding.id;
    let is_unknown = finding.verdict == Verdict::Unknown;
    let has_leader = leadership::leader(&preflight.survey.observed).is_ok();
    // These flags consent to stopping a server, and this one has already stopped.
    let only_needs_consent = (finding.missing_flags.iter()).any(MissingFlag::allows_restart);
    id.is_excused_by(Excuse::Cure)
        || only_needs_consent
        || is_unknown && (id.needs(Need::EveryServer) || id.needs(Need::Standbys))
        || !has_leader && (is_unknown && id.needs_leader() || id.is_of_token())
}

/// Whether a problem ends with the cure of these `pods`, or is left to its gates.
pub(super) fn is_symptom(problem: &Problem, pods: &[PodName], preflight: &Preflight<'_>) -> bool {
    let is_theirs = !problem.pods.is_empty() && problem.pods.iter().all(|it| pods.contains(it));
    match problem.id {
        ProblemId::Removed | ProblemId::DeadEndpoint => is_theirs,
        ProblemId::NoEndpoint => {
            !pods.is_empty() && !leadership::is_claimed(&preflight.survey.observed)
        }
        _ => false,
    }
}

/// The verdict of a check before a cure. The rest of the change gets every check again afterwards.
pub(super) fn conclude(preflight: &Preflight<'_>, mut finding: Finding) -> Finding {
    if !finding.verdict.stops() || !excuses(preflight, &finding) {
        return finding;
    }
    if matches!(preflight.intent.subject, Subject::Run) {
        return Finding::skipped(finding.id, "this check runs after the replacement");
    }
    finding.verdict = Verdict::Warn;
    finding
}
