//! `baoctl pause --wait`: waits until neither baoctl nor the operator is changing the cluster.

use std::time::Duration;

use crate::{
    commands::{
        connect::{
            lease_holder::{Silence, driver},
            session::KubeSession,
        },
        platform::Conventions,
    },
    error::Error,
    model::fact::Fact,
    ports::{Checkpoints as _, Clock, Freshness, Leases as _},
};

/// How long to wait for the operator to acknowledge the pause. It reconciles each cluster every few
/// seconds (`docs/facts/operator.md` P23).
const PATIENCE: Duration = Duration::from_secs(60);
/// The poll interval.
const PAUSE: Duration = Duration::from_secs(1);

/// Waits until no baoctl process holds the Lease, and then for up to `PATIENCE` until the operator
/// acknowledges the pause. Returns the message to print.
pub(super) async fn at_rest<C: Clock + Clone + 'static>(
    kubernetes: &KubeSession<C>,
) -> Result<String, Error> {
    let kube = kubernetes.with_deadlines();
    let clock = &kubernetes.clock;
    let mut idle_since = None;
    let mut silence = Silence::default();
    loop {
        let (cluster, lease) = futures::join!(kube.cluster(Freshness::Fresh), kube.lease());
        if let Some(error) = cluster.as_ref().err().or(lease.as_ref().err())
            && !error.is_transient()
        {
            return Err(Error::from(error.clone()));
        }
        let (holder, silent) = driver(lease.into(), clock.wall());
        let idle = silence.is_certain(silent.as_ref(), clock.monotonic());
        match (cluster, idle && holder == Fact::Known(None)) {
            (Ok(cluster), true) => {
                let pause = &Conventions::of(&cluster).pause;
                let state = match &cluster.run {
                    Fact::Known(Some(run)) => format!(
                        "the run to {} has stopped, and is unfinished",
                        run.target.version
                    ),
                    _ => "no upgrade is running".to_owned(),
                };
                if (pause.is_acknowledged)(&cluster) {
                    return Ok(format!("paused: {state}{}", pause.acknowledged));
                }
                let since = *idle_since.get_or_insert(clock.monotonic());
                if clock.monotonic().saturating_sub(since) >= PATIENCE {
                    return Ok(format!(
                        "paused: {state}. The operator did not acknowledge the pause within 60 s, \
                         so it is either not running or stuck"
                    ));
                }
            }
            _ => idle_since = None,
        }
        clock.sleep(PAUSE).await;
    }
}
