//! Before a run stops, sets a hold on its StatefulSets: an update strategy that keeps the remaining
//! pods from being replaced. Where possible this is a partition, which stays in effect even if the
//! operator is unpaused later.

use super::{reconcile::Engine, run_state::RunState};
use crate::{
    decide::{
        facts::{control::is_held_by, versions::is_one_way},
        platform,
        steps::chart_partition,
    },
    engine::{Bao, Kube, lease::Ownership},
    model::observation::Observation,
    ports::{Clock, Freshness},
};

/// How many times to check the hold, because other writers may change it concurrently.
const READS: u32 = 5;

impl<K: Kube, B: Bao, C: Clock> Engine<'_, K, B, C> {
    /// Sets a hold that keeps the remaining old pods from being replaced, if this run still
    /// controls the cluster. Returns the last observation, once no further write is needed. Returns
    /// `None` if the run has not begun or the hold could not be set.
    pub(super) async fn leave(
        &mut self,
        run_state: &mut RunState,
        ownership: &Ownership,
    ) -> Option<Observation> {
        if !run_state.history.begun {
            return None;
        }
        let one_way = is_one_way(&self.run.from, &self.run.target.version);
        for _ in 0..READS {
            let fresh = self.observe(run_state, Freshness::Fresh, one_way).await;
            // Set the hold even if the operator is already unpaused: an unpause can race with a
            // stop request.
            let ours = fresh
                .cluster
                .known()
                .is_some_and(|cluster| is_held_by(&self.run, cluster));
            let world = self.world(run_state, &fresh);
            let mut hold = if ours {
                platform::steps::hold_before_leaving(&world)
            } else {
                None
            };
            if hold.is_none() && self.is_recorded(&fresh) {
                hold = chart_partition::hold(&world);
            }
            let Some(hold) = hold else {
                return Some(fresh);
            };
            if self.act(run_state, ownership, hold, &fresh).await.is_err() {
                return None;
            }
        }
        None
    }
}
