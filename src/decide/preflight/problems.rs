//! Adds the causes and remedies that `baoctl status` would report to the findings of the health
//! checks.

use super::Preflight;
use crate::model::{
    assessment::{Assessment, Problem, ProblemId},
    check_id,
    finding::{Finding, Verdict},
    next_step::NextStep,
};

/// The check that reports a problem.
const fn check_of(id: ProblemId) -> Option<&'static str> {
    Some(match id {
        ProblemId::SeveralClusters => check_id::BAO_ONE_CLUSTER_ID,
        ProblemId::NoLeader | ProblemId::SealStalled => check_id::RAFT_ONE_LEADER,
        ProblemId::NodeLost
        | ProblemId::VolumeUnavailable
        | ProblemId::Withheld
        | ProblemId::Blocked
        | ProblemId::CorruptData
        | ProblemId::StartFailing => check_id::WORKLOAD_REPLICAS_READY,
        ProblemId::SealKeyMissing
        | ProblemId::UnsealFailing
        | ProblemId::Sealed
        | ProblemId::Empty => check_id::BAO_UNSEALED,
        ProblemId::AuditFailing => check_id::BAO_STANDBY_FORWARDS,
        ProblemId::CannotLead => check_id::BAO_STANDBY_READS,
        ProblemId::Removed | ProblemId::NonVoter => check_id::RAFT_VOTERS_ARE_PODS,
        ProblemId::StaleAddress | ProblemId::LoopbackAddress => check_id::RAFT_ADDRESSES,
        ProblemId::VolumeFull | ProblemId::DataDiffers | ProblemId::NotReplicating => {
            check_id::RAFT_IN_SYNC
        }
        ProblemId::VoterWithoutPod => check_id::RAFT_NO_STRANGERS,
        // The existing findings already describe these problems, so there is nothing to add.
        ProblemId::Unavailable | ProblemId::TemplateCannotStart | ProblemId::NamespaceSealed => {
            return None;
        }
    })
}

pub(super) fn explain(
    preflight: &Preflight<'_>,
    assessment: &Assessment,
    findings: &mut [Finding],
) {
    for finding in &mut *findings {
        let problems = assessment.problems.iter();
        let own: Vec<&Problem> = problems
            .filter(|it| check_of(it.id) == Some(&finding.id))
            .collect();
        if let Some(verdict) = own.first().and_then(|it| verdict(preflight, finding, it)) {
            let messages: Vec<&str> = own.iter().map(|it| it.message.as_str()).collect();
            let evidence = own.iter().flat_map(|it| &it.evidence).map(NextStep::note);
            let steps = evidence.chain(own.iter().flat_map(|it| it.next_steps.clone()));
            *finding = Finding::new(&finding.id, verdict, messages.join("; ")).steps(steps);
        }
    }
    // If the servers form several clusters, remove the remedies of the Raft and token checks. They
    // assume one cluster, and could destroy the only copy of the data.
    if assessment
        .problems
        .iter()
        .any(|it| it.id == ProblemId::SeveralClusters)
    {
        let symptoms = findings.iter_mut().filter(|it| {
            let id = it.id.as_str();
            it.verdict.stops()
                && (check_id::OF_RAFT.contains(&id) || check_id::OF_TOKEN.contains(&id))
        });
        for finding in symptoms {
            (finding.remedy, finding.next_steps) = (None, Vec::new());
            finding.blocked_by = Some(check_id::BAO_ONE_CLUSTER_ID.to_owned());
        }
    }
}

/// The new verdict for a finding that `problem` explains. `None` leaves the finding unchanged.
fn verdict(preflight: &Preflight<'_>, finding: &Finding, problem: &Problem) -> Option<Verdict> {
    let is_unfinished = preflight.resuming || preflight.intent.take_over;
    match (finding.verdict, problem.id) {
        (Verdict::Fail, _) => Some(Verdict::Fail),
        (verdict, _) if problem.may_clear && problem.id != ProblemId::NotReplicating => {
            (verdict == Verdict::Warn).then_some(verdict)
        }
        (Verdict::Unknown, ProblemId::SeveralClusters) if is_unfinished => None,
        // Only warn: replacing the pod may fix it, and an unfinished run must be able to roll back.
        (Verdict::Pass | Verdict::Warn | Verdict::Skipped, ProblemId::CannotLead) => {
            Some(Verdict::Warn)
        }
        (Verdict::Unknown, ProblemId::NotReplicating | ProblemId::CannotLead) => None,
        _ if is_unfinished => Some(Verdict::Warn),
        _ => Some(Verdict::Fail),
    }
}
