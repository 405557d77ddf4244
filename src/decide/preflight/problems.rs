//! Builds the findings of the health checks from the problems that `baoctl status` reports.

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
        ProblemId::RolloutUnchecked | ProblemId::RolloutHeld => check_id::CHART_STRATEGY,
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
        ProblemId::CertificateExpired => check_id::BAO_TLS,
        ProblemId::AuditFailing => check_id::BAO_STANDBY_FORWARDS,
        ProblemId::CannotLead => check_id::BAO_STANDBY_READS,
        ProblemId::Removed | ProblemId::NonVoter => check_id::RAFT_VOTERS_ARE_PODS,
        ProblemId::StaleAddress | ProblemId::LoopbackAddress => check_id::RAFT_ADDRESSES,
        ProblemId::ClaimDeleting => check_id::WORKLOAD_VOLUMES,
        ProblemId::AheadOfLeader
        | ProblemId::VolumeFull
        | ProblemId::DataDiffers
        | ProblemId::NotReplicating => check_id::RAFT_IN_SYNC,
        ProblemId::VoterWithoutPod => check_id::RAFT_NO_STRANGERS,
        // Several checks report these conditions, each with the details that matter to a run.
        ProblemId::StorageChange
        | ProblemId::Unavailable
        | ProblemId::TemplateCannotStart
        | ProblemId::WrongLabel
        | ProblemId::NamespaceSealed => {
            return None;
        }
    })
}

/// The assessed problems, by the check that reports them. A check describes a symptom itself only
/// if it has no problem to report, for example because another check reports the cause.
pub(super) struct Problems {
    all: Vec<Problem>,
    is_unfinished: bool,
}

impl Problems {
    pub(super) fn new(preflight: &Preflight<'_>, assessment: Assessment) -> Self {
        Self {
            all: assessment.problems,
            is_unfinished: preflight.resuming || preflight.intent.take_over,
        }
    }

    pub(super) fn has(&self, id: ProblemId) -> bool {
        self.all.iter().any(|it| it.id == id)
    }

    fn of(&self, check: &str) -> impl Iterator<Item = &Problem> {
        self.all
            .iter()
            .filter(move |it| check_of(it.id) == Some(check))
    }

    /// The finding that reports the problems of a check, if it has any.
    pub(super) fn finding(&self, check: &str, verdict: Verdict) -> Option<Finding> {
        let messages: Vec<&str> = self.of(check).map(|it| it.message.as_str()).collect();
        let evidence = self
            .of(check)
            .flat_map(|it| &it.evidence)
            .map(NextStep::note);
        let steps = evidence.chain(self.of(check).flat_map(|it| it.next_steps.clone()));
        (!messages.is_empty())
            .then(|| Finding::new(check, verdict, messages.join("; ")).steps(steps))
    }

    /// Fails a check with its problems, or with `symptom` if it has none.
    pub(super) fn fail_or(&self, check: &str, symptom: impl FnOnce() -> Finding) -> Finding {
        self.finding(check, Verdict::Fail).unwrap_or_else(symptom)
    }

    /// Like `finding`, but stops only a new run. An unfinished run must be able to roll back.
    pub(super) fn stop_new_run(&self, check: &str) -> Option<Finding> {
        self.finding(
            check,
            if self.is_unfinished {
                Verdict::Warn
            } else {
                Verdict::Fail
            },
        )
    }

    /// Like `stop_new_run`, but only for a problem that waiting cannot clear. Use it for servers that
    /// may still be starting, such as green ones.
    pub(super) fn permanent(&self, check: &str) -> Option<Finding> {
        self.of(check).find(|it| !it.may_clear)?;
        self.stop_new_run(check)
    }
}
