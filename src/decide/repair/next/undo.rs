//! The steps of a cancellation.

use super::{Act, Decision, Grace, Pass, files, store};
use crate::{
    decide::{
        repair::{cancel, pins, plan},
        run_choice::Refusal,
    },
    model::{
        assessment::ProblemId,
        names::PodName,
        raft::quorum,
        repair::{FileOperation, Restart, Step},
        workload::Pod,
    },
};

impl Pass<'_> {
    /// Decides any step of a cancellation, and skips those that cannot or must not be performed.
    pub(super) fn cancelling(self, step: &Step) -> Decision {
        let skip = |why: &str| {
            let effect = match step {
                Step::Discard { pod } => {
                    format!(". If {pod} returns with that volume, it runs on the new files")
                }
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
        let has_failed = self.memory.last.as_ref().is_some_and(|it| {
            matches!(it.act, Act::Files(..) | Act::Terminate(_)) && !it.has_succeeded
        });
        match decision {
            _ if has_failed => skip("it failed"),
            Decision::Fail(refusal) if volume.is_none() || is_lost => skip(&refusal.message),
            Decision::Wait(why) => self.after(Grace::Skip, why.clone(), || skip(&why)),
            decision => decision,
        }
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
        let (repair, view) = (self.repair, self.view);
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
        if let Some(other) = down.first().filter(|_| is_needed && is_due) {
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
        let (repair, view) = (self.repair, self.view);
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
            return match view.leader() {
                _ if answers.contains(&true) && answers.contains(&false) => {
                    fail("only some servers have applied the snapshot".to_owned())
                }
                Some(_) => Decision::Done,
                None => self.after(
                    Grace::Startup,
                    "the cluster has no leader".to_owned(),
                    || {
                        Decision::Warn(
                            "The cluster has no leader".to_owned(),
                            Box::new(repair.advanced()),
                        )
                    },
                ),
            };
        };
        if let Some(pod) = diverged.first() {
            let why = format!("the data of {pod} differs from the leader's");
            return match plan::may_remove(pod, view) {
                Ok(_) if !self.memory.options.skips_unreachable => {
                    self.after(Grace::Confirmation, why, || {
                        store(
                            repair.preceded_by([
                                Step::SetAside { pod: pod.clone() },
                                Step::replace(pod),
                            ]),
                        )
                    })
                }
                Ok(_) => Decision::Fail(Refusal::new(why)),
                Err(obstacle) => fail(format!("{why}, but it cannot be stopped: {obstacle}")),
            };
        }
        let cannot_serve = |pod: &PodName| {
            repair
                .completed()
                .any(|it| *it == Step::SetAside { pod: pod.clone() })
                || matches!(
                    view.condition(pod),
                    Some(ProblemId::CorruptData | ProblemId::Empty)
                )
        };
        let receivers = marker
            .pod
            .clone()
            .map_or_else(|| view.all_pods(), |it| vec![it]);
        match receivers
            .iter()
            .find(|pod| view.has_marker(pod) != Some(true) && !cannot_serve(pod))
        {
            Some(pod) if view.is_sealed(pod) && !self.memory.options.skips_unreachable => {
                self.wait_for(pod)
            }
            Some(pod) => fail(format!(
                "{pod} may be the only server that has applied the snapshot, and baoctl cannot \
                 check that"
            )),
            None => Decision::Done,
        }
    }
}
