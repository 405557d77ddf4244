//! Guards a run's writes. This process must hold the Lease for each of them. Before writing a halt,
//! it also checks that the stored run record and the operation lock still belong to this run.

use std::{pin::pin, time::Duration};

use futures::future::{Either, select};

use super::reconcile::Engine;
use crate::{
    decide::operator::pinned_target::describe_lock_holder,
    engine::{Bao, Kube, lease::Ownership, lease_state::Fence, stop::as_long_as},
    model::{
        cluster::Cluster,
        fact::Fact,
        observation::Observation,
        run::halt::{Halt, HaltReason},
    },
    ports::{Checkpoints, Clock, Freshness, PortError},
};

/// How long renewals of the Lease may keep failing before the run halts. The run writes nothing
/// meanwhile.
pub(super) const UNRENEWED: Duration = Duration::from_secs(300);

/// How long a halting run, or an action in progress, waits for the Lease to be renewed.
const LAST_WORD: Duration = Duration::from_secs(10);

/// How often to check the Lease while a write waits for it.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Which run controls the cluster.
pub(super) enum Claim {
    /// This run does. Holds the freshly read cluster resource.
    Ours(Box<Cluster>),
    /// Another run or lock holder does, the Lease is lost, or the run record is unreadable.
    Another(Halt),
    /// No run does: there is no run record.
    Nobodys,
    /// Ownership cannot be determined at the moment.
    Unseen(PortError),
}

/// Waits up to `patience` for the Lease to be renewed. On failure, returns why writes are blocked.
pub(super) async fn wait_for_renewal<C: Clock>(
    ownership: &Ownership,
    clock: &C,
    patience: Duration,
) -> Result<(), Fence> {
    let since = clock.monotonic();
    loop {
        match ownership.fenced(clock) {
            None => return Ok(()),
            Some(Fence::Stale { .. }) if clock.monotonic().saturating_sub(since) < patience => {
                clock.sleep(POLL_INTERVAL).await;
            }
            Some(fence) => return Err(fence),
        }
    }
}

impl<K: Kube, B: Bao, C: Clock> Engine<'_, K, B, C> {
    /// Returns a halt if another process holds the Lease, or renewals have failed for too long.
    pub(super) fn disowned(&self, ownership: &Ownership) -> Option<Halt> {
        match ownership.fenced(self.ports.clock)? {
            Fence::Lost(halt) => Some(halt),
            Fence::Stale { failing, why } => (failing >= UNRENEWED).then(|| {
                Halt::new(
                    HaltReason::LeaseLost,
                    format!(
                        "could not renew the Lease for {} s: {why}",
                        failing.as_secs()
                    ),
                )
            }),
        }
    }

    /// Whether the observed run record belongs to this run.
    pub(super) fn is_recorded(&self, observed: &Observation) -> bool {
        observed.cluster.known().is_some_and(
            |cluster| matches!(&cluster.run, Fact::Known(Some(stored)) if stored.id == self.run.id),
        )
    }

    /// Checks who controls the cluster. A halting run calls this before each attempt to record the
    /// halt or to return the cluster to the operator.
    pub(super) async fn claim(&self, ownership: &Ownership) -> Claim {
        if let Err(claim) = self.wait_for_lease(ownership).await {
            return claim;
        }
        let cluster = match self.ports.kube.cluster(Freshness::Fresh).await {
            Ok(cluster) => cluster,
            Err(error) => return Claim::Unseen(error),
        };
        // Check the Lease again, because it may have expired during the read.
        if let Err(claim) = self.wait_for_lease(ownership).await {
            return claim;
        }
        let taken = |message: String| Claim::Another(Halt::new(HaltReason::LockLost, message));
        match &cluster.run {
            Fact::Known(Some(stored)) if stored.id != self.run.id => taken(format!(
                "run {} by {} has taken over the cluster",
                stored.id, stored.user
            )),
            Fact::Known(None) => Claim::Nobodys,
            Fact::Unknown(why) => Claim::Another(Halt::new(
                HaltReason::RecordLost,
                format!("cannot read the run record: {why}"),
            )),
            Fact::Known(Some(_)) => match cluster.lock() {
                Some(lock) if self.run.kind().holds_lock() && lock.holder != self.run.holder() => {
                    taken(describe_lock_holder(lock, &self.run, &cluster))
                }
                _ => Claim::Ours(Box::new(cluster)),
            },
        }
    }

    /// Waits up to `LAST_WORD` for the Lease to be renewed.
    async fn wait_for_lease(&self, ownership: &Ownership) -> Result<(), Claim> {
        wait_for_renewal(ownership, self.ports.clock, LAST_WORD)
            .await
            .map_err(|fence| match fence {
                Fence::Lost(halt) => Claim::Another(halt),
                Fence::Stale { why, .. } => Claim::Unseen(PortError::no_answer(format!(
                    "cannot confirm that this run still holds the Lease: {why}"
                ))),
            })
    }

    /// Runs an action, and cancels it if another process takes the Lease. Some actions make several
    /// writes, or wait between them.
    pub(super) async fn while_ours<T>(
        &self,
        ownership: &Ownership,
        act: impl Future<Output = Result<T, PortError>>,
    ) -> Result<T, PortError> {
        unless_lost(ownership, ownership.while_writing(act)).await
    }

    /// Like `while_ours`, but also suspends the action while the Lease is close to expiry.
    ///
    /// Cancels the action if no renewal succeeds within `LAST_WORD`. Also cancels it if the Lease
    /// expired a while ago, for example because the machine was suspended. In both cases another
    /// run may be active, and the observation that led to the action is stale.
    pub(super) async fn while_held<T>(
        &self,
        ownership: &Ownership,
        act: impl Future<Output = Result<T, PortError>>,
    ) -> Result<T, PortError> {
        let clock = self.ports.clock;
        let held = || !ownership.may_be_anothers(clock);
        // `while_writing` records a cancelled action as a write that may still reach the server.
        let mut act = Box::pin(ownership.while_writing(act));
        let act = async {
            loop {
                if let Some(ended) = as_long_as(held, act.as_mut()).await {
                    return ended;
                }
                if ownership.is_long_over(clock)
                    || wait_for_renewal(ownership, clock, LAST_WORD).await.is_err()
                {
                    let why = "cancelled because the Lease was not renewed in time";
                    return Err(PortError::no_answer(why.to_owned()));
                }
            }
        };
        unless_lost(ownership, act).await
    }
}

async fn unless_lost<T>(
    ownership: &Ownership,
    act: impl Future<Output = Result<T, PortError>>,
) -> Result<T, PortError> {
    match select(pin!(act), pin!(ownership.loss())).await {
        Either::Left((result, _)) => result,
        Either::Right(((), _)) => Err(PortError::no_answer(
            "cancelled because another process holds the Lease",
        )),
    }
}
