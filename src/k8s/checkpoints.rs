//! Implements the `Checkpoints` trait, which stores a run's progress in the cluster.

use jiff::Timestamp;
use serde_json::json;

use super::{
    access,
    adapter::Kube,
    layout::RunStore,
    operator::{status, status_field_owners::Plane, status_writes::PhaseWrite},
    run_record::RunWrite,
};
use crate::{
    model::{
        cluster::Cluster,
        fact::Fact,
        kubernetes::workload::Workload,
        operator::status::UpgradingReason,
        run::{halt::Halt, pause::PauseRequest, record::RunRecord},
        survey::Permission,
    },
    ports::{Checkpoints, Clock, Freshness, PortError, Progress, TemplateWrite, WriteMode},
};

impl<C: Clock + 'static> Checkpoints for Kube<C> {
    async fn cluster(&self, freshness: Freshness) -> Result<Cluster, PortError> {
        if let Some(cluster) = self.by_name.get() {
            return Ok(cluster.clone());
        }
        if let RunStore::Lease = self.layout().store {
            let (found, pods, notes) = futures::join!(
                self.chart_set(freshness),
                self.pods(freshness),
                self.notes(freshness)
            );
            let (set, chart) = found?.ok_or_else(|| PortError::NotFound(self.what()))?;
            return self.chart_cluster(set, chart, pods?, &*notes?).await;
        }
        let watched = match freshness {
            Freshness::Watched => self.watched_object().await,
            Freshness::Fresh => None,
        };
        let object = match watched {
            Some(object) => object,
            None => self.read_object().await?,
        };
        self.model(&object)
    }

    async fn take_lock(
        &self,
        cluster: &Cluster,
        holder: &str,
        message: &str,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        let object = self.object_of(cluster).await?;
        let owner = Plane::of_lock(&object, self.profile_of(&object));
        let mut plane = owner.read(&object);
        let held = object.data.pointer("/status/operationLock");
        status::lock(&mut plane, held, holder, message, self.clock.wall());
        self.apply(&object, owner, plane, mode).await.map(drop)
    }

    async fn begin(
        &self,
        cluster: &Cluster,
        record: &RunRecord,
        answers: Option<&PauseRequest>,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        let answered = cluster.pause_requested.as_ref();
        let answered = answered.filter(|request| Some(*request) == answers);
        self.write_run(cluster, RunWrite::Begin { record, answered }, mode)
            .await
    }

    async fn record(
        &self,
        cluster: &Cluster,
        record: &RunRecord,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        self.write_run(cluster, RunWrite::Record(record), mode)
            .await
    }

    async fn declare(
        &self,
        cluster: &Cluster,
        version: &str,
        image: Option<&str>,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        let spec = json!({ "version": version, "image": image });
        self.patch_main(cluster, None, Some(spec), mode).await
    }

    async fn publish(
        &self,
        cluster: &Cluster,
        progress: &Progress,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        let object = self.object_of(cluster).await?;
        let now = self.clock.wall();
        let mut plane = Plane::AdminOps.read(&object);
        status::progress(&mut plane, progress);
        let object = self.apply(&object, Plane::AdminOps, plane, mode).await?;
        // The progress is now stored, so a later run can resume from it. The phase and conditions
        // only inform users, so it is not an error if every attempt to write them conflicts.
        self.add(object, mode, |object, plane| {
            status::set_running(object, plane, progress, now);
        })
        .await
        .map(drop)
    }

    async fn show_upgrading(
        &self,
        cluster: &Cluster,
        reason: UpgradingReason,
        message: &str,
    ) -> Result<(), PortError> {
        Box::pin(self.set_upgrading(cluster, reason, message)).await
    }

    async fn publish_halt(
        &self,
        cluster: &Cluster,
        halt: &Halt,
        at: Timestamp,
    ) -> Result<(), PortError> {
        let mut object = self.object_of(cluster).await?;
        let mut plane = Plane::AdminOps.read(&object);
        // An operator that keeps its own record would continue after a failure only on request.
        let stored = cluster.run.known().and_then(Option::as_ref);
        if stored.is_none_or(|it| it.kind().holds_lock())
            && status::failure(&mut plane, halt, self.schema().await?, at)
        {
            object = self
                .apply(&object, Plane::AdminOps, plane, WriteMode::Real)
                .await?;
        }
        let told = self
            .add(object, WriteMode::Real, |object, plane| {
                status::set_halted(object, plane, halt, at);
            })
            .await?;
        // Users must see a halt, so fail if every attempt to write the conditions conflicted.
        match told {
            PhaseWrite::Stored => Ok(()),
            PhaseWrite::Overtaken => Err(PortError::Conflict { what: self.what() }),
        }
    }

    async fn complete(
        &self,
        cluster: &Cluster,
        version: &str,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        // Write the version first. If the run dies between the two writes, the upgrade then appears
        // to have reached its target, rather than not to have started.
        let object = self.object_of(cluster).await?;
        let mut plane = Plane::Status.read(&object);
        status::set_idle(&object, &mut plane, version, self.clock.wall());
        let object = self.apply(&object, Plane::Status, plane, mode).await?;
        self.clear(&object, status::leftovers(&object), mode).await
    }

    async fn clear_failure(&self, cluster: &Cluster, mode: WriteMode) -> Result<(), PortError> {
        let object = self.object_of(cluster).await?;
        let nulls = status::failure_and_beginning();
        self.patch_status(&object, &nulls, mode).await.map(drop)
    }

    async fn request_retry(&self, cluster: &Cluster, request: &str) -> Result<(), PortError> {
        let spec = json!({ "upgrade": { "requests": { "retry": request } } });
        self.patch_main(cluster, None, Some(spec), WriteMode::Real)
            .await
    }

    async fn reset_upgrade(
        &self,
        cluster: &Cluster,
        version: &str,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        Box::pin(self.reset_operators_record(cluster, version, mode)).await
    }

    async fn publish_template(
        &self,
        set: &Workload,
        template: &TemplateWrite<'_>,
        mode: WriteMode,
    ) -> Result<Option<String>, PortError> {
        Box::pin(self.write_operators_template(set, template, mode)).await
    }

    async fn complete_upgrade(
        &self,
        cluster: &Cluster,
        voters: &Workload,
        version: &str,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        let object =
            Box::pin(self.complete_operators_record(cluster, voters, version, mode)).await?;
        let now = self.clock.wall();
        self.add(object, mode, |object, plane| {
            status::show_idle(object, plane, now);
        })
        .await
        .map(drop)
    }

    async fn hand_over(
        &self,
        cluster: &Cluster,
        progress: &Progress,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        let object = self.object_of(cluster).await?;
        let mut plane = Plane::AdminOps.read(&object);
        status::progress(&mut plane, progress);
        let object = self.apply(&object, Plane::AdminOps, plane, mode).await?;
        self.clear(&object, status::obstacles(&object), mode).await
    }

    async fn relinquish(
        &self,
        cluster: &Cluster,
        paused_before: Option<bool>,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        self.write_run(cluster, RunWrite::Remove { paused_before }, mode)
            .await
    }

    async fn request_pause(
        &self,
        cluster: &Cluster,
        request: &PauseRequest,
    ) -> Result<(), PortError> {
        self.write_run(cluster, RunWrite::RequestPause(request), WriteMode::Real)
            .await
    }

    async fn clear_pause(
        &self,
        cluster: &Cluster,
        paused: Option<Option<bool>>,
    ) -> Result<(), PortError> {
        self.write_run(cluster, RunWrite::ClearPause { paused }, WriteMode::Real)
            .await
    }

    async fn review(&self, permissions: &[Permission]) -> Vec<(Permission, Fact<bool>)> {
        access::review(&self.own, &self.reference.namespace, permissions).await
    }

    async fn config(&self, cluster: &Cluster) -> Result<String, PortError> {
        self.read_config(cluster).await
    }

    async fn server(&self) -> Result<(String, Fact<i64>), PortError> {
        access::server(&self.own, self.clock.wall()).await
    }
}

impl<C: Clock + 'static> Kube<C> {
    async fn write_run(
        &self,
        cluster: &Cluster,
        write: RunWrite<'_>,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        match self.layout().store {
            RunStore::Resource => self.write_to_resource(cluster, write, mode).await,
            RunStore::Lease => self.write_to_lease(cluster, write, mode).await,
        }
    }
}
