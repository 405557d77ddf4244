//! Performs one action by sending the corresponding requests to Kubernetes or OpenBao.

use std::{cell::Cell, path::Path, pin::pin, time::Duration};

use futures::future::select;

use super::fence::{UNRENEWED, wait_for_renewal};
use crate::{
    engine::{
        Kube, Ports,
        emit::Events,
        lease::Ownership,
        lease_state::Fence,
        stop::{Stop, unless},
    },
    event::EventKind,
    model::{
        cluster::Cluster,
        fact::Fact,
        kubernetes::workload::{Pod, Workload},
        names::{PodRef, Pool},
        observation::Observation,
        operator::status::upgrade_status,
        run::{
            action::{Action, Hold, ReleaseBy},
            halt::{Halt, HaltReason},
            intent::StepDownVia,
            pause::PauseRequest,
            record::RunRecord,
            run_kind::RunKind,
        },
        server::node::NodeView,
    },
    ports::{
        BaoNodes, Checkpoints, Clock, Freshness, PortError, Progress, TemplateWrite, Workloads,
        WriteMode,
    },
};

/// How long to retry adding a snapshot to the run record.
const RECORDED: Duration = Duration::from_mins(2);

/// The context needed to perform an action.
pub(super) struct Act<'a, K, B, C> {
    pub(super) ports: Ports<'a, K, B, C>,
    pub(super) events: &'a Events,
    pub(super) step_down: StepDownVia,
    /// The Lease that guards the writes; `None` for a dry run.
    pub(super) ownership: Option<&'a Ownership>,
    /// Stop requests, which cancel a snapshot download.
    pub(super) stop: &'a Stop,
    /// The earlier `baoctl pause` request that this run removes from the cluster when it begins.
    pub(super) answers: Option<&'a PauseRequest>,
}

impl<K: Kube, B: BaoNodes, C: Clock> Act<'_, K, B, C> {
    /// Performs an action that was decided on `observed`. Returns the new run record if the action
    /// changed it.
    #[expect(clippy::too_many_lines, reason = "one arm for each action")]
    pub(super) async fn perform(
        &self,
        action: &Action,
        observed: &Observation,
        run: &RunRecord,
        mode: WriteMode,
    ) -> Result<Option<RunRecord>, PortError> {
        let Ports { kube, nodes, .. } = self.ports;
        let cluster = known(observed.cluster.known(), "the cluster resource")?;
        let is_on_delete = matches!(run.kind(), RunKind::OnDelete(_));
        match action {
            Action::TakeLock { .. } => {
                let message = format!("upgrade to {}", run.target.version);
                kube.take_lock(cluster, &run.holder(), &message, mode)
                    .await?;
            }
            Action::Begin { record } => {
                // A stuck operator can rewrite its status faster than a whole observation takes.
                let latest = if cluster.is_locked_for_upgrade() {
                    Some(Box::pin(kube.cluster(Freshness::Fresh)).await?)
                } else {
                    None
                };
                let latest = latest.filter(|it| it.has_same_control(cluster));
                let cluster = latest.as_ref().unwrap_or(cluster);
                kube.begin(cluster, record, self.answers, mode).await?;
                return Ok(Some((**record).clone()));
            }
            Action::Record { record } => {
                kube.record(cluster, record, mode).await?;
                return Ok(Some((**record).clone()));
            }
            Action::TakeSnapshot { node, file } => {
                return self
                    .take_snapshot(node, file, observed, run, cluster)
                    .await
                    .map(Some);
            }
            Action::Declare {
                version,
                image,
                is_default_image,
            } => {
                let image = (!is_default_image).then_some(image.as_str());
                kube.declare(cluster, &cluster.spell(version), image, mode)
                    .await?;
            }
            Action::Publish {
                current_partition,
                completed_pods,
            } => {
                let progress = progress_of(run, cluster, *current_partition, completed_pods);
                kube.publish(cluster, &progress, mode).await?;
            }
            Action::ResetProgress if is_on_delete => {
                kube.reset_upgrade(cluster, &cluster.spell(&run.target.version), mode)
                    .await?;
            }
            Action::ResetProgress => {
                let upgrade = known(upgrade_status(cluster), "status.upgrade")?;
                // Keep the target that is already in the status. With the run's own target, the
                // spec would appear to have been changed by another user.
                let progress = Progress {
                    target: upgrade.target_version.clone(),
                    ..progress_of(run, cluster, cluster.spec.replicas, &[])
                };
                kube.publish(cluster, &progress, mode).await?;
            }
            Action::HoldUpgrade => {
                let message =
                    "baoctl holds the upgrade while the operator renders the pod template";
                let hold = Halt::new(HaltReason::TemplateNotRendered, message);
                kube.publish_halt(cluster, &hold, self.ports.clock.wall())
                    .await?;
            }
            Action::Unpause | Action::Delegate { .. } => {
                kube.clear_pause(cluster, Some(Some(false))).await?;
            }
            Action::RequestRetry { request } => kube.request_retry(cluster, request).await?,
            Action::PublishHalt { halt, at } => kube.publish_halt(cluster, halt, *at).await?,
            Action::CommitEntry { node } => nodes.touch(pod(observed, node)?).await?,
            Action::Hold { pool, hold } => {
                kube.hold(workload(observed, *pool)?, *hold, mode).await?;
            }
            Action::SetImage { pool, image } => {
                let workload = workload(observed, *pool)?;
                let stored = if is_on_delete {
                    let template = TemplateWrite {
                        pool: *pool,
                        version: &cluster.spell(&run.target.version),
                        image,
                        is_rollback: run.abandoned.is_some(),
                    };
                    kube.publish_template(workload, &template, mode).await?
                } else {
                    kube.set_image(workload, image, mode).await?
                };
                return Ok(stored.map(|stored| record_admitted_image(run, stored)));
            }
            Action::DisownTemplate => {
                kube.disown(workload(observed, Pool::Voters)?, mode).await?;
            }
            Action::Release { pool, pod, by } => {
                let workload = workload(observed, *pool)?;
                match by {
                    ReleaseBy::Partition(partition) => {
                        kube.set_partition(workload, *partition, mode).await?;
                    }
                    ReleaseBy::Eviction => kube.evict(pod, mode).await?,
                    ReleaseBy::Deletion => kube.delete_pod(pod, mode).await?,
                }
            }
            Action::StepDown { node } => self.step_down(node, observed, cluster).await?,
            Action::Unhold { pool } => {
                let normal = match pool {
                    Pool::Voters if cluster.uses_blue_green() || is_on_delete => Hold::OnDelete,
                    _ => Hold::Partition(0),
                };
                kube.unhold(workload(observed, *pool)?, normal, mode)
                    .await?;
            }
            Action::WritePhase { .. }
            | Action::EmptySelfInit
            | Action::CreateConfig { .. }
            | Action::AllowLabels { .. }
            | Action::WriteVoterConfig { .. }
            | Action::WriteReplicaConfig { .. }
            | Action::CreateStatefulSet { .. }
            | Action::RunHook { .. }
            | Action::DeleteHook { .. }
            | Action::ChangeMember { .. }
            | Action::MoveService { .. }
            | Action::RetainVolumes { .. }
            | Action::ScaleToNone { .. }
            | Action::ScaleUp { .. }
            | Action::DeletePart { .. } => {
                return Box::pin(self.execute_blue_green(action, observed, run, mode)).await;
            }
            Action::Complete if is_on_delete => {
                let voters = workload(observed, Pool::Voters)?;
                kube.complete_upgrade(cluster, voters, &cluster.spell(&run.target.version), mode)
                    .await?;
            }
            Action::Complete => {
                let version = run.target.version.to_string();
                kube.complete(cluster, &version, mode).await?;
            }
            Action::ClearFailure { .. } => kube.clear_failure(cluster, mode).await?,
            Action::HandOver {
                current_partition,
                completed_pods,
            } => {
                // The operator allows step-downs only for 60 s after an upgrade's start time
                // (`docs/facts/operator.md` P26), so set that time to now.
                let progress = Progress {
                    started_at: self.ports.clock.wall(),
                    ..progress_of(run, cluster, *current_partition, completed_pods)
                };
                kube.hand_over(cluster, &progress, mode).await?;
            }
            Action::Relinquish => {
                kube.relinquish(cluster, run.paused_before, mode).await?;
            }
            Action::RemoveRecord => kube.relinquish(cluster, None, mode).await?,
        }
        Ok(None)
    }

    async fn step_down(
        &self,
        node: &PodRef,
        observed: &Observation,
        cluster: &Cluster,
    ) -> Result<(), PortError> {
        let Ports { kube, nodes, .. } = self.ports;
        let pod = pod(observed, node)?;
        match self.step_down {
            StepDownVia::Direct => nodes.step_down(pod).await,
            StepDownVia::Job => kube.step_down_job(cluster, &node.name).await,
        }
    }

    async fn take_snapshot(
        &self,
        node: &PodRef,
        file: &str,
        observed: &Observation,
        run: &RunRecord,
        cluster: &Cluster,
    ) -> Result<RunRecord, PortError> {
        let Ports { nodes, clock, .. } = self.ports;
        let pod = pod(observed, node)?;
        let at_least = observed
            .node(&node.name)
            .and_then(NodeView::applied_index)
            .ok_or_else(|| PortError::other(format!("{node} did not report its applied index")))?;
        // A large snapshot has hundreds of thousands of chunks, and every event is recorded.
        let last_second = Cell::new(None);
        let progress = |bytes: u64| {
            let second = Some(clock.monotonic().as_secs());
            if last_second.replace(second) != second {
                self.events
                    .offer(clock.wall(), EventKind::SnapshotProgress { bytes });
            }
        };
        let download = nodes.snapshot(pod, Path::new(file), at_least, &progress);
        let given_up = async {
            select(pin!(self.stop.asked()), pin!(self.events.closed())).await;
        };
        // Only the download can be cancelled. A finished file must be added to the run record, or
        // the next run would refuse to overwrite it.
        let Some(taken) = unless(download, given_up).await else {
            let why = "cancelled because the run is stopping";
            return Err(PortError::other(why.to_owned()));
        };
        let mut taken = taken?;
        taken.version = observed
            .node(&node.name)
            .and_then(NodeView::version)
            .cloned();
        self.events
            .emit(
                clock.wall(),
                EventKind::SnapshotVerified {
                    snapshot: taken.clone(),
                },
            )
            .await;

        let record = RunRecord {
            snapshot_wanted: Some(taken.file.clone()),
            snapshot: Some(taken),
            ..run.clone()
        };
        self.record(&record, cluster).await?;
        Ok(record)
    }

    /// Stores the run record that names a downloaded snapshot. Retries conflicts and transient
    /// errors for up to `RECORDED`, because without the record the run would halt and have to take
    /// another snapshot.
    async fn record(&self, record: &RunRecord, cluster: &Cluster) -> Result<(), PortError> {
        let Ports { kube, clock, .. } = self.ports;
        let began = clock.monotonic();
        loop {
            // During the download, the Lease may have expired and the cluster resource may have
            // changed.
            self.await_renewal().await?;
            let cluster = kube
                .cluster(Freshness::Fresh)
                .await
                .unwrap_or_else(|_| cluster.clone());
            if !matches!(&cluster.run, Fact::Known(Some(stored)) if stored.id == record.id) {
                return Err(PortError::Conflict {
                    what: "the run record".to_owned(),
                });
            }
            let passes = |error: &PortError| {
                error.is_transient() || matches!(error, PortError::Conflict { .. })
            };
            match kube.record(&cluster, record, WriteMode::Real).await {
                Err(error)
                    if passes(&error) && clock.monotonic().saturating_sub(began) < RECORDED =>
                {
                    clock.sleep(Duration::from_secs(1)).await;
                }
                ended => return ended,
            }
        }
    }
}

impl<K: Kube, B: BaoNodes, C: Clock> Act<'_, K, B, C> {
    /// Waits for the Lease to be renewed, for at most `UNRENEWED`.
    async fn await_renewal(&self) -> Result<(), PortError> {
        let Some(ownership) = self.ownership else {
            return Ok(());
        };
        wait_for_renewal(ownership, self.ports.clock, UNRENEWED)
            .await
            .map_err(|fence| {
                PortError::no_answer(match fence {
                    Fence::Lost(halt) => halt.message,
                    Fence::Stale { why, .. } => format!("could not renew the Lease: {why}"),
                })
            })
    }
}

fn progress_of(
    run: &RunRecord,
    cluster: &Cluster,
    current_partition: u32,
    completed_pods: &[u32],
) -> Progress {
    Progress {
        from: cluster.spell(&run.from),
        target: cluster.spell(&run.target.version),
        started_at: run.started_at,
        current_partition,
        completed_pods: completed_pods.to_vec(),
    }
}

/// Returns the record with `admitted_image` set if the API server stored a different image than the
/// one requested.
pub(super) fn record_admitted_image(run: &RunRecord, stored: String) -> RunRecord {
    let mut run = run.clone();
    run.target.admitted_image = (stored != run.target.image).then_some(stored);
    run
}

fn workload(observed: &Observation, pool: Pool) -> Result<&Workload, PortError> {
    known(observed.workload(pool), "the StatefulSet")
}

pub(super) fn pod<'a>(observed: &'a Observation, reference: &PodRef) -> Result<&'a Pod, PortError> {
    let found = observed
        .workloads()
        .flat_map(|workload| &workload.pods)
        .find(|pod| pod.pod == *reference);
    known(found, "the pod")
}

pub(super) fn known<'a, T>(value: Option<&'a T>, what: &str) -> Result<&'a T, PortError> {
    value.ok_or_else(|| PortError::Conflict {
        what: what.to_owned(),
    })
}
