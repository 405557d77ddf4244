//! Reads field ownership from `managedFields`, and removes the entries that would block the
//! operator's writes (`docs/facts/operator.md` P17).

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ManagedFieldsEntry;
use kube::{ResourceExt, core::DynamicObject};
use serde_json::{Value, json};

use crate::{
    k8s::{
        client::wire::MANAGER,
        names::{APPLIED_SPEC, PAUSE_REQUESTED},
    },
    model::{run::record::RunRecord, text::sanitize::sanitized},
};

/// The field manager of the operator's rolling upgrade. After a stuck upgrade, it owns the whole
/// status, which blocks the operator's other writers.
const UPGRADE_MANAGER: &str = "openbao-upgrade-manager";

fn entries(object: &impl ResourceExt) -> &[ManagedFieldsEntry] {
    object.managed_fields()
}

fn is_foreign(entry: &ManagedFieldsEntry) -> bool {
    matches!(entry.manager.as_deref(), Some(MANAGER | UPGRADE_MANAGER))
}

/// The field managers on this object whose entries would block the operator's writes, without
/// duplicates.
pub(crate) fn foreign(object: &DynamicObject) -> Vec<String> {
    let mut managers: Vec<String> = entries(object)
        .iter()
        .filter(|entry| is_foreign(entry))
        .filter_map(|entry| entry.manager.clone())
        .collect();
    managers.sort();
    managers.dedup();
    managers
}

/// The `managedFields` entries that own `field`, other than those of a subresource such as
/// `status`.
fn owners<'a>(
    object: &'a DynamicObject,
    field: &'a str,
) -> impl Iterator<Item = &'a ManagedFieldsEntry> {
    entries(object)
        .iter()
        .filter(|entry| entry.subresource.as_deref().unwrap_or_default().is_empty())
        .filter(move |entry| {
            entry
                .fields_v1
                .as_ref()
                .is_some_and(|fields| fields.0.pointer(field).is_some())
        })
}

/// Returns the field manager, other than baoctl, that last wrote `spec.paused`. If a manager
/// removed the field instead, `managedFields` does not show which one.
pub(crate) fn unpaused_by(object: &DynamicObject) -> Option<String> {
    owners(object, "/f:spec/f:paused")
        .filter(|entry| entry.manager.as_deref() != Some(MANAGER))
        .max_by_key(|entry| entry.time.as_ref().map(|time| time.0))
        .and_then(|entry| entry.manager.as_deref())
        .map(|manager| sanitized(manager, 128))
}

/// Managers that own `spec.version`.
pub(crate) fn version_owners(object: &DynamicObject) -> Vec<String> {
    let mut owners: Vec<String> = owners(object, "/f:spec/f:version")
        .filter_map(|entry| entry.manager.as_deref())
        .map(|manager| sanitized(manager, 128))
        .collect();
    owners.sort();
    owners.dedup();
    owners
}

/// Builds the JSON patch that returns control to the operator, or `None` if there is nothing to
/// change. The patch removes the run record and the `managedFields` entries that block the
/// operator. It also restores `spec.paused` to `paused`, unless a user has requested a pause.
///
/// Send the patch to the main resource, because the `/status` subresource would ignore it.
pub(crate) fn relinquish(object: &DynamicObject, paused: Option<bool>) -> Option<Value> {
    let mut changes = strip(object);
    let annotations = object.metadata.annotations.as_ref();
    let there = |key: &str| annotations.is_some_and(|all| all.contains_key(key));
    let digests = (!there(PAUSE_REQUESTED)).then_some(APPLIED_SPEC);
    for key in digests
        .into_iter()
        .chain([RunRecord::ANNOTATION])
        .filter(|it| there(it))
    {
        changes.push(json!({
            "op": "remove",
            "path": format!("/metadata/annotations/{}", escape(key)),
        }));
    }
    let now = object.data.pointer("/spec/paused");
    match (paused, now) {
        // A user requested a pause during the run, so leave `spec.paused` as it is. The request's
        // annotation outlives the run, and stores the value to restore later.
        _ if there(PAUSE_REQUESTED) => {}
        (None, Some(_)) => changes.push(json!({ "op": "remove", "path": "/spec/paused" })),
        (Some(wanted), now) if now != Some(&Value::Bool(wanted)) => {
            // "add" also replaces an existing value.
            changes.push(json!({ "op": "add", "path": "/spec/paused", "value": wanted }));
        }
        _ => {}
    }
    conditional(object, changes)
}

/// Builds a JSON patch that only removes the `managedFields` entries that block the operator, or
/// `None` if there are none.
pub(crate) fn strip_only(object: &impl ResourceExt) -> Option<Value> {
    conditional(object, strip(object))
}

/// The operations that remove the blocking entries, highest index first so that the lower indices
/// stay valid.
fn strip(object: &impl ResourceExt) -> Vec<Value> {
    entries(object)
        .iter()
        .enumerate()
        .rev()
        .filter(|(_, entry)| is_foreign(entry))
        .map(|(index, _)| {
            json!({ "op": "remove", "path": format!("/metadata/managedFields/{index}") })
        })
        .collect()
}

fn conditional(object: &impl ResourceExt, changes: Vec<Value>) -> Option<Value> {
    if changes.is_empty() {
        return None;
    }
    let mut patch = vec![json!({
        "op": "test",
        "path": "/metadata/resourceVersion",
        "value": object.resource_version(),
    })];
    patch.extend(changes);
    Some(Value::Array(patch))
}

/// Escapes a key for use in a JSON pointer (RFC 6901).
fn escape(name: &str) -> String {
    name.replace('~', "~0").replace('/', "~1")
}
