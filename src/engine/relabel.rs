//! Updates the labels of running pods. Each write is complete in itself, so no record is stored.

use std::pin::pin;

use futures::future::{Either, select};

use super::{Events, Kube, Ports, lease::Ownership};
use crate::{
    decide::run_choice::pending::Relabeling,
    model::{
        cluster::Cluster,
        halt::{Halt, HaltReason},
        names::PodRef,
        pending_change::LabelChanges,
    },
    ports::{Checkpoints as _, Clock, Freshness, PortError},
};

pub(crate) enum Failure {
    Lease(Halt),
    Request(PortError),
}

/// `seen` is the cluster from which the labels were chosen. `write` patches one pod.
pub(crate) async fn run<K: Kube, B, C: Clock>(
    ports: Ports<'_, K, B, C>,
    (events, nonce): (&Events, &str),
    (seen, relabeling): (&Cluster, &Relabeling),
    write: impl AsyncFn(&PodRef, &LabelChanges) -> Result<(), PortError>,
) -> Result<(), Failure> {
    let (kube, clock) = (&ports.kube, ports.clock);
    let holder = format!("{}/{nonce}", relabeling.run.holder());
    let lease = Ownership::acquire(kube, clock, events, holder)
        .await
        .map_err(Failure::Lease)?;
    let lost = |why| Failure::Lease(Halt::new(HaltReason::LeaseLost, why));
    let work = async {
        let now = kube
            .cluster(Freshness::Fresh)
            .await
            .map_err(Failure::Request)?;
        if now.run != seen.run || now.pause_requested != seen.pause_requested {
            return Err(lost("another command has changed or paused the cluster"));
        }
        for (pod, labels) in &relabeling.pods {
            if lease.fenced(clock).is_some() {
                return Err(lost("could not renew the Lease"));
            }
            lease
                .while_writing(write(pod, labels))
                .await
                .map_err(Failure::Request)?;
        }
        Ok(())
    };
    let result = match select(pin!(work), pin!(lease.keep(kube, clock))).await {
        Either::Left((result, _)) => result,
        Either::Right(((), work)) => work.await,
    };
    lease.release(kube, clock).await;
    result
}
