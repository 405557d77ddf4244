//! What a run on a Helm chart cluster will do.

use crate::{
    decide::{
        facts::start_steps_done::is_recorded,
        planning::{
            outline::Draft,
            planned_writes::{evict_voter, set_image},
        },
        steps::{chart_partition, statefulset_step::is_held},
    },
    model::{
        cluster::Cluster,
        names::Pool,
        observation::Observation,
        run::{
            action::Action,
            plan::Plan,
            record::{RunRecord, TemplateImage},
            run_kind::{ChartRun, RunKind},
        },
    },
};

pub(crate) fn outline(run: &RunRecord, observed: &Observation, order_reason: &str) -> Plan {
    let mut draft = Draft::new(run, observed);
    let cluster = draft.cluster.clone();
    let record = format!(
        "lease/baoctl-{} metadata.annotations[{}]",
        cluster.name,
        RunRecord::ANNOTATION
    );
    let write_strategy = |draft: &mut Draft<'_>, text| {
        if chart_partition::is_written(run, observed) {
            draft.write(
                text,
                format!("statefulset/{} spec.updateStrategy", cluster.name),
            );
        }
    };
    if !is_recorded(run, observed) {
        draft.write("record the run", record.clone());
    }
    if !observed.voters.known().is_some_and(is_held) {
        write_strategy(&mut draft, "hold the rollout with the partition");
    }
    draft.snapshot();
    draft.move_leader();
    draft.replace_pods(false);
    write_strategy(&mut draft, "restore the update strategy");
    draft.write("remove the run record", record);
    if let Some(owner) = observed.cluster.known().and_then(Cluster::template_owner)
        && run.kind() == RunKind::Chart(ChartRun::SetImage)
    {
        draft.add_step(owner.values_to_change(&run.target.image));
    }
    draft.into_plan(order_reason)
}

/// One example of each kind of write that the run will make.
pub(crate) fn list_writes(run: &RunRecord, observed: &Observation) -> Vec<Action> {
    let mut writes = vec![Action::Begin {
        record: Box::new(run.clone()),
    }];
    writes.extend(chart_partition::is_written(run, observed).then_some(chart_partition::HOLD));
    if run.template_image == Some(TemplateImage::Pending) {
        writes.push(set_image(run, Pool::Voters));
    }
    writes.extend(evict_voter(run, observed));
    writes
}
