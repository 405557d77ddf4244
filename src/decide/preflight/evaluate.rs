//! Evaluates the table of checks in `model::check`.

use self::Function::{Any, OfBlueGreen, OfCluster, OfOperator, OfVersionData, OfVoters, WithLogin};
use super::{
    Preflight, access, audit, autopilot, backup, cluster, config, disruption_budget, evaluate_fact,
    node_id, nodes, plugin_stanzas, plugins, quota, raft, replacement, reviewer_token, seal,
    services, storage, token, trial, verdict, version, without_login, workload,
};
use crate::{
    decide::{
        chart::checks as chart,
        operator::{
            checks::{
                image, last_backup, ownership_marks, pending_spec, release, resource, rollout,
            },
            partition::checks::blue_green,
        },
        platform::checks as platform,
    },
    model::{
        blue_green::blue_green_run::BlueGreenRun,
        check::{CheckId, Scope, check_functions, finding::Finding, remark::Remark},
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
    let findings: Vec<Finding> = rows
        .filter_map(|&(id, function)| evaluate_row(preflight, id, function))
        .collect();
    verdict::conclude(preflight, findings)
}

/// Returns `None` if the report omits the check.
fn evaluate_row(preflight: &Preflight<'_>, id: CheckId, function: Function) -> Option<Finding> {
    let run = preflight.run;
    let observed = &preflight.survey.observed;
    match (id.rules().scope, run.kind()) {
        (Scope::Operator, RunKind::Chart(_)) => {
            return Some(skip_without_operator(id));
        }
        (Scope::Chart, RunKind::Partition(_) | RunKind::OnDelete(_)) => return None,
        (Scope::BlueGreen, _) if run.blue_green.is_none() => return None,
        (Scope::All | Scope::BlueGreen, _)
        | (Scope::Chart, RunKind::Chart(_))
        | (Scope::Operator, RunKind::Partition(_) | RunKind::OnDelete(_)) => {}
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
