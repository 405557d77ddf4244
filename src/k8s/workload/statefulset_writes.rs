//! Writes to StatefulSets. The operator's admission policy denies these writes unless baoctl
//! impersonates the operator or sets the maintenance annotation (`docs/facts/operator.md` P12).

use k8s_openapi::api::apps::v1::StatefulSet;
use kube::ResourceExt;
use serde_json::{Value, json};

use super::ownership;
use crate::{
    k8s::{
        adapter::Kube,
        client::wire::{self, Patch},
        names::{CONTAINER, MAINTENANCE, MAINTENANCE_OURS, OPERATOR_HOLDS, statefulset_path},
    },
    model::{kubernetes::workload::Workload, platform::Platform, run::action::Hold},
    ports::{Clock, PortError, WriteMode},
};

/// Returns a spec patch that stops the StatefulSet controller from replacing pods. It sets either
/// `OnDelete`, or a partition, below which pods are not replaced.
pub(crate) fn held(hold: Hold) -> Value {
    match hold {
        Hold::Partition(partition) => rolling(partition),
        // Without `rollingUpdate: null`, the API server rejects the change of type with 422
        // (`docs/facts/kubernetes.md` K22).
        Hold::OnDelete => {
            json!({ "updateStrategy": { "type": "OnDelete", "rollingUpdate": null } })
        }
    }
}

/// The `RollingUpdate` strategy with this partition.
pub(crate) fn rolling(partition: u32) -> Value {
    json!({
        "updateStrategy": {
            "type": "RollingUpdate",
            "rollingUpdate": { "partition": partition },
        }
    })
}

/// A patch that sets the image of the server container, the only one that baoctl changes.
pub(crate) fn with_image(image: &str) -> Value {
    json!({
        "template": { "spec": { "containers": [{ "name": CONTAINER, "image": image }] } }
    })
}

/// Makes the patch `body` remove the operator's retry and template-repair annotations. Otherwise,
/// the operator would continue that work after baoctl has taken it over.
fn drop_operator_holds(body: &mut Value, workload: &Workload) {
    if workload.operator_hold {
        for key in OPERATOR_HOLDS {
            body["metadata"]["annotations"][key] = Value::Null;
        }
    }
}

impl<C: Clock + 'static> Kube<C> {
    /// Patches the spec. With the maintenance permission, the same write adds the maintenance
    /// annotation.
    pub(crate) async fn write_set(
        &self,
        workload: &Workload,
        kind: Patch,
        spec: Value,
        mode: WriteMode,
    ) -> Result<StatefulSet, PortError> {
        let mut metadata = json!({ "resourceVersion": workload.resource_version.0 });
        if self.uses_maintenance() && !workload.maintenance {
            metadata["annotations"] = json!({ MAINTENANCE: "true", MAINTENANCE_OURS: "true" });
        }
        let mut body = json!({ "metadata": metadata, "spec": spec });
        drop_operator_holds(&mut body, workload);
        self.patch_set(workload, kind, &body, mode).await
    }

    /// Applies a patch of the update strategy.
    pub(super) async fn write_strategy(
        &self,
        workload: &Workload,
        spec: Value,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        match self.platform() {
            Platform::Chart => Box::pin(self.write_chart_strategy(workload, spec, mode)).await,
            Platform::Operator(_) => self
                .write_set(workload, Patch::Merge, spec, mode)
                .await
                .map(drop),
        }
    }

    /// Removes baoctl's entries from the StatefulSet's `managedFields`.
    pub(crate) async fn disown_set(
        &self,
        workload: &Workload,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        let set = self.same_set(workload).await?;
        let Some(patch) = ownership::strip_only(&set) else {
            return Ok(());
        };
        match self.patch_set(workload, Patch::Json, &patch, mode).await {
            // A failed `test` in a JSON patch returns 422 rather than 409.
            Err(PortError::Invalid(_)) => Err(PortError::Conflict {
                what: format!("statefulset {}", workload.name),
            }),
            stored => stored.map(drop),
        }
    }

    /// Reads the StatefulSet, and returns a conflict if it has changed since it was observed.
    pub(in crate::k8s) async fn same_set(
        &self,
        workload: &Workload,
    ) -> Result<StatefulSet, PortError> {
        let what = format!("statefulset {}", workload.name);
        let path = statefulset_path(&self.reference.namespace, &workload.name);
        let set = wire::get::<StatefulSet>(&self.own, &what, &path)
            .await?
            .ok_or_else(|| PortError::NotFound(what.clone()))?;
        if set.resource_version().as_deref() == Some(&workload.resource_version.0) {
            Ok(set)
        } else {
            Err(PortError::Conflict { what })
        }
    }

    /// Sets the update strategy to `normal`, and removes baoctl's
    /// annotations. A maintenance annotation that baoctl did not set stays.
    pub(crate) async fn release_set(
        &self,
        workload: &Workload,
        normal: Hold,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        let set = self.same_set(workload).await?;
        // From 0.7.1, the unpaused operator removes the maintenance annotation, but not baoctl's.
        let annotations = set.annotations();
        let needs_unlock = self.uses_maintenance() && !annotations.contains_key(MAINTENANCE);
        if annotations.contains_key(MAINTENANCE_OURS) && !needs_unlock {
            // One write is enough. The operator's admission policy looks for the maintenance
            // annotation on the stored object, so it allows the write that removes the annotation.
            let mut body = json!({
                "metadata": {
                    "resourceVersion": workload.resource_version.0,
                    "annotations": { MAINTENANCE: null, MAINTENANCE_OURS: null },
                },
                "spec": held(normal),
            });
            drop_operator_holds(&mut body, workload);
            return self
                .patch_set(workload, Patch::Merge, &body, mode)
                .await
                .map(drop);
        }
        let stored = self
            .write_set(workload, Patch::Merge, held(normal), mode)
            .await?;
        let annotated = self.uses_maintenance() && !workload.maintenance;
        if annotated && mode == WriteMode::Real {
            let body = json!({
                "metadata": {
                    "resourceVersion": stored.resource_version(),
                    "annotations": { MAINTENANCE: null, MAINTENANCE_OURS: null },
                },
            });
            self.patch_set(workload, Patch::Merge, &body, mode).await?;
        }
        Ok(())
    }

    pub(in crate::k8s) async fn patch_set(
        &self,
        workload: &Workload,
        kind: Patch,
        body: &Value,
        mode: WriteMode,
    ) -> Result<StatefulSet, PortError> {
        let what = format!("statefulset {}", workload.name);
        let path = statefulset_path(&self.reference.namespace, &workload.name);
        self.send_by.check(self.clock.as_ref())?;
        let stored: StatefulSet = wire::patch(&self.locked, &what, &path, kind, body, mode).await?;
        if mode == WriteMode::Real {
            let seen = std::rc::Rc::new(stored.clone());
            self.watches
                .update_caches(|kinds| kinds.statefulsets.copy.saw(seen));
        }
        Ok(stored)
    }
}
