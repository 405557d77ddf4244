//! An admission policy that pins images to digests, as Kyverno's `mutateDigest` does
//! (kyverno#3531).

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{kind::Kind, pod_status::digest};

/// The objects in which the admission policy adds digests to images.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Pins {
    /// StatefulSet templates, and therefore also their pods.
    Templates,
    /// Pods only. StatefulSet templates are unchanged.
    Pods,
}

impl Pins {
    /// Adds digests to an object's images, if the policy covers its kind.
    pub(super) fn admit(self, kind: Kind, object: &mut Value) {
        let containers = match (self, kind) {
            (Self::Templates, Kind::StatefulSet) => "/spec/template/spec/containers",
            (Self::Pods, Kind::Pod) => "/spec/containers",
            _ => return,
        };
        let containers = object.pointer_mut(containers).and_then(Value::as_array_mut);
        for container in containers.into_iter().flatten() {
            if let Some(image) = container["image"].as_str() {
                container["image"] = json!(pinned(image));
            }
        }
    }
}

/// Appends a digest to an image reference, unless it already has one.
pub(crate) fn pinned(image: &str) -> String {
    if image.contains('@') {
        image.to_owned()
    } else {
        format!("{image}@sha256:{}", digest(image))
    }
}
