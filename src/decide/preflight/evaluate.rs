//! Evaluates the table of checks in `model::check`.

use self::Function::{Any, OfBlueGreen, OfCluster, OfOperator, OfVersionData, OfVoters, WithLogin};
use super::{
    Preflight, access, audit, autopilot, backup, cluster, config, disruption_budget, evaluate_fact,
    node_id, nodes, plugin_stanzas, plugins, quota, raft, replacement, reviewer_token, seal,
    services, storage, token, trial, verdict, version, without_login, workload,
};
use crate::decide::chart::checks as chart;
use crate::decide::operator::checks::last_backup;
use crate::decide::operator::checks::ownership_marks;
use crate::decide::operator::checks::pending_spec;
use crate::decide::operator::checks::release;
use crate::decide::operator::checks::resource;
use crate::decide::operator::partition::checks::blue_green;
use crate::decide::operator::partition::checks::job_images;
use crate::decide::operator::partition::checks::rollout;
use crate::decide::operator::partition::checks::template;
use crate::model::blue_green::blue_green_run::BlueGreenRun;
use crate::model::check::CheckId;
use crate::model::check::Scope;
use crate::model::check::check_functions;
use crate::model::check::finding::Finding;
use crate::model::check::remark::Remark;
use crate::model::cluster::Cluster;
use crate::model::kubernetes::workload::Workload;
use crate::model::operator::OperatorCluster;
use crate::model::run::run_kind::RunKind;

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
        (Scope::Operator | Scope::Partition, RunKind::Chart(_)) => {
            return Some(skip_without_operator(id));
        }
        (Scope::Chart, RunKind::Partition(_)) => return None,
        (Scope::BlueGreen, _) if run.blue_green.is_none() => return None,
        (Scope::All | Scope::BlueGreen, _)
        | (Scope::Chart, RunKind::Chart(_))
        | (Scope::Operator | Scope::Partition, RunKind::Partition(_)) => {}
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
