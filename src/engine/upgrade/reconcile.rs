//! The main loop. Repeats passes (observe, decide, then act or wait) until the run finishes, halts,
//! or is asked to stop.

use std::{ops::ControlFlow, pin::pin, rc::Rc, time::Duration};

use futures::future::{Either, select};
use tracing::{Instrument as _, debug_span};

use super::{
    final_observation::unobserved,
    halt_report::advise,
    outcome::{End, Outcome},
    run_state::RunState,
    verification::Verifier,
};
use crate::{
    decide::diagnosis::restore_path,
    engine::{
        Bao, Kube, Ports,
        deletion_gate::DeletionGate,
        emit::Events,
        examine::Examiner,
        lease::Ownership,
        stop::{Stop, unless},
    },
    event::EventKind,
    model::{
        advice::command::Command,
        config::checked_input::CheckedInput,
        fact::Fact,
        run::{
            intent::{DriverChange, StepDownVia},
            pause::PauseRequest,
            record::RunRecord,
        },
        server::dead_servers::Cleanup,
    },
    ports::{Clock, Freshness, within_or},
};

/// One run of an upgrade.
pub(crate) struct Engine<'a, K, B, C> {
    /// Access to Kubernetes, OpenBao and the clock.
    pub(crate) ports: Ports<'a, K, B, C>,
    /// Where events go.
    pub(crate) events: Events,
    /// Requests to stop.
    pub(crate) stop: Stop,
    /// The run record, either loaded from the cluster or not yet stored.
    pub(crate) run: RunRecord,
    /// The run record that the cluster had when the command decided which run to start or resume.
    pub(crate) record_before: Fact<Option<RunRecord>>,
    /// Whether this run resumes a run record that was found in the cluster.
    pub(crate) resumed: bool,
    /// Whether a person has asked for another step-down, although a server has logged that it cannot lead.
    pub(crate) repeats_failed_step_down: bool,
    /// Whether the run takes over another holder's lock, or hands the upgrade to the operator.
    pub(crate) driver_change: DriverChange,
    /// How long a new pod may take to become Ready, respond and catch up.
    pub(crate) start_timeout: Duration,
    /// The earlier `baoctl pause` request that this run removes from the cluster when it begins.
    pub(crate) answers: Option<PauseRequest>,
    /// Whether a step-down is requested directly or through a Job.
    pub(crate) step_down: StepDownVia,
    /// A suffix that makes the Lease's holder name unique to this process.
    pub(crate) nonce: String,
    pub(crate) step_down_timeout: Duration,
    /// What the checks have covered.
    pub(crate) checked: CheckedInput,
    /// When autopilot removes a dead server, if that is known.
    pub(crate) cleanup: Option<Cleanup>,
    pub(crate) examiner: Examiner<'a, K, B, C>,
    /// Adds the user's flags to a command that a warning suggests.
    pub(crate) complete: &'a dyn Fn(Command) -> Command,
}

impl<K: Kube, B: Bao, C: Clock> Engine<'_, K, B, C> {
    async fn emit_start(&self) {
        self.emit(EventKind::RunStarted {
            run: self.run.id.clone(),
            holder: self.run.holder(),
            from: self.run.leaves().clone(),
            to: self.run.target.version.clone(),
            image: self.run.target.image.clone(),
            resumed: self.resumed,
            started_at: self.run.started_at,
        })
        .await;
    }

    async fn emit_end(&self, outcome: &Outcome) {
        match &outcome.end {
            End::Finished => {
                self.emit(EventKind::Finished {
                    health: outcome.health.clone(),
                    leader_moves: outcome.leader_moves,
                    seconds: outcome.seconds,
                })
                .await;
            }
            End::Halted(halt) => {
                self.emit(EventKind::Halted {
                    halt: halt.clone(),
                    health: outcome.health.clone(),
                })
                .await;
            }
            End::Stopped { .. } => {}
        }
    }

    /// Runs until the run ends, and emits its events. The last event is `Finished` or `Halted`,
    /// unless the run was stopped.
    pub(crate) async fn run(mut self, verifier: Option<Verifier>) -> Outcome {
        let Ports { kube, clock, .. } = self.ports;
        let began = clock.monotonic();
        self.emit_start().await;

        let mut run_state = RunState {
            gate: Rc::new(DeletionGate::new(kube.without_deadline().send_by())),
            verifier,
            ..RunState::default()
        };
        run_state.history.record_before = Some(self.record_before.clone());
        run_state.history.step_down_watch.timeout = Some(self.step_down_timeout);
        let holder = format!("{}/{}", self.run.holder(), self.nonce);
        let stop = self.stop.clone();
        let acquired = {
            let acquire = pin!(Ownership::acquire(&kube, clock, &self.events, holder));
            match select(acquire, pin!(stop.asked())).await {
                Either::Left((acquired, _)) => acquired.map_err(End::Halted),
                Either::Right((why, _)) => Err(End::Stopped { why, safe: true }),
            }
        };
        // Remember the current stop request. If a new one arrives after the passes have ended, it
        // cancels the Lease release and the final observation.
        let mut asked = stop.requested();
        let mut end = match acquired {
            Err(end) => end,
            Ok(ownership) => {
                let end = {
                    let passes = pin!(self.passes(&mut run_state, &ownership));
                    let keep = pin!(ownership.keep(&kube, clock));
                    let kept = pin!(async {
                        match select(passes, keep).await {
                            Either::Left((end, _)) => end,
                            Either::Right(((), passes)) => passes.await,
                        }
                    });
                    // An immediate stop cancels the pass at any point. The next run observes the
                    // effect of any write that was sent.
                    match select(kept, pin!(stop.insisted())).await {
                        Either::Left((end, _)) => end,
                        Either::Right((why, _)) => End::Stopped { why, safe: false },
                    }
                };
                run_state.cancel_verification();
                asked = stop.requested();
                let release = ownership.release(&kube, clock);
                let timeout = end.last_timeout(run_state.ends_quickly);
                let release = within_or(clock, timeout, release, |_| ());
                unless(release, stop.other_than(asked)).await;
                end
            }
        };
        let final_observation = Box::pin(self.final_observation(&end, &mut run_state));
        let (assessment, last) = match unless(final_observation, stop.other_than(asked)).await {
            Some(seen) => seen,
            None => unobserved(clock, &run_state),
        };

        if let (End::Halted(halt), Some(on)) = (&mut end, run_state.halted_on.take()) {
            let run = restore_path::restorable(&self.run);
            advise(halt, on, last.clone(), &run, self.start_timeout);
        }
        let exit_code = end.exit_code(assessment.is_at_risk());
        let outcome = Outcome {
            end,
            health: assessment.health,
            begun: self.resumed || run_state.wrote,
            leader_moves: run_state.history.leader_moves,
            seconds: clock.monotonic().saturating_sub(began).as_secs(),
            run: self.run.clone(),
            exit_code,

            problems: assessment.problems,
            last: Box::new(last),
            verifier: run_state.verifier,
        };
        self.emit_end(&outcome).await;
        outcome
    }

    async fn passes(&mut self, run_state: &mut RunState, ownership: &Ownership) -> End {
        let mut freshness = Freshness::Fresh;
        let mut number = 0_u64;
        loop {
            number += 1;
            let pass = self.pass(run_state, ownership, freshness);
            match pass.instrument(debug_span!("pass", number)).await {
                ControlFlow::Continue(next) => freshness = next,
                ControlFlow::Break(end) => return end,
            }
        }
    }

    pub(super) async fn emit(&self, event: EventKind) {
        self.events.emit(self.ports.clock.wall(), event).await;
    }

    pub(super) fn show(&self, event: EventKind) {
        self.events.show(self.ports.clock.wall(), event);
    }
}
