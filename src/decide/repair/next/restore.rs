//! The steps of a restore into running servers.

use std::time::Duration;

use super::{Act, Backup, Decision, Grace, Pass, SETTLE, store};
use crate::{
    decide::{
        facts::cluster_ids,
        repair::{joined, limits, pins, plan},
        run_choice::Refusal,
    },
    model::{
        assessment::ProblemId,
        cluster::Cluster,
        names::{PodName, PodRef},
        repair::{Goal, Repair, SealKey, Step},
        server::raft::quorum,
    },
};

const ONLY_MARKER: &str = "baoctl concludes that the interrupted upload succeeded, because its \
                           marker token is gone. If wrapping tokens were revoked in the meantime, \
                           check the data and restore again";

impl Pass<'_> {
    pub(super) fn save(self) -> Decision {
        // An upload of an earlier process was applied after all, so this would save restored data.
        if self
            .view
            .leader()
            .is_some_and(|it| self.has_applied(&it.pod.name))
        {
            return store(self.repair.skipped());
        }
        match plan::may_upload(self.view) {
            Ok(_) if self.memory.backup == Backup::Postponed => Decision::Done,
            Ok(leader) => Decision::Finish(Act::Save {
                from: leader.pod.name.clone(),
                is_required: true,
            }),
            Err(why) => Decision::Wait(why),
        }
    }

    /// How long a server may take to apply the snapshot that it has accepted.
    fn apply_limit(self) -> Duration {
        SETTLE.max(limits::apply_time(self.memory.contents.bytes))
    }

    pub(super) fn is_forced(self) -> bool {
        matches!(
            self.repair.goal,
            Goal::Restore {
                seal: SealKey::Different,
                ..
            }
        )
    }

    /// Whether a quorum of the voters is sealed after a restore with another seal key. That shows
    /// the restore succeeded, because a server seals itself when it applies such a snapshot.
    fn is_sealed_by_restore(self) -> bool {
        let voters: Vec<PodName> = self.view.observed.possible_voters().collect();
        let sealed = voters.iter().filter(|pod| self.view.is_sealed(pod)).count();
        self.is_forced() && self.repair.marker.is_some() && sealed >= quorum(voters.len())
    }

    /// Whether a server has lost the marker before its expiry, and so has applied the snapshot.
    fn has_applied(self, pod: &PodName) -> bool {
        let marker = self.repair.marker.as_ref();
        marker.is_some_and(|it| it.expires > self.view.observed.at)
            && self.view.has_marker(pod) == Some(false)
    }

    /// If the leader has the old data, returns the servers that have applied the snapshot. That
    /// happens if a leader fails before it has sent the snapshot to the others. Raft does not
    /// notice the difference.
    pub(super) fn diverged(self) -> Option<Vec<PodName>> {
        let view = self.view;
        let marker = self.repair.marker.as_ref()?;
        let has_old_data = view.has_marker(&view.leader()?.pod.name)?;
        let mut pods = view.all_pods();
        // Any other server may lack the marker only because it is behind.
        let is_comparable = |pod: &PodName| {
            marker.pod.as_ref() == Some(pod)
                || self.memory.committed.is_some() && view.index(pod) >= self.memory.committed
        };
        pods.retain(|pod| view.has_marker(pod) == Some(false) && is_comparable(pod));
        (has_old_data && !self.repair.reinitializes()).then_some(pods)
    }

    /// Returns why a restore cannot continue, if its upload did not reach the current leader.
    pub(super) fn divergence(self) -> Option<Refusal> {
        let pods = self.diverged()?;
        let leader = &self.view.leader()?.pod.name;
        let is_upload_ahead = self.repair.remaining().any(|it| *it == Step::Upload);
        let why = match pods[..] {
            [] if is_upload_ahead => return None,
            [] => format!(
                "the snapshot did not reach {leader}, which is the leader and has the old data"
            ),
            _ => format!(
                "the data of {} differs: it is the snapshot's, but the leader {leader} has the \
                 old data",
                joined(&pods)
            ),
        };
        let cancel = Goal::Cancel.command(self.cluster, "");
        Some(
            Refusal::new(why)
                .hint(
                    "A server failed during the restore. Check its free space, memory limit and \
                     liveness probe",
                )
                .run(
                    "To keep the old data, and block any server that differs",
                    cancel,
                ),
        )
    }

    /// Creates a marker, uploads the snapshot, and waits until the marker is gone, which shows that
    /// the leader has applied the snapshot.
    pub(super) fn restore_on(self, leader: &PodName) -> Decision {
        let Some(marker) = &self.repair.marker else {
            return Decision::Act(Act::CreateMarker);
        };
        let is_current = self.memory.has_marked && marker.pod.as_ref() == Some(leader);
        match (
            self.view.has_marker(leader),
            self.memory.since(&Act::Upload),
        ) {
            _ if self.has_applied(leader) && !self.memory.has_marked => Decision::Warn(
                ONLY_MARKER.to_owned(),
                Box::new(self.repair.applied().advanced()),
            ),
            _ if self.has_applied(leader) => store(self.repair.applied().advanced()),
            (Some(true), None) if is_current => Decision::Act(Act::Upload),
            (Some(true), None) => Decision::Act(Act::CreateMarker),
            (Some(true), Some(age)) if age > self.apply_limit() => {
                let receiver = marker.pod.as_ref().unwrap_or(leader);
                let why = format!(
                    "{receiver} accepted the snapshot, but the cluster still has the old data"
                );
                Decision::Fail(
                    Refusal::new(why).hint(format!("Read the log of {receiver} for the cause")),
                )
            }
            _ => Decision::Wait(format!("{leader} has not applied the snapshot yet")),
        }
    }

    pub(super) fn upload(self) -> Decision {
        if self.is_sealed_by_restore() {
            return Decision::Done;
        }
        let Some(leader) = self.view.leader() else {
            let receiver = self.repair.marker.as_ref().and_then(|it| it.pod.as_ref());
            return match (receiver, self.memory.since(&Act::Upload)) {
                (Some(pod), Some(age))
                    if age < self.apply_limit() || self.view.is_unreached(pod) =>
                {
                    Decision::Wait(format!(
                        "{pod} is applying the snapshot, and responds again once a majority has \
                         stored it. Check the free space of the others if this lasts"
                    ))
                }
                _ => self.no_leader(),
            };
        };
        match (
            self.restore_on(&leader.pod.name),
            plan::may_upload(self.view),
        ) {
            (Decision::Act(_), Err(why)) => Decision::Wait(why),
            // Take a fresh backup before the upload if this process has not taken one. The cluster
            // may have accepted writes since an earlier process took the last one.
            (Decision::Act(_), _) if self.memory.backup == Backup::Due => {
                store(self.repair.preceded_by([Step::Save]))
            }
            (decision, _) => decision,
        }
    }

    /// Replaces the rolling restart with a restart of the remaining pods at once. A snapshot can
    /// bring another Raft TLS key, and a restarted server then cannot reach those that still use
    /// the old key (`docs/facts/openbao.md` O35).
    fn restart_together(self, mut repair: Repair) -> Decision {
        for step in &mut repair.steps[repair.done..] {
            if *step == Step::RollingRestart {
                *step = Step::Replace {
                    pods: self.view.all_pods(),
                };
            }
        }
        store(repair)
    }

    pub(super) fn replicate(self, index: Option<u64>, previous_cluster_id: &str) -> Decision {
        let view = self.view;
        let pods = self.view.all_pods();
        let together = || self.restart_together(self.repair.advanced());
        if self.is_sealed_by_restore() {
            return together();
        }
        let Some(leader) = view.leader().map(|it| &it.pod.name) else {
            return self.no_leader();
        };
        let Some(index) = index else {
            let previous_cluster_id = previous_cluster_id.to_owned();
            return match view.index(leader) {
                index @ Some(_) => self.with_step(Step::Replicate {
                    index,
                    previous_cluster_id,
                }),
                None => self.wait_for(leader),
            };
        };
        if let Some(pod) = pods.iter().find(|pod| view.index(pod) < Some(index)) {
            return if view.is_unsealed(pod) {
                Decision::Wait(format!("{pod} has not received the snapshot yet"))
            } else {
                self.wait_for(pod)
            };
        }
        if cluster_ids::groups(&view.observed)
            .keys()
            .all(|id| *id == previous_cluster_id)
        {
            Decision::Done
        } else {
            together()
        }
    }

    pub(super) fn restart(self) -> Decision {
        let names = self.view.all_pods();
        let old = match self.old_pods(&names) {
            Ok(old) => old,
            Err(decision) => return decision,
        };
        if old.is_empty() {
            return Decision::Done;
        }
        // A server that has not restarted yet only needs to be unsealed, so that it can vote. It
        // may serve requests incorrectly, but its restart fixes that.
        let is_old = |name: &PodName| old.iter().any(|it| it.pod.name == *name && !it.terminating);
        let is_up =
            |name: &&PodName| self.is_healthy(name) || is_old(name) && self.view.is_unsealed(name);
        let down = names.iter().find(|name| !is_up(name));
        let leader = self.view.leader();
        if let (None, Some(leader)) = (down, leader) {
            // Start with a standby from another template, which must not win an election.
            let standbys = old.iter().filter(|it| it.pod != leader.pod);
            let next = standbys.min_by_key(|it| !pins::is_outdated(it, self.view));
            return match next {
                Some(next) => Decision::Act(Act::Delete(vec![next.pod.clone()])),
                None => self.delete_leader(&leader.pod),
            };
        }
        let is_settled = |name: &PodName| {
            self.view.is_unsealed(name)
                && self
                    .view
                    .observed
                    .pod(name)
                    .is_some_and(|it| it.ready && !it.terminating)
        };
        match (names.iter().find(|name| !is_settled(name)), down) {
            (None, Some(pod))
                if self.view.has_tls_mismatch && (leader.is_none() || self.is_cut_off(pod)) =>
            {
                let why = format!("{pod} has not reached the other servers since its restart");
                self.after(Grace::Reconnection, why, || {
                    self.restart_together(self.repair.clone())
                })
            }
            (Some(pod), _) | (None, Some(pod)) => self.wait_for(pod),
            (None, None) => self.no_leader(),
        }
    }

    /// The chart stops a server with a signal, on which it hands over. The operator's pod does not.
    fn delete_leader(self, leader: &PodRef) -> Decision {
        let delete = Decision::Act(Act::Delete(vec![leader.clone()]));
        let cluster = self.view.observed.cluster.known();
        let hands_over = cluster.is_some_and(Cluster::has_pre_stop_hook);
        match self.memory.since(&Act::HandOver) {
            _ if hands_over || self.set.replicas == 1 => delete,
            None => Decision::Act(Act::HandOver),
            Some(_) => self.after(
                Grace::Confirmation,
                format!("{} has not stepped down yet", leader.name),
                || delete,
            ),
        }
    }

    /// Whether an unhealthy server only lacks replication. Any other problem could affect the
    /// remaining servers too once they restart.
    fn is_cut_off(self, pod: &PodName) -> bool {
        matches!(
            self.view.condition(pod),
            None | Some(ProblemId::NotReplicating)
        )
    }
}
