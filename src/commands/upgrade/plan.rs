//! The plan of a checked run, and the result of a dry run.

use std::collections::BTreeSet;

use super::{Exit, refused::command_with_version};
use crate::{
    bao::Transport,
    commands::{preflight::evaluation::Checked, request::Request, trial::Planned},
    decide::{
        facts::versions::may_be_one_way,
        planning::{outline::outline, without_leader_move},
        platform,
        run_choice::work::Run,
        safety::verification,
    },
    error::Error,
    model::{
        advice::next_step::NextStep,
        check::finding::Finding,
        config::server_config::ConfigChange,
        exit_code::ExitCode,
        kubernetes::replacement::Replacement,
        run::{
            action::Action,
            plan::{Plan, PlanStep},
        },
    },
    ports::Clock,
    ui::document::{Document, UpgradePlan},
};

pub(super) fn of<T: Transport, C: Clock + Clone + 'static>(
    request: &Request,
    run: &Run,
    Checked {
        checks,
        evaluation,
        trial,
    }: &Checked<'_, T, C>,
) -> Plan {
    let session = checks.session;
    let record = &*run.record;
    let survey = &evaluation.survey;
    let plan = if run.record.is_cure() {
        let cluster = &session.cluster.reference;
        without_leader_move::of_cure(cluster, run, &survey.observed, &checks.reading.evidence)
    } else {
        outline(record, survey, &evaluation.order_reason)
    };
    let mut plan = platform::plan::hand_over(plan, record, &survey.observed, request.driver_change);
    let sets_image = survey
        .dry_runs
        .iter()
        .any(|it| matches!(it.0, Action::SetImage { .. }));
    plan.uses_maintenance =
        session.kubernetes.kube.uses_maintenance() && (record.kind().holds_lock() || sets_image);
    let voters = survey.observed.voters.known();
    plan.probe_seconds = voters.map(|it| it.probe_seconds.saturating_add(it.min_ready_seconds));
    plan.config_changes
        .extend(distinct_changes(survey.replacements()));

    if request.change.verify.verify.is_some() {
        verification::add_to_plan(&mut plan, record);
    }
    let unknown = may_be_one_way(&request.versions, &plan.from, &plan.to).then(|| {
        PlanStep::says(format!(
            "treat the upgrade as possibly irreversible, because baoctl knows nothing about {}",
            plan.to
        ))
    });
    let trial = trial.as_ref().filter(|it| it.earlier(session).is_none());
    let first: Vec<PlanStep> = unknown
        .into_iter()
        .chain(trial.map(Planned::plan_step))
        .collect();
    plan.point_of_no_return = plan.point_of_no_return.map(|step| step + first.len());
    plan.steps.splice(0..0, first);
    plan
}

pub(super) fn report(
    request: &Request,
    plan: Plan,
    findings: Vec<Finding>,
    refused: Option<Error>,
) -> Exit {
    let code = refused.as_ref().map_or(ExitCode::Ok, Error::exit_code);
    let next = command_with_version(request, &plan)
        .without("--dry-run")
        .again(&plan.cluster);
    let plan = refused.is_none().then_some(plan);
    let mut document = UpgradePlan::new(code, plan, findings);
    if refused.is_none() && request.goal.may_begin() {
        document.advise(vec![NextStep::run("To run this plan", next)]);
    }
    document.error = refused.map(|error| error.body());
    Exit::Plan(Box::new(Document::UpgradePlan(Box::new(document))))
}

/// Lists each changed setting once, although every pod has it.
fn distinct_changes(replacements: &[Replacement]) -> Vec<ConfigChange> {
    let mut seen = BTreeSet::new();
    let changes = replacements
        .iter()
        .flat_map(|it| it.changes.iter().map(|change| change.in_plan(&it.pod)));
    changes
        .filter(|it| seen.insert(it.setting.clone()))
        .collect()
}
