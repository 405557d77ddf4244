//! The writes of a repair.

use std::{path::Path, time::Duration};

use super::{Repairer, helper::Job};
use crate::{
    decide::{
        repair::{Act, Decision, Memory, View, after_withdrawal, next},
        run_choice::Refusal,
        safety::pod_deletion::{Claims, PodDeletion},
    },
    engine::{Kube, lease::Ownership},
    model::{
        kubernetes::workload::Pod,
        names::{PodName, PodRef},
        repair::{Claim, Event, FileOperation, Goal, Repair},
    },
    ports::{
        BaoNodes, Clock, PortError, WriteMode,
        repair::{Deletion, RepairNodes, Signal, TemporaryRoot},
        within,
    },
};

/// The timeout for initializing a server (about 8 s) or joining one to the cluster (about 5 s).
const SLOW_REQUEST: Duration = Duration::from_secs(60);

fn pod_deletion(act: &Act) -> Option<PodDeletion> {
    let (pods, retired) = match act {
        Act::Delete(pods) => (pods.as_slice(), [].as_slice()),
        Act::Retire {
            pod: Some(pod),
            claims,
            ..
        } => (std::slice::from_ref(pod), claims.as_slice()),
        _ => return None,
    };
    Some(PodDeletion {
        pods: pods.iter().map(|it| it.name.clone()).collect(),
        claims: Claims::Required {
            retired: retired.iter().map(|it| it.name.clone()).collect(),
        },
    })
}

impl<K: Kube, B: BaoNodes + RepairNodes, C: Clock> Repairer<'_, K, B, C> {
    /// Performs one write of a repair, unless it would delete a claim with its pod. Returns the new
    /// repair record if the write changed it.
    pub(super) async fn act(
        &self,
        act: &Act,
        repair: &Repair,
        view: &View,
        memory: &Memory,
        lease: &Ownership,
    ) -> Result<Result<Option<Repair>, PortError>, Refusal> {
        let write = Box::pin(self.write(act, repair, view, memory, lease));
        let result = self.gate.send(self.ports(), pod_deletion(act), write).await;
        result.map_err(|risk| Refusal::claim_at_risk(&risk, view))
    }

    async fn write(
        &self,
        act: &Act,
        repair: &Repair,
        view: &View,
        memory: &Memory,
        lease: &Ownership,
    ) -> Result<Option<Repair>, PortError> {
        let kube = self.kube;
        let nodes = self.ports().nodes;
        let gone = |what: String| PortError::Conflict { what };
        let pod = |name: &PodName| {
            view.observed
                .pod(name)
                .ok_or_else(|| gone(format!("pod {name}")))
        };
        let leader = || view.leader().ok_or_else(|| gone("the leader".to_owned()));
        let write = async {
            match act {
                Act::HideSelfInit => self.api(kube.hide_self_init(WriteMode::Real)).await?,
                Act::ShowSelfInit => self.api(kube.show_self_init()).await?,
                Act::Save { from, is_required } => {
                    let saved = Box::pin(self.save(pod(from), repair, view)).await;
                    if let (Ok(saved), true) = (&saved, is_required) {
                        self.report_unsaved(pod(from)?, saved).await;
                    }
                    return match saved {
                        Err(error) if !is_required => {
                            self.warn(format!(
                                "{from} sent no snapshot, so only its files are kept: {error}"
                            ));
                            Ok(None)
                        }
                        saved => saved.map(Some),
                    };
                }
                Act::Files(name, operation) => {
                    let volume = repair
                        .volume(name)
                        .ok_or_else(|| PortError::NotFound(format!("the volume of {name}")))?;
                    let job = Job {
                        volume,
                        operation,
                        repair,
                        view,
                    };
                    return Box::pin(self.change_files(job, memory, lease))
                        .await
                        .map(Some);
                }
                Act::Create(name) => {
                    let set = view
                        .observed
                        .voters
                        .known()
                        .ok_or_else(|| gone("the StatefulSet".to_owned()))?;
                    self.api(kube.create_server(set, name, WriteMode::Real))
                        .await?;
                }
                Act::Delete(pods) => {
                    for pod in pods {
                        self.api(kube.delete_server(pod, Deletion::Graceful, WriteMode::Real))
                            .await?;
                    }
                }
                Act::Retire {
                    server,
                    claims,
                    pod,
                    is_node_off,
                } => {
                    self.retire(server, claims, pod.as_ref(), *is_node_off)
                        .await?;
                }
                Act::RemovePeer { id } => {
                    nodes.remove_peer(leader()?, &PodName(id.clone())).await?;
                }
                Act::Promote { id } => nodes.promote(leader()?, &PodName(id.clone())).await?,
                Act::Join {
                    pod: name,
                    leader,
                    is_voter,
                } => {
                    self.join(pod(name)?, pod(leader)?, *is_voter, view).await?;
                }
                Act::Initialize(name) => {
                    let root =
                        within(self.clock, SLOW_REQUEST, self.nodes.initialize(pod(name)?)).await?;
                    self.root.replace(Some(root));
                }
                Act::CreateMarker => return self.mark(leader()?, repair).await.map(Some),
                Act::Upload => {
                    Box::pin(self.upload(leader()?, repair, view, memory, lease)).await?;
                }
                Act::HandOver => self.hand_over(leader()?).await,
                Act::Terminate(name) => self.api(kube.signal(name, Signal::Terminate)).await?,
            }
            Ok(None)
        };
        match act {
            // Do not wrap these two actions in `guarded`. Cancelling a guarded action keeps the
            // Lease from being released, because a write may be in flight. Neither action needs the
            // guard: `Files` guards each of its own writes, and `Save` writes only a local file.
            Act::Files(..) | Act::Save { .. } => write.await,
            _ => self.guarded(lease, write).await,
        }
    }

    async fn retire(
        &self,
        server: &PodName,
        claims: &[Claim],
        pod: Option<&PodRef>,
        is_node_off: bool,
    ) -> Result<(), PortError> {
        let kube = self.kube;
        for claim in claims {
            self.api(kube.retire_claim(claim, WriteMode::Real)).await?;
        }
        // A helper on a dead node would hold its claim forever.
        self.api(kube.delete_helper(server, Deletion::Forced))
            .await?;
        let deletion = if is_node_off {
            Deletion::Forced
        } else {
            Deletion::Graceful
        };
        match pod {
            Some(pod) => {
                self.api(kube.delete_server(pod, deletion, WriteMode::Real))
                    .await
            }
            None => Ok(()),
        }
    }

    async fn join(
        &self,
        pod: &Pod,
        leader: &Pod,
        is_voter: bool,
        view: &View,
    ) -> Result<(), PortError> {
        let answer = view
            .observed
            .node(&leader.pod.name)
            .and_then(|it| it.leader.known());
        let advertised = answer.and_then(|it| it.leader_address.as_deref());
        within(
            self.clock,
            SLOW_REQUEST,
            self.nodes.join(pod, leader, advertised, is_voter),
        )
        .await
    }

    async fn mark(&self, leader: &Pod, repair: &Repair) -> Result<Repair, PortError> {
        let root = self.root();
        let marker = Some(
            self.api(self.nodes.create_marker(leader, root.as_ref()))
                .await?,
        );
        if matches!(repair.goal, Goal::Quorum { .. }) {
            return Ok(Repair {
                recovery_marker: marker,
                ..repair.clone()
            });
        }
        self.has_marked.set(true);
        Ok(Repair {
            marker,
            ..repair.clone()
        })
    }

    async fn hand_over(&self, leader: &Pod) {
        let name = &leader.pod.name;
        if let Err(error) = self.ports().nodes.step_down(leader).await
            && self
                .api(self.kube.signal(name, Signal::Terminate))
                .await
                .is_err()
        {
            self.warn(format!(
                "{name} did not step down, so writes fail until the others elect a leader: {error}"
            ));
        }
    }

    pub(super) fn root(&self) -> Option<TemporaryRoot> {
        self.root.borrow().clone()
    }

    pub(super) async fn save(
        &self,
        from: Result<&Pod, PortError>,
        repair: &Repair,
        view: &View,
    ) -> Result<Repair, PortError> {
        let from = from?;
        let cluster = view
            .observed
            .cluster
            .known()
            .ok_or_else(|| PortError::other("the cluster could not be read"))?;
        let file = self
            .settings
            .request
            .backup_file(&cluster.reference, repair);
        // Require the snapshot to reach the server's applied index only if the server is active.
        // Without a leader, the last log entries are not applied, so no snapshot contains them.
        let node = view
            .observed
            .node(&from.pod.name)
            .filter(|it| it.is_active());
        let index = node
            .and_then(crate::model::server::node::NodeView::applied_index)
            .unwrap_or_default();
        let progress = |bytes| self.notify(Event::Transfer { bytes, total: None });
        let backup = self
            .nodes
            .snapshot(from, Path::new(&file), index, &progress)
            .await?;
        self.has_saved.set(true);
        Ok(repair.with_backup(backup))
    }

    /// Names the entries that the leader has applied since the last backup of `repair`.
    pub(super) async fn report_unsaved(&self, leader: &Pod, repair: &Repair) {
        let applied = self.ports().nodes.probe(leader).await.applied_index();
        let last = repair.later_backups.last().or(repair.backup.as_ref());
        if let Some((backup, applied)) = last
            .zip(applied)
            .filter(|(it, applied)| *applied > it.index)
        {
            self.warn(format!(
                "{} lacks the Raft entries {} to {applied}, which were written after it was taken",
                backup.file,
                backup.index + 1
            ));
        }
    }

    /// Returns the record with what the operation has shown.
    async fn change_files(
        &self,
        job: Job<'_>,
        memory: &Memory,
        lease: &Ownership,
    ) -> Result<Repair, PortError> {
        let Job {
            volume,
            operation,
            repair,
            ..
        } = job;
        let wanted = Decision::Finish(Act::Files(volume.pod.clone(), operation.clone()));
        let is_wanted = async || {
            let view = self.view(Some(repair)).await;
            repair
                .step()
                .is_some_and(|step| next(step, repair, &view, memory) == wanted)
        };
        let mut repair = repair.clone();
        match (operation, self.run_helper(job, &is_wanted, lease).await?) {
            (FileOperation::Withdraw, Some(it)) if it.output == "unread" => {
                repair = after_withdrawal(&repair);
            }
            (FileOperation::CheckSource(_), Some(it)) => {
                if let Some(migration) = &mut repair.migration {
                    migration.is_outdated = it.output != "unchanged";
                }
            }
            (FileOperation::UnlockIfCurrent(_), Some(it)) => {
                if let Some(migration) = &mut repair.migration {
                    migration.stays_locked = it.output == "locked";
                }
            }
            (FileOperation::SetAside | FileOperation::Discard, Some(finished)) => {
                if let Some(it) = repair.volumes.iter_mut().find(|it| it.pod == volume.pod) {
                    it.pin(finished.claim);
                }
            }
            _ => {}
        }
        Ok(repair)
    }
}
