//! Delays the next step of an upgrade until an external seal is known to work. The leader is asked
//! only if neither a trial nor a server that has just unsealed shows that.

use std::time::Duration;

use super::{reconcile::Engine, run_state::RunState};
use crate::{
    decide::{Decision, facts::limits::STEP_DOWN_IS_SLOW, safety::seal},
    engine::{Bao, Kube, stop::unless},
    model::{
        config::seal_service::{self, SealTest},
        kubernetes::workload::Pod,
        observation::Observation,
        run::{
            action::Action,
            halt::{Halt, HaltReason},
            halt_cause::HaltCause,
        },
    },
    ports::Clock,
};

const SERVICE: &str = "a working seal";
/// How long the result of a test is used.
const VALID: Duration = Duration::from_secs(3);
/// How long the tests may fail before the run halts.
const PATIENCE: Duration = Duration::from_secs(20);

#[derive(Debug, Default)]
pub(super) struct SealState {
    last: Option<(Duration, SealTest)>,
    failing_since: Option<Duration>,
    /// Since when the elected successor of the leader has not responded.
    pub(super) stalled_since: Option<Duration>,
}

impl<K: Kube, B: Bao, C: Clock> Engine<'_, K, B, C> {
    /// Returns `decision` unchanged, unless it needs a seal that is not known to work.
    pub(super) async fn with_seal_tested(
        &self,

        run_state: &mut RunState,
        observed: &Observation,
        decision: Decision,
    ) -> Decision {
        let probes = self.ports.nodes.without_deadline();
        let Some(kind) = probes.external_seal() else {
            return decision;
        };
        let world = self.world(run_state, observed);
        if let Some(pod) = seal::stalled_successor(&world) {
            let message = seal::stall_message(pod, &kind);
            return self.during_stall(run_state, message, decision).await;
        }
        let began = world.now;
        let leader = seal::to_test(&decision, &world).cloned();
        run_state.seal.stalled_since = None;
        let has_evidence = probes.has_working_seal()
            || seal::has_just_unsealed(observed, seal_service::EVIDENCE_LASTS);
        if has_evidence {
            return decision;
        }
        let Some(leader) = leader else {
            return decision;
        };
        let Some(test) = self.seal_test(&mut run_state.seal, &leader).await else {
            return Decision::unseen(SERVICE, "the test was interrupted");
        };
        let why = match (test.failure(&kind, &leader.pod.name), &test) {
            (Some(why), _) => why,
            (None, SealTest::Inconclusive(why))
                if !seal::has_just_unsealed(observed, seal::WITHOUT_TEST) =>
            {
                format!("the {kind} seal cannot be tested, and no server has just unsealed: {why}")
            }
            (None, _) => {
                run_state.seal.failing_since = None;
                return decision;
            }
        };
        let since = *run_state.seal.failing_since.get_or_insert(began);
        // After a test that hangs, a later one may pass, but the step-down would still wait for the first.
        if test != SealTest::Hung && self.ports.clock.monotonic().saturating_sub(since) < PATIENCE {
            return Decision::unseen(SERVICE, &why);
        }
        Decision::Halt(Halt::new(HaltReason::WaitedTooLong, why).caused_by(HaltCause::Seal))
    }

    /// Returns a recent result, or `None` if a request to stop has interrupted the test.
    async fn seal_test(&self, state: &mut SealState, leader: &Pod) -> Option<SealTest> {
        let clock = self.ports.clock;
        if state
            .last
            .as_ref()
            .is_none_or(|(at, _)| clock.monotonic().saturating_sub(*at) >= VALID)
        {
            let result = unless(
                Box::pin(self.ports.nodes.without_deadline().test_seal(leader)),
                self.stop.news(),
            )
            .await?;
            state.last = Some((clock.monotonic(), result));
        }
        state.last.clone().map(|(_, result)| result)
    }

    /// Names the seal as the cause of the outage, and stops no server, because it could not unseal.
    async fn during_stall(
        &self,
        run_state: &mut RunState,
        message: String,
        decision: Decision,
    ) -> Decision {
        let now = self.ports.clock.monotonic();
        let waited = now.saturating_sub(*run_state.seal.stalled_since.get_or_insert(now));
        if waited >= STEP_DOWN_IS_SLOW {
            self.warn_once(
                run_state,
                format!("{message}. Restore access to that service, and restart no server"),
            )
            .await;
        }
        let reason = match &decision {
            Decision::Act(Action::Release { .. }) => HaltReason::NoLeader,
            Decision::Halt(halt)
                if matches!(
                    halt.reason,
                    HaltReason::NoLeader
                        | HaltReason::StepDownFailed
                        | HaltReason::StepDownIgnored
                        | HaltReason::Unobservable
                ) =>
            {
                halt.reason
            }
            _ => return decision,
        };
        Decision::Halt(Halt::new(reason, message).caused_by(HaltCause::Seal))
    }
}
