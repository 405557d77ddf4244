//! The plans of a cure and of an update of labels.

use crate::{
    decide::{
        facts::{data_version, leadership},
        run_choice::work::{Relabeling, Run},
    },
    model::{
        evidence::{Evidence, VolumeVersion},
        names::{ClusterRef, Pool},
        observation::Observation,
        run::plan::{Plan, PlanStep},
    },
};

pub(crate) fn of_relabeling(cluster: &ClusterRef, relabeling: &Relabeling) -> Plan {
    let steps = vec![PlanStep::says(format!("update {}", relabeling.describe()))];
    let leader = relabeling.leader.clone();
    let why = "no server restarts";
    Plan::without_leader_move(cluster, &relabeling.run, leader, why, steps)
}

pub(crate) fn of_cure(
    cluster: &ClusterRef,
    run: &Run,
    observed: &Observation,
    evidence: &Evidence,
) -> Plan {
    let is_assumed = !run.resumed
        && evidence.volume_version == VolumeVersion::NotRead
        && data_version::known(observed, evidence).is_none();
    let read = is_assumed.then(|| {
        "read the data's version from the volume, and repeat the checks with it".to_owned()
    });
    let save = run
        .record
        .pending_snapshot()
        .map(|it| format!("save a snapshot to {it}"));
    let mut steps: Vec<PlanStep> = read.into_iter().chain(save).map(PlanStep::says).collect();
    steps.extend(run.record.cures.iter().map(|pod| PlanStep {
        pod: Some(pod.clone()),
        pool: Some(Pool::Voters),
        ..PlanStep::says(if run.resumed {
            format!("check the new pod {pod}")
        } else {
            format!("replace {pod}, which does not serve")
        })
    }));
    steps.push(PlanStep::says(
        "check the cluster again, and apply any remaining change".to_owned(),
    ));
    let leader = leadership::find_followed(observed);
    let why = "a server that does not serve comes first";
    Plan {
        waivers: run.record.waivers.clone(),
        ..Plan::without_leader_move(cluster, &run.record, leader, why, steps)
    }
}
