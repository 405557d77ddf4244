//! When to examine a wait that makes no progress, and which problems to show.

use std::{collections::BTreeSet, time::Duration};

use crate::{
    decide::{
        facts::pod_failure::{self, Class},
        waiting::deadlines::is_timed,
        world::World,
    },
    model::{
        advice::{evidence_line::EvidenceLine, next_step::NextStep},
        assessment::{Assessment, Problem, ProblemId, Severity},
        names::PodName,
        observation::Observation,
        run::blocker::Blocker,
    },
};

/// How long a wait lasts before it is examined, and the time between two examinations.
pub(crate) const INTERVAL: Duration = Duration::from_secs(10);

/// Whether a run's wait is due for an examination. `left` is the time until it halts, which explains
/// it anyway.
pub(crate) fn is_stalled(world: &World<'_>, left: Option<Duration>) -> bool {
    let waits = || world.history.waits(world.now);
    // In these waits the run must react at once, and a request can prolong a step-down.
    let is_urgent = waits().any(|it| {
        matches!(
            it.0,
            Blocker::SteppingDown { .. } | Blocker::AwaitingReplacement { .. }
        )
    });
    !is_urgent
        && left.is_none_or(|it| it > INTERVAL * 2)
        && waits().any(|(blocker, waited)| !is_timed(blocker) && waited >= INTERVAL)
}

/// Whether a problem says more than the wait does. Every restart passes through some of them.
pub(crate) fn is_cause(problem: &Problem) -> bool {
    use ProblemId::{Empty, NoLeader, Sealed, Unavailable, Withheld};
    match problem.id {
        Withheld => false,
        Empty | NoLeader | Sealed | Unavailable => problem
            .evidence
            .iter()
            .any(|it| !matches!(it, EvidenceLine::PodState(_))),
        _ => problem.severity != Severity::Warning,
    }
}

type Key = (ProblemId, Vec<PodName>);

/// The problems that the examinations of a wait have found.
#[derive(Debug, Default)]
pub(crate) struct Causes {
    previous: BTreeSet<Key>,
    shown: BTreeSet<Key>,
}

impl Causes {
    /// The problems to show now. Each is shown once, and one that may clear only if it has lasted.
    pub(crate) fn news(&mut self, assessment: Assessment) -> Vec<Problem> {
        let key = |it: &Problem| (it.id, it.pods.clone());
        let has_leader = assessment.health.leader.is_some();
        let mut problems: Vec<Problem> = assessment.problems.into_iter().filter(is_cause).collect();
        // After the point of no return, that is true of each old server until the run replaces it.
        problems.retain(|it| !has_leader || it.id != ProblemId::CannotLead);
        let previous = std::mem::replace(&mut self.previous, problems.iter().map(key).collect());
        problems.retain(|it| {
            (!it.may_clear || previous.contains(&key(it))) && self.shown.insert(key(it))
        });
        problems
    }
}

/// The advice for a repair that has waited since its last write. A repair stops and empties servers
/// on purpose, so only a problem that it cannot have caused counts, and no pod is to be deleted.
pub(crate) fn of_repair(
    assessment: &Assessment,
    observed: &Observation,
    waited: Duration,
) -> Vec<NextStep> {
    use ProblemId::{
        AuditFailing, CannotLead, CertificateExpired, RequestsHang, SealKeyMissing, ServiceMissing,
        StartFailing, UnsealFailing,
    };
    let never_starts = |pod| {
        observed
            .pod(pod)
            .and_then(pod_failure::class)
            .is_some_and(|it| it != Class::CrashLoop)
    };
    let problems = assessment.problems.iter().filter(|it| match it.id {
        _ if waited < INTERVAL * 2 => false,
        // Beside a leader, it can be an old server of an unfinished upgrade.
        CannotLead => assessment.health.leader.is_none(),
        StartFailing => it.pods.iter().any(never_starts),
        id => matches!(
            id,
            AuditFailing
                | CertificateExpired
                | RequestsHang
                | SealKeyMissing
                | ServiceMissing
                | UnsealFailing
        ),
    });
    let advice = problems.flat_map(|problem| {
        let steps = problem.next_steps.iter().filter(|it| {
            it.command
                .as_ref()
                .is_none_or(|it| !it.writes_managed_object())
        });
        [NextStep::note(&problem.message)]
            .into_iter()
            .chain(steps.cloned())
    });
    advice.collect()
}
