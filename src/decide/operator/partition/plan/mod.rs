//! What a run of the partition protocol will do.

pub(crate) mod blue_green;
pub(crate) mod writes;

use crate::{
    decide::{
        facts::start_steps_done::{cluster_satisfies, is_declared, is_locked, is_recorded},
        operator::partition::rendering,
        planning::outline::Draft,
        steps::statefulset_step::is_held,
    },
    model::{
        names::Pool,
        observation::Observation,
        run::{
            action::Action,
            intent::DriverChange,
            plan::{Plan, PlanStep},
            record::RunRecord,
            run_kind::{PartitionRun, RunKind},
        },
    },
};

pub(crate) fn outline(run: &RunRecord, observed: &Observation, order_reason: &str) -> Plan {
    let mut draft = Draft::new(run, observed);
    if let Some(colours) = &run.blue_green {
        return blue_green::outline(run, colours, observed, draft.cluster);
    }
    if run.kind() == RunKind::Partition(PartitionRun::CrOnly) {
        draft.snapshot();
    } else {
        draft.take_control(find_unheld(run, observed));
    }
    let reason = rendering::find_unwaived_need(run, observed, DriverChange::None);
    let mut rendering = reason.map(|it| rendering::plan_step(&draft.cluster, it));
    let first = rendering.take_if(|_| !rendering::has_image(run, observed));
    draft.steps.extend(first);
    draft.replace_pods(reason.is_some());
    if let Some(step) = rendering {
        draft.steps.push(step);
        draft.add_step("replace every pod again, one at a time, with the leader last".to_owned());
    }
    if run.cr_only {
        draft.take_control(Vec::new());
    }
    draft.return_control();
    draft.into_plan(order_reason)
}

/// The StatefulSets that the run must still hold.
fn find_unheld(run: &RunRecord, observed: &Observation) -> Vec<(Pool, String)> {
    [Pool::ReadReplicas, Pool::Voters]
        .into_iter()
        .filter_map(|kind| Some((kind, observed.workload(kind)?)))
        .filter(|(_, workload)| {
            // Once the template has the target image, the run is already lowering the partition, so
            // do not plan a step that holds this StatefulSet.
            let begun = run.target.is_image(workload.image.as_deref());
            workload.replicas > 0 && !is_held(workload) && !begun
        })
        .map(|(kind, workload)| (kind, workload.name.clone()))
        .collect()
}

impl Draft<'_> {
    fn take_control(&mut self, held: Vec<(Pool, String)>) {
        let run = self.run;
        let resource = format!("openbaocluster/{}", self.cluster.name);
        let lock = |outline: &mut Self| {
            if !is_locked(run, outline.observed) {
                outline.write(
                    "acquire the operation lock",
                    format!("{resource} status.operationLock"),
                );
            }
        };
        let pauses_first = self
            .observed
            .cluster
            .known()
            .is_some_and(|it| it.is_locked_for_upgrade() && !it.is_paused());
        if !pauses_first {
            lock(self);
        }
        if !is_recorded(run, self.observed) {
            self.write(
                "record the run and pause the operator",
                format!(
                    "{resource} metadata.annotations[{}], spec.paused",
                    RunRecord::ANNOTATION
                ),
            );
        }
        if pauses_first {
            lock(self);
        }
        if !run.cr_only {
            self.snapshot();
        }
        self.move_leader();
        for (kind, name) in held {
            let text = format!(
                "hold the {kind} with the partition, so that unpausing the operator does not \
                 replace any pod"
            );
            let writes = format!("statefulset/{name} spec.updateStrategy");
            self.steps.push(PlanStep::writing(&text, writes).internal());
        }
        let is_selected = cluster_satisfies(self.observed, |cluster| is_declared(run, cluster));
        if !is_selected && !run.is_restart() {
            self.write(
                &Action::declare(run).to_string(),
                format!("{resource} spec.version, spec.image, status.upgrade, status.conditions"),
            );
        }
    }

    fn return_control(&mut self) {
        let resource = format!("openbaocluster/{}", self.cluster.name);
        let strategy = if self.run.is_restart() {
            ""
        } else {
            "; the StatefulSets' spec.updateStrategy back to RollingUpdate, partition 0"
        };
        self.write(
            "write the final status",
            format!(
                "{resource} status.currentVersion, status.upgrade, status.operationLock{strategy}"
            ),
        );
        let paused = self.run.paused_before.unwrap_or(false);
        self.write(
            "return control to the operator",
            format!("{resource} metadata.managedFields, spec.paused={paused}"),
        );
    }
}
