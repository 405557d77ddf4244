//! Builds the pod that a StatefulSet would create. Its controller keeps such a pod as its own.

use std::collections::BTreeSet;

use k8s_openapi::api::apps::v1::StatefulSet;
use serde_json::{Value, json};

use crate::{k8s::server_config::volumes_of, model::names::PodName};

pub(in crate::k8s) const REVISION: &str = "controller-revision-hash";

pub(in crate::k8s) fn of(set: &StatefulSet, revision: &str, name: &PodName) -> Value {
    let mut spec = json!(set.spec);
    let mut pod = spec["template"].take();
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
    pod["spec"]["volumes"] = json!(volumes);
    pod["spec"]["hostname"] = json!(name);
    pod["spec"]["subdomain"] = spec["serviceName"].take();
    pod
}
