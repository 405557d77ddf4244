//! Field ownership in the OpenBaoCluster's status. Each of the operator's controllers applies its
//! own part of the status, called a plane.
//!
//! baoctl applies its changes under that controller's field manager. The manager loses ownership of
//! every field that a server-side apply omits. So baoctl finds all the fields of the plane in
//! `managedFields`, merges its changes into them, and applies the whole plane.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ManagedFieldsEntry;
use kube::core::DynamicObject;
use serde_json::{Map, Value, json};

use crate::model::operator::profile::OperatorProfile;

/// One controller's part of the status.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Plane {
    /// Progress and errors of administrative operations.
    AdminOps,
    /// The operation lock, if it has its own field manager.
    Lock,
    /// The fields for users: phase, version and conditions.
    Status,
    /// The same without the version, if another controller writes that.
    Conditions,
}

/// The conditions that an upgrade changes.
const CONDITIONS: [&str; 2] = ["Upgrading", "Degraded"];

impl Plane {
    /// Returns the plane that currently owns the operation lock. If neither does, returns the plane
    /// in which this operator release stores the lock.
    pub(crate) fn of_lock(object: &DynamicObject, profile: OperatorProfile) -> Self {
        let holds = |plane: Self| {
            entries(object).any(|entry| {
                entry.manager.as_deref() == Some(plane.manager())
                    && owned(entry).is_some_and(|fields| fields.contains_key("f:operationLock"))
            })
        };
        if holds(Self::Lock) || (profile.has_lock_manager() && !holds(Self::AdminOps)) {
            Self::Lock
        } else {
            Self::AdminOps
        }
    }

    /// The field manager that applies this plane.
    pub(crate) const fn manager(self) -> &'static str {
        match self {
            Self::AdminOps => OperatorProfile::ADMIN_OPS_MANAGER,
            Self::Lock => OperatorProfile::LOCK_MANAGER,
            Self::Status | Self::Conditions => OperatorProfile::STATUS_MANAGER,
        }
    }

    /// The fields that baoctl always includes in this plane, whichever manager owns them.
    const fn written(self) -> &'static [&'static str] {
        match self {
            Self::AdminOps => &["upgrade", "blueGreen", "adminOps"],
            Self::Lock => &["operationLock"],
            Self::Status => &["phase", "currentVersion"],
            Self::Conditions => &["phase"],
        }
    }

    /// Returns the status fields of this plane: those that its field manager has applied, and those
    /// that baoctl writes. Omits nulls, which the API server rejects in an apply.
    pub(crate) fn read(self, object: &DynamicObject) -> Map<String, Value> {
        let mut plane = Map::new();
        let Some(status) = status(object) else {
            return self.completed(plane);
        };
        for entry in entries(object) {
            // Use only `Apply` entries. Fields that the manager wrote with an `Update` need not be
            // included, because an apply does not remove them.
            if entry.manager.as_deref() == Some(self.manager())
                && entry.operation.as_deref() == Some("Apply")
                && let Some(fields) = owned(entry)
                && let Some(Value::Object(part)) = project(status, fields)
            {
                plane.extend(part);
            }
        }
        for field in self.written() {
            if let Some(value) = status.get(field).and_then(without_nulls) {
                plane.insert((*field).to_owned(), value);
            }
        }
        if matches!(self, Self::Status | Self::Conditions) {
            add_conditions(&mut plane, status);
        }
        self.completed(plane)
    }

    fn completed(self, mut plane: Map<String, Value>) -> Map<String, Value> {
        if self == Self::AdminOps {
            // The schema requires an object here, never null.
            plane.entry("adminOps").or_insert_with(|| json!({}));
        }
        plane
    }
}

fn add_conditions(plane: &mut Map<String, Value>, status: &Value) {
    let conditions = plane.entry("conditions").or_insert_with(|| json!([]));
    let (Some(conditions), Some(all)) = (
        conditions.as_array_mut(),
        status.get("conditions").and_then(Value::as_array),
    ) else {
        return;
    };
    for kind in CONDITIONS {
        let is = |condition: &&Value| condition["type"] == kind;
        if !conditions.iter().any(|condition| is(&condition)) {
            conditions.extend(all.iter().find(is).and_then(without_nulls));
        }
    }
}

fn status(object: &DynamicObject) -> Option<&Value> {
    object.data.get("status")
}

fn entries(object: &DynamicObject) -> impl Iterator<Item = &ManagedFieldsEntry> {
    let entries = object.metadata.managed_fields.iter().flatten();
    entries.filter(|entry| entry.subresource.as_deref() == Some("status"))
}

fn owned(entry: &ManagedFieldsEntry) -> Option<&Map<String, Value>> {
    entry.fields_v1.as_ref()?.0.get("f:status")?.as_object()
}

/// Returns the part of a value that a field set (`FieldsV1`) selects.
fn project(value: &Value, fields: &Map<String, Value>) -> Option<Value> {
    if fields.keys().all(|key| key == ".") {
        return without_nulls(value);
    }
    let inner = |key: &str| fields.get(key).and_then(Value::as_object);
    match value {
        Value::Null => None,
        Value::Object(map) => Some(Value::Object(
            map.iter()
                .filter_map(|(name, value)| {
                    let part = project(value, inner(&format!("f:{name}"))?)?;
                    Some((name.clone(), part))
                })
                .collect(),
        )),
        Value::Array(items) => Some(Value::Array(
            items
                .iter()
                .enumerate()
                .filter_map(|(index, item)| {
                    let (key, fields) = fields.iter().find(|(key, _)| names(key, index, item))?;
                    let mut part = project(item, fields.as_object()?)?;
                    // A list item is identified by its key fields, so always include them.
                    if let (Some(key), Some(part)) = (item_key(key), part.as_object_mut()) {
                        part.extend(key);
                    }
                    Some(part)
                })
                .collect(),
        )),
        other => Some(other.clone()),
    }
}

/// Whether a `FieldsV1` list selector (`k:`, `v:` or `i:`) matches this item.
fn names(step: &str, index: usize, item: &Value) -> bool {
    if let Some(key) = item_key(step) {
        return key
            .iter()
            .all(|(name, value)| item.get(name) == Some(value));
    }
    match step.split_once(':') {
        Some(("v", value)) => serde_json::from_str(value).is_ok_and(|value: Value| value == *item),
        Some(("i", at)) => at.parse() == Ok(index),
        _ => false,
    }
}

fn item_key(step: &str) -> Option<Map<String, Value>> {
    serde_json::from_str(step.strip_prefix("k:")?).ok()
}

fn without_nulls(value: &Value) -> Option<Value> {
    match value {
        Value::Null => None,
        Value::Object(map) => Some(Value::Object(
            map.iter()
                .filter_map(|(key, value)| Some((key.clone(), without_nulls(value)?)))
                .collect(),
        )),
        other => Some(other.clone()),
    }
}
