//! Takes the cause of a halt and its remedy from the assessment, so that `status` agrees with it.

use crate::{
    decide::{
        assessment::Context,
        facts::{pod_failure, server_log},
    },
    model::{
        advice::{command::Command, evidence_line::EvidenceLine, next_step::NextStep},
        assessment::{Assessment, Problem, ProblemId, Severity},
        log_cause::LogCause,
        run::{
            halt::{Halt, HaltReason},
            halt_cause::HaltCause,
        },
    },
};

/// What the assessment says about a halt.
#[derive(Debug, Default)]
pub(crate) struct Diagnosis {
    /// The steps that `status` prints for the same problems.
    pub(crate) remedies: Vec<NextStep>,
    /// Whether neither waiting nor a rollback clears the problem.
    pub(crate) is_lasting: bool,
    /// Whether the evidence points to another container or to the server's environment.
    pub(crate) clears_image: bool,
}

impl Diagnosis {
    pub(crate) fn drop_remedies(&mut self) {
        (self.remedies, self.is_lasting) = (Vec::new(), false);
    }
}

/// Whether the state of the servers can explain a halt. Otherwise, the cause is in the run itself:
/// its lock, its target, or a check that the user configured.
const fn is_about_servers(halt: &Halt) -> bool {
    use HaltReason::{
        ForeignNode, NoLeader, NoQuorumMargin, NotCaughtUp, Unobservable, VerifyFailed,
    };
    match halt.reason {
        VerifyFailed => false,
        ForeignNode | NoLeader | NoQuorumMargin | NotCaughtUp | Unobservable => true,
        _ => halt.pod.is_some() && !halt.is_by_another(),
    }
}

/// Whether a problem can accompany any halt, and leaves the ways to resume or roll back as they are.
const fn is_beside_the_halt(id: ProblemId) -> bool {
    use ProblemId::{
        ClaimDeleting, DeadEndpoint, NoEndpoint, Restarting, SealChange, StorageChange,
        TemplateCannotStart, UnusedClaims,
    };
    matches!(
        id,
        ClaimDeleting
            | DeadEndpoint
            | NoEndpoint
            | Restarting
            | SealChange
            | StorageChange
            | TemplateCannotStart
            | UnusedClaims
    )
}

/// Adds the cluster's problems to a halt.  If the halt has a cause, its check has already added the evidence.
pub(crate) fn diagnose(
    halt: &mut Halt,

    context: Context<'_>,
    assessment: &Assessment,
) -> Diagnosis {
    let is_open = halt.cause.is_none() && is_about_servers(halt);
    let problems = assessment.problems.iter();
    let problems =
        problems.filter(|it| it.severity != Severity::Warning || it.id == ProblemId::NonVoter);
    let (causes, others): (Vec<&Problem>, Vec<&Problem>) = problems.partition(|it| {
        use ProblemId::{NoLeader, RequestsHang, SealStalled, ServiceMissing};
        let is_related = matches!(
            it.id,
            NoLeader | RequestsHang | SealStalled | ServiceMissing
        ) || halt.pod.as_ref().is_none_or(|pod| it.pods.contains(pod));
        is_open && is_related && !is_beside_the_halt(it.id)
    });
    let mut diagnosis = if is_open {
        explain(halt, context, &causes)
    } else {
        Diagnosis::default()
    };
    // The health of the cluster already shows the servers that are only down.
    for problem in others
        .into_iter()
        .filter(|it| is_beside_the_halt(it.id) || !it.may_clear)
    {
        halt.evidence
            .push(EvidenceLine::Other(format!("problem: {}", problem.message)));
        // The run is unfinished, so it has its own baoctl commands.
        let is_manual = |it: &&NextStep| {
            it.command
                .as_ref()
                .is_none_or(|it| it.program != Command::BAOCTL)
        };
        let steps = problem
            .next_steps
            .iter()
            .filter(|_| is_beside_the_halt(problem.id));
        diagnosis
            .remedies
            .splice(0..0, steps.filter(is_manual).cloned());
    }
    diagnosis
}

/// Chooses the cause among the `problems` that can explain the halt, and adds its evidence.
fn explain(halt: &mut Halt, context: Context<'_>, problems: &[&Problem]) -> Diagnosis {
    let observed = context.observed;
    // The new version can be why a server cannot lead, and a rollback then clears that.
    let is_lasting = |it: &Problem| !it.may_clear && it.id != ProblemId::CannotLead;
    let rank = |it: &&Problem| {
        (
            it.id != ProblemId::SealStalled,
            !is_lasting(it),
            it.id == ProblemId::NoLeader,
        )
    };
    let main = problems.iter().copied().min_by_key(rank);
    let mut diagnosis = Diagnosis {
        is_lasting: main.is_some_and(is_lasting),
        ..Diagnosis::default()
    };
    let mut logged = main.and_then(|it| it.logged);
    let mut lines = main.map_or_default(|it| it.evidence.clone());
    if let Some(name) = halt.pod.as_ref() {
        diagnosis.clears_image = observed.pod(name).and_then(pod_failure::to_blame).is_some();
        // The run saw more than the assessment did, so look at the log of its pod directly.
        let seen = server_log::causes(context.log(name)).find(|it| explains(it.cause, halt.reason));
        if let Some(seen) = seen
            && logged.is_none()
        {
            logged = Some((seen.cause, seen.what));
            let quoted = server_log::quotable(context.log(name), seen).into_iter();
            lines = quoted.map(|it| EvidenceLine::log(None, it)).collect();
        } else if lines.is_empty() && !diagnosis.is_lasting {
            lines = context.unexplained(name);
        }
    }
    lines.retain(|it| {
        !halt.message.contains(it.content())
            && !halt
                .evidence
                .iter()
                .any(|shown| it.to_string().ends_with(&shown.to_string()))
    });
    halt.evidence.extend(lines);
    match (main, logged) {
        (Some(stall), _) if stall.id == ProblemId::SealStalled => {
            halt.message = format!("{}; {}", halt.message, stall.message);
            halt.cause = Some(HaltCause::Seal);
        }
        (Some(problem), _) if diagnosis.is_lasting => {
            halt.message = format!("{}; {}", halt.message, problem.message);
        }
        (_, Some((cause, what))) => {
            let whose = if halt.pod.is_none() {
                main.and_then(|it| it.pods.first())
            } else {
                None
            };
            let whose =
                whose.map_or_else(|| "its log".to_owned(), |pod| format!("the log of {pod}"));
            halt.message = format!("{}; {whose} shows that {what}", halt.message);
            halt.cause = cause.origin();
            diagnosis.clears_image = true;
        }
        _ => {}
    }
    diagnosis.remedies = problems
        .iter()
        .flat_map(|it| it.next_steps.clone())
        .collect();
    diagnosis
}

/// Whether a logged failure can explain this kind of halt. In other cases the server is working,
/// and errors in its log may be old.
fn explains(cause: LogCause, reason: HaltReason) -> bool {
    use HaltReason::{
        CannotLead, CrashLoop, NoLeader, PodNotReady, Sealed, StepDownFailed, StepDownIgnored,
    };
    match reason {
        StepDownFailed | StepDownIgnored => true,
        CannotLead | CrashLoop | NoLeader | PodNotReady | Sealed => {
            cause != LogCause::StepDownQueued
        }
        _ => false,
    }
}
