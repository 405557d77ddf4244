//! Keeps a run from repeating a step-down that an audit device or a plugin defeats. Only a leader sets
//! those up, so no check of a standby finds this, and each attempt stops writes for about ten seconds.

use super::{reconcile::Engine, run_state::RunState};
use crate::{
    decide::{Decision, safety::leader_candidates},
    engine::{Bao, Kube},
    model::observation::Observation,
    ports::{Clock, Workloads},
};

impl<K: Kube, B: Bao, C: Clock> Engine<'_, K, B, C> {
    pub(super) async fn with_elections_checked(
        &self,
        run_state: &RunState,
        observed: &Observation,
        decision: Decision,
    ) -> Decision {
        let follows_attempt = self.resumed && !self.repeats_failed_step_down;
        let world = self.world(run_state, observed);
        for pod in leader_candidates::tried_successors(&decision, &world, follows_attempt) {
            let log = self.ports.kube.log_lines(pod, "").await;
            if let Some(halt) = leader_candidates::failed_election(pod, &log) {
                return Decision::Halt(halt);
            }
        }
        decision
    }
}
