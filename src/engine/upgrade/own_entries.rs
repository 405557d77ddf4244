//! Commits the Raft entries that show whether the servers of an idle cluster replicate.

use std::time::Duration;

use super::{reconcile::Engine, run_state::RunState};
use crate::{
    decide::{Decision, facts::leadership, safety::idle},
    engine::{Bao, Kube, lease::Ownership},
    model::{
        observation::Observation,
        run::{
            action::Action,
            blocker::Blocker,
            halt::{Halt, HaltReason},
            halt_cause::HaltCause,
        },
    },
    ports::{Clock, WriteMode},
};

/// How long the entries may keep failing before the run halts.
const PATIENCE: Duration = Duration::from_secs(120);

/// The last error of consecutive attempts to commit an entry, and when the first one failed.
#[derive(Debug)]
pub(super) struct FailedEntry {
    since: Duration,
    error: String,
}

impl<K: Kube, B: Bao, C: Clock> Engine<'_, K, B, C> {
    /// Commits a Raft entry, at most once a second, while the run waits for a server to catch up.
    /// On an idle cluster, nothing else shows whether a server receives entries.
    pub(super) async fn touch(
        &self,
        run_state: &mut RunState,
        ownership: &Ownership,
        blockers: &[Blocker],
        observed: &Observation,
    ) {
        let clock = self.ports.clock;
        if ownership.fenced(clock).is_some() || !self.is_recorded(observed) {
            return;
        }
        let waits = |blocker: &Blocker| matches!(blocker, Blocker::NotCaughtUp { applied, wanted, .. } if applied < wanted);
        if !blockers.iter().any(waits) {
            run_state.failed_entry = None;
            return;
        }
        if clock.monotonic().saturating_sub(run_state.last_touch) < Duration::from_secs(1) {
            return;
        }
        if let Ok(leader) = leadership::leader(observed) {
            run_state.last_touch = clock.monotonic();
            let node = leader.pod.pod.clone();
            let act = self.under(ownership);
            let action = Action::CommitEntry { node };
            let made = act.perform(&action, observed, &self.run, WriteMode::Real);
            let since = run_state
                .failed_entry
                .as_ref()
                .map_or(run_state.last_touch, |it| it.since);
            run_state.failed_entry = made.await.err().map(|error| FailedEntry {
                since,
                error: error.to_string(),
            });
        }
    }

    /// Returns the blocker to show instead of `blockers`, if they last only because baoctl cannot
    /// commit an entry.
    pub(super) fn own_failure(
        &self,
        run_state: &RunState,
        blockers: &[Blocker],
        observed: &Observation,
    ) -> Option<Blocker> {
        let error = &run_state.failed_entry.as_ref()?.error;
        let world = self.world(run_state, observed);
        let is_cause = !idle::cannot_write(observed)
            && blockers.iter().all(|it| idle::needs_entry(it, &world));
        is_cause.then(|| Blocker::Unseen {
            what: "replication".to_owned(),
            why: format!("the cluster is idle, and baoctl cannot commit a Raft entry: {error}"),
        })
    }

    /// Halts a run whose entries keep failing, so that no healthy pod is reported as lagging.
    pub(super) fn with_own_failure(
        &self,
        run_state: &RunState,
        observed: &Observation,
        decision: Decision,
    ) -> Decision {
        let now = self.ports.clock.monotonic();
        let is_overdue = run_state
            .failed_entry
            .as_ref()
            .is_some_and(|it| now.saturating_sub(it.since) >= PATIENCE);
        let blockers = match (&decision, &run_state.last_wait) {
            (Decision::Wait { blockers }, _) if is_overdue => blockers,
            (Decision::Halt(halt), Some((blockers, _)))
                if halt.reason == HaltReason::NotCaughtUp =>
            {
                blockers
            }
            _ => return decision,
        };
        let Some(failure) = self.own_failure(run_state, blockers, observed) else {
            return decision;
        };
        Decision::Halt(
            Halt::new(HaltReason::Unobservable, failure.to_string())
                .caused_by(HaltCause::OwnRequest),
        )
    }
}
