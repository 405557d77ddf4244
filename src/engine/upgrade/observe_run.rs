//! Observes the cluster during a run, updates the history and emits what changed.

use std::time::Duration;

use super::{reconcile::Engine, run_state::RunState};
use crate::{
    decide::{
        facts::{
            control::is_under_way, limits::STEP_DOWN_IS_SLOW, target_reached::asks_for_target,
        },
        safety::cluster_health::{cluster_health, is_seen},
    },
    engine::{
        Bao, Kube,
        observe::{Known, observe_but},
    },
    event::EventKind,
    model::{observation::Observation, run::blocker::Blocker},
    ports::{Clock, Freshness},
};

/// How long to cache the blue/green Service, ConfigMaps and PVCs. No watch covers them, and reading
/// them takes several requests. They are also read again after each action, and by each observation
/// that bypasses the watch cache.
const PARTS_AGE: Duration = Duration::from_secs(10);

/// How long to cache the blue/green resources while the run waits for the Service's endpoints.
const ENDPOINTS_AGE: Duration = Duration::from_millis(250);

impl<K: Kube, B: Bao, C: Clock> Engine<'_, K, B, C> {
    /// Observes the cluster, updates the run's state, and emits events for what changed.
    pub(super) async fn observe(
        &mut self,
        run_state: &mut RunState,
        freshness: Freshness,
        one_way: bool,
    ) -> Observation {
        let clock = self.ports.clock;
        let parts = run_state.parts.take().filter(|(at, _)| {
            let age = clock.monotonic().saturating_sub(*at);
            freshness == Freshness::Watched && age < parts_age(&run_state.told)
        });
        let skips_hung_leader = std::mem::take(&mut run_state.skips_hung_leader);
        let pending = run_state.history.pending_step_down();
        let known = Known {
            parts: parts.as_ref().map(|(_, parts)| parts.clone()),
            // During a cutover, clients are waiting to be routed to the next leader. So do not wait
            // for the old leader's response, provided that its step-down is not overdue and another
            // server can respond.
            steps_down: pending
                .filter(|step_down| {
                    // The final observation after a halt waits for every server.
                    let cuts_over = run_state.halted_on.is_none()
                        && self.run.kind().changes_membership()
                        && self.run.target.replicas > 1
                        && clock.monotonic().saturating_sub(step_down.at) < STEP_DOWN_IS_SLOW;
                    cuts_over || skips_hung_leader
                })
                .map(|step_down| &step_down.node.name),
            waits_for_connections: false,
            nodes_off: &[],
        };
        let read = Box::pin(observe_but(self.ports, freshness, known));
        let mut observed = run_state.gate.observe(clock, read).await;
        let now = clock.monotonic();
        run_state
            .late
            .explain(&self.ports.kube, &mut observed, now)
            .await;
        let read = parts.map_or(now, |(at, _)| at);
        run_state.parts = Some((read, observed.colour_parts.clone()));
        if freshness == Freshness::Fresh {
            run_state.last_fresh = now;
        }
        run_state.history.observe(&observed, now);
        Box::pin(self.inspect_new_pods(run_state, &observed)).await;
        if is_seen(&observed) {
            let health = cluster_health(&observed, run_state.history.members.as_ref());
            if run_state
                .last_seen
                .as_ref()
                .is_none_or(|(_, before)| *before != health)
            {
                let health = health.clone();
                self.emit(EventKind::HealthChanged { health }).await;
            }
            run_state.last_seen = Some((observed.at, health));
        }
        if let Some(cluster) = observed.cluster.known() {
            run_state.history.begun |= is_under_way(&self.run, cluster);
            run_state.history.was_declared |=
                run_state.history.begun && asks_for_target(&self.run, cluster);
        }
        self.operator_quiet(run_state, &observed).await;
        let mut events =
            run_state
                .changes
                .observe(&observed, &self.run, one_way, &run_state.history, now);
        let caught_up = observed
            .workloads()
            .flat_map(|workload| &workload.pods)
            .filter(|pod| run_state.history.readings(&pod.pod).0 == 2)
            .filter_map(|pod| Some((pod, observed.node(&pod.pod.name)?.applied_index()?)))
            .collect();
        events.extend(run_state.changes.caught_up(caught_up));
        for event in events {
            if let EventKind::PointOfNoReturn { older_voters, .. } = &event
                && older_voters.len() > 1
            {
                self.warn_of_tolerance(run_state, older_voters.len()).await;
            }
            run_state.stopwatch.saw(&event, now);
            self.emit(event).await;
        }
        self.report_done(run_state, &observed).await;
        self.warn_outdated_again(run_state, &observed).await;
        observed
    }
}

fn parts_age(told: &[Blocker]) -> Duration {
    let waits = |blocker: &Blocker| matches!(blocker, Blocker::EndpointsLag { .. });
    if told.iter().any(waits) {
        ENDPOINTS_AGE
    } else {
        PARTS_AGE
    }
}
