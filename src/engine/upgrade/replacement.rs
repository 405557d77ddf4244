//! Delays the next step of an upgrade until the pods that it stops can be replaced.

use std::{collections::BTreeMap, time::Duration};

use super::{reconcile::Engine, run_state::RunState};
use crate::{
    decide::{
        Decision,
        facts::downtime,
        safety::replacement::{self, Situation},
        waiting::timeouts,
    },
    engine::{Bao, Kube, stop::unless},
    model::{
        kubernetes::replacement::{Replacement, Scheduling},
        names::PodName,
        observation::Observation,
        run::{action::Action, blocker::Blocker, halt_cause::HaltCause},
    },
    ports::{Clock, within},
};

const SUBJECT: &str = "the replacement of the next pod";
/// How long a result is used. On a slow connection, it must also outlast the next observation.
const VALID: Duration = Duration::from_secs(1);
const TIMEOUT: Duration = Duration::from_secs(60);

/// The latest result for each pod, and when it expires.
pub(super) type Checked = BTreeMap<PodName, (Duration, Replacement)>;

impl<K: Kube, B: Bao, C: Clock> Engine<'_, K, B, C> {
    /// Returns `decision` unchanged, unless it would stop a pod that certainly cannot return.
    pub(super) async fn with_replacement_checked(
        &self,

        run_state: &mut RunState,
        observed: &Observation,
        decision: Decision,
    ) -> Decision {
        let clock = self.ports.clock;
        let world = self.world(run_state, observed);
        let Some((set, pods)) = replacement::to_check(&decision, &world) else {
            return decision;
        };
        if let Decision::Act(Action::Release { pod, .. }) = &decision
            && let Some(finding) = replacement::not_recreated(set, &pod.name)
        {
            let wait = Decision::wait(Blocker::EvictionRefused {
                pod: pod.name.clone(),
                why: finding.message,
            });
            return timeouts::bounded(wait, &world).caused_by(HaltCause::Replacement);
        }
        let began = world.now;
        if !pods.iter().all(|pod| {
            run_state
                .replacements
                .get(pod)
                .is_some_and(|it| began < it.0)
        }) {
            let read = within(
                clock,
                TIMEOUT,
                Box::pin(self.ports.kube.without_deadline().replacements(
                    set,
                    &self.checked.servers,
                    &pods,
                )),
            );
            let found = match unless(read, self.stop.news()).await {
                Some(Ok(found)) => found,
                Some(Err(error)) => {
                    return timeouts::bounded(
                        Decision::unseen(SUBJECT, &error.to_string()),
                        &world,
                    );
                }
                None => return Decision::unseen(SUBJECT, "the check was interrupted"),
            };
            let now = clock.monotonic();
            let expiry = now + VALID + now.saturating_sub(began) * 8;
            run_state.replacements = found
                .into_iter()
                .map(|it| (it.pod.clone(), (expiry, it)))
                .collect();
        }
        let found = pods
            .iter()
            .filter_map(|it| Some(run_state.replacements.get(it)?.1.clone()));
        let found: Vec<Replacement> = found.collect();
        let situation = Situation {
            has_spare: !downtime::is_unavoidable(&self.run),
            is_proposal: false,
        };
        let Some((pod, finding)) = replacement::worst(&found, situation) else {
            return decision;
        };
        if !finding.verdict.stops() {
            // The other doubts cannot have changed since preflight reported them.
            if found
                .iter()
                .any(|it| it.pod == *pod && matches!(it.scheduling, Scheduling::Rejected { .. }))
            {
                self.warn_of_state(run_state, finding.message).await;
            }
            return decision;
        }
        let wait = Decision::wait(Blocker::EvictionRefused {
            pod: pod.clone(),
            why: finding.message,
        });
        timeouts::bounded(wait, &self.world(run_state, observed)).caused_by(HaltCause::Replacement)
    }
}
