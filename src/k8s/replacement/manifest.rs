//! Builds the pod that a StatefulSet would create. Its controller keeps such a pod as its own.

use std::collections::BTreeSet;

use k8s_openapi::api::apps::v1::StatefulSet;
use serde_json::{Value, json};

use super::stored::whole;
use crate::{k8s::server_config::volumes_of, model::names::PodName};

pub(in crate::k8s) const REVISION: &str = "controller-revision-hash";

/// `stored` supplies the fields of the template that our types lack.
pub(in crate::k8s) fn of(
    set: &StatefulSet,
    stored: &Value,
    revision: &str,
    name: &PodName,
) -> Value {
    let mut pod = whole(&set.spec.template, stored);
    (pod["apiVersion"], pod["kind"]) = (json!("v1"), json!("Pod"));
    let metadata = &mut pod["metadata"];
    metadata["name"] = json!(name);
    metadata["labels"][REVISION] = json!(revision);
    metadata["labels"]["statefulset.kubernetes.io/pod-name"] = json!(name);
    metadata["labels"]["apps.kubernetes.io/pod-index"] = json!(name.as_str().rsplit('-').next());
    // `blockOwnerDeletion` would need a permission on the StatefulSet's finalizers.
    metadata["ownerReferences"] = json!([{
        "apiVersion": "apps/v1", "kind": "StatefulSet", "name": set.metadata.name, "uid": set.metadata.uid, "controller": true,
    }]);
    let mut volumes = volumes_of(set, name);
    let mut seen = BTreeSet::new();
    volumes.retain(|it| seen.insert(it.name.clone()));
    // A claim template hides a volume of the same name.
    let claims = set
        .spec
        .volume_claim_templates
        .as_deref()
        .unwrap_or_default();
    let volumes = volumes.iter().map(|volume| {
        let is_claim = claims
            .iter()
            .any(|it| it.metadata.name.as_ref() == Some(&volume.name));
        let own = named(&pod["spec"]["volumes"], &volume.name).filter(|_| !is_claim);
        own.cloned().unwrap_or_else(|| json!(volume))
    });
    pod["spec"]["volumes"] = volumes.collect();
    pod["spec"]["hostname"] = json!(name);
    pod["spec"]["subdomain"] = json!(set.spec.service_name);
    pod
}

/// The container or volume of this name in a list.
pub(in crate::k8s) fn named<'a>(list: &'a Value, name: &str) -> Option<&'a Value> {
    list.as_array()?.iter().find(|it| it["name"] == name)
}
