//! Diagnoses a running server that does not complete requests.

use jiff::SignedDuration;

use super::{pending_change, repair::healthy_voters_besides, servers::Context};
use crate::{
    decide::facts::{
        leadership,
        server_log::{self, Logged},
    },
    model::{
        advice::next_step::NextStep,
        assessment::{Assessment, Problem, ProblemId},
        evidence::TestRead,
        explanation::Cause,
        kubernetes::workload::{ContainerState, Pod},
        log_cause::LogCause,
        names::PodName,
    },
};

/// A server whose setup fails tries again within this time.
const RETRIED: SignedDuration = SignedDuration::from_mins(3);

impl Context<'_> {
    /// Diagnoses a server that did not serve a test read. A healthy standby also declines reads if
    /// standby reads are disabled, so report a problem only if the log shows a cause.
    pub(super) fn not_serving(self, name: &PodName) -> Option<Problem> {
        let is_wanted = |it: &Logged<'_>| match self.evidence.reads.get(name) {
            // Without a leader there is no test read, and only the log shows why.
            None => !leadership::is_claimed(self.observed) && it.cause.is_setup_failure(),
            Some(TestRead::Served | TestRead::Hung) => false,
            Some(TestRead::Redirected) => it.cause.is_setup_failure(),
            Some(TestRead::Failed(why)) => {
                why.cause() == Cause::INTERNAL_ERROR && it.cause == LogCause::AuditWriteFailed
            }
        };
        let logged = server_log::causes(self.log(name)).find(is_wanted)?;
        let cannot_lead = format!("{name} cannot become leader: {}", logged.what);
        let cannot_lead = Problem::new(ProblemId::CannotLead, cannot_lead);
        let problem = match logged.cause {
            LogCause::AuditWriteFailed => {
                let fix =
                    "Repair the audit device that the log names. If its volume is full, free space";
                let message = format!("{name} rejects requests: {}", logged.what);
                Problem::new(ProblemId::AuditFailing, message).steps([NextStep::note(fix)])
            }
            LogCause::TooOldToLead => cannot_lead.steps(self.upgrade_standby(name)),
            _ => cannot_lead.steps([NextStep {
                description: format!("Fix the error in the log of {name}, then restart it"),
                ..self.restart(name)
            }]),
        };
        Some(self.because(problem, name, logged))
    }

    /// Reports a failed test read for which the log names no cause.
    pub(super) fn incomplete_read(self, name: &PodName) -> Option<Problem> {
        let leads = self.observed.node(name)?.is_active();
        let who = if leads { "the leader" } else { "the standby" };
        match self.evidence.reads.get(name)? {
            TestRead::Hung => {
                let message = format!(
                    "{who} {name} reports that it is healthy, but completed no request in 10 s"
                );
                let check = format!(
                    "Check the audit devices and the volumes of {name}. If one of them blocks, so \
                     does every request"
                );
                Some(
                    Problem::new(ProblemId::RequestsHang, message)
                        .evidence(self.errors_of(name))
                        .steps([NextStep::note(check)]),
                )
            }
            TestRead::Failed(why) if leads && why.cause() == Cause::INTERNAL_ERROR => Some(
                Problem::new(
                    ProblemId::Unavailable,
                    format!("{who} {name} fails requests: {why}"),
                )
                .steps([NextStep::run("To read its log", self.logs(name))]),
            ),
            _ => None,
        }
    }

    /// An elected server does not respond until its setup has ended.
    pub(super) fn may_hang_in_setup(self, pod: &Pod) -> bool {
        let is_alone = self.observed.possible_voters().count() == 1;
        matches!(pod.container, ContainerState::Running { .. })
            && !pod.terminating
            && !self.responds(&pod.pod.name)
            && (is_alone || leadership::find_stalled(self.observed) == Some(pod))
    }

    /// Diagnoses a server that is silent because it repeats a setup that has just failed.
    pub(super) fn failed_setup(self, name: &PodName) -> Option<Problem> {
        self.observed
            .pod(name)
            .filter(|it| self.may_hang_in_setup(it))?;
        let recent = server_log::since(self.log(name), self.observed.at - RETRIED);
        server_log::failure(recent).filter(|it| it.cause.is_setup_failure())?;
        self.not_serving(name)
    }

    pub(super) fn explains_silence(self, name: &PodName) -> bool {
        self.failed_setup(name)
            .or_else(|| self.seal_migration(name))
            .is_some()
    }
}

/// Suggests the restart of one server that hangs, if the others can serve without it. A step-down
/// would hang like any other request.
pub(super) fn add_restart(assessment: &mut Assessment, context: Context<'_>) {
    let Context { observed, evidence } = context;
    let Some(index) = assessment
        .problems
        .iter()
        .position(|it| it.id == ProblemId::RequestsHang)
    else {
        return;
    };
    let pods = assessment.problems[index].pods.iter();
    let spare = pods.filter(|it| {
        healthy_voters_besides(it, assessment, observed).len() >= assessment.health.quorum
    });
    let steps: Vec<NextStep> = spare
        .take(1)
        .flat_map(|pod| {
            let restart = NextStep::run(
                "To let the other servers take over",
                context.kubectl("delete pod").arg(pod),
            );
            pending_change::of_pod(pod, observed, evidence)
                .into_iter()
                .chain([restart])
        })
        .collect();
    assessment.problems[index].next_steps.splice(0..0, steps);
}
