//! Compares what each command does with each kind of problem.

use super::Healthy;
use crate::{
    decide::{
        assessment::{Context, assess},
        diagnosis::{halt_cause::diagnose, stall::Causes},
        fleet,
        preflight::without_change,
    },
    model::{
        advice::next_step::NextStep,
        assessment::{Problem, ProblemId, Severity},
        check::finding::Finding,
        run::halt::{Halt, HaltReason},
    },
};

#[test]
fn every_problem_reaches_every_command_except_as_listed() {
    let remedy = NextStep::note("the remedy");
    let mut passed = Vec::new();
    for &id in ProblemId::ALL {
        let mut case = Healthy::new();
        let mut assessment = assess(&case.world.observed, &case.survey.evidence);
        assessment.problems.push(
            Problem::new(id, "the cause")
                .evidence(["a line".to_owned()])
                .steps([remedy.clone()]),
        );
        let stops = |findings: Vec<Finding>| {
            findings.iter().any(|it| {
                it.verdict.stops() && it.message == "the cause" && it.next_steps.contains(&remedy)
            })
        };
        let refuses = |case: &Healthy| stops(case.findings_with(&assessment));
        let upgrade = refuses(&case);
        case.run.target.version = case.run.from.clone();
        let context = Context {
            observed: &case.world.observed,
            evidence: &case.survey.evidence,
        };
        let halt = diagnose(
            &mut Halt::new(HaltReason::NoLeader, ""),
            context,
            &assessment,
        );
        let mut causes = Causes::default();
        let commands = [
            ("upgrade", upgrade),
            ("new values", refuses(&case)),
            ("no change", stops(without_change(&assessment, &[]))),
            (
                "fleet",
                fleet::healthy(&assessment).is_err_and(|it| it.next_steps.contains(&remedy)),
            ),
            ("halt", halt.remedies.contains(&remedy)),
            (
                "wait",
                (0..3).flat_map(|_| causes.news(assessment.clone())).count() == 1,
            ),
        ];
        if id.entry().severity == Severity::Warning {
            assert!(commands[..4].iter().all(|it| !it.1), "{id:?}");
        } else {
            passed.extend(
                commands
                    .iter()
                    .filter(|it| !it.1)
                    .map(|it| (id.name(), it.0)),
            );
        }
    }
    assert_eq!(
        passed,
        [
            ("no-endpoint", "new values"),
            ("restarting", "new values"),
            ("cannot-lead", "upgrade"),
            ("cannot-lead", "new values"),
            ("cannot-lead", "wait"),
            ("withheld", "wait"),
            ("operator-failing", "upgrade"),
            ("operator-failing", "new values"),
            ("version-differs", "upgrade"),
            ("version-differs", "new values"),
        ]
    );
}

#[test]
fn a_template_with_which_a_pod_keeps_restarting_is_not_rolled_out() {
    for has_template in [false, true] {
        let mut case = Healthy::new();
        case.run.target.version = case.run.from.clone();
        let set = case.world.voters_mut();
        set.update_revision = "next".to_owned();
        if has_template {
            set.pods[2].revision.clone_from(&set.update_revision);
        }
        let problem =
            Problem::new(ProblemId::Restarting, "the cause").on([set.pods[2].pod.name.clone()]);
        let mut assessment = assess(&case.world.observed, &case.survey.evidence);
        assessment.problems.push(problem);
        case.survey.observed = case.world.observed.clone();
        let findings = case.findings_with(&assessment);
        let found = findings.iter().find(|it| it.message == "the cause");
        assert_eq!(found.map(|it| it.verdict.stops()), Some(has_template));
    }
}
