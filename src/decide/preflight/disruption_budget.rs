//! Whether the disruption budget lets a pod be evicted.

use super::Preflight;
use crate::{
    decide::facts::downtime,
    model::{
        advice::{command::Command, next_step::NextStep},
        check::{CheckId, finding::Finding, missing_flag::MissingFlag, remark::Remark},
        fact::Fact,
        kubernetes::budget::DisruptionBudget,
        run::intent::Order,
    },
};

const ID: CheckId = CheckId::WorkloadDisruptionBudget;

pub(super) fn check(preflight: &Preflight<'_>) -> Finding {
    match &preflight.survey.observed.disruptions_allowed {
        Fact::Unknown(why) => Finding::unknown(
            ID,
            format!("the PodDisruptionBudget could not be read: {why}"),
        ),
        Fact::Known(None) if preflight.run.target.replicas >= 3 => {
            Finding::warn(ID, "the cluster's pods have no PodDisruptionBudget")
                .remark(Remark::Minor)
        }
        Fact::Known(None) => Finding::skipped(
            ID,
            "no PodDisruptionBudget is expected with fewer than three replicas",
        ),
        Fact::Known(Some(allowed)) if *allowed >= 1 => {
            Finding::pass(ID, format!("allowed disruptions: {allowed}"))
        }
        Fact::Known(Some(_)) => report_exhausted(preflight),
    }
}

fn report_exhausted(preflight: &Preflight<'_>) -> Finding {
    let run = preflight.run;
    let observed = &preflight.survey.observed;
    let message = match &observed.budget {
        Some(budget) if budget.never_allows => budget.to_string(),
        Some(budget) => format!("no pod can be evicted now: {budget}"),
        None => "the PodDisruptionBudget allows no disruption now".to_owned(),
    };
    let needs_deletion = downtime::needs_deletion(run, observed);
    if needs_deletion && downtime::is_accepted(run) {
        let message = format!("{message}; with --allow-downtime, baoctl deletes each pod instead");
        return Finding::warn(ID, message).remark(Remark::AcceptedDowntime);
    }
    // Kubernetes evicts a pod that is not Ready without using the budget.
    let is_cured = super::problems::cured_pod(preflight).is_some()
        && observed.budget.as_ref().is_some_and(|it| !it.never_allows);
    if is_cured || preflight.resuming || run.order != Order::LeaderLast {
        return Finding::warn(ID, message);
    }
    let finding = Finding::fail(ID, message);
    match &observed.budget {
        _ if needs_deletion => finding
            .remedy("Pass --allow-downtime to delete each pod instead of evicting it")
            .needs(MissingFlag::AllowDowntime),
        Some(budget) => finding.steps([remedy(preflight, budget)]),
        None => finding,
    }
}

fn remedy(preflight: &Preflight<'_>, budget: &DisruptionBudget) -> NextStep {
    let namespace = &preflight.intent.cluster.namespace;
    let name = &budget.name;
    if !budget.never_allows {
        return NextStep::run(
            "To see which pods the budget selects",
            Command::kubectl(namespace, "describe pdb").arg(name),
        );
    }
    let value = if preflight.run.kind().has_user_template() {
        " (the Helm chart's value is server.ha.disruptionBudget.maxUnavailable)"
    } else {
        ""
    };
    NextStep::run(
        format!("Change the budget to allow one unavailable pod{value}"),
        Command::kubectl(namespace, "edit pdb").arg(name),
    )
}
