//! Halts a run and records the halt in the cluster. For some halt reasons, also returns the cluster
//! to the operator if the upgrade has not changed it yet.

use std::time::Duration;

use futures::{FutureExt as _, future::LocalBoxFuture};

use super::{
    fence::Claim,
    halt_report::{self, HaltedOn},
    outcome::End,
    reconcile::Engine,
    run_state::RunState,
};
use crate::{
    decide::facts::start_steps_done::is_untouched,
    engine::{
        Bao, Kube,
        lease::Ownership,
        lease_state::Fence,
        stop::{Stop, unless},
    },
    event::EventKind,
    model::{
        cluster::Cluster,
        fact::Fact,
        observation::Observation,
        run::{
            action::Action,
            halt::{Halt, HaltReason},
            record::LastHalt,
        },
    },
    ports::{Clock, PortError, WriteMode},
};

/// How long the operator's status controller takes to react to a write.
const SETTLE: Duration = Duration::from_millis(700);

/// How many consecutive reads must show the halt before it counts as recorded. The status
/// controller can be slow to overwrite a halt: it took 1.4 s with three clusters on two cores.
const READS: u32 = 5;

/// The limit on attempts, each of which reads the halt and rewrites it if needed.
const TRIES: u32 = 12;

/// How long to keep trying to record a halt while the API server is unavailable. A restart of the
/// API server took 17 s.
const API_TIMEOUT: Duration = Duration::from_secs(30);

/// The time limit for collecting evidence and recording a halt. It normally starts at a stop
/// request. If the API server was already unreachable when the run halted, it starts at once.
const GRACE: Duration = Duration::from_secs(10);

impl<K: Kube, B: Bao, C: Clock> Engine<'_, K, B, C> {
    /// Adds evidence to a halt, records it and ends the run. If another run has taken over the
    /// cluster meanwhile, that becomes the halt reason instead.
    pub(super) fn halt<'s>(
        &'s mut self,
        run_state: &'s mut RunState,
        ownership: &'s Ownership,
        halt: Halt,
        observed: &'s Observation,
    ) -> LocalBoxFuture<'s, End> {
        self.halt_now(run_state, ownership, halt, observed)
            .boxed_local()
    }

    async fn halt_now(
        &mut self,
        run_state: &mut RunState,
        ownership: &Ownership,
        halt: Halt,
        observed: &Observation,
    ) -> End {
        let halt = self.disowned(ownership).unwrap_or(halt);
        let is_unrenewed = matches!(ownership.fenced(self.ports.clock),
            Some(Fence::Stale { failing, .. }) if failing >= API_TIMEOUT);
        let is_unreachable = is_unrenewed || observed.cluster.known().is_none();
        let cutoff = cutoff(self.ports.clock, self.stop.clone(), is_unreachable).shared();
        let leave = Box::pin(self.leave(run_state, ownership));
        let mut held = unless(leave, cutoff.clone()).await.flatten();
        if let Some(held) = &mut held {
            // Keep the earlier results of asking the servers whether they could lead. A new
            // observation lacks them, because they are requested only before a step-down.
            held.candidates.clone_from(&observed.candidates);
        }
        let observed = held.as_ref().unwrap_or(observed);
        let evidence = Box::pin(halt_report::evidence(
            self.ports,
            &self.examiner,
            halt.clone(),
            observed,
        ));
        let evidence = unless(evidence, cutoff.clone()).await;
        let (halt, halted_on) = evidence.unwrap_or_else(|| (halt, HaltedOn::new(observed)));
        run_state.halted_on = Some(halted_on);
        let last_word = async {
            if !run_state.history.begun || halt.is_by_another() {
                return Ok(());
            }
            // This write wakes the operator, so it precedes the condition that the operator would reset.
            self.record_halt(ownership, &halt, observed).await;
            if self.run.kind().pauses_operator() {
                self.publish(ownership, &halt, observed).await?;
                let is_untouched = observed
                    .cluster
                    .known()
                    .is_some_and(|cluster| is_untouched(&self.run, cluster));
                if !run_state.changed && is_untouched && returns_to_operator(&halt) {
                    self.give_back(ownership, observed).await?;
                }
            }
            Ok(())
        };
        let written = unless(Box::pin(last_word), cutoff.clone()).await;
        run_state.ends_quickly = is_unreachable || cutoff.peek().is_some();
        match written {
            None => {
                tracing::warn!("could not record the halt in the cluster in time");
                End::Halted(halt)
            }
            Some(Ok(())) => End::Halted(halt),
            Some(Err(another)) => End::Halted(another),
        }
    }

    /// Writes the halt to the status, and writes it again if it is overwritten.
    ///
    /// A change to `status.upgrade` or the spec wakes the operator's status controller even while
    /// it is paused. The controller then replaces the halt with Degraded=False/Paused
    /// (`docs/facts/operator.md` P19), which can take seconds on a loaded machine. A repeated write
    /// changes only the conditions, so it does not wake the controller and it persists.
    async fn publish(
        &self,
        ownership: &Ownership,
        halt: &Halt,
        observed: &Observation,
    ) -> Result<(), Halt> {
        let clock = self.ports.clock;
        let act = self.under(ownership);
        let action = Action::PublishHalt {
            halt: Box::new(halt.clone()),
            // Use one timestamp for all attempts: a new one would wake the controller again.
            at: clock.wall(),
        };
        let mut stayed = 0;
        let mut last_response = clock.monotonic();
        for _ in 0..TRIES {
            let cluster = match self.claim(ownership).await {
                Claim::Ours(cluster) => cluster,
                Claim::Another(halt) => return Err(halt),
                Claim::Nobodys => return Ok(()),
                Claim::Unseen(error)
                    if clock.monotonic().saturating_sub(last_response) >= API_TIMEOUT =>
                {
                    tracing::warn!(%error, "could not record the halt in the cluster");
                    return Ok(());
                }
                Claim::Unseen(error) => {
                    tracing::debug!(%error, "could not record the halt yet");
                    clock.sleep(SETTLE).await;
                    continue;
                }
            };
            last_response = clock.monotonic();
            let is_shown = (cluster.published_failure())
                .is_some_and(|(reason, _)| *reason == halt.reason.code());
            if is_shown {
                stayed += 1;
                if stayed == READS {
                    return Ok(());
                }
                clock.sleep(SETTLE).await;
                continue;
            }
            stayed = 0;
            let observed = with(*cluster, observed);
            let write = act.perform(&action, &observed, &self.run, WriteMode::Real);
            match self.while_held(ownership, write).await {
                Ok(_)
                | Err(
                    PortError::Conflict { .. }
                    | PortError::NoAnswer(_)
                    | PortError::TooManyRequests(_)
                    | PortError::Other(_),
                ) => {}
                Err(error) => {
                    tracing::warn!(%error, "could not record the halt in the cluster");
                    return Ok(());
                }
            }
            clock.sleep(SETTLE).await;
        }
        Ok(())
    }

    /// Stores the halt with the run record, for `status` and for unattended runs. A failure is
    /// ignored.
    async fn record_halt(&self, ownership: &Ownership, halt: &Halt, observed: &Observation) {
        let Claim::Ours(cluster) = self.claim(ownership).await else {
            return;
        };
        let Fact::Known(Some(stored)) = &cluster.run else {
            return;
        };
        let mut record = Box::new(stored.clone());
        record.last_halt = Some(LastHalt {
            config_written_at: self.run.target.config_written_at,
            reason: halt.reason.code(),
            message: halt.message.clone(),
            at: self.ports.clock.wall(),
        });
        let action = Action::Record { record };
        let act = self.under(ownership);
        let observed = with(*cluster, observed);
        let write = act.perform(&action, &observed, &self.run, WriteMode::Real);
        if let Err(error) = self.while_held(ownership, write).await {
            tracing::warn!(%error, "could not record the halt in the cluster");
        }
    }

    /// Releases the operation lock and returns control to the operator, for a halted run that has
    /// changed nothing else.
    async fn give_back(&self, ownership: &Ownership, observed: &Observation) -> Result<(), Halt> {
        let act = self.under(ownership);
        // Complete with the original version as the target, so that the status shows an idle
        // cluster at that version.
        let mut run = self.run.clone();
        run.target.version = run.from.clone();
        for _ in 0..5 {
            let cluster = match self.claim(ownership).await {
                Claim::Ours(cluster) => cluster,
                Claim::Another(halt) => return Err(halt),
                Claim::Nobodys => return Ok(()),
                Claim::Unseen(error) => {
                    tracing::warn!(%error, "could not release the cluster");
                    return Ok(());
                }
            };
            let action = if run.kind().holds_lock() && cluster.lock().is_some() {
                Action::Complete
            } else {
                Action::Relinquish
            };
            let observed = with(*cluster, observed);
            let write = act.perform(&action, &observed, &run, WriteMode::Real);
            match self.while_held(ownership, write).await {
                Ok(_) => {
                    self.emit(EventKind::ActionDone { action, ms: 0 }).await;
                }
                Err(PortError::Conflict { .. }) => {}
                Err(error) => {
                    tracing::warn!(%error, "could not release the cluster");
                    return Ok(());
                }
            }
        }
        Ok(())
    }
}

/// Resolves when a halting run must stop waiting for the cluster and report.
async fn cutoff(clock: &impl Clock, stop: Stop, is_unreachable: bool) {
    if is_unreachable {
        unless(clock.sleep(GRACE), stop.asked()).await;
    } else {
        stop.asked().await;
        clock.sleep(GRACE).await;
    }
}

/// A copy of the observation with a newer read of the cluster resource.
fn with(cluster: Cluster, observed: &Observation) -> Observation {
    Observation {
        cluster: Fact::Known(cluster),
        ..observed.clone()
    }
}

/// Whether a run that halts for this reason returns the cluster to the operator, provided that the
/// upgrade has not changed it yet.
fn returns_to_operator(halt: &Halt) -> bool {
    matches!(
        halt.reason,
        HaltReason::LeaderNotFirst
            | HaltReason::SnapshotFailed
            | HaltReason::NoLeader
            | HaltReason::Denied
    )
}
