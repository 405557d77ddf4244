//! Emits progress events and warnings while a run observes and waits.

use std::time::Duration;

use super::{reconcile::Engine, run_state::RunState};
use crate::{
    decide::{
        facts::limits::STEP_DOWN_IS_SLOW, operator::idle::find_activity, platform,
        steps::statefulset_step,
    },
    engine::{Bao, Kube},
    event::EventKind,
    model::{names::Pool, observation::Observation, run::blocker::Blocker},
    ports::Clock,
};

/// How often an ongoing wait is reported again.
const HEARTBEAT: Duration = Duration::from_secs(30);

impl<K: Kube, B: Bao, C: Clock> Engine<'_, K, B, C> {
    /// Reports, once, that the operator has stopped reconciling.
    pub(super) async fn operator_quiet(&self, run_state: &mut RunState, observed: &Observation) {
        if run_state.history.operator_quiet
            || !run_state.history.begun
            || !self.run.kind().pauses_operator()
        {
            return;
        }
        let Some(cluster) = observed.cluster.known() else {
            return;
        };
        let quiet = {
            let world = self.world(run_state, observed);
            // A takeover may take the operator's lock only until the operator counts as quiet.
            !(self.run.kind().holds_lock() && cluster.is_locked_for_upgrade())
                && find_activity(&world, cluster).is_none()
        };
        if quiet {
            run_state.history.operator_quiet = true;
            self.emit(EventKind::OperatorQuiet {
                acknowledged: cluster.has_acknowledged_pause(),
            })
            .await;
        }
    }

    /// Reports each pod that has been upgraded and has passed its checks since the last
    /// observation.
    pub(super) async fn report_done(&self, run_state: &mut RunState, observed: &Observation) {
        let now = self.ports.clock.monotonic();
        let world = self.world(run_state, observed);
        let mut done = statefulset_step::done(&world);
        for pod in observed.voters.known().into_iter().flat_map(|it| &it.pods) {
            if platform::steps::awaits_publication(&world, pod.ordinal) {
                done.remove(&pod.pod.name);
            }
        }
        let cures = &self.run.cures;
        done.retain(|it| cures.is_empty() || cures.contains(it));
        let of = [Pool::ReadReplicas, Pool::Voters]
            .into_iter()
            .filter_map(|pool| observed.workload(pool))
            .map(|workload| workload.replicas as usize)
            .sum();
        for pod in &done {
            if run_state.done.insert(pod.clone()) {
                run_state.deadlines.note_progress();
                let timings = run_state.stopwatch.done(pod, now);
                self.emit(EventKind::PodDone {
                    pod: pod.clone(),
                    done: run_state.done.len(),
                    of,
                    timings,
                })
                .await;
            }
        }
    }

    /// Reports a wait when its blockers change, and again every 30 s.
    pub(super) async fn report_wait(
        &self,
        run_state: &mut RunState,
        blockers: &[Blocker],
        left: Option<Duration>,
    ) {
        let now = self.ports.clock.monotonic();
        // Each eviction attempt starts a new wait, but all attempts share one time limit.
        let is_refused = matches!(blockers, [Blocker::EvictionRefused { .. }]);
        let (waited, left) = match run_state.action_limits.refused_release(now) {
            Some((waited, left)) if is_refused => (waited, Some(left)),
            _ => {
                // Report the longest wait, because other blockers may have come and gone meanwhile.
                let waits = run_state.history.waits(now).map(|(_, waited)| waited);
                (waits.max().unwrap_or_default(), left)
            }
        };
        self.report_timed_wait(run_state, blockers, waited, left)
            .await;
    }

    /// Reports a wait that has lasted for `waited`.
    pub(super) async fn report_timed_wait(
        &self,
        run_state: &mut RunState,
        blockers: &[Blocker],
        waited: Duration,
        left: Option<Duration>,
    ) {
        let now = self.ports.clock.monotonic();
        let same = run_state.told.len() == blockers.len()
            && run_state
                .told
                .iter()
                .zip(blockers)
                .all(|(told, now)| told.same_wait(now));
        let waiting_s = waited.as_secs();
        let left_s = left.map(|left| left.as_secs());
        let same = same || run_state.deadlines.are_recurring(blockers);
        run_state.told = blockers.to_vec();
        if !same {
            run_state.troubles.clear();
        }
        let troubles = blockers.iter().filter_map(|blocker| {
            let pod = blocker.pod()?.clone();
            Some((pod, blocker.trouble()?.to_owned()))
        });
        // Report each problem once, although a crash-looping container alternates between states.
        let mut news = false;
        for trouble in troubles {
            news |= run_state.troubles.insert(trouble);
        }
        if !same || news {
            run_state.last_heartbeat = now;
            self.emit(EventKind::Waiting {
                blockers: blockers.to_vec(),
            })
            .await;
        } else if now.saturating_sub(run_state.last_heartbeat) >= HEARTBEAT {
            run_state.last_heartbeat = now;
            self.emit(EventKind::Heartbeat {
                waiting_s,
                left_s,
                blockers: blockers.to_vec(),
            })
            .await;
        } else {
            self.show(EventKind::WaitGoesOn {
                waiting_s,
                left_s,
                blockers: blockers.to_vec(),
            });
        }
        // Warn only while the step-down is pending. A missing leader afterwards is a different
        // wait.
        let steps_down = blockers
            .iter()
            .any(|blocker| matches!(blocker, Blocker::SteppingDown { .. }));
        let slow = steps_down
            && run_state.seal.stalled_since.is_none()
            && run_state
                .history
                .pending_step_down()
                .is_some_and(|step_down| {
                    step_down.accepted && now.saturating_sub(step_down.at) >= STEP_DOWN_IS_SLOW
                });
        if slow && !run_state.slow_step_down_told {
            run_state.slow_step_down_told = true;
            let message = "the leader accepted the step-down but has not stepped down yet. It \
                           first finishes its running requests, so a slow snapshot download or \
                           clients that retry writes to one key can cause a long delay. Clients \
                           cannot write until those requests finish or the pod is restarted"
                .to_owned();
            run_state.warnings.push(message.clone());
            self.emit(EventKind::Warning {
                message,
                is_temporary: true,
            })
            .await;
        }
        if !slow {
            run_state.slow_step_down_told = false;
        }
    }

    /// Emits a warning, unless this run has emitted the same one before.
    pub(super) async fn warn_once(&self, run_state: &mut RunState, message: String) {
        self.emit_new_warning(run_state, message, false).await;
    }

    /// Like `warn_once`, for a state that the run cannot finish in.
    pub(super) async fn warn_of_state(&self, run_state: &mut RunState, message: String) {
        self.emit_new_warning(run_state, message, true).await;
    }

    async fn emit_new_warning(
        &self,
        run_state: &mut RunState,
        message: String,
        is_temporary: bool,
    ) {
        if !run_state.warnings.contains(&message) {
            run_state.warnings.push(message.clone());
            self.emit(EventKind::Warning {
                message,
                is_temporary,
            })
            .await;
        }
    }

    /// Warns, once per revision, that a change to the pod template has made upgraded pods outdated.
    pub(super) async fn warn_outdated_again(
        &self,
        run_state: &mut RunState,
        observed: &Observation,
    ) {
        let told = run_state.old_again.clone();
        let world = self.world(run_state, observed);
        let found = observed.workloads().find(|it| {
            self.run.kind().replaces_pods()
                && told.as_ref() != Some(&it.update_revision)
                && platform::steps::replaces_pod_again(&world, it)
        });
        let Some(workload) = found else { return };
        let message = format!(
            "{} changed the pod template of StatefulSet {} after pods were created from it; \
             baoctl replaces those pods again, one at a time and with the same safety checks",
            workload
                .template_by
                .as_deref()
                .unwrap_or("another user or controller"),
            workload.name
        );
        run_state.old_again = Some(workload.update_revision.clone());
        run_state.warnings.push(message.clone());
        self.emit(EventKind::Warning {
            message,
            is_temporary: false,
        })
        .await;
    }

    /// Warns that a server on the new version became leader while several voters still run the old
    /// one. Until they are upgraded they cannot take over, whatever autopilot reports
    /// (`docs/facts/openbao.md` O1).
    pub(super) async fn warn_of_tolerance(&self, run_state: &mut RunState, older: usize) {
        let message = format!(
            "the leader runs the new version, and old voters ({older}) cannot become leader, so \
             failure tolerance is lower than autopilot reports; baoctl upgrades them without delay"
        );
        run_state.warnings.push(message.clone());
        self.emit(EventKind::Warning {
            message,
            is_temporary: true,
        })
        .await;
    }
}
