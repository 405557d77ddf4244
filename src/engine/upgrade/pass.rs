//! One pass of a run: observe, decide, then act, wait or end.

use std::{ops::ControlFlow, pin::pin, time::Duration};

use futures::future::select;

use super::{outcome::End, reconcile::Engine, run_state::RunState};
use crate::{
    decide::{
        Decision,
        facts::{control::is_only_locked, versions::is_one_way},
        observed::voters_from_logs::learn,
        platform,
        safety::{irreversible, leader_candidates},
        steps::{hung_step_down, no_old_leader},
        strategy,
        strategy::safe_point,
        waiting::{requeue, timeouts},
        world::World,
    },
    engine::{
        Bao, Kube,
        leader_evidence::{listed, log_lines},
        lease::Ownership,
        observe::candidates,
        stop::StopReason,
    },
    event::EventKind,
    model::{
        fact::Fact,
        names::Pool,
        observation::Observation,
        operator::status::UpgradingReason,
        run::{
            action::{Action, Hold},
            blocker::Blocker,
            halt::HaltReason,
            intent::DriverChange,
            record::RunRecord,
        },
    },
    ports::{Clock, Freshness, Workloads},
};

/// How often a waiting run reads from the API server instead of the watch cache, so that a lost
/// watch event delays the run only by seconds.
const REPOLL: Duration = Duration::from_secs(10);

/// If an observation is older than this when the run is about to act, the run observes and decides
/// again. Deciding can be slow: asking the servers whether they could lead takes 5 s if the leader
/// hangs.
const STILL_TRUE: Duration = Duration::from_secs(2);

impl<K: Kube, B: Bao, C: Clock> Engine<'_, K, B, C> {
    /// Observes, decides, and acts or waits, once. `Continue` specifies whether the next
    /// observation may use the watch cache.
    pub(super) async fn pass(
        &mut self,
        run_state: &mut RunState,
        ownership: &Ownership,
        freshness: Freshness,
    ) -> ControlFlow<End, Freshness> {
        let clock = self.ports.clock;
        let one_way = is_one_way(&self.run.from, &self.run.target.version);
        // A conflict resets `last_fresh` to zero. Bypass the watch cache then, because it is known
        // to be stale.
        let freshness = if run_state.last_fresh.is_zero() {
            Freshness::Fresh
        } else {
            freshness
        };
        let mut observed = self.observe(run_state, freshness, one_way).await;
        let seen = clock.monotonic();
        match self.end_if_requested(run_state, &observed, one_way).await {
            Some(End::Stopped { why, safe: true }) => {
                return self.stop_on_request(run_state, ownership, why).await;
            }
            Some(end) => return ControlFlow::Break(end),
            None => {}
        }
        let mut decision = match self.disowned(ownership) {
            Some(halt) => Decision::Halt(halt),
            None => self.decide(run_state, &mut observed).await,
        };
        if let Decision::Act(action) = &decision
            && self.run.until_no_return
            && irreversible::opens(action, &self.run, &observed)
        {
            return Box::pin(self.stop_before_irreversible_step(run_state, ownership)).await;
        }
        if matches!(&decision, Decision::Act(action) if self.is_too_late_for(action)) {
            Box::pin(self.leave(run_state, ownership)).await;
            return ControlFlow::Break(End::Stopped {
                why: StopReason::TimedOut,
                safe: false,
            });
        }
        if platform::steps::may_show_phase_first(&decision, &self.world(run_state, &observed))
            && Box::pin(self.show_phase(
                run_state,
                ownership,
                &observed,
                UpgradingReason::InProgress,
            ))
            .await
        {
            return ControlFlow::Continue(Freshness::Watched);
        }
        // Before evicting a hung leader, observe again without waiting for it: the other servers'
        // responses grew stale while the request to the leader timed out.
        run_state.skips_hung_leader = matches!(&decision, Decision::Act(action)
            if hung_step_down::is_eviction(action, &run_state.history));
        let is_old =
            run_state.skips_hung_leader || clock.monotonic().saturating_sub(seen) > STILL_TRUE;
        if let Decision::Act(action) = &decision
            && (is_old || action.is_disruptive() && freshness == Freshness::Watched)
        {
            // The decision used the watch cache or an old observation. Confirm it with a fresh read
            // from the API server.
            let mut fresh = self.observe(run_state, Freshness::Fresh, one_way).await;
            let again = self.decide(run_state, &mut fresh).await;
            if matches!(&again, Decision::Act(second) if second == action) {
                match self.act(run_state, ownership, action.clone(), &fresh).await {
                    Ok(()) => return ControlFlow::Continue(Freshness::Watched),
                    Err(halt) => decision = Decision::Halt(halt),
                }
            } else if matches!(again, Decision::Act(_)) {
                return ControlFlow::Continue(Freshness::Watched);
            } else {
                decision = again;
            }
        }
        let halt = match decision {
            Decision::Act(action) => {
                let next = freshness_after(&action);
                let held = pool_on_delete(&action);
                match self.act(run_state, ownership, action, &observed).await {
                    Ok(()) => {
                        if let Some(pool) = held {
                            self.hold_observed(run_state, pool, &observed).await;
                        }
                        return ControlFlow::Continue(next);
                    }
                    Err(halt) => halt,
                }
            }
            Decision::Wait { blockers } => {
                return ControlFlow::Continue(
                    self.wait(run_state, ownership, &blockers, &observed).await,
                );
            }
            Decision::Reached(until) => {
                let why = StopReason::Reached(until);
                return self.stop_on_request(run_state, ownership, why).await;
            }
            Decision::Done if self.driver_change == DriverChange::ToOperator => {
                let why = StopReason::HandedOver;
                return ControlFlow::Break(End::Stopped { why, safe: true });
            }
            Decision::Done => return ControlFlow::Break(End::Finished),
            Decision::Halt(halt) => halt,
        };
        run_state.cancel_verification();
        let end = Box::pin(self.halt(run_state, ownership, halt, &observed)).await;
        ControlFlow::Break(end)
    }

    /// Reports the blockers, and waits until they may have cleared. Returns whether the next
    /// observation may use the watch cache.
    async fn wait(
        &self,
        run_state: &mut RunState,
        ownership: &Ownership,
        blockers: &[Blocker],
        observed: &Observation,
    ) -> Freshness {
        run_state.in_a_row = 0;
        let world = self.world(run_state, observed);
        let recheck = requeue::after(blockers, &world);
        let removal = self
            .cleanup
            .and_then(|it| timeouts::until_removal(it, blockers, &world));
        let left = timeouts::left(blockers, &world)
            .into_iter()
            .chain(removal)
            .min();
        let ends_in_release = requeue::ends_in_release(blockers, &world);
        let own = self.own_failure(run_state, blockers, observed);
        self.report_wait(
            run_state,
            own.as_ref().map_or(blockers, std::slice::from_ref),
            left,
        )
        .await;
        Box::pin(self.read_server_errors(run_state, observed)).await;
        self.touch(run_state, ownership, blockers, observed).await;
        if !Box::pin(self.examine_stall(run_state, observed, left)).await {
            self.pause(recheck).await;
        }
        let since = self
            .ports
            .clock
            .monotonic()
            .saturating_sub(run_state.last_fresh);
        if since >= REPOLL || ends_in_release {
            Freshness::Fresh
        } else {
            Freshness::Watched
        }
    }

    /// Whether an action would stop a server after `--timeout`, when nothing watches its return.
    pub(super) fn is_too_late_for(&self, action: &Action) -> bool {
        matches!(
            (action, self.stop.requested()),
            (Action::Release { .. }, Some((StopReason::TimedOut, _)))
        )
    }

    /// Stops the run as requested, after `leave` has kept the remaining pods from being replaced.
    /// The stop counts as safe if the run has not begun, or if `leave` succeeded and could read the
    /// cluster and its voters' StatefulSet.
    async fn stop_on_request(
        &mut self,
        run_state: &mut RunState,
        ownership: &Ownership,
        why: StopReason,
    ) -> ControlFlow<End, Freshness> {
        run_state.cancel_verification();
        let left = Box::pin(self.leave(run_state, ownership)).await;
        let is_seen = |seen: &Observation| seen.cluster.known().and(seen.voters.known()).is_some();
        let safe = !run_state.history.begun || left.as_ref().is_some_and(is_seen);
        if let Some(left) = left {
            let one_way = is_one_way(&self.run.from, &self.run.target.version);
            Box::pin(self.leave_status(run_state, ownership, left, one_way)).await;
        }
        ControlFlow::Break(End::Stopped { why, safe })
    }

    /// Stops before the irreversible step. Then clears `until_no_return` in the run record, so that
    /// a resumed run continues past this point.
    async fn stop_before_irreversible_step(
        &mut self,
        run_state: &mut RunState,
        ownership: &Ownership,
    ) -> ControlFlow<End, Freshness> {
        let stopped = self.stop_on_request(run_state, ownership, StopReason::AtTheDoor);
        let stopped = stopped.await;
        let observed = self.observe(run_state, Freshness::Fresh, true).await;

        let record = Box::new(RunRecord {
            until_no_return: false,
            has_stopped_early: true,
            ..self.run.clone()
        });
        let action = Action::Record { record };
        match self.act(run_state, ownership, action, &observed).await {
            Err(halt) => {
                let halted = self.halt(run_state, ownership, halt, &observed).await;
                ControlFlow::Break(halted)
            }
            Ok(()) if self.run.until_no_return => ControlFlow::Continue(Freshness::Fresh),
            Ok(()) => stopped,
        }
    }

    pub(super) fn world<'w>(
        &'w self,
        run_state: &'w RunState,
        observed: &'w Observation,
    ) -> World<'w> {
        World {
            run: &self.run,
            driver_change: self.driver_change,
            start_timeout: self.start_timeout,
            observed,
            history: &run_state.history,
            now: self.ports.clock.monotonic(),
        }
    }

    pub(super) fn apply_rules(&self, run_state: &RunState, observed: &Observation) -> Decision {
        strategy::decide(&self.world(run_state, observed))
    }

    async fn decide(&mut self, run_state: &mut RunState, observed: &mut Observation) -> Decision {
        if no_old_leader::needs_logs(&self.world(run_state, observed)) {
            let lines = Box::pin(log_lines(&self.ports.kube, observed)).await;
            let now = self.ports.clock.monotonic();
            run_state.history.stranded.read_logs(&lines, now);
        }
        let mut decision = self.apply_rules(run_state, observed);
        let pods = leader_candidates::to_be_asked(&decision);
        if !pods.is_empty() {
            observed.candidates = Box::pin(candidates(self.ports, observed, &pods)).await;
            leader_candidates::remember(&mut run_state.history, observed);
            decision = self.apply_rules(run_state, observed);
        }
        let now = self.ports.clock.monotonic();
        if run_state
            .deadlines
            .resume(&decision, &mut run_state.history, now)
        {
            decision = self.apply_rules(run_state, observed);
        }
        if matches!(&decision, Decision::Halt(halt) if halt.reason == HaltReason::NoLeader) {
            let listed = Box::pin(listed(&self.ports.kube, observed)).await;
            let now = self.ports.clock.monotonic();
            if listed.is_some_and(|listed| learn(&mut run_state.history, listed, observed.at, now))
            {
                decision = self.apply_rules(run_state, observed);
            }
        }
        decision = self.with_own_failure(run_state, observed, decision);
        decision = Box::pin(self.with_elections_checked(run_state, observed, decision)).await;
        decision = Box::pin(self.with_leader_inspected(run_state, observed, decision)).await;
        decision = Box::pin(self.with_mounts_compared(run_state, observed, decision)).await;
        decision = Box::pin(self.with_new_pods_watched(run_state, observed, decision)).await;
        if run_state.verifier.is_some() {
            decision = Box::pin(self.verified(run_state, observed, decision)).await;
        }
        // These come last, so that their results are recent when the run acts.
        decision = Box::pin(self.with_replacement_checked(run_state, observed, decision)).await;
        decision = Box::pin(self.with_seal_tested(run_state, observed, decision)).await;
        decision = Box::pin(self.with_input_compared(run_state, observed, decision)).await;
        let world = self.world(run_state, observed);
        let hung = if run_state.seal.stalled_since.is_none() {
            hung_step_down::warning(&world, &decision)
        } else {
            None
        };
        let warning = hung.or_else(|| no_old_leader::warning(&world, &decision));
        if let Some(message) = warning {
            Box::pin(self.warn_once(run_state, message)).await;
        }
        let now = self.ports.clock.monotonic();
        if let Decision::Act(Action::Release { pod, .. }) = &decision {
            run_state.history.stranded.decided(pod, now);
        }
        if let Some((blockers, since)) = run_state.last_wait.take() {
            run_state.stopwatch.waited(&blockers, since, now);
        }
        run_state
            .deadlines
            .record(&decision, &mut run_state.history, now);
        if let Decision::Wait { blockers } = &decision {
            run_state.last_wait = Some((blockers.clone(), now));
        }
        decision
    }

    /// Returns the end of the run if a stop was requested and can be honored now. A stop normally
    /// waits for a safe point: for example, no pod is being replaced and no step-down is pending.
    async fn end_if_requested(
        &self,
        run_state: &mut RunState,
        observed: &Observation,
        one_way: bool,
    ) -> Option<End> {
        let request = observed
            .cluster
            .known()
            .and_then(|cluster| cluster.pause_requested.as_ref());
        let pause = request.is_some_and(|request| {
            run_state.history.begun || self.answers.as_ref() != Some(request)
        });
        let request = self
            .stop
            .requested()
            .or(pause.then_some((StopReason::Paused, false)))
            .or(self
                .events
                .is_closed()
                .then_some((StopReason::Unwatched, false)));
        let (why, at_once) = request?;
        if at_once {
            return Some(End::Stopped { why, safe: false });
        }
        let cluster = observed.cluster.known();
        if run_state.history.begun && cluster.is_some_and(|it| it.run == Fact::Known(None)) {
            // The run has already removed its record from the cluster, so let it finish.
            return None;
        }
        let is_delayed = why == StopReason::Paused && safe_point::delays_pause(&self.run, observed);
        if !is_delayed && safe_point::safe_point(&self.run, observed, &run_state.history, one_way) {
            return Some(End::Stopped { why, safe: true });
        }
        // A signal cancels a running `--verify` command. The next safe point would come only after
        // that command, so stop now.
        let is_signal = matches!(
            why,
            StopReason::Interrupted | StopReason::Terminated | StopReason::HungUp
        );
        if is_signal && run_state.cancel_verification() {
            return Some(End::Stopped { why, safe: false });
        }
        let is_urgent = is_signal || why == StopReason::TimedOut;
        if is_urgent && safe_point::has_waited_too_long(&self.world(run_state, observed)) {
            return Some(End::Stopped { why, safe: false });
        }
        // This process has not started the upgrade, so it was an earlier process that left the
        // cluster between safe points. Stop now: reaching a safe point would mean starting work
        // that the user asked to stop.
        //
        // The exception is a run that holds the lock but has no record yet. It continues, because
        // `resume` could not find it without a record.
        let is_locked = |cluster| is_only_locked(&self.run, cluster);
        if !run_state.history.begun && !cluster.is_some_and(is_locked) {
            return Some(End::Stopped { why, safe: false });
        }
        self.report_stopping(run_state, why).await;
        None
    }

    /// Reports, once, that the run continues to a safe point.
    pub(super) async fn report_stopping(&self, run_state: &mut RunState, why: StopReason) {
        if !run_state.stopping_told {
            run_state.stopping_told = true;
            self.emit(EventKind::Stopping {
                why: why.text().to_owned(),
                blockers: run_state
                    .last_wait
                    .as_ref()
                    .map_or_else(Vec::new, |(blockers, _)| blockers.clone()),
            })
            .await;
        }
    }

    /// Waits for a watch event, a new stop request, or until `recheck` has passed.
    pub(super) async fn pause(&self, recheck: Duration) {
        let wake = pin!(async {
            select(pin!(self.ports.kube.changed()), pin!(self.stop.news())).await;
        });
        select(wake, pin!(self.ports.clock.sleep(recheck))).await;
    }
}

/// Whether the observation after `action` may use the watch cache. Some writes only prepare a
/// disruptive action, which needs a read from the API server anyway, so reading the cache first
/// would delay it.
const fn freshness_after(action: &Action) -> Freshness {
    match action {
        Action::Record { .. } => Freshness::Fresh,
        _ if pool_on_delete(action).is_some() => Freshness::Fresh,
        _ => Freshness::Watched,
    }
}

/// Which StatefulSet the action switches to `OnDelete`, if any. Its pods are then replaced only
/// when they are evicted or deleted.
const fn pool_on_delete(action: &Action) -> Option<Pool> {
    match action {
        Action::Hold {
            pool,
            hold: Hold::OnDelete,
        } => Some(*pool),
        _ => None,
    }
}
