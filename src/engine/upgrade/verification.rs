//! Delays the next step of an upgrade while the user's `--verify` command runs.
//!
//! The run keeps observing meanwhile, so it still renews its Lease and can halt if the cluster
//! becomes unhealthy.

use std::time::Duration;

use super::{reconcile::Engine, run_state::RunState};
use crate::{
    decide::{Decision, safety::verification},
    engine::{Bao, Kube},
    event::EventKind,
    model::{
        advice::evidence_line::EvidenceLine,
        observation::Observation,
        run::{
            blocker::Blocker,
            halt::{Halt, HaltReason},
            verification::{VerifyPoint, describe},
        },
    },
    ports::{Clock, Execution, VerifyCommand},
};

/// The `--verify` command, the points at which it has passed in this process, and its current
/// execution.
#[derive(Debug)]
pub(crate) struct Verifier {
    command: Box<dyn VerifyCommand>,
    timeout: Duration,
    passed: Vec<VerifyPoint>,
    running: Option<Running>,
}

#[derive(Debug)]
struct Running {
    point: VerifyPoint,
    since: Duration,
    execution: Box<dyn Execution>,
}

impl Verifier {
    /// Each execution of `command` may take up to `timeout`.
    pub(crate) fn new(command: Box<dyn VerifyCommand>, timeout: Duration) -> Self {
        Self {
            command,
            timeout,
            passed: Vec::new(),
            running: None,
        }
    }

    /// Checks the running execution. Returns an event if it passed, a halt if it failed or timed
    /// out, and `None` if it is still running or there is none.
    fn collect(&mut self, now: Duration) -> Result<Option<EventKind>, Halt> {
        let Some(mut running) = self.running.take() else {
            return Ok(None);
        };
        let took = now.saturating_sub(running.since);
        let failure = match running.execution.result() {
            Some(Ok(())) => {
                let event = EventKind::VerifyPassed {
                    phase: running.point.phase,
                    pod: running.point.pod_name(),
                    ms: millis(took),
                };
                self.passed.push(running.point);
                return Ok(Some(event));
            }
            Some(Err(failure)) => failure,
            None if took >= self.timeout => {
                format!("timed out after {:?} (--verify-timeout)", self.timeout)
            }
            None => {
                self.running = Some(running);
                return Ok(None);
            }
        };
        let mut halt = failed(&running.point, &failure);
        let output = running.execution.into_output().into_iter();
        halt.evidence = output
            .map(|line| EvidenceLine::Other(format!("output: {line}")))
            .collect();
        Err(halt)
    }

    fn blocker(&self) -> Option<Blocker> {
        self.running.as_ref().map(|running| Blocker::Verifying {
            phase: running.point.phase,
            pod: running.point.pod_name(),
            limit_ms: millis(self.timeout),
        })
    }
}

impl RunState {
    /// Kills the command. Returns whether it was running.
    pub(super) fn cancel_verification(&mut self) -> bool {
        let verifier = self.verifier.as_mut();
        verifier.and_then(|it| it.running.take()).is_some()
    }
}

impl<K: Kube, B: Bao, C: Clock> Engine<'_, K, B, C> {
    /// Returns `decision` unchanged, unless the `--verify` command must run first (a wait) or has
    /// failed (a halt).
    pub(super) async fn verified(
        &self,
        run_state: &mut RunState,
        observed: &Observation,
        decision: Decision,
    ) -> Decision {
        let Some(mut verifier) = run_state.verifier.take() else {
            return decision;
        };
        let decision = self
            .gate(&mut verifier, run_state, observed, decision)
            .await;
        run_state.verifier = Some(verifier);
        decision
    }

    async fn gate(
        &self,
        verifier: &mut Verifier,
        run_state: &RunState,
        observed: &Observation,
        decision: Decision,
    ) -> Decision {
        let world = self.world(run_state, observed);
        if matches!(decision, Decision::Halt(_)) || verification::is_suspended(&decision, &world) {
            return decision;
        }
        match verifier.collect(world.now) {
            Ok(Some(passed)) => self.emit(passed).await,
            Ok(None) => {}
            Err(halt) => return Decision::Halt(halt),
        }
        // A smoke test is expected to fail before a cure.
        let skips_start = self.resumed || self.run.is_cure();
        match verification::due(&decision, &world, skips_start, &verifier.passed) {
            Some(_) if verifier.running.is_some() => {}
            Some(point) => match verifier
                .command
                .start(&verification::context(&point, &world))
            {
                Ok(execution) => {
                    verifier.running = Some(Running {
                        point,
                        since: world.now,
                        execution,
                    });
                }
                Err(error) => {
                    return Decision::Halt(failed(&point, &format!("could not start: {error}")));
                }
            },
            // The run is only waiting for caught-up servers to apply one more Raft entry. If the
            // command is running, wait for the command instead. Once it has passed, the next step
            // requests a new entry anyway.
            None if awaits_only_an_entry(&decision) => {}
            None => return decision,
        }
        verifier.blocker().map_or(decision, Decision::wait)
    }
}

fn awaits_only_an_entry(decision: &Decision) -> bool {
    let is_entry = |blocker: &Blocker| matches!(blocker, Blocker::NotCaughtUp { readings: 2, .. });
    matches!(decision, Decision::Wait { blockers } if blockers.iter().all(is_entry))
}

fn failed(point: &VerifyPoint, failure: &str) -> Halt {
    let pod = point.pod_name();
    let what = describe(point.phase, pod.as_ref());
    Halt {
        pod,
        ..Halt::new(HaltReason::VerifyFailed, format!("{what} {failure}"))
    }
}

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}
