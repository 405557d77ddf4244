//! The Kubernetes objects of a cluster, as the operator renders them.

pub(super) mod blue_green;
mod migration;
pub(super) mod objects;

use serde_json::Value;

use self::objects::Objects;
use super::scenario::Shape;

pub(crate) use self::objects::{CLUSTER_UID, STORAGE_CLASS, condition};

/// The StatefulSet of the voters or of the read replicas, as the operator renders it for the
/// cluster's initial version.
pub(crate) fn rendered(shape: &Shape, read: bool) -> Value {
    Objects { shape }.stateful_set(read)
}

/// The ConfigMap of a cluster with the rolling strategy.
pub(crate) fn rendered_config(shape: &Shape, name: &str) -> Value {
    Objects { shape }.config(name)
}

/// The servers' configuration, without the settings that depend on the version.
pub(crate) fn base_config(shape: &Shape) -> String {
    let objects = Objects { shape };
    if shape.is_blue_green() {
        objects.server_config()
    } else {
        objects.config_text()
    }
}

/// The objects that the operator renders for an idle blue/green revision: the server and
/// self-initialization ConfigMaps, and the StatefulSet.
pub(crate) fn rendered_colour(shape: &Shape, revision: &str) -> Vec<Value> {
    let objects = Objects { shape };
    let mut all = objects.around_blue();
    all.retain(|object| object["kind"] == "ConfigMap");
    all.push(objects.stateful_set(false));
    all.into_iter()
        .map(|object| with_revision(&object, shape, revision))
        .collect()
}

/// The public Service, selecting the pods of this blue/green revision.
pub(crate) fn rendered_public_service(shape: &Shape, revision: &str) -> Option<Value> {
    let mut all = Objects { shape }.around_blue().into_iter();
    let name = format!("{}-public", shape.name);
    let public_service = all.find(|object| object["metadata"]["name"] == *name)?;
    Some(with_revision(&public_service, shape, revision))
}

/// Copies an object of the initial revision for another revision. Text replacement is safe, because
/// the revision hash occurs only in names and labels.
fn with_revision(object: &Value, shape: &Shape, revision: &str) -> Value {
    let text = object.to_string().replace(&shape.revision(), revision);
    let mut object: Value = serde_json::from_str(&text).unwrap_or_default();
    if object.get("apiVersion").is_none() {
        object["apiVersion"] = Value::from("v1");
    }
    object
}
