//! Selects the plan of a run, and the writes that preflight tries.

use crate::{
    decide::{
        chart,
        operator::{
            on_delete,
            partition::{self, hand_over, rendering},
        },
    },
    model::{
        cluster::Cluster,
        observation::Observation,
        operator::spec::ImageFailurePolicy,
        run::{
            action::Action, intent::DriverChange, plan::Plan, record::RunRecord, run_kind::RunKind,
        },
    },
};

/// Lists what is left to do for a run.
pub(crate) fn outline(run: &RunRecord, observed: &Observation, order_reason: &str) -> Plan {
    match run.kind() {
        RunKind::Chart(_) => chart::plan::outline(run, observed, order_reason),
        RunKind::Partition(_) => partition::plan::outline(run, observed, order_reason),
        RunKind::OnDelete(_) => on_delete::plan::outline(run, observed, order_reason),
    }
}

/// Replaces the plan's steps if the operator is to finish the run.
pub(crate) fn hand_over(
    plan: Plan,
    run: &RunRecord,
    observed: &Observation,
    to: DriverChange,
) -> Plan {
    match run.kind() {
        RunKind::Partition(_) if to == DriverChange::ToOperator => {
            hand_over::plan(plan, run, observed)
        }
        RunKind::OnDelete(_) if to == DriverChange::ToOperator => on_delete::plan::hand_over(plan),
        RunKind::Chart(_) | RunKind::Partition(_) | RunKind::OnDelete(_) => plan,
    }
}

/// One example of each kind of write that the run will make, in a form that can be dry-run now.
pub(crate) fn list_writes(run: &RunRecord, observed: &Observation) -> Vec<Action> {
    match run.kind() {
        RunKind::Chart(_) => chart::plan::list_writes(run, observed),
        RunKind::Partition(_) => partition::plan::writes::list(run, observed),
        RunKind::OnDelete(_) => on_delete::plan::list_writes(run, observed),
    }
}

/// The warning for a finished run after which the template's owner may still change the template.
pub(crate) fn warn_of_later_rollout(
    run: &RunRecord,
    cluster: &Cluster,
    policy: ImageFailurePolicy,
) -> Option<String> {
    match run.kind() {
        RunKind::Chart(_) => cluster.chart()?.values_to_change(run),
        RunKind::Partition(_) => rendering::pending_rollout(run, cluster, policy),
        RunKind::OnDelete(_) => on_delete::publication::warn_of_later_rollout(run, cluster),
    }
}
