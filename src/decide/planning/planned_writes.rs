//! The writes that preflight dry-runs for a run on any platform.

use crate::{
    decide::facts::downtime,
    model::{
        kubernetes::workload::Workload,
        names::Pool,
        observation::Observation,
        run::{
            action::{Action, ReleaseBy},
            record::RunRecord,
        },
    },
};

pub(crate) fn set_image(run: &RunRecord, pool: Pool) -> Action {
    Action::SetImage {
        pool,
        image: run.target.image.clone(),
    }
}

/// The write that makes Kubernetes replace one pod: an eviction or deletion for a voter, or a
/// partition change for a read replica. `None` if every pod is missing or terminating.
pub(crate) fn release(
    run: &RunRecord,
    observed: &Observation,
    pool: Pool,
    workload: &Workload,
) -> Option<Action> {
    let pod = workload.pods.iter().find(|pod| !pod.terminating)?;
    Some(Action::Release {
        pool,
        pod: pod.pod.clone(),
        by: if pool == Pool::Voters {
            downtime::removal(run, observed)
        } else {
            ReleaseBy::Partition(workload.replicas)
        },
    })
}

pub(crate) fn evict_voter(run: &RunRecord, observed: &Observation) -> Option<Action> {
    release(
        run,
        observed,
        Pool::Voters,
        observed.workload(Pool::Voters)?,
    )
}
