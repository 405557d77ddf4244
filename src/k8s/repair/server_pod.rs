//! Builds the pod that a StatefulSet would create. Its controller keeps such a pod as its own.

use k8s_openapi::api::apps::v1::StatefulSet;
use serde_json::{Value, json};

use super::claims;
use crate::model::names::PodName;

pub(super) fn manifest(set: &StatefulSet, revision: &str, name: &PodName) -> Value {
    let mut spec = json!(set.spec);
    let mut pod = spec["template"].take();
    (pod["apiVersion"], pod["kind"]) = (json!("v1"), json!("Pod"));
    let metadata = &mut pod["metadata"];
    metadata["name"] = json!(name);
    metadata["labels"]["controller-revision-hash"] = json!(revision);
    metadata["labels"]["statefulset.kubernetes.io/pod-name"] = json!(name);
    metadata["labels"]["apps.kubernetes.io/pod-index"] = json!(name.as_str().rsplit('-').next());
    // `blockOwnerDeletion` would need a permission on the StatefulSet's finalizers.
    metadata["ownerReferences"] = json!([{
        "apiVersion": "apps/v1", "kind": "StatefulSet", "name": set.metadata.name, "uid": set.metadata.uid, "controller": true,
    }]);
    let claims = claims::names(set, name);
    let others = pod["spec"]["volumes"]
        .as_array()
        .into_iter()
        .flatten()
        .filter(|it| claims.iter().all(|(volume, _)| it["name"] != *volume));
    let own = claims.iter().map(|(volume, claim)| json!({ "name": volume, "persistentVolumeClaim": { "claimName": claim } }));
    pod["spec"]["volumes"] = own.chain(others.cloned()).collect();
    pod["spec"]["hostname"] = json!(name);
    pod["spec"]["subdomain"] = spec["serviceName"].take();
    pod
}
