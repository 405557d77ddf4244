//! What a run of this protocol will do.

use super::{completion::can_operator_continue, publication};
use crate::{
    decide::{
        facts::{
            start_steps_done::{cluster_satisfies, is_recorded},
            target_reached::asks_for_target,
        },
        operator::{declaration, template::pools},
        planning::{
            outline::Draft,
            planned_writes::{evict_voter, set_image},
        },
    },
    model::{
        names::Pool,
        observation::Observation,
        run::{
            action::{Action, OperatorTask},
            plan::{Plan, PlanStep},
            record::RunRecord,
        },
    },
};

pub(crate) fn outline(run: &RunRecord, observed: &Observation, order_reason: &str) -> Plan {
    let mut draft = Draft::new(run, observed);
    let resource = format!("openbaocluster/{}", draft.cluster.name);
    let delegate = |draft: &mut Draft<'_>, task| {
        draft.write(
            &Action::Delegate { task }.to_string(),
            format!("{resource} spec.paused"),
        );
    };
    if !is_recorded(run, observed) {
        draft.write(
            "record the run and pause the operator",
            format!(
                "{resource} metadata.annotations[{}], spec.paused",
                RunRecord::ANNOTATION
            ),
        );
    }
    draft.snapshot();
    if !run.is_restart() && !cluster_satisfies(observed, |it| asks_for_target(run, it)) {
        draft.write(
            &Action::declare(run).to_string(),
            format!("{resource} spec.version, spec.image"),
        );
    }
    let is_due = publication::is_due(run, observed);
    if is_due {
        delegate(&mut draft, OperatorTask::PublishTemplate);
    }
    draft.replace_pods(is_due || !publication::is_missing(run, observed));
    if !run.is_restart() {
        // Kubernetes replaces the read replicas.
        for step in draft
            .steps
            .iter_mut()
            .filter(|it| it.pool == Some(Pool::ReadReplicas))
        {
            step.writes = None;
        }
        if can_operator_continue(run, observed) {
            delegate(&mut draft, OperatorTask::CompleteUpgrade);
        } else {
            draft.write(
                "complete the operator's record of the upgrade",
                format!("{resource} status.currentVersion, status.upgrade, status.operationLock"),
            );
        }
    }
    draft.steps.push(return_control(&resource, ""));
    draft.into_plan(order_reason)
}

pub(crate) fn hand_over(plan: Plan) -> Plan {
    let resource = format!("openbaocluster/{}", plan.cluster.name);
    Plan {
        steps: vec![return_control(&resource, ", which continues the upgrade")],
        leader_moves: 0,
        point_of_no_return: None,
        ..plan
    }
}

fn return_control(resource: &str, then: &str) -> PlanStep {
    PlanStep::writing(
        &format!("return control to the operator{then}"),
        format!("{resource} metadata.managedFields, spec.paused"),
    )
}

/// One example of each kind of write that the run will make.
pub(crate) fn list_writes(run: &RunRecord, observed: &Observation) -> Vec<Action> {
    let mut writes = vec![Action::Begin {
        record: Box::new(run.clone()),
    }];
    writes.extend(evict_voter(run, observed));
    if run.is_restart() {
        return writes;
    }
    writes.push(declaration::choose_dry_run(run, observed));
    if !can_operator_continue(run, observed) {
        let outdated = pools(observed).filter(|(_, it)| {
            publication::is_missing(run, observed) && !run.target.is_image(it.image.as_deref())
        });
        writes.extend(outdated.map(|(pool, _)| set_image(run, pool)));
        writes.push(Action::Complete);
    }
    writes
}
