//! Builds the report for a halted run: the evidence, and the commands to run next.

use std::time::Duration;

use crate::{
    decide::{
        assessment::assess,
        diagnosis::advice::{self, Halted},
        facts::{leadership, pod_failure, server_log},
        observed::voters_from_logs::LISTS_MEMBERS,
        safety::cluster_health::is_seen,
    },
    engine::{Kube, Ports, gather_evidence},
    model::{
        assessment::{Evidence, Problem, ProblemId},
        halt::{Halt, HaltReason, log_evidence},
        halt_cause::HaltCause,
        names::PodName,
        observation::Observation,
        record::RunRecord,
        warning::Warning,
    },
    ports::{BaoNodes, Clock, Colours, Workloads},
};

/// How many Kubernetes warning events to show.
const EVENTS: usize = 3;
/// How many of a pod's last log lines to show, and how many earlier errors.
const LAST_LINES: usize = 5;
const LAST_ERRORS: usize = 2;
/// Lines of a failed hook's log that are shown.
const HOOK_LINES: usize = 10;

/// The context of a halt, kept for choosing the next steps.
#[derive(Debug)]
pub(super) struct HaltedOn {
    /// The observation at the time of the halt.
    observed: Observation,
    /// Whether the target image may be at fault: no evidence points to another container or to the
    /// server's environment.
    image_in_question: bool,
    /// The diagnosed cluster problem that explains the halt, if there is one.
    problem: Option<Problem>,
    pub(super) cause: Option<HaltCause>,
    /// What was gathered to explain the halt. The final assessment reuses it.
    pub(super) gathered: Evidence,
}

impl HaltedOn {
    /// For a halt whose evidence could not be collected.
    pub(super) fn new(observed: &Observation, cause: Option<HaltCause>) -> Self {
        Self {
            observed: observed.clone(),
            image_in_question: true,
            problem: None,
            cause,
            gathered: Evidence::default(),
        }
    }
}

/// Adds evidence to a halt: the cluster problem that explains it, or else the events and log lines
/// of the affected pod or hook. Also returns the context for choosing the next steps.
pub(super) async fn evidence<K: Kube, B: BaoNodes, C: Clock>(
    ports: Ports<'_, K, B, C>,
    mut halt: Halt,
    cause: Option<HaltCause>,
    observed: &Observation,
) -> (Halt, HaltedOn) {
    // The check that knows the cause has already added its evidence.
    if cause.is_some() {
        return (halt, HaltedOn::new(observed, cause));
    }
    let kube = ports.kube;
    let mut gathered = Evidence::default();
    if advice::may_be_explained(halt.reason) {
        gathered = Box::pin(gather_evidence(ports, observed)).await;
        let assessment = assess(observed, &gathered);
        if let Some(stall) = assessment
            .problems
            .iter()
            .find(|it| it.id == ProblemId::SealStalled)
        {
            halt.message = format!("{}; {}", halt.message, stall.message);
            halt.evidence.extend(stall.evidence.iter().cloned());
            return (halt, HaltedOn::new(observed, Some(HaltCause::Seal)));
        }
        if let Some(cause) = advice::explanation(&halt, assessment) {
            halt.message = format!("{}; {}", halt.message, cause.message);
            halt.evidence.extend(cause.evidence.iter().cloned());
            let halted_on = HaltedOn {
                problem: Some(cause),
                gathered,
                ..HaltedOn::new(observed, None)
            };
            return (halt, halted_on);
        }
    }
    let (mut image_in_question, mut origin) = (true, None);
    // Skip the pod's evidence if `--verify` failed: the pod is healthy, and the halt already has
    // the command's output.
    if let Some(name) = halt
        .pod
        .as_ref()
        .filter(|_| halt.reason != HaltReason::VerifyFailed)
    {
        if let Some(pod) = observed.pod(name) {
            let blamed = pod_failure::to_blame(pod);
            let mut evidence = kube.evidence(pod, blamed).await;
            if halt.reason == HaltReason::ServiceMismatch {
                // The server is healthy. Only its attempts to label the pod are relevant.
                evidence
                    .log
                    .retain(|line| line.contains("service_registration"));
                evidence.events.clear();
            }
            if halt.reason == HaltReason::NotVoter {
                // The server is healthy, and its log does not explain why it is a non-voter.
                evidence.log.clear();
                halt.evidence.extend(why_no_vote(name, observed));
            }
            halt.evidence.extend(events(evidence.events));
            let whose = blamed.map(|other| other.name.as_str());
            let asked = blamed.is_none() && is_about_the_process(halt.reason);
            let cause = server_log::cause_of(halt.reason, &evidence.log).filter(|_| asked);
            if let Some(cause) = &cause {
                halt.message = format!("{}; by its log, {}", halt.message, cause.what);
            }
            image_in_question = blamed.is_none() && cause.is_none();
            origin = cause.as_ref().and_then(server_log::origin);
            // Omit the lines that list Raft members: only the newest across all pods is reliable,
            // and this pod's may be outdated.
            let is_news = |line: &&String| !line.contains(LISTS_MEMBERS);
            let log: Vec<String> = evidence.log.iter().filter(is_news).cloned().collect();
            let lines = relevant_log_lines(&log, cause.map(|cause| cause.line));
            halt.evidence
                .extend(lines.map(|line| log_evidence(whose, line)));
        } else if let Some(set) = observed.set_of(name) {
            // If a pod could not be created, only its StatefulSet's events show why.
            let warnings = kube.warnings(&set.uid).await;
            halt.evidence.extend(events(warnings));
        }
    }
    if halt.reason == HaltReason::HookFailed
        && let Some(Some(job)) = observed.hook.known()
    {
        let evidence = kube.hook_evidence(job).await;
        halt.evidence.extend(events(evidence.events));
        let last = evidence.log.len().saturating_sub(HOOK_LINES);
        let lines = evidence.log[last..].iter();
        halt.evidence
            .extend(lines.map(|line| log_evidence(None, line)));
    }
    let halted_on = HaltedOn {
        observed: observed.clone(),
        image_in_question,
        problem: None,
        cause: origin,
        gathered,
    };
    (halt, halted_on)
}

/// Adds the next steps, based on the current state, because a leader may have been elected while
/// the halt was written. Falls back to the state at the halt if the cluster cannot be observed.
pub(super) fn advise(
    halt: &mut Halt,
    on: HaltedOn,
    now: Observation,
    run: &RunRecord,
    start_timeout: Duration,
) {
    let was_led = leadership::followed(&on.observed).is_some();
    let observed = if is_seen(&now) && now.cluster.known().is_some() {
        Observation {
            // Keep the earlier results of asking the servers whether they could lead. A new
            // observation lacks them, because they are requested only before a step-down.
            candidates: on.observed.candidates,
            ..now
        }
    } else {
        on.observed
    };
    if let Some(cluster) = observed.cluster.known() {
        let halted = Halted {
            halt,
            image_in_question: on.image_in_question,
            cluster: &cluster.reference,
            run,
            observed: &observed,
        };
        // Do not suggest the repair if the leader was lost since the halt: a repair that was safe
        // with a leader may not be safe without one.
        let has_leader = leadership::followed(&observed).is_some();
        let problem = on.problem.filter(|_| has_leader || !was_led);
        halt.advise(
            match (problem, on.cause.filter(|_| !halt.is_by_another())) {
                (Some(problem), _) => halted.after_repair(problem),
                (None, Some(cause)) => halted.after_cause(cause, start_timeout),
                (None, None) => halted.next_steps(start_timeout),
            },
        );
    }
}

/// Explains why a pod does not vote. A demoted server is still in the Raft configuration; a removed
/// one is not.
fn why_no_vote(name: &PodName, observed: &Observation) -> Option<String> {
    let membership = observed.membership.known()?;
    Some(match membership.peer(name) {
        Some(_) => format!(
            "{name} is a non-voter in the Raft configuration: it was demoted, or autopilot has \
             never promoted it"
        ),
        None => format!("the Raft configuration has no server for pod {name}"),
    })
}

/// Whether the server's log can explain this kind of halt. In other cases the server is working,
/// and errors in its log may be old.
const fn is_about_the_process(reason: HaltReason) -> bool {
    matches!(
        reason,
        HaltReason::CrashLoop
            | HaltReason::PodNotReady
            | HaltReason::Sealed
            | HaltReason::NotInitialized
            | HaltReason::CannotLead
            | HaltReason::StepDownFailed
            | HaltReason::StepDownIgnored
            | HaltReason::NoLeader
    )
}

/// The newest warnings.
fn events(warnings: Vec<Warning>) -> impl Iterator<Item = String> {
    let newest = warnings.into_iter().take(EVENTS);
    newest.map(|warning| format!("event: {warning}"))
}

/// Selects the log lines to show: the last lines, plus the last earlier errors and the line that
/// names the cause. A server that keeps running after a failure goes on logging other lines.
fn relevant_log_lines<'l>(
    log: &'l [String],
    cause: Option<&'l str>,
) -> impl Iterator<Item = &'l str> {
    let last = log.len().saturating_sub(LAST_LINES);
    let early = || log[..last].iter().map(String::as_str);
    // Prefer errors that are not from Raft, because healthy servers log Raft errors whenever a peer
    // restarts.
    let is_own = |line: &str| server_log::is_error(line) && !line.contains("storage.raft");
    let has_own = early().any(is_own);
    let errors = || early().filter(|line| is_own(line) || (!has_own && server_log::is_error(line)));
    let skipped = errors().count().saturating_sub(LAST_ERRORS);
    let mut shown: Vec<&str> = errors().skip(skipped).collect();
    let unseen = cause.filter(|cause| early().any(|line| line == *cause));
    shown.extend(unseen.filter(|cause| !errors().skip(skipped).any(|line| line == *cause)));
    let messages = shown
        .iter()
        .flat_map(|line| server_log::message_of(&log[..last], line));
    let mut shown: Vec<&str> = messages.map(String::as_str).collect();
    shown.extend(log[last..].iter().map(String::as_str));
    shown.into_iter()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_log_line_with_the_cause_is_shown_once_regardless_of_its_position() {
        let mut log: Vec<String> = (0..9).map(|line| format!("line {line}")).collect();
        log[1] = "error loading configuration".to_owned();
        log[2] = "[ERROR] one".to_owned();
        log[3] = "[ERROR] storage.raft: failed to heartbeat".to_owned();
        let shown: Vec<&str> =
            relevant_log_lines(&log, Some("error loading configuration")).collect();
        assert_eq!(
            shown,
            [
                "[ERROR] one",
                "error loading configuration",
                "line 4",
                "line 5",
                "line 6",
                "line 7",
                "line 8",
            ]
        );
        let shown: Vec<&str> = relevant_log_lines(&log, Some("line 8")).collect();
        assert_eq!(shown.iter().filter(|line| **line == "line 8").count(), 1);
    }
}
