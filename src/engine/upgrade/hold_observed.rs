//! Waits briefly for the StatefulSet controller to observe a switch to the `OnDelete` update
//! strategy.

use std::time::Duration;

use super::{reconcile::Engine, run_state::RunState};
use crate::{
    engine::{Bao, Kube},
    model::{names::Pool, observation::Observation, run::blocker::Blocker},
    ports::{Clock, Freshness, Workloads},
};

/// How long to poll only the StatefulSet. Its controller sees a change within 10 to 40 ms. A longer
/// delay is reported as a normal wait, with full observations.
const MOMENT: Duration = Duration::from_millis(250);

impl<K: Kube, B: Bao, C: Clock> Engine<'_, K, B, C> {
    /// Waits until the controller has observed the StatefulSet's new update strategy, for at most
    /// `MOMENT`. Until then, a full observation would only find that the strategy is not yet in
    /// effect.
    pub(super) async fn hold_observed(
        &self,
        run_state: &mut RunState,
        pool: Pool,
        observed: &Observation,
    ) {
        let Some(cluster) = observed.cluster.known() else {
            return;
        };
        let clock = self.ports.clock;
        let since = clock.monotonic();
        loop {
            let set = self.ports.kube.workload(cluster, pool, Freshness::Watched);
            let lags = matches!(set.await, Ok(Some(set)) if !set.is_observed());
            let now = clock.monotonic();
            let left = MOMENT.saturating_sub(now.saturating_sub(since));
            if !lags || left.is_zero() {
                let blockers = [Blocker::NotObserved { pool }];
                run_state.stopwatch.waited(&blockers, since, now);
                return;
            }
            self.pause(left).await;
        }
    }
}
