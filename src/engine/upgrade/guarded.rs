//! Performs one action under the Lease, and handles its failure.

use std::{pin::pin, rc::Rc, time::Duration};

use futures::{
    FutureExt as _,
    future::{Either, LocalBoxFuture, select},
};
use tracing::{Instrument as _, debug_span};

use super::{execute::Act, fence::UNRENEWED, reconcile::Engine, run_state::RunState};
use crate::{
    decide::{
        observed::history::Refusal,
        safety::{
            irreversible,
            pod_deletion::{ClaimAtRisk, PodDeletion},
            services,
        },
    },
    engine::{Bao, Kube, lease::Ownership, lease_state::Fence, stop::unless},
    event::EventKind,
    model::{
        observation::Observation,
        run::{
            action::{Action, ReleaseBy},
            blocker::Blocker,
            halt::{Halt, HaltReason},
            halt_cause::HaltCause,
            intent::{DriverChange, StepDownVia},
        },
    },
    ports::{Clock, Freshness, PortError, WriteMode},
};

/// The number of consecutive conflicts after which another writer is clearly competing with the
/// run.
const CONFLICTS: u32 = 40;

/// How many actions may succeed in a row, with no wait between them, before the run halts. More
/// than this means that they are being undone, by each other or by another writer. A normal run
/// begins with about ten.
const IN_A_ROW: u32 = 40;

/// How long to retry a write that is forbidden or unauthenticated.
const FORBIDDEN: Duration = Duration::from_secs(10);

/// How many times `keep_rollback_possible` tries to correct the run record. An attempt can conflict
/// with a write by the operator.
const CORRECTIONS: u32 = 3;

impl<K: Kube, B: Bao, C: Clock> Engine<'_, K, B, C> {
    /// Performs an action while holding the Lease. `Ok` means that the run continues, even if the
    /// action failed or was postponed. The future is boxed here, because inlining it would add its
    /// size to the stack of every caller.
    pub(super) fn act<'s>(
        &'s mut self,
        run_state: &'s mut RunState,
        ownership: &'s Ownership,
        action: Action,
        observed: &'s Observation,
    ) -> LocalBoxFuture<'s, Result<(), Halt>> {
        self.act_now(run_state, ownership, action, observed)
            .boxed_local()
    }

    async fn act_now(
        &mut self,
        run_state: &mut RunState,
        ownership: &Ownership,
        action: Action,
        observed: &Observation,
    ) -> Result<(), Halt> {
        let clock = self.ports.clock;
        if let Some(halt) = self.disowned(ownership) {
            return Err(halt);
        }
        // The timeout can expire while a decision is confirmed. The next pass then stops the run.
        if self.is_too_late_for(&action) {
            return Ok(());
        }
        run_state.wrote = true;
        match ownership.fenced(clock) {
            None => {}
            Some(Fence::Stale { why, failing }) => {
                let blocker = Blocker::Unseen {
                    what: "the holder of the Lease".to_owned(),
                    why,
                };
                let left = Some(UNRENEWED.saturating_sub(failing));
                self.report_timed_wait(run_state, &[blocker], failing, left)
                    .await;
                self.pause(Duration::from_millis(500)).await;
                return Ok(());
            }
            Some(Fence::Lost(halt)) => return Err(halt),
        }
        self.emit(EventKind::ActionStarted {
            action: action.clone(),
        })
        .await;
        let began = clock.monotonic();
        // A slow event receiver may have delayed the run, so check the Lease again.
        if ownership.fenced(clock).is_some() {
            let error = "the Lease must be renewed first".to_owned();
            self.emit(EventKind::ActionFailed { action, error }).await;
            return Ok(());
        }
        run_state.parts = None;
        if action == Action::Relinquish && self.driver_change == DriverChange::ToOperator {
            // Unpause even if the cluster was paused before the run: the operator must finish the
            // upgrade.
            self.run.paused_before = None;
        }
        // Boxed, because each wrapper below would otherwise reserve space for the future.
        let act = self.under(ownership);
        let perform = act
            .perform(&action, observed, &self.run, WriteMode::Real)
            .instrument(debug_span!("act", %action));
        let perform = Box::pin(perform);
        let result = if matches!(action, Action::TakeSnapshot { .. }) {
            // The download may outlast the Lease. The action waits for a renewal before it writes.
            Ok(self.while_ours(ownership, perform).await)
        } else {
            let gate = Rc::clone(&run_state.gate);
            let deletion = PodDeletion::of(&action, &self.run, observed);
            let perform = Box::pin(self.while_held(ownership, perform));
            let perform = gate.send(self.ports, deletion, perform);
            let perform = Box::pin(self.acknowledging_stop(run_state, &action, perform));
            let unpaused = Box::pin(self.unpaused(&action, observed));
            unless(perform, unpaused).await.unwrap_or_else(|| {
                let why = "another user or controller unpaused the operator";
                Ok(Err(PortError::no_answer(why.to_owned())))
            })
        };
        let result = match result {
            Ok(result) => result,
            Err(risk) => return Err(self.halt_for_claim(action, &risk).await),
        };
        let now = clock.monotonic();
        match result {
            Ok(run) => {
                if let Some(run) = run {
                    self.run = run;
                }
                run_state.conflicts = 0;
                run_state.forbidden_since = None;
                run_state.changed |= matches!(action, Action::Declare { .. });
                run_state.history.acted(&action, now);
                run_state.stopwatch.acted(&action, began, now);
                let ms = u64::try_from(now.saturating_sub(began).as_millis()).unwrap_or(u64::MAX);
                run_state.in_a_row += 1;
                let endless = (run_state.in_a_row > IN_A_ROW).then(|| without_effect(&action));
                let endless = run_state.action_limits.done(&action).or(endless);
                self.emit(EventKind::ActionDone { action, ms }).await;
                endless.map_or(Ok(()), Err)
            }
            Err(error) => {
                self.emit(EventKind::ActionFailed {
                    action: action.clone(),
                    error: error.to_string(),
                })
                .await;
                let result = self.refused(run_state, &action, &error, now).await;
                // Only a forbidden direct request proves that no step-down happened. With a Job,
                // the error may come from reading the Job, which can still make the leader step
                // down.
                let is_denied_step_down = matches!(action, Action::StepDown { .. })
                    && self.step_down == StepDownVia::Direct
                    && matches!(error, PortError::Forbidden(_));
                if result.is_err() && is_denied_step_down {
                    Box::pin(self.keep_rollback_possible(run_state, ownership)).await?;
                }
                result
            }
        }
    }

    async fn halt_for_claim(&self, action: Action, risk: &ClaimAtRisk) -> Halt {
        let error = risk.message();
        let halt = Halt::new(HaltReason::VolumesOwned, &error).about(&risk.pod);
        self.emit(EventKind::ActionFailed { action, error }).await;
        halt.caused_by(HaltCause::Claim)
    }

    /// Reports a stop request that arrives while a step-down Job runs, which can take 90 s.
    async fn acknowledging_stop<T>(
        &self,
        run_state: &mut RunState,
        action: &Action,
        work: impl Future<Output = T>,
    ) -> T {
        let mut work = pin!(work);
        if matches!(action, Action::StepDown { .. }) && self.step_down == StepDownVia::Job {
            match select(work.as_mut(), pin!(self.stop.asked())).await {
                Either::Left((result, _)) => return result,
                Either::Right((why, _)) => self.report_stopping(run_state, why).await,
            }
        }
        work.await
    }

    /// Corrects the run record after a denied step-down. Before the request, baoctl recorded that
    /// the new version has led, which forbids a rollback. If the correction fails, the record errs
    /// on the safe side, and `resume` tries the correction again.
    async fn keep_rollback_possible(
        &mut self,
        run_state: &mut RunState,
        ownership: &Ownership,
    ) -> Result<(), Halt> {
        for _ in 0..CORRECTIONS {
            let observed = self.observe(run_state, Freshness::Fresh, true).await;
            let world = self.world(run_state, &observed);
            let Some(action) = irreversible::after_denied_step_down(&world) else {
                break;
            };
            self.act(run_state, ownership, action, &observed).await?;
        }
        Ok(())
    }

    /// The context for performing actions under this Lease.
    pub(super) fn under<'s>(&'s self, ownership: &'s Ownership) -> Act<'s, K, B, C> {
        Act {
            ports: self.ports,
            events: &self.events,
            step_down: self.step_down,
            ownership: Some(ownership),
            stop: &self.stop,
            answers: self.answers.as_ref(),
        }
    }

    /// Handles a failed action: returns `Ok` to retry in a later pass, possibly after a wait, or a
    /// halt.
    async fn refused(
        &self,
        run_state: &mut RunState,
        action: &Action,
        error: &PortError,
        now: Duration,
    ) -> Result<(), Halt> {
        if let Some(halt) = run_state.action_limits.refused(action, error, now) {
            return Err(halt);
        }
        if let Action::Release { pod, .. } = action
            && let PortError::TooManyRequests(why) = error
        {
            run_state.history.refused = Some(Refusal {
                pod: pod.clone(),
                at: now,
                why: why.clone(),
                conflict: false,
            });
            return Ok(());
        }
        if matches!(action, Action::AllowLabels { .. })
            && matches!(error, PortError::Forbidden(_) | PortError::Denied { .. })
            && !services::need_server_labels(&self.run)
        {
            run_state.history.is_role_refused = true;
            return Ok(());
        }
        if matches!(action, Action::TakeSnapshot { .. }) {
            if self.stop.requested().is_some() || self.events.is_closed() {
                return Ok(());
            }
            return Err(Halt::new(HaltReason::SnapshotFailed, error.to_string()));
        }
        match error {
            PortError::Conflict { .. } | PortError::NotFound(_) => {
                if let Action::Release {
                    pod,
                    by: ReleaseBy::Eviction,
                    ..
                } = action
                {
                    run_state.history.refused = Some(Refusal {
                        pod: pod.clone(),
                        at: now,
                        why: error.to_string(),
                        conflict: true,
                    });
                }
                run_state.conflicts += 1;
                if run_state.conflicts > CONFLICTS {
                    return Err(Halt::new(
                        HaltReason::WorkloadChanged,
                        format!(
                            "this action conflicted with another writer {CONFLICTS} times in a \
                             row: {action}"
                        ),
                    ));
                }
                run_state.last_fresh = Duration::ZERO;
                self.pause(Duration::from_millis(
                    u64::from(run_state.conflicts.min(10)) * 50,
                ))
                .await;
                Ok(())
            }
            // The action may have succeeded, which the next observation shows. Treat a step-down as
            // accepted, so that a second one is not sent while the first is in progress.
            PortError::NoAnswer(_) => {
                run_state.history.unanswered(action, now);
                if let Action::Release { pod, .. } = action {
                    run_state.changes.maybe_released.insert(pod.uid.clone());
                }
                self.pause(Duration::from_secs(1)).await;
                Ok(())
            }
            // A failed Job may have sent its step-down, so another one is not started.
            PortError::Other(_)
                if matches!(action, Action::StepDown { .. })
                    && self.step_down != StepDownVia::Direct =>
            {
                let halt = Halt::new(HaltReason::StepDownFailed, format!("{action}: {error}"));
                Err(halt.caused_by(HaltCause::StepDownJob))
            }
            PortError::TooManyRequests(_) | PortError::Other(_) => {
                self.pause(Duration::from_secs(1)).await;
                Ok(())
            }
            // Retry briefly: an API server that has just started forbids everything until its RBAC
            // caches are filled.
            PortError::Forbidden(_) | PortError::Unauthenticated(_)
                if now.saturating_sub(*run_state.forbidden_since.get_or_insert(now))
                    < FORBIDDEN =>
            {
                self.pause(Duration::from_secs(1)).await;
                Ok(())
            }
            PortError::Denied { .. }
            | PortError::Forbidden(_)
            | PortError::Unauthenticated(_)
            | PortError::Invalid(_) => {
                Err(Halt::new(HaltReason::Denied, format!("{action}: {error}")))
            }
        }
    }
}

fn without_effect(last: &Action) -> Halt {
    Halt::new(
        HaltReason::WorkloadChanged,
        format!(
            "{IN_A_ROW} consecutive actions succeeded, but the cluster did not reach the expected \
             state; the last action was: {last}"
        ),
    )
}
