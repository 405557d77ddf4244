//! Reads the configuration again just before a step that depends on it.

use std::time::Duration;

use futures::future::try_join_all;

use super::{reconcile::Engine, run_state::RunState};
use crate::model::run::halt_cause::HaltCause;
use crate::{
    decide::{Decision, safety::checked_input, waiting::timeouts},
    engine::{Bao, Kube},
    model::observation::Observation,
    ports::{Clock, within},
};

const TIMEOUT: Duration = Duration::from_secs(15);

impl<K: Kube, B: Bao, C: Clock> Engine<'_, K, B, C> {
    /// Returns `decision` unchanged, unless the run's input is no longer the one that was checked.
    pub(super) async fn with_input_compared(
        &self,

        run_state: &RunState,
        observed: &Observation,
        decision: Decision,
    ) -> Decision {
        let world = self.world(run_state, observed);
        let checked = &self.checked;
        let mut halt = checked_input::already_applied(&decision, &world, checked)
            .or_else(|| checked_input::has_recovered(&decision, &world));
        if halt.is_none() && checked_input::is_needed(&decision, &world) {
            let kube = self.ports.kube.without_deadline();
            let sources = &checked.config.0;
            let read = try_join_all(sources.keys().map(|it| kube.source_version(it)));
            let versions = match within(self.ports.clock, TIMEOUT, read).await {
                Ok(versions) => versions,
                Err(error) => {
                    let wait = Decision::unseen("the servers' configuration", &error.to_string());
                    return timeouts::bounded(wait, &world);
                }
            };
            let changed = sources
                .iter()
                .zip(&versions)
                .find(|((_, old), new)| old != new);
            halt = changed.map(|((source, _), _)| checked_input::changed(source));
        }
        halt.map_or(decision, |it| {
            Decision::Halt(it.caused_by(HaltCause::OutdatedChecks))
        })
    }
}
