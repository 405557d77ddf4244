//! Stores the run record and the pause request in annotations of the OpenBaoCluster.

use std::rc::Rc;

use kube::{ResourceExt as _, core::DynamicObject};
use serde_json::{Value, json};

use super::pending_spec;
use crate::{
    k8s::{
        adapter::Kube,
        client::wire::{self, Patch, version_of},
        names::{APPLIED_SPEC, PAUSE_REQUESTED},
        run_record::{RunWrite, pause_text, to_text},
        workload::ownership,
    },
    model::{cluster::Cluster, fact::Fact, run::record::RunRecord},
    ports::{Clock, PortError, WriteMode},
};

/// How many times to try removing baoctl's entries from `managedFields`. An attempt fails if
/// another client writes the OpenBaoCluster at the same time.
const TRIES: u32 = 5;

impl<C: Clock + 'static> Kube<C> {
    /// Stores or removes the run record or the pause request. If `spec.paused` must change too, the
    /// same request changes it.
    pub(in crate::k8s) async fn write_to_resource(
        &self,
        cluster: &Cluster,
        write: RunWrite<'_>,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        let (mut annotations, paused) = match write {
            RunWrite::Begin { record, answered } => {
                let mut annotations = self.record_annotation(cluster, record).await?;
                if answered.is_some() {
                    annotations[PAUSE_REQUESTED] = Value::Null;
                }
                (annotations, Some(Some(true)))
            }
            RunWrite::Record(record) => (self.record_annotation(cluster, record).await?, None),
            RunWrite::Remove { paused_before } => {
                return self.remove_run(cluster, paused_before, mode).await;
            }
            RunWrite::RequestPause(request) => {
                let text = pause_text(request)?;
                (json!({ PAUSE_REQUESTED: text }), Some(Some(true)))
            }
            RunWrite::ClearPause { paused } => (json!({ PAUSE_REQUESTED: null }), paused),
        };
        match paused {
            Some(Some(true)) => {
                if let Some(digests) = pending_spec::on_pause(&*self.object_of(cluster).await?) {
                    annotations[APPLIED_SPEC] = json!(digests);
                }
            }
            Some(_) => annotations[APPLIED_SPEC] = Value::Null,
            None => {}
        }
        let spec = paused.map(|paused| json!({ "paused": paused }));
        self.patch_main(cluster, Some(annotations), spec, mode)
            .await
    }

    async fn record_annotation(
        &self,
        cluster: &Cluster,
        record: &RunRecord,
    ) -> Result<Value, PortError> {
        let mut stored = None;
        if matches!(cluster.run, Fact::Known(Some(_))) {
            let object = self.object_of(cluster).await?;
            stored = object.annotations().get(RunRecord::ANNOTATION).cloned();
        }
        let text = to_text(record, stored.as_ref());
        Ok(json!({ RunRecord::ANNOTATION: text }))
    }

    async fn remove_run(
        &self,
        cluster: &Cluster,
        paused_before: Option<bool>,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        if mode == WriteMode::Real {
            self.remove_unmarked_account().await;
        }
        let object = self.object_of(cluster).await?;
        let Some(patch) = ownership::relinquish(&object, paused_before) else {
            return Ok(());
        };
        let mut stored = match self.patch_json(&patch, mode).await {
            // A failed `test` in a JSON patch returns 422, like a malformed patch, rather than 409.
            // Report a conflict if the object has changed.
            Err(error @ PortError::Invalid(_)) => {
                let now = self.read_object().await?;
                return Err(if version_of(&now) == cluster.resource_version.0 {
                    error
                } else {
                    PortError::Conflict { what: self.what() }
                });
            }
            stored => stored?,
        };
        // Restoring `spec.paused` made baoctl the owner of that field in `managedFields` again, so
        // remove that entry too. Retry on a conflict, because the unpaused operator can write at
        // any time.
        for _ in 0..TRIES {
            let patch = if mode == WriteMode::Real {
                ownership::strip_only(&*stored)
            } else {
                None
            };
            let Some(patch) = patch else { return Ok(()) };
            match self.patch_json(&patch, mode).await {
                Err(PortError::Invalid(_) | PortError::Conflict { .. }) => {
                    stored = self.read_object().await?;
                }
                ended => return ended.map(drop),
            }
        }
        Err(PortError::Conflict { what: self.what() })
    }

    /// Patches the OpenBaoCluster, if it has not changed since `cluster` was read.
    pub(in crate::k8s) async fn patch_main(
        &self,
        cluster: &Cluster,
        annotations: Option<Value>,
        spec: Option<Value>,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        let mut body = json!({ "metadata": { "resourceVersion": cluster.resource_version.0 } });
        if let Some(annotations) = annotations {
            body["metadata"]["annotations"] = annotations;
        }
        if let Some(spec) = spec {
            body["spec"] = spec;
        }
        self.patch_with(Patch::Merge, &body, mode).await.map(drop)
    }

    async fn patch_json(
        &self,
        body: &Value,
        mode: WriteMode,
    ) -> Result<Rc<DynamicObject>, PortError> {
        match self.patch_with(Patch::Json, body, mode).await {
            // A failed `test` means that the object has changed, but the API server reports the
            // whole patch as unprocessable.
            Err(PortError::Invalid(text)) if text.contains("test") => {
                Err(PortError::Conflict { what: self.what() })
            }
            other => other,
        }
    }

    async fn patch_with(
        &self,
        kind: Patch,
        body: &Value,
        mode: WriteMode,
    ) -> Result<Rc<DynamicObject>, PortError> {
        self.send_by.check(self.clock.as_ref())?;
        let path = self.cluster_path();
        let stored: DynamicObject =
            wire::patch(&self.own, &self.what(), &path, kind, body, mode).await?;
        Ok(match mode {
            WriteMode::Real => self.saw(stored),
            WriteMode::DryRun => Rc::new(stored),
        })
    }
}
