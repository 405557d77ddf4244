//! Derives green's StatefulSet from blue's.

use serde_json::{Map, Value, json};

use super::GreenError;
use crate::model::blue_green::revision::{Revision, hex_digest};

/// The name of the server container.
const CONTAINER: &str = "openbao";
/// The template's annotation with the SHA-256 of the configuration's text.
pub(crate) const CONFIG_HASH: &str = "openbao.org/config-hash";
/// Prefixes of the operator's annotations that describe only blue.
const OF_BLUE_ONLY: [&str; 3] = [
    "openbao.org/maintenance",
    "openbao.org/resolved-main-image",
    "openbao.org/voter-",
];

/// The inputs for building green's StatefulSet.
#[derive(Debug, Clone, Copy)]
pub struct Green<'a> {
    /// The cluster's name.
    pub cluster: &'a str,
    /// Blue's revision.
    pub blue: &'a Revision,
    /// Green's revision.
    pub revision: &'a Revision,
    /// The image of the green servers.
    pub image: &'a str,
    /// The number of green servers: `spec.replicas`, which is an input to the revision.
    pub replicas: u32,
    /// The text of green's configuration.
    pub config: &'a str,
}

/// Builds the manifest of green's StatefulSet from blue's stored StatefulSet.
///
/// Green keeps blue's self-init volume. Without it, the operator would try to add the volume later,
/// and its own admission policy would deny that change (`docs/facts/operator.md` P15). Because
/// green mounts the self-init ConfigMap, the ConfigMap must be empty while green's first pod
/// starts.
///
/// # Errors
///
/// Blue's StatefulSet lacks a field that the operator sets.
pub fn statefulset(blue: &Value, green: &Green<'_>) -> Result<Value, GreenError> {
    let spec = blue.get("spec").filter(|spec| spec.is_object());
    let mut spec = spec.ok_or(GreenError::Set("spec"))?.clone();
    spec["replicas"] = json!(green.replicas);
    spec["updateStrategy"] = json!({ "type": "OnDelete" });
    relabel(&mut spec, "/selector/matchLabels", green)?;
    relabel(&mut spec, "/template/metadata/labels", green)?;
    template(&mut spec, green)?;
    if let Some(Value::Array(volumes)) = spec.get_mut("volumeClaimTemplates") {
        for volume in volumes.iter_mut().filter_map(Value::as_object_mut) {
            volume.remove("status");
            stamped(volume.get_mut("metadata"));
        }
    }
    stamped(spec.pointer_mut("/template/metadata"));
    let part = |pointer| blue.pointer(pointer).cloned();
    let owners = part("/metadata/ownerReferences");
    let mut metadata = json!({
        "name": green.revision.statefulset(green.cluster),
        "namespace": part("/metadata/namespace").ok_or(GreenError::Set("metadata.namespace"))?,
        "labels": part("/metadata/labels").ok_or(GreenError::Set("metadata.labels"))?,
        "ownerReferences": owners.ok_or(GreenError::Set("metadata.ownerReferences"))?,
    });
    let kept = annotations(blue);
    if !kept.is_empty() {
        metadata["annotations"] = Value::Object(kept);
    }
    Ok(json!({
        "apiVersion": "apps/v1",
        "kind": "StatefulSet",
        "metadata": metadata,
        "spec": spec,
    }))
}

/// Returns true if the StatefulSet's pods mount the self-init ConfigMap. That ConfigMap must be
/// empty when green's first pod starts, or the pod initializes a separate cluster
/// (`docs/facts/openbao.md` O25).
#[must_use]
pub fn has_self_init(set: &Value, cluster: &str) -> bool {
    let name = format!("{cluster}-config-init");
    let volumes = set.pointer("/spec/template/spec/volumes");
    let mut volumes = volumes.and_then(Value::as_array).into_iter().flatten();
    volumes.any(|volume| volume["configMap"]["name"] == name)
}

/// Returns the annotations to copy to green: the operator's, except those specific to blue.
/// Annotations from other tools are not copied, because they describe blue.
fn annotations(blue: &Value) -> Map<String, Value> {
    let all = blue.pointer("/metadata/annotations");
    let all = all.and_then(Value::as_object).into_iter().flatten();
    all.filter(|(name, _)| name.starts_with("openbao.org/"))
        .filter(|(name, _)| !OF_BLUE_ONLY.iter().any(|prefix| name.starts_with(prefix)))
        .map(|(name, value)| (name.clone(), value.clone()))
        .collect()
}

fn relabel(spec: &mut Value, labels: &'static str, green: &Green<'_>) -> Result<(), GreenError> {
    let of_blue = green
        .blue
        .controller_revision()
        .is_none()
        .then(|| green.blue.as_str());
    let found = spec
        .pointer_mut(labels)
        .and_then(Value::as_object_mut)
        .filter(|found| found.get(Revision::LABEL).and_then(Value::as_str) == of_blue)
        .ok_or(GreenError::Set(labels))?;
    found.insert(Revision::LABEL.to_owned(), json!(green.revision));
    Ok(())
}

fn template(spec: &mut Value, green: &Green<'_>) -> Result<(), GreenError> {
    const HASH: &str = "/template/metadata/annotations";
    const CONTAINERS: &str = "/template/spec/containers";
    const VOLUMES: &str = "/template/spec/volumes";
    let hash = spec
        .pointer_mut(HASH)
        .and_then(|annotations| annotations.get_mut(CONFIG_HASH))
        .ok_or(GreenError::Set(HASH))?;
    *hash = json!(hex_digest(green.config));
    let container = items(spec, CONTAINERS)?
        .find(|container| container["name"] == CONTAINER)
        .ok_or(GreenError::Set(CONTAINERS))?;
    container["image"] = json!(green.image);
    advance_readiness_probe(container);
    let config = green.blue.config_map(green.cluster);
    let volume = items(spec, VOLUMES)?
        .find(|volume| volume["configMap"]["name"] == config)
        .ok_or(GreenError::Set(VOLUMES))?;
    volume["configMap"]["name"] = json!(green.revision.config_map(green.cluster));
    Ok(())
}

/// Starts the readiness probe as soon as the startup probe can succeed.
///
/// Green's pods start one after another, and the operator's longer delay keeps each one unready well
/// after its server has caught up (`docs/facts/operator.md` P10). No gate relies on that delay. The
/// operator restores it in the template, which restarts no pod.
fn advance_readiness_probe(container: &mut Value) {
    let startup = container["startupProbe"]["initialDelaySeconds"].as_u64();
    if let Some(startup) = startup
        && let Some(delay) = container.pointer_mut("/readinessProbe/initialDelaySeconds")
        && delay.as_u64() > Some(startup)
    {
        *delay = json!(startup);
    }
}

fn items<'a>(
    spec: &'a mut Value,
    pointer: &'static str,
) -> Result<impl Iterator<Item = &'a mut Value>, GreenError> {
    let list = spec.pointer_mut(pointer).and_then(Value::as_array_mut);
    Ok(list.ok_or(GreenError::Set(pointer))?.iter_mut())
}

/// Removes the `creationTimestamp` that the API server added.
fn stamped(metadata: Option<&mut Value>) {
    if let Some(metadata) = metadata.and_then(Value::as_object_mut) {
        metadata.remove("creationTimestamp");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_readiness_probe_waits_no_longer_than_the_startup_probe() {
        let with = |startup: Value, readiness: u64| {
            json!({
                "startupProbe": startup,
                "readinessProbe": { "initialDelaySeconds": readiness, "periodSeconds": 10 },
            })
        };
        let delayed = json!({ "initialDelaySeconds": 10 });
        for (startup, blue, green) in [(&delayed, 20, 10), (&delayed, 5, 5), (&Value::Null, 20, 20)]
        {
            let mut container = with(startup.clone(), blue);
            advance_readiness_probe(&mut container);
            assert_eq!(container, with(startup.clone(), green));
        }
    }
}
