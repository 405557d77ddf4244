//! The steps of a cancellation.

use super::{Act, Decision, Grace, Pass, files, store};
use crate::{
    decide::{
        repair::{cancel, checks, held_back, joined, pins, receivers, removal},
        run_choice::Refusal,
    },
    model::{
        assessment::ProblemId,
        kubernetes::workload::Pod,
        names::PodName,
        repair::{ClaimState, FileOperation, Goal, Restart, Step},
        server::raft::quorum,
    },
};

impl Pass<'_> {
    /// Decides any step of a cancellation, and skips those that cannot or must not be performed.
    pub(super) fn cancelling(self, step: &Step) -> Decision {
        let receivers = receivers::of_step(step, self.repair, self.view);
        if !receivers.is_empty() {
            return self.without_skipping(step, &receivers);
        }
        let skip = |why: &str| {
            let effect = match step {
                Step::Discard { pod } => {
                    format!(". If {pod} returns with that volume, it runs on the new files")
                }
                Step::Compare => self
                    .unchecked_upload()
                    .map_or_else(String::new, |it| format!(". {it}")),
                _ => String::new(),
            };
            Decision::Warn(
                format!("skipped the step \"{step}\": {why}{effect}"),
                Box::new(self.repair.skipped()),
            )
        };
        let volume = step
            .changes_files_of()
            .and_then(|pod| self.repair.volume(pod));
        if let Some(volume) = volume.filter(|it| pins::is_replaced(it, self.view)) {
            // While Kubernetes binds a reserved volume, it seems to belong to no claim.
            let why = format!("claim {} was deleted or replaced", volume.claim);
            return self.after(Grace::Confirmation, why.clone(), || skip(&why));
        }
        let is_lost = volume.is_some_and(|it| self.view.lost_node(&it.pod).is_some());
        let decision = match step {
            Step::Unblock { pod } if !is_lost && !self.view.reserved.contains(pod) => {
                files(pod, FileOperation::Unblock)
            }
            Step::ShowSelfInit => self.unblocked_first_server().map_or_else(
                || self.step(step),
                |pod| {
                    Decision::Wait(format!(
                        "{pod} has not joined, and would create a cluster of its own if the \
                         operator ran again. Check that a node can run it"
                    ))
                },
            ),
            _ => self.step(step),
        };
        if !self.memory.options.skips_unreachable {
            return decision;
        }
        // The other servers must still stop, or they would run on files that were moved.
        if let (Step::Replace { pods }, Decision::Fail(refusal)) = (step, &decision) {
            let (lost, pods): (Vec<PodName>, _) = pods
                .iter()
                .cloned()
                .partition(|it| self.view.lost_node(it).is_some());
            if !lost.is_empty() && !pods.is_empty() {
                let mut repair = self.repair.clone();
                repair.steps[repair.done] = Step::Replace { pods };
                let skipped = Step::Replace { pods: lost };
                return Decision::Warn(
                    format!("skipped the step \"{skipped}\": {}", refusal.message),
                    Box::new(repair),
                );
            }
        }
        match decision {
            _ if self.has_failed() => skip("it failed"),
            Decision::Fail(refusal) if volume.is_none() || is_lost => skip(&refusal.message),
            Decision::Wait(why) => self.after(Grace::Skip, why.clone(), || skip(&why)),
            decision => decision,
        }
    }

    fn has_failed(self) -> bool {
        self.memory.last.as_ref().is_some_and(|it| {
            matches!(it.act, Act::Files(..) | Act::Terminate(_) | Act::Create(_))
                && !it.has_succeeded
        })
    }

    /// Decides a step that stops `pods`, which may have the snapshot.
    fn without_skipping(self, step: &Step, pods: &[PodName]) -> Decision {
        let repair = self.repair;
        let view = self.view;
        let refusal = |pod| receivers::refusal(pod, repair, self.cluster, view);
        let is_lost = |pod: &&PodName| {
            view.lost_node(pod).is_some() && !(step.renews(pod) && view.is_node_off(pod))
        };
        if let Some(pod) = pods.iter().find(is_lost) {
            return self.halt_if_lasting(refusal(pod));
        }
        let Some(volume) = step.changes_files_of().and_then(|it| repair.volume(it)) else {
            // With anti-affinity, a server on a new volume could take the only node on which a
            // missing pod can run. That pod is created first, to occupy its node.
            return match (self.step(step), self.missing_blocked_server()) {
                (Decision::Act(Act::Retire { .. }), Some(pod)) if !self.has_failed() => {
                    self.create(&pod)
                }
                (decision, _) => decision,
            };
        };
        let pod = &volume.pod;
        let state = view.claim(pod).map(|it| it.state);
        if pins::is_replaced(volume, view) {
            let forget = || self.forget_volume(pod);
            let claim = &volume.claim;
            let is_due = !repair.is_absent(pod) && held_back::holder(pod, &view.observed).is_none();
            if !is_due || state.is_some_and(|it| it != ClaimState::Pending) {
                return self.after(
                    Grace::Confirmation,
                    format!("claim {claim} was replaced"),
                    forget,
                );
            }
            let why = format!(
                "the new claim {claim} is not bound yet, and could get the old files. Check its \
                 provisioner, and that a node can run {pod}"
            );
            return if self.has_left_its_volume(pod) {
                self.after(Grace::Reconnection, why, forget)
            } else {
                Decision::Wait(why)
            };
        }
        let is_stranded = view.condition(pod) == Some(ProblemId::VolumeUnavailable)
            && state == Some(ClaimState::Bound)
            && view.observed.pod(pod).is_some_and(|it| it.node.is_none());
        if self.has_failed() || is_stranded || state == Some(ClaimState::Exclusive) {
            return self.halt_if_lasting(refusal(pod));
        }
        self.step(step)
    }

    /// A server whose pod `OrderedReady` withholds, and which cannot start until its data is back.
    fn missing_blocked_server(self) -> Option<PodName> {
        let repair = self.repair;
        let view = self.view;
        cancel::may_start(repair, self.set, view).ok()?;
        let receivers = receivers::pending(repair, view);
        let volumes = repair.volumes.iter();
        let kept = volumes.filter(|it| it.has_data && !pins::is_replaced(it, view));
        kept.map(|it| it.pod.clone()).find(|pod| {
            let last = repair
                .completed()
                .filter(|it| it.changes_files_of() == Some(pod))
                .last();
            repair.reinitializes()
                && matches!(last, Some(Step::SetAside { .. }))
                && !repair.is_absent(pod)
                && !repair.was_never_blocked(pod)
                && !receivers.contains(pod)
                && view
                    .claim(pod)
                    .is_some_and(|it| it.state == ClaimState::Bound)
                && held_back::holder(pod, &view.observed).is_some()
                && checks::gets_template(pod, self.set).is_ok()
        })
    }

    /// The first server, if a cancelled restore could not block it on its new claim, and it has not joined.
    fn unblocked_first_server(self) -> Option<PodName> {
        let repair = self.repair;
        Some(PodName::of(&self.set.name, 0)).filter(|pod| {
            matches!(repair.cancelled, Some(Goal::Restore { .. }))
                && repair.completed().any(|it| it.renews(pod))
                && repair.was_never_blocked(pod)
                && !self.view.is_unsealed(pod)
        })
    }

    /// The warning for a comparison that is impossible, unless the snapshot has reached every server.
    fn unchecked_upload(self) -> Option<String> {
        let mut completed = self.repair.completed();
        let is_open =
            self.set.replicas > 1 && !completed.any(|it| matches!(it, Step::Replicate { .. }));
        let pods = receivers::unchecked(self.repair, self.view);
        let remedy = if self.set.pod_names().all(|it| pods.contains(&it)) {
            "Once the leader has your data, replace every other voter".to_owned()
        } else {
            let pods = joined(&pods);
            format!("Once a voter other than {pods} leads and has your data, replace {pods}")
        };
        (is_open && !pods.is_empty()).then(|| {
            format!(
                "The snapshot may have reached only some servers, which `baoctl status` cannot \
                 detect. {remedy} with `baoctl repair member`"
            )
        })
    }

    pub(super) fn put_back(self, name: &PodName) -> Decision {
        let view = self.view;
        if !cancel::keeps_running(name, view) {
            if let Err(refusal) = cancel::may_start(self.repair, self.set, view) {
                return Decision::Fail(refusal);
            }
            // The pod's container would start on the data as soon as it is back.
            let has_other_image = |pod: &Pod| pins::has_other_image(pod, self.set, view);
            if view.observed.pod(name).is_some_and(has_other_image) && !view.is_unreached(name) {
                return store(self.repair.preceded_by([Step::replace(name)]));
            }
        }
        files(name, FileOperation::PutBack)
    }

    /// Ends the restart backoff of these servers where that is safe, and waits for them to start.
    pub(super) fn revive(self, names: &[PodName]) -> Decision {
        let repair = self.repair;
        let view = self.view;
        let old = match self.old_pods(names) {
            Ok(old) => old,
            Err(decision) => return decision,
        };
        let is_put_back = |pod: &PodName| {
            repair.volume(pod).is_some_and(|it| it.has_data)
                && repair
                    .completed()
                    .any(|it| *it == Step::PutBack { pod: pod.clone() })
        };
        // A server that started while its files were being moved has an empty database open.
        let needs_start = |pod: &PodName| match view.health(pod) {
            Some(health) => !health.initialized,
            None => !view.responds(pod) && !view.is_unreached(pod),
        };
        let would_be_recreated = |pod: &Pod| {
            let is_ready = |ordinal| {
                self.set
                    .pod(ordinal)
                    .is_some_and(|it| it.ready && !it.terminating && view.responds(&it.pod.name))
            };
            !self.set.ordered_ready || (0..pod.ordinal).all(is_ready)
        };
        let may_start = cancel::may_start(repair, self.set, view).is_ok();
        for pod in old.iter().filter(|it| may_start && !it.terminating) {
            let name = &pod.pod.name;
            if !is_put_back(name) || !needs_start(name) {
                continue;
            }
            if would_be_recreated(pod) {
                return Decision::Act(Act::Delete(vec![pod.pod.clone()]));
            }
            if view.responds(name) && self.memory.last.is_none() {
                return Decision::Act(Act::Terminate(name.clone()));
            }
        }
        // `OrderedReady` would wait for a server that cannot become Ready before these have a leader.
        let is_deadlocked = |pod: &&PodName| {
            is_put_back(pod)
                && !repair.is_absent(pod)
                && held_back::holder(pod, &view.observed).is_some_and(|it| !is_put_back(it))
                && checks::gets_template(pod, self.set).is_ok()
        };
        if let Some(pod) = names.iter().find(is_deadlocked)
            && may_start
            && repair.reinitializes()
        {
            return self.create(pod);
        }
        // A server that was corrupt before the repair does not start now either.
        let mut awaited = names.iter().filter(|pod| {
            is_put_back(pod)
                && !repair.is_absent(pod)
                && !cancel::keeps_running(pod, view)
                && view.condition(pod) != Some(ProblemId::CorruptData)
        });
        let Some(pod) = awaited.next() else {
            return Decision::Done;
        };
        let grace = match view.condition(pod) {
            Some(ProblemId::Blocked)
                if self.memory.grace.is_none_or(|(it, _)| it == Grace::Backoff) =>
            {
                Grace::Backoff
            }
            _ => Grace::Startup,
        };
        let why = format!("{pod} has its data back, but has not started yet");
        self.after(grace, why.clone(), || {
            Decision::Warn(why, Box::new(repair.advanced()))
        })
    }

    /// Restarts a server's container. Unlike a new pod, that keeps its image and does not depend
    /// on the other pods.
    pub(super) fn reload(self, name: &PodName, restart: Restart) -> Decision {
        let view = self.view;
        let pod = view
            .observed
            .pod(name)
            .filter(|it| !it.terminating && view.is_unsealed(name));
        let voters: Vec<PodName> = self.set.pod_names().collect();
        let down: Vec<&PodName> = voters.iter().filter(|it| !view.is_unsealed(it)).collect();
        let is_needed =
            view.leader().is_some() && voters.len() - down.len() == quorum(voters.len());
        let is_due = pod.is_some_and(|it| {
            restart == Restart::Undecided || restart == Restart::After(it.restarts)
        });
        if let Some(other) = down.first()
            && is_needed
            && is_due
        {
            return self.wait_for(other);
        }
        match (restart, pod) {
            (Restart::After(before), Some(pod)) if before == pod.restarts => {
                match cancel::may_reload(self.repair, self.set, view) {
                    Ok(()) => self.request(
                        Act::Terminate(name.clone()),
                        format!("{name} has not restarted yet"),
                    ),
                    Err(refusal) => Decision::Fail(refusal),
                }
            }
            (Restart::After(_), None) => self.wait_for(name),
            (Restart::Undecided, None) if view.is_unreached(name) => self.wait_for(name),
            (Restart::Undecided, Some(pod)) => {
                let decided = || {
                    self.with_step(Step::Reload {
                        pod: name.clone(),
                        restart: Restart::After(pod.restarts),
                    })
                };
                if self.is_healthy(name) {
                    decided()
                } else {
                    self.after(
                        Grace::Reconnection,
                        format!("{name} may still be receiving the snapshot"),
                        decided,
                    )
                }
            }
            _ => Decision::Done,
        }
    }

    pub(super) fn compare(self) -> Decision {
        let repair = self.repair;
        let view = self.view;
        let Some(marker) = &repair.marker else {
            return Decision::Done;
        };
        let fail = |why: String| {
            self.after(Grace::Startup, why.clone(), || {
                Decision::Fail(Refusal::new(why))
            })
        };
        let Some(diverged) = self.diverged() else {
            let answers: Vec<bool> = view
                .all_pods()
                .iter()
                .filter_map(|pod| view.has_marker(pod))
                .collect();
            let warn = |why| Decision::Warn(why, Box::new(repair.advanced()));
            return match view.leader() {
                Some(leader) if view.has_marker(&leader.pod.name).is_none() => fail(format!(
                    "{} does not report whether it has the snapshot",
                    leader.pod.name
                )),
                _ if answers.contains(&true) && answers.contains(&false) => {
                    fail("only some servers have applied the snapshot".to_owned())
                }
                Some(_) if marker.expires > view.observed.at => Decision::Done,
                Some(_) => self.unchecked_upload().map_or(Decision::Done, |it| {
                    warn(format!("The marker has expired. {it}"))
                }),
                None => self.after(
                    Grace::Startup,
                    "the cluster has no leader".to_owned(),
                    || {
                        let risk = self
                            .unchecked_upload()
                            .map_or_else(String::new, |it| format!(". {it}"));
                        warn(format!("The cluster has no leader{risk}"))
                    },
                ),
            };
        };
        if let Some(pod) = diverged.first() {
            let why = format!("the data of {pod} differs from the leader's");
            return match removal::may_remove(pod, view) {
                Ok(_) => self.after(Grace::Confirmation, why, || {
                    store(
                        repair
                            .preceded_by([Step::SetAside { pod: pod.clone() }, Step::replace(pod)]),
                    )
                }),
                Err(obstacle) => fail(format!("{why}, but it cannot be stopped: {obstacle}")),
            };
        }
        match receivers::unchecked(repair, view).first() {
            Some(pod) if view.is_sealed(pod) && !self.memory.options.skips_unreachable => {
                self.wait_for(pod)
            }
            Some(pod) => self.after(
                Grace::Startup,
                format!("{pod} does not report whether it has the snapshot"),
                || Decision::Fail(receivers::refusal(pod, repair, self.cluster, view)),
            ),
            None => Decision::Done,
        }
    }
}
