//! Writes `Upgrading` to the OpenBaoCluster's status whenever an observation lacks it.

use std::time::Duration;

use super::{reconcile::Engine, run_state::RunState};
use crate::{
    decide::{facts::limits::STILL_ACKNOWLEDGED, platform, steps::statefulset_step},
    engine::{Bao, Kube, lease::Ownership},
    model::{observation::Observation, operator::status::UpgradingReason},
    ports::{Clock, Freshness, within},
};

/// Each write restarts the wait for an idle operator, so baoctl must not compete with another writer forever.
const WRITES: u32 = 30;
const INTERVAL: Duration = Duration::from_millis(250);
const TIMEOUT: Duration = Duration::from_secs(5);

/// How often a stopping run corrects the status.
const CORRECTIONS: u32 = 4;

#[derive(Debug, Default)]
pub(super) struct PhaseWrites {
    count: u32,
    not_before: Duration,
}

impl<K: Kube, B: Bao, C: Clock> Engine<'_, K, B, C> {
    /// Returns whether it has sent a write, which outdates `observed`. A failure does not stop the run.
    pub(super) async fn show_phase(
        &self,
        run_state: &mut RunState,
        ownership: &Ownership,
        observed: &Observation,
        reason: UpgradingReason,
    ) -> bool {
        let message = platform::steps::find_missing_phase(&self.world(run_state, observed), reason);
        let clock = self.ports.clock;
        let writes = &mut run_state.phase_writes;
        let Some((message, cluster)) = message.zip(observed.cluster.known()) else {
            return false;
        };
        if writes.count >= WRITES
            || clock.monotonic() < writes.not_before
            || ownership.fenced(clock).is_some()
        {
            return false;
        }
        let write = self
            .ports
            .kube
            .without_deadline()
            .show_upgrading(cluster, reason, &message);
        let write = within(clock, TIMEOUT, write);
        let pause = match self.while_held(ownership, write).await {
            Ok(()) => INTERVAL,
            Err(error) => {
                tracing::debug!(%error, "could not set the phase");
                TIMEOUT
            }
        };
        (writes.count, writes.not_before) = (writes.count + 1, clock.monotonic() + pause);
        true
    }

    /// Nothing updates the status after the run has stopped, so it must first show the progress and the pause.
    pub(super) async fn leave_status(
        &mut self,
        run_state: &mut RunState,
        ownership: &Ownership,
        mut observed: Observation,
        one_way: bool,
    ) {
        for _ in 0..CORRECTIONS {
            run_state.phase_writes.not_before = Duration::ZERO;
            let world = self.world(run_state, &observed);
            let has_written = match platform::steps::publish_last_progress(
                &world,
                &statefulset_step::done(&world),
            ) {
                Some(action) => self
                    .act(run_state, ownership, action, &observed)
                    .await
                    .is_ok(),
                None => {
                    self.show_phase(run_state, ownership, &observed, UpgradingReason::Paused)
                        .await
                }
            };
            if !has_written {
                return;
            }
            self.ports.clock.sleep(STILL_ACKNOWLEDGED).await;
            observed = self.observe(run_state, Freshness::Fresh, one_way).await;
        }
    }
}
