//! Creates, patches and deletes objects that the operator manages. Its admission policy, called the
//! admission lock, denies these writes unless baoctl impersonates the operator or sets the
//! maintenance annotation (`docs/facts/operator.md` P12).

use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::{
    k8s::{
        adapter::Kube,
        client::{wire, wire::Patch},
        names::{MAINTENANCE, MAINTENANCE_OURS, OWNER_UID},
    },
    model::operator::profile::OperatorProfile,
    ports::{Clock, PortError, WriteMode},
};

/// An object that the operator's admission policy protects from writes.
pub(crate) struct LockedObject<'a> {
    /// The object's kind and name, for messages.
    pub(crate) what: String,
    /// The object's URL path.
    pub(crate) path: String,
    /// Whether the object already has the maintenance annotation.
    pub(crate) open: bool,
    /// The resourceVersion that the decision to write was based on. If set, a patch fails if the
    /// object has changed since.
    pub(crate) version: Option<&'a str>,
}

impl<C: Clock + 'static> Kube<C> {
    /// Creates an object by server-side apply under the operator's field manager, so that the
    /// operator owns all of its fields (P17). Returns a conflict if the object already exists,
    /// because the apply would modify it.
    pub(crate) async fn make_locked<T: DeserializeOwned>(
        &self,
        object: &LockedObject<'_>,
        mut body: Value,
        mode: WriteMode,
    ) -> Result<T, PortError> {
        let what = &object.what;
        let path = &object.path;
        if wire::get::<Value>(&self.own, what, path).await?.is_some() {
            return Err(PortError::Conflict { what: what.clone() });
        }
        let kind = Patch::Apply(OperatorProfile::MANAGER);
        self.mark_owner(&mut body);
        self.write_locked(object, kind, body, mode).await
    }

    /// Sets or removes the `owner-uid` annotation of a new object. Sets it if baoctl impersonates
    /// the operator and that operator uses the annotation. Removes it if baoctl does not
    /// impersonate the operator, because the admission policy would deny the write (P49).
    pub(crate) fn mark_owner(&self, body: &mut Value) {
        let metadata = &mut body["metadata"];
        if !self.as_operator {
            let annotations = metadata.get_mut("annotations");
            if let Some(annotations) = annotations.and_then(Value::as_object_mut) {
                annotations.remove(OWNER_UID);
            }
        } else if self.operator_profile().marks_owned_objects()
            && let Some(uid) = metadata.pointer("/ownerReferences/0/uid").cloned()
        {
            metadata["annotations"][OWNER_UID] = uid;
        }
    }

    /// Patches an object. With the maintenance permission, if the object lacks the maintenance
    /// annotation, adds it in the same patch and removes it afterwards.
    pub(crate) async fn write_locked<T: DeserializeOwned>(
        &self,
        object: &LockedObject<'_>,
        kind: Patch,
        mut body: Value,
        mode: WriteMode,
    ) -> Result<T, PortError> {
        let what = &object.what;
        let path = &object.path;
        if let Some(version) = object.version {
            body["metadata"]["resourceVersion"] = json!(version);
        }
        let opens = self.uses_maintenance() && !object.open;
        if opens {
            body["metadata"]["annotations"][MAINTENANCE] = json!("true");
            body["metadata"]["annotations"][MAINTENANCE_OURS] = json!("true");
        }
        let mut stored: Value = wire::patch(&self.locked, what, path, kind, &body, mode).await?;
        if opens && mode == WriteMode::Real {
            // No resourceVersion precondition: the object's controller may have written to it by
            // now.
            let body = json!({
                "metadata": { "annotations": { MAINTENANCE: null, MAINTENANCE_OURS: null } },
            });
            stored = wire::patch(&self.locked, what, path, Patch::Merge, &body, mode).await?;
        }
        serde_json::from_value(stored).map_err(|error| PortError::other(format!("{what}: {error}")))
    }

    /// Deletes the object with this UID. With the maintenance permission, first patches in the
    /// maintenance annotation if it is missing, because admission checks the stored object. A dry
    /// run does not store the annotation, so it then tests only the patch and skips the deletion.
    pub(crate) async fn delete_locked(
        &self,
        object: &LockedObject<'_>,
        uid: &str,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        self.delete_locked_within(object, uid, None, mode).await
    }

    pub(crate) async fn delete_locked_within(
        &self,
        object: &LockedObject<'_>,
        uid: &str,
        grace_seconds: Option<u32>,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        let what = &object.what;
        let path = &object.path;
        if self.uses_maintenance() && !object.open {
            let body = json!({
                "metadata": {
                    "resourceVersion": object.version,
                    "annotations": { MAINTENANCE: "true", MAINTENANCE_OURS: "true" },
                },
            });
            let kind = Patch::Merge;
            wire::patch::<Value>(&self.locked, what, path, kind, &body, mode).await?;
            if mode == WriteMode::DryRun {
                return Ok(());
            }
        }
        wire::delete_within(&self.locked, what, path, uid, grace_seconds, mode).await
    }
}
