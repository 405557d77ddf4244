//! Builds the pod that a StatefulSet would create. Its controller keeps such a pod as its own.

use k8s_openapi::api::apps::v1::StatefulSet;
use serde_json::{Value, json};

use super::claims;
use crate::{
    k8s::{
        adapter::Kube,
        client::wire::{self, Patch},
    },
    model::names::PodName,
    ports::{Clock, PortError, WriteMode},
};

const REVISION: &str = "controller-revision-hash";
/// Marks a pod that still needs its labels. The value is its revision.
const UNLABELED: &str = "baoctl.openbao.org/unlabeled";

impl<C: Clock + 'static> Kube<C> {
    /// The operator's account may patch pods but not create them. The user therefore creates the pod,
    /// and the operator's account adds the labels and the owner that make it a managed one.
    pub(super) async fn create_then_label(
        &self,
        name: &PodName,
        mut body: Value,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        let (what, pods) = (
            format!("pod {name}"),
            format!("/api/v1/namespaces/{}/pods", self.reference.namespace),
        );
        let path = format!("{pods}/{name}");
        let metadata = &mut body["metadata"];
        let (mut labels, owners) = (
            metadata["labels"].take(),
            metadata["ownerReferences"].take(),
        );
        metadata["annotations"][UNLABELED] = labels[REVISION].clone();
        let pod: Value = match wire::get(&self.own, &what, &path).await? {
            Some(pod) => pod,
            None => wire::create(&self.own, &what, &pods, &body, mode).await?,
        };
        labels[REVISION] = pod["metadata"]["annotations"][UNLABELED].clone();
        if labels[REVISION].is_null() {
            return Err(PortError::Conflict { what });
        }
        if mode == WriteMode::Real {
            let change = json!({ "metadata": {
                "uid": pod["metadata"]["uid"], "labels": labels, "ownerReferences": owners, "annotations": { UNLABELED: null },
            } });
            wire::patch::<Value>(&self.locked, &what, &path, Patch::Merge, &change, mode).await?;
        }
        Ok(())
    }
}

pub(super) fn manifest(set: &StatefulSet, revision: &str, name: &PodName) -> Value {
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
