//! The writes of a repair.

use std::{path::Path, time::Duration};

use super::{POLL, Repairer};
use crate::{
    decide::repair::{Act, View, check_claim},
    engine::{Kube, lease::Ownership},
    model::{
        names::PodName,
        repair::{Event, FileOperation, Goal, Repair, SealKey, Volume},
        workload::Pod,
    },
    ports::{
        BaoNodes, Clock, PortError, WriteMode,
        repair::{HelperState, HelperTask, RepairKube, RepairNodes, Signal, TemporaryRoot},
        within,
    },
};

/// How long a helper pod may take to start or to be deleted.
const HELPER_START: Duration = Duration::from_secs(120);
/// How long copying or uploading gigabytes may take.
const TRANSFER: Duration = Duration::from_secs(30 * 60);
/// The timeout for initializing a server (about 8 s) or joining one to the cluster (about 5 s).
const SLOW_REQUEST: Duration = Duration::from_secs(60);

impl<K: Kube + RepairKube, B: BaoNodes + RepairNodes, C: Clock> Repairer<'_, K, B, C> {
    /// Performs one write of a repair. Returns the new repair record if the write changed it.
    pub(super) async fn act(
        &self,
        act: &Act,
        repair: &Repair,
        view: &View,
        lease: &Ownership,
    ) -> Result<Option<Repair>, PortError> {
        let (kube, nodes) = (self.kube, self.ports().nodes);
        let gone = |what: String| PortError::Conflict { what };
        let pod = |name: &PodName| {
            view.observed
                .pod(name)
                .ok_or_else(|| gone(format!("pod {name}")))
        };
        let leader = || view.leader().ok_or_else(|| gone("the leader".to_owned()));
        let write = async {
            match act {
                Act::HideSelfInit => self.api(kube.hide_self_init()).await?,
                Act::ShowSelfInit => self.api(kube.show_self_init()).await?,
                Act::Save { from, is_required } => {
                    return match Box::pin(self.save(pod(from), repair, view)).await {
                        Err(error) if !is_required => {
                            self.tell(Event::Warning(format!(
                                "{from} sent no snapshot, so only its files are kept: {error}"
                            )));
                            Ok(None)
                        }
                        saved => saved.map(Some),
                    };
                }
                Act::Files(name, operation) => {
                    let volume = repair
                        .volume(name)
                        .ok_or_else(|| PortError::NotFound(format!("the volume of {name}")))?;
                    Box::pin(self.change_files(volume, operation, repair, view, lease)).await?;
                }
                Act::Delete(pods) => {
                    for pod in pods {
                        self.api(kube.delete_server(pod, WriteMode::Real)).await?;
                    }
                }
                Act::RemovePeer { id } => {
                    nodes.remove_peer(leader()?, &PodName(id.clone())).await?;
                }
                Act::Promote { id } => nodes.promote(leader()?, &PodName(id.clone())).await?,
                Act::Join {
                    pod: name,
                    is_voter,
                } => {
                    let leader = leader()?;
                    let answer = view
                        .observed
                        .node(&leader.pod.name)
                        .and_then(|it| it.leader.known());
                    let advertised = answer.and_then(|it| it.leader_address.as_deref());
                    let join = self.nodes.join(pod(name)?, leader, advertised, *is_voter);
                    within(self.clock, SLOW_REQUEST, join).await?;
                }
                Act::Initialize(name) => {
                    let root =
                        within(self.clock, SLOW_REQUEST, self.nodes.initialize(pod(name)?)).await?;
                    self.root.replace(Some(root));
                }
                Act::CreateMarker => {
                    let root = self.root();
                    let marker = Some(
                        self.api(self.nodes.create_marker(leader()?, root.as_ref()))
                            .await?,
                    );
                    return Ok(Some(Repair {
                        marker,
                        ..repair.clone()
                    }));
                }
                Act::Upload => Box::pin(self.upload(leader()?, repair)).await?,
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

    fn root(&self) -> Option<TemporaryRoot> {
        self.root.borrow().clone()
    }

    async fn save(
        &self,
        from: Result<&Pod, PortError>,
        repair: &Repair,
        view: &View,
    ) -> Result<Repair, PortError> {
        let (from, cluster) = (
            from?,
            view.observed
                .cluster
                .known()
                .ok_or_else(PortError::unsupported)?,
        );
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
            .and_then(crate::model::node::NodeView::applied_index)
            .unwrap_or_default();
        let progress = |bytes| self.tell(Event::Transfer { bytes, total: None });
        let backup = Some(
            self.nodes
                .snapshot(from, Path::new(&file), index, &progress)
                .await?,
        );
        self.has_saved.set(true);
        Ok(Repair {
            backup,
            ..repair.clone()
        })
    }

    async fn upload(&self, leader: &Pod, repair: &Repair) -> Result<(), PortError> {
        let (Some(file), Some(snapshot), Goal::Restore { seal, .. }) = (
            self.settings.file,
            &self.settings.request.snapshot,
            &repair.goal,
        ) else {
            return Err(PortError::NotFound("the snapshot".to_owned()));
        };
        let root = self.root();
        let seal = root
            .as_ref()
            .map(|it| it.seal)
            .filter(|it| *it == SealKey::Different)
            .unwrap_or(*seal);
        let total = Some(snapshot.record.bytes);
        let progress = |bytes| self.tell(Event::Transfer { bytes, total });
        within(
            self.clock,
            TRANSFER,
            self.nodes
                .upload(leader, file, seal, root.as_ref(), &progress),
        )
        .await
    }

    pub(super) fn task<'t>(
        &'t self,
        view: &'t View,
        volume: &'t Volume,
        directory: &'t str,
        operation: &'t FileOperation,
    ) -> HelperTask<'t> {
        HelperTask {
            statefulset: view.observed.voters.known().map_or("", |set| &set.name),
            volume,
            directory,
            operation,
            image: self.settings.helper_image,
        }
    }

    /// Runs a file operation in a helper pod that mounts the server's PVC, and returns the pod's
    /// output. Returns `None` if the PVC has no volume.
    pub(super) async fn change_files(
        &self,
        volume: &Volume,
        operation: &FileOperation,
        repair: &Repair,
        view: &View,
        lease: &Ownership,
    ) -> Result<Option<String>, PortError> {
        let (kube, server) = (self.kube, &volume.pod);
        let claim = self.api(kube.claim_state(&volume.claim)).await?;
        if !check_claim(volume, claim).map_err(|it| PortError::Invalid(it.message))? {
            return Ok(None);
        }
        let failed = |why: String| PortError::Invalid(format!("the helper pod of {server} {why}"));
        // Remove any earlier helper pod first. If it is running, let it finish, so that no
        // operation stops halfway.
        let mut began = self.clock.monotonic();
        while let Some(state) = self.api(kube.helper(server)).await? {
            if !matches!(state, HelperState::Running) {
                self.guarded(lease, self.api(kube.delete_helper(server)))
                    .await?;
            }
            if self.since(began) > HELPER_START {
                return Err(PortError::Other(format!(
                    "an earlier helper pod of {server} still exists"
                )));
            }
            self.clock.sleep(POLL / 2).await;
        }
        let directory = repair.directory();
        let task = self.task(view, volume, &directory, operation);
        self.guarded(lease, self.api(kube.start_helper(&task, WriteMode::Real)))
            .await?;
        tracing::debug!("wrote: the helper pod of {server}");
        began = self.clock.monotonic();
        loop {
            self.clock.sleep(POLL / 2).await;
            match self.api(kube.helper(server)).await? {
                Some(HelperState::Succeeded(output)) => {
                    self.guarded(lease, self.api(kube.delete_helper(server)))
                        .await?;
                    return Ok(Some(output));
                }
                Some(HelperState::Failed(why)) => return Err(failed(format!("failed: {why}"))),
                Some(HelperState::Pending(why))
                    if self.since(began) > HELPER_START.min(self.settings.step_timeout) =>
                {
                    self.guarded(lease, self.api(kube.delete_helper(server)))
                        .await?;
                    return Err(failed(format!("did not start: {why}")));
                }
                Some(_) if self.since(began) > TRANSFER => {
                    return Err(failed("did not finish".to_owned()));
                }
                Some(_) => {}
                None => {
                    return Err(PortError::Other(format!(
                        "the helper pod of {server} was deleted"
                    )));
                }
            }
        }
    }
}
