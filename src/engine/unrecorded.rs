//! The writes that need the Lease but no run record, because each is complete in itself.

use std::pin::pin;

use futures::future::{Either, select};

use super::{Events, Kube, Ports, data_version, lease::Ownership};
use crate::{
    decide::run_choice::work::Relabeling,
    model::{
        cluster::Cluster,
        config::{pending_change::LabelChanges, server_config::Server},
        evidence::VolumeVersion,
        kubernetes::workload::Workload,
        names::PodRef,
        run::{
            halt::{Halt, HaltReason},
            record::RunRecord,
        },
    },
    ports::{Checkpoints as _, Clock, Freshness, PortError},
};

pub(crate) enum Failure {
    Lease(Halt),
    Request(PortError),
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
    let kube = &ports.kube;
    let clock = ports.clock;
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

/// Reads the data's version from the volumes of these servers, with helper pods.
pub(crate) async fn read_volumes<K: Kube, B, C: Clock>(
    (ports, kube): (Ports<'_, K, B, C>, &K),
    process: (&Events, &str),
    seen: (&Cluster, &RunRecord),
    set: &Workload,
    servers: &[&Server],
) -> Result<VolumeVersion, Failure> {
    with_lease(ports, process, seen, async |lease| {
        check_lease(lease, ports.clock)?;
        let read = data_version::with_helpers(kube, ports.clock, set, servers).await;
        Ok(read.map_or(VolumeVersion::Unreadable, VolumeVersion::Known))
    })
    .await
}
