//! Writes the OpenBaoCluster's status. Each of the operator's controllers owns one part of the
//! status, called a `Plane`.

use std::rc::Rc;

use kube::core::DynamicObject;
use serde_json::{Map, Value, json};

use super::{status, status_field_owners::Plane};
use crate::{
    k8s::{
        adapter::Kube,
        client::{
            wire,
            wire::{Patch, version_of},
        },
    },
    model::{cluster::Cluster, operator::status::UpgradingReason},
    ports::{Clock, PortError, WriteMode},
};

/// How many times to try writing the phase and conditions. The paused operator reacts to each of
/// baoctl's status writes with one write, about 30 ms later (`docs/facts/operator.md` P19), so the
/// second attempt usually has no conflict.
const TRIES: usize = 3;

/// The result of writing the phase and conditions.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum PhaseWrite {
    /// The phase and conditions were stored.
    Stored,
    /// Every attempt conflicted with another write.
    Overtaken,
}

impl<C: Clock + 'static> Kube<C> {
    /// Updates the phase and conditions, after the caller has stored the upgrade's progress or
    /// failure. Retries after a concurrent write by the operator, but returns a conflict if that
    /// write changed a field that the run depends on.
    pub(crate) async fn add(
        &self,
        mut object: Rc<DynamicObject>,
        mode: WriteMode,
        change: impl Fn(&DynamicObject, &mut Map<String, Value>),
    ) -> Result<PhaseWrite, PortError> {
        let owner = if self.profile_of(&object).has_version_beside_conditions() {
            Plane::Status
        } else {
            Plane::Conditions
        };
        for _ in 0..TRIES {
            let mut plane = owner.read(&object);
            change(&object, &mut plane);
            match self.apply(&object, owner, plane, mode).await {
                Ok(_) => return Ok(PhaseWrite::Stored),
                Err(PortError::Conflict { .. }) => {}
                Err(error) => return Err(error),
            }
            let now = self.read_object().await?;
            if select_run_fields(&now) != select_run_fields(&object) {
                return Err(PortError::Conflict { what: self.what() });
            }
            object = now;
        }
        Ok(PhaseWrite::Overtaken)
    }

    /// Applies a whole plane with its controller's field manager, only if `object` is still the
    /// stored version.
    ///
    /// Fields to be deleted are first removed with a merge patch, which works whoever owns them. An
    /// apply alone would keep the fields that other managers also own, leaving a partial `upgrade`
    /// that the schema rejects.
    pub(crate) async fn apply(
        &self,
        object: &Rc<DynamicObject>,
        plane: Plane,
        fields: Map<String, Value>,
        mode: WriteMode,
    ) -> Result<Rc<DynamicObject>, PortError> {
        let path = self.status_path();
        let wanted = Value::Object(fields);
        let mut object = Rc::clone(object);
        if let Some(nulls) = status::removals(&wanted, &Value::Object(plane.read(&object))) {
            object = self.patch_status(&object, &nulls, mode).await?;
            if mode == WriteMode::DryRun {
                // A dry run did not remove the fields, so the apply cannot be tested.
                return Ok(object);
            }
        }
        let body = json!({
            "apiVersion": self.group().api_version(),
            "kind": "OpenBaoCluster",
            "metadata": {
                "name": self.reference.name,
                "namespace": self.reference.namespace,
                "resourceVersion": version_of(&object),
            },
            "status": wanted,
        });
        let kind = Patch::Apply(plane.manager());
        let mut stored: DynamicObject =
            wire::patch(&self.own, &self.what(), &path, kind, &body, mode).await?;
        if mode == WriteMode::DryRun {
            // A dry run stores nothing, so keep the old resourceVersion for the next write.
            let version = &object.metadata.resource_version;
            stored.metadata.resource_version.clone_from(version);
            return Ok(Rc::new(stored));
        }
        Ok(self.saw(stored))
    }

    /// Removes the status fields in the merge patch `nulls`. Does nothing if it is `None`.
    pub(crate) async fn clear(
        &self,
        object: &Rc<DynamicObject>,
        nulls: Option<Value>,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        let Some(nulls) = nulls else { return Ok(()) };
        let object = self.patch_status(object, &nulls, mode).await?;
        if nulls.get("adminOps").is_some() && mode == WriteMode::Real {
            // With `lastError` removed, the operator's controller would own nothing in `adminOps`,
            // so apply that controller's fields again.
            let plane = Plane::AdminOps.read(&object);
            self.apply(&object, Plane::AdminOps, plane, mode).await?;
        }
        Ok(())
    }

    /// Sends a merge patch of the status. Its nulls remove fields whichever managers own them, and add no
    /// new owner. A dry run returns the object unchanged.
    pub(crate) async fn patch_status(
        &self,
        object: &Rc<DynamicObject>,
        fields: &Value,
        mode: WriteMode,
    ) -> Result<Rc<DynamicObject>, PortError> {
        let body = json!({
            "metadata": { "resourceVersion": version_of(object) },
            "status": fields,
        });
        let path = self.status_path();
        let stored: DynamicObject =
            wire::patch(&self.own, &self.what(), &path, Patch::Merge, &body, mode).await?;
        Ok(match mode {
            WriteMode::Real => self.saw(stored),
            WriteMode::DryRun => Rc::clone(object),
        })
    }

    pub(in crate::k8s) async fn set_upgrading(
        &self,
        cluster: &Cluster,
        reason: UpgradingReason,
        message: &str,
    ) -> Result<(), PortError> {
        let object = self.object_of(cluster).await?;
        let now = self.clock.wall();
        let written = self.add(object, WriteMode::Real, |object, plane| {
            status::set_upgrading(object, plane, reason, message, now);
        });
        written.await.map(drop)
    }

    fn status_path(&self) -> String {
        format!("{}/status", self.cluster_path())
    }
}

/// The fields that a run depends on. Only the run's own writes should change them.
fn select_run_fields(object: &DynamicObject) -> [Option<&Value>; 4] {
    [
        "/spec",
        "/status/upgrade",
        "/status/operationLock/holder",
        "/status/currentVersion",
    ]
    .map(|pointer| object.data.pointer(pointer))
}
