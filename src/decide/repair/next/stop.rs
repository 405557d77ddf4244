//! The steps that take a server out of the cluster.

use super::{Act, Decision, Pass, files, store};
use crate::{
    decide::{
        facts::{leadership, pod_failure},
        repair::{removal, steps, survivor, temporary},
    },
    model::{
        kubernetes::workload::Pod,
        names::{PodName, PodRef},
        repair::{FileOperation, Goal, Repair, Step},
    },
};

impl Pass<'_> {
    /// Checks that this server may be stopped or removed. Returns `None` if so, and otherwise the
    /// decision to wait or fail.
    fn may_disturb(self, pod: &PodName) -> Option<Decision> {
        let repair = self.repair;
        let view = self.view;
        let is_ahead = |is_it: fn(&Step) -> bool| repair.remaining().any(is_it);
        let is_member = matches!(repair.goal, Goal::Member { .. });
        if is_ahead(|it| {
            matches!(
                it,
                Step::RemovePeer { .. } | Step::CatchUp { .. } | Step::Compare
            )
        }) || is_member && is_ahead(|it| matches!(it, Step::Renew { .. }))
        {
            return removal::may_remove(pod, view).err().map(Decision::Wait);
        }
        match &repair.goal {
            Goal::Quorum { survivor, .. }
                if leadership::leads_at_loopback(survivor, &view.observed) =>
            {
                None
            }
            Goal::Quorum { survivor, .. } if is_ahead(|it| matches!(it, Step::Recover { .. })) => {
                match survivor::check_lost(view) {
                    Err(refusal) => Some(Decision::Fail(refusal.run(
                        "If the cluster works again, end this repair",
                        Goal::Cancel.command(self.cluster, ""),
                    ))),
                    Ok(()) => (!view.is_unsealed(survivor)).then(|| self.wait_for(survivor)),
                }
            }
            // A server that is down would keep `OrderedReady` from recreating the pods after it.
            Goal::Restore { .. } if repair.has_uploaded() => {
                let mut old = repair
                    .replacing
                    .iter()
                    .flatten()
                    .filter_map(|old| view.observed.pod(&old.name).filter(|it| it.pod == *old));
                let down = old.find(|it| !it.terminating && !view.responds(&it.pod.name));
                down.map(|it| self.wait_for(&it.pod.name))
            }
            _ => None,
        }
    }

    /// Like `may_disturb`, but also waits while the StatefulSet would not recreate a member's pod.
    pub(super) fn may_stop(self, pod: &PodName) -> Option<Decision> {
        let lower = self.set.held_up_by(pod).map(|it| &it.pod.name);
        let is_member = matches!(self.repair.goal, Goal::Member { .. });
        let lower = lower.filter(|it| is_member && !self.view.foreign.contains(it));
        self.may_disturb(pod)
            .or_else(|| lower.map(|it| self.wait_for(it)))
    }

    /// Waits while a server other than `kept` may still run on its old data.
    pub(super) fn others_stopped(self, kept: &PodName) -> Option<Decision> {
        let view = self.view;
        let runs = |pod: &PodName| {
            if self.repair.was_never_blocked(pod) {
                matches!(self.repair.goal, Goal::Quorum { .. })
                    && (view.is_sealed(pod) || view.is_unsealed(pod) || view.is_unreached(pod))
            } else {
                view.responds(pod) || view.is_unreached(pod)
            }
        };
        let mut others = self.set.pod_names().filter(|pod| pod != kept);
        others
            .find(runs)
            .map(|pod| Decision::Wait(format!("{pod} may still be running on its old data")))
    }

    pub(super) fn set_aside(self, pod: &PodName) -> Decision {
        self.may_stop(pod)
            .unwrap_or_else(|| files(pod, FileOperation::SetAside))
    }

    pub(super) fn discard(self, pod: &PodName) -> Decision {
        if self.repair.temporary_server().is_some() || !self.view.is_unsealed(pod) {
            return files(pod, FileOperation::Discard);
        }
        // The server has joined after all, and the quorum may depend on it.
        let mut repair = self.repair.clone();
        let needless = steps::rejoin(pod);
        while repair.step().is_some_and(|it| needless.contains(it)) {
            repair = repair.skipped();
        }
        store(repair)
    }

    pub(super) fn replace(self, names: &[PodName]) -> Decision {
        let mut old = match self.old_pods(names) {
            Ok(old) => old,
            Err(decision) => return decision,
        };
        // A join or the final check asks for a replacement only after it has examined the server.
        if !matches!(
            self.repair.remaining().nth(1),
            Some(Step::Join { .. } | Step::Verify)
        ) {
            old.retain(|it| !self.may_be_joining(it));
        }
        let running: Vec<PodRef> = old
            .iter()
            .filter(|it| !it.terminating)
            .map(|it| it.pod.clone())
            .collect();
        match (old.first(), running.first()) {
            // Although the server's files were moved aside, it has them open and counts towards
            // quorum until it stops.
            (_, Some(pod)) => self
                .may_stop(&pod.name)
                .unwrap_or(Decision::Act(Act::Delete(running))),
            (Some(pod), None) => Decision::Wait(format!("{} is terminating", pod.pod.name)),
            // The marker belonged to the cluster that is now gone.
            (None, None) if self.follows_discard() && self.repair.temporary_server().is_some() => {
                let next = Repair {
                    marker: None,
                    ..self.repair.advanced()
                };
                // A server that got its volume after its `Discard` can have joined that cluster. A restore
                // that continues checks this before it initializes the next one.
                let mut late = temporary::latecomers(&next, self.view);
                late.retain(|it| next.goal == Goal::Cancel && names.contains(it));
                store(if late.is_empty() {
                    next
                } else {
                    next.preceded_by(temporary::discards(late))
                })
            }
            (None, None) => Decision::Done,
        }
    }

    /// Whether a server on a new volume may be joining the repaired cluster. If it were stopped
    /// halfway, it could neither start nor join again.
    fn may_be_joining(self, pod: &Pod) -> bool {
        let repair = self.repair;
        let is_after_restore = repair.has_reinitialized()
            && self
                .set
                .pod(0)
                .is_some_and(|first| first.created <= pod.created);
        let is_after_recovery = repair.completed().any(|it| matches!(it, Step::Lead { .. }));
        (is_after_restore || is_after_recovery)
            && repair.was_never_blocked(&pod.pod.name)
            && pod_failure::classify_server(pod).is_none()
    }

    pub(super) fn catch_up(self, pod: &PodName) -> Decision {
        let behind = self
            .set
            .pod_names()
            .find(|it| it != pod && !self.is_healthy(it));
        match behind {
            Some(it) if self.view.condition(&it).is_some() => self.wait_for(&it),
            Some(it) => Decision::Wait(format!("{it} has not caught up yet")),
            None => Decision::Done,
        }
    }

    pub(super) fn remove_peer(self, pod: &PodName) -> Decision {
        if let Some(decision) = self.may_disturb(pod) {
            return decision;
        }
        // Match by node ID only if no other pod uses that ID, because a copied volume can hold the
        // ID of another pod's server.
        let id = self.repair.volume(pod).and_then(|it| it.node_id.as_ref());
        let mut peers = self.view.list().into_iter().flat_map(|list| &list.peers);
        let peer = peers.find(|peer| match &peer.pod {
            Some(name) => name == pod,
            None => Some(&peer.id) == id && !self.is_another_pod(&peer.id, pod),
        });
        // Do not remove a server that has already rejoined. That can happen if its volume was new,
        // because the repair then did not block it from starting and joining.
        let has_rejoined = self.view.is_unsealed(pod)
            && self.view.peer(pod).is_some()
            && !self.repair.remaining().any(|it| it.renews(pod));
        match peer {
            Some(peer) if !has_rejoined => self.request(
                Act::RemovePeer {
                    id: peer.id.clone(),
                },
                format!("Raft still lists {pod}"),
            ),
            _ => Decision::Done,
        }
    }

    fn is_another_pod(self, id: &str, pod: &PodName) -> bool {
        let mut others = self.view.all_pods().into_iter().filter(|it| it != pod);
        others.any(|other| self.view.peer(&other).is_some_and(|peer| peer.id == id))
    }
}
