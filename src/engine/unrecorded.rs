//! The writes that need the Lease but no run record, because each is complete in itself.

use std::pin::pin;

use futures::future::{Either, select};

use super::{Events, Kube, Ports, deletion_gate::DeletionGate, lease::Ownership, observe};
use crate::{
    decide::{
        facts::cure,
        run_choice::pending::Relabeling,
        safety::pod_deletion::{ClaimAtRisk, PodDeletion},
    },
    model::{
        action::{Action, ReleaseBy},
        cluster::Cluster,
        halt::{Halt, HaltReason},
        names::{PodRef, Pool},
        pending_change::LabelChanges,
        record::RunRecord,
    },
    ports::{
        BaoNodes, Checkpoints as _, Clock, Freshness, PortError, SendBy, Workloads as _, WriteMode,
    },
};

/// How often a deletion is attempted. On a slow connection, the first observations are too old for it.
const ATTEMPTS: u32 = 4;

pub(crate) enum Failure {
    Lease(Halt),
    Request(PortError),
    Claim(ClaimAtRisk),
}

fn lost(why: &str) -> Failure {
    Failure::Lease(Halt::new(HaltReason::LeaseLost, why))
}

/// Holds the Lease during `work`. `seen` is the cluster from which that work was chosen.
async fn with_lease<K: Kube, B, C: Clock, T>(
    ports: Ports<'_, K, B, C>,
    (events, nonce): (&Events, &str),
    (seen, run): (&Cluster, &RunRecord),
    work: impl AsyncFnOnce(&Ownership) -> Result<T, Failure>,
) -> Result<T, Failure> {
    let (kube, clock) = (&ports.kube, ports.clock);
    let holder = format!("{}/{nonce}", run.holder());
    let lease = Ownership::acquire(kube, clock, events, holder)
        .await
        .map_err(Failure::Lease)?;
    let work = async {
        let now = kube
            .cluster(Freshness::Fresh)
            .await
            .map_err(Failure::Request)?;
        if now.run != seen.run || now.pause_requested != seen.pause_requested {
            return Err(lost("another command has changed or paused the cluster"));
        }
        work(&lease).await
    };
    let result = match select(pin!(work), pin!(lease.keep(kube, clock))).await {
        Either::Left((result, _)) => result,
        Either::Right(((), work)) => work.await,
    };
    lease.release(kube, clock).await;
    result
}

fn check_lease(lease: &Ownership, clock: &impl Clock) -> Result<(), Failure> {
    match lease.fenced(clock) {
        Some(_) => Err(lost("could not renew the Lease")),
        None => Ok(()),
    }
}

/// Updates the labels of running pods. `write` patches one pod.
pub(crate) async fn relabel<K: Kube, B, C: Clock>(
    ports: Ports<'_, K, B, C>,
    process: (&Events, &str),
    (seen, relabeling): (&Cluster, &Relabeling),
    write: impl AsyncFn(&PodRef, &LabelChanges) -> Result<(), PortError>,
) -> Result<(), Failure> {
    with_lease(ports, process, (seen, &relabeling.run), async |lease| {
        for (pod, labels) in &relabeling.pods {
            check_lease(lease, ports.clock)?;
            lease
                .while_writing(write(pod, labels))
                .await
                .map_err(Failure::Request)?;
        }
        Ok(())
    })
    .await
}

/// Deletes a pod if its server is still down, and the template is still the checked one of `run`.
/// Returns whether the pod is gone or terminating.
pub(crate) async fn delete_if_down<K: Kube, B: BaoNodes, C: Clock>(
    ports: Ports<'_, K, B, C>,
    process: (&Events, &str),
    (seen, run): (&Cluster, &RunRecord),
    pod: &PodRef,
    send_by: SendBy,
) -> Result<bool, Failure> {
    let (kube, gate) = (&ports.kube, DeletionGate::new(send_by));
    let action = Action::Release {
        pool: Pool::Voters,
        pod: pod.clone(),
        by: ReleaseBy::Deletion,
    };
    with_lease(ports, process, (seen, run), async |lease| {
        let mut attempts = 0;
        loop {
            let now = gate
                .observe(ports.clock, Box::pin(observe(ports, Freshness::Fresh)))
                .await;
            let Some(set) = now.voters.known() else {
                return Ok(false);
            };
            if set.pods.iter().all(|it| it.pod != *pod || it.terminating) {
                return Ok(true);
            }
            if run.target.revision.as_ref() != Some(&set.update_revision)
                || !cure::candidates(&now).any(|it| it.pod == *pod)
            {
                return Ok(false);
            }
            // A disruption budget can refuse to evict a pod that is already down.
            let request = async {
                match kube.delete_pod(pod, WriteMode::Real).await {
                    Err(PortError::Forbidden(_)) => kube.evict(pod, WriteMode::Real).await,
                    result => result,
                }
            };
            check_lease(lease, ports.clock)?;
            let deletion = gate.send(
                ports,
                PodDeletion::of(&action, run, &now),
                lease.while_writing(request),
            );
            attempts += 1;
            match Box::pin(deletion).await.map_err(Failure::Claim)? {
                Ok(()) => return Ok(true),
                Err(error) if error.is_transient() && attempts < ATTEMPTS => {}
                Err(error) => return Err(Failure::Request(error)),
            }
        }
    })
    .await
}
