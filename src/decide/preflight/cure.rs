//! Which findings do not stop a cure. Every other finding does, so a new check counts by default.

use super::{Preflight, Subject, blocked};
use crate::{
    decide::facts::leadership,
    model::{
        assessment::{Problem, ProblemId},
        check_id,
        finding::{Finding, Verdict},
        names::PodName,
    },
};

/// The checks that a server fails merely by being down. A drain is often what has restarted it.
const FAILED_BY_THE_SERVER: [&str; 6] = [
    check_id::WORKLOAD_REPLICAS_READY,
    check_id::WORKLOAD_DISRUPTION_BUDGET,
    check_id::WORKLOAD_NODE_DRAIN,
    check_id::BAO_UNSEALED,
    check_id::RAFT_ONE_LEADER,
    check_id::RAFT_QUORUM_MARGIN,
];

/// Whether the server that does not serve causes this finding, or the lack of a leader does.
pub(super) fn excuses(preflight: &Preflight<'_>, finding: &Finding) -> bool {
    let (id, is_unknown) = (finding.id.as_str(), finding.verdict == Verdict::Unknown);
    let has_leader = leadership::leader(&preflight.survey.observed).is_ok();
    // These flags consent to stopping a server, and this one has already stopped.
    let only_needs_consent = (finding.missing_flags.iter())
        .any(|it| it == "--allow-downtime" || it == "--wait-for-unseal");
    FAILED_BY_THE_SERVER.contains(&id)
        || only_needs_consent
        || is_unknown && blocked::needs_every_server(id)
        || !has_leader
            && (is_unknown && blocked::needs_leader(id) || check_id::OF_TOKEN.contains(&id))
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
pub(super) fn conclude(
    preflight: &Preflight<'_>,
    subject: &Subject,
    mut finding: Finding,
) -> Finding {
    if !finding.verdict.stops() || !excuses(preflight, &finding) {
        return finding;
    }
    if matches!(subject, Subject::Run) {
        return Finding::skipped(&finding.id, "this check runs after the replacement");
    }
    finding.verdict = Verdict::Warn;
    finding
}
