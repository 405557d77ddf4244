//! Builds the findings of the health checks from the problems that `baoctl status` reports.

use std::collections::BTreeMap;

use super::{Preflight, Subject, cure};
use crate::{
    decide::{
        assessment::{Gate, gate},
        facts::pod_failure,
    },
    model::{
        advice::{command::Command, next_step::NextStep},
        assessment::{Assessment, Problem, ProblemId},
        check::{
            CheckId,
            finding::{Finding, Verdict},
            waiver::Waiver,
        },
        kubernetes::workload::Pod,
        names::PodName,
        observation::Observation,
    },
};

fn finding_of(check: CheckId, verdict: Verdict, problems: &[&Problem]) -> Option<Finding> {
    let messages: Vec<&str> = problems.iter().map(|it| it.message.as_str()).collect();
    let steps = problems.iter().flat_map(|it| it.advice());
    (!messages.is_empty()).then(|| Finding::new(check, verdict, messages.join("; ")).steps(steps))
}

/// The findings of a cluster that has nothing to upgrade, and so no change that could cure a problem.
pub(crate) fn without_change(assessment: &Assessment, waivers: &[Waiver]) -> Vec<Finding> {
    let mut by_check = BTreeMap::<_, Vec<&Problem>>::new();
    for problem in &assessment.problems {
        if let (Gate::Stops | Gate::StopsNewVersion | Gate::StopsFleet, [check, ..]) =
            gate(problem.id)
        {
            by_check.entry(*check).or_default().push(problem);
        }
    }
    let findings = by_check.into_iter().filter_map(|(check, problems)| {
        // Such a server may only be restarting, or be out of baoctl's reach.
        let is_unknown = problems.iter().all(|it| it.id == ProblemId::Unavailable);
        finding_of(
            check,
            if waivers.contains(&Waiver::IgnoreCheck(check)) {
                Verdict::Ignored
            } else if is_unknown {
                Verdict::Unknown
            } else {
                Verdict::Fail
            },
            &problems,
        )
    });
    findings.collect()
}

/// The pod that is not Ready, and that this run replaces first.
pub(super) fn cured_pod<'a>(preflight: &Preflight<'a>) -> Option<&'a Pod> {
    if preflight.run.from != preflight.run.target.version {
        return None;
    }
    pod_failure::curable_voter(&preflight.survey.observed)
}

/// Whether a container keeps failing beside a server that can work.
fn needs_new_values(problem: &Problem, observed: &Observation) -> bool {
    let pods = problem.pods.iter().filter_map(|it| observed.pod(it));
    let mut sidecars = pods.filter_map(|it| pod_failure::failing_sidecar(it, observed));
    problem.id == ProblemId::Restarting
        || problem.id == ProblemId::StartFailing && sidecars.next().is_some()
}

/// The assessed problems, by the check that reports them. A check describes a symptom itself only
/// if it has no problem to report, for example because another check reports the cause.
pub(super) struct Problems<'a> {
    all: Vec<Problem>,
    is_unfinished: bool,
    subject: &'a Subject,
    /// The pods of a cure, whose symptoms no check reports.
    pub(super) cures: &'a [PodName],
}

impl<'a> Problems<'a> {
    pub(super) fn new(preflight: &Preflight<'a>) -> Self {
        let subject = &preflight.intent.subject;
        let cures = &preflight.run.cures;
        let mut assessment = preflight.assessment.clone();
        let observed = &preflight.survey.observed;
        // The remedy for a failing pod assumes that its correction is applied.
        for problem in &mut assessment.problems {
            let is_cured = problem.pods.iter().any(|it| cures.contains(it));
            if subject.has_manifests() && (is_cured || needs_new_values(problem, observed)) {
                problem.evidence.clear();
                problem.next_steps = vec![NextStep::run(
                    "If these values correct that, apply them, and then follow",
                    Command::baoctl("status", &preflight.intent.cluster),
                )];
            }
        }
        assessment
            .problems
            .retain(|it| !cure::is_symptom(it, cures, preflight));
        if let Some(pod) = cured_pod(preflight) {
            assessment
                .problems
                .retain(|it| it.id != ProblemId::StartFailing || it.pods != [pod.pod.name.clone()]);
        }
        Self {
            all: assessment.problems,
            is_unfinished: preflight.resuming || preflight.intent.take_over,
            subject,
            cures,
        }
    }

    pub(super) fn has(&self, id: ProblemId) -> bool {
        self.all.iter().any(|it| it.id == id)
    }

    fn of(&self, check: CheckId) -> impl Iterator<Item = &Problem> {
        self.all.iter().filter(move |it| gate(it.id).1 == [check])
    }

    /// The finding that reports the problems of a check, if it has any.
    pub(super) fn finding(&self, check: CheckId, verdict: Verdict) -> Option<Finding> {
        finding_of(check, verdict, &self.of(check).collect::<Vec<_>>())
    }

    /// Reports each problem that no check has reported, so that none passes unless [`gate`] says so.
    pub(super) fn enforce(&self, preflight: &Preflight<'_>, findings: &mut [Finding]) {
        let keeps_version = preflight.run.from == preflight.run.target.version;
        let observed = &preflight.survey.observed;
        for problem in &self.all {
            let (gate, checks) = gate(problem.id);
            // If an affected pod already has the template, the run would spread the problem.
            let voters = observed.voters.known();
            let may_cure = self.subject.is_proposed()
                || voters.is_some_and(|it| it.has_new_template_for(&problem.pods));
            let verdict = match gate {
                Gate::Passes | Gate::StopsFleet => continue,
                _ if self.is_unfinished && problem.id != ProblemId::SealMigrationFailed => {
                    Verdict::Warn
                }
                Gate::StopsNewVersion if keeps_version && may_cure => Verdict::Warn,
                Gate::Stops | Gate::StopsNewVersion => Verdict::Fail,
            };
            let is_reported = |it: &Finding| {
                checks.contains(&it.id) && (it.verdict.stops() || it.verdict == verdict)
            };
            if findings.iter().any(is_reported) {
                continue;
            }
            for finding in findings.iter_mut().filter(|it| it.id == checks[0]) {
                let id = checks[0];
                let found = Finding::new(id, verdict, &problem.message);
                // The advice to roll a change out, or to check it, is what the user is following.
                let is_for_later =
                    self.subject.has_manifests() && needs_new_values(problem, observed);
                let steps = problem.advice().filter(|it| {
                    is_for_later
                        || it.command.as_ref().is_none_or(|it| {
                            it.program != Command::BAOCTL || it.args[0] == "repair"
                        })
                });
                *finding = match (gate, verdict) {
                    (Gate::StopsNewVersion, Verdict::Fail) if may_cure => {
                        found.steps(steps).remedy(format!(
                            "Roll the correction out before a new version. If this change is the \
                             correction, pass --ignore-check {id}"
                        ))
                    }
                    _ => found.steps(steps),
                };
            }
        }
    }

    /// Fails a check with its problems, or with `symptom` if it has none.
    pub(super) fn fail_or(&self, check: CheckId, symptom: impl FnOnce() -> Finding) -> Finding {
        self.finding(check, Verdict::Fail).unwrap_or_else(symptom)
    }

    /// Like `finding`, but stops only a new run. An unfinished run must be able to roll back.
    pub(super) fn stop_new_run(&self, check: CheckId) -> Option<Finding> {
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
    pub(super) fn permanent(&self, check: CheckId) -> Option<Finding> {
        self.of(check).find(|it| !it.may_clear)?;
        self.stop_new_run(check)
    }
}
