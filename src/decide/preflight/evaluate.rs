//! Evaluates the table of checks in `model::check`.

use self::Function::{Any, OfBlueGreen, OfCluster, OfOperator, OfVersionData, OfVoters, WithLogin};
use super::{
    Preflight, Restart, access, audit, autopilot, backup, blocked, cluster, config,
    disruption_budget, evaluate_fact, excuse, node_id, nodes, plugin_stanzas, plugins,
    problems::Problems, proposal, quota, raft, read_only, replacement, reviewer_token,
    scaling::Scaling, seal, services, storage, token, trial, unanswered, version, without_login,
    without_raft, workload,
};
use crate::{
    decide::{
        chart::checks as chart,
        operator::{
            checks::{last_backup, ownership_marks, pending_spec, release, resource, rollout},
            partition::checks::{blue_green, job_images, template},
        },
    },
    model::{
        blue_green::blue_green_run::BlueGreenRun,
        check::{
            CheckId, Scope, check_functions,
            finding::{self, Finding},
            remark::Remark,
        },
        cluster::Cluster,
        kubernetes::workload::Workload,
        operator::OperatorCluster,
        run::run_kind::RunKind,
    },
};

/// The function of a check, by what it takes for granted.
#[derive(Clone, Copy)]
enum Function {
    Any(fn(&Preflight<'_>) -> Finding),
    /// It is not called if the run has no token, or if its login is postponed.
    WithLogin(fn(&Preflight<'_>) -> Finding),
    /// Its message gets the date of the version data.
    OfVersionData(fn(&Preflight<'_>) -> Finding),
    OfCluster(fn(&Preflight<'_>, &Cluster) -> Finding),
    OfOperator(fn(&Preflight<'_>, &Cluster, &OperatorCluster) -> Finding),
    OfVoters(fn(&Preflight<'_>, &Workload) -> Finding),
    OfBlueGreen(fn(&Preflight<'_>, &BlueGreenRun) -> Finding),
}

const FUNCTIONS: &[(CheckId, Function)] = &check_functions!();

pub(super) fn evaluate(preflight: &Preflight<'_>) -> Vec<Finding> {
    let rows = FUNCTIONS.iter();
    let mut findings: Vec<Finding> = rows
        .filter_map(|&(id, function)| evaluate_row(preflight, id, function))
        .collect();
    let problems = Problems::new(preflight);
    problems.enforce(preflight, &mut findings);
    without_raft::adapt(preflight, &mut findings);
    unanswered::mark(preflight, &mut findings);
    blocked::link(preflight, &problems, &mut findings);

    let scaling = Scaling::of(preflight);
    let excused = findings
        .into_iter()
        .map(|it| excuse::apply(preflight, scaling.as_ref(), it));
    let mut findings: Vec<Finding> = excused.collect();

    // These findings summarize the others.
    let answers = proposal::check(preflight, scaling.as_ref(), &findings);
    finding::update(&mut findings, answers);
    if read_only::applies(preflight) {
        let has_trial = preflight.has_trial() && preflight.restart() == Restart::ByRun;
        read_only::adapt(preflight, has_trial, &mut findings);
    }
    findings
}

/// Returns `None` if the report omits the check.
fn evaluate_row(preflight: &Preflight<'_>, id: CheckId, function: Function) -> Option<Finding> {
    let run = preflight.run;
    let observed = &preflight.survey.observed;
    match (id.rules().scope, run.kind()) {
        (Scope::Operator | Scope::Partition, RunKind::Chart(_)) => {
            return Some(skip_without_operator(id));
        }
        (Scope::Chart, RunKind::Partition(_)) => return None,
        (Scope::BlueGreen, _) if run.blue_green.is_none() => return None,
        (Scope::All | Scope::Operator | Scope::BlueGreen, _)
        | (Scope::Chart, RunKind::Chart(_))
        | (Scope::Partition, RunKind::Partition(_)) => {}
    }
    Some(match function {
        Any(check) => check(preflight),
        WithLogin(check) => without_login(preflight, id).unwrap_or_else(|| check(preflight)),
        OfVersionData(check) => {
            let finding = check(preflight);
            let message = format!("{} ({})", finding.message, preflight.intent.versions);
            Finding { message, ..finding }
        }
        OfCluster(check) => evaluate_fact(id, "the cluster resource", &observed.cluster, |it| {
            check(preflight, it)
        }),
        OfOperator(check) => evaluate_fact(id, "the cluster resource", &observed.cluster, |it| {
            (it.operator()).map_or_else(
                || skip_without_operator(id),
                |operator| check(preflight, it, operator),
            )
        }),
        OfVoters(check) => evaluate_fact(id, "the StatefulSet", &observed.voters, |it| {
            check(preflight, it)
        }),
        OfBlueGreen(check) => check(preflight, run.blue_green.as_ref()?),
    })
}

fn skip_without_operator(id: CheckId) -> Finding {
    Finding::skipped(id, "this cluster is not managed by the operator")
        .remark(Remark::OtherPlatform)
}
