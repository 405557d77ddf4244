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
/// The prefixes of the labels by which the admission lock, the StatefulSet and the Services select
/// the operator's pods.
const MANAGED: [&str; 2] = ["app.kubernetes.io/", "openbao.org/"];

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
        metadata["labels"] = unmanaged(&labels);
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

/// The labels that the user may set. A pod needs them from the start, because admission webhooks,
/// such as that of Azure Workload Identity, select by label and change a pod only at its creation.
fn unmanaged(labels: &Value) -> Value {
    let mut labels = labels.as_object().cloned().unwrap_or_default();
    labels.retain(|key, _| key != REVISION && !MANAGED.iter().any(|it| key.starts_with(it)));
    labels.into()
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pod_is_created_with_every_label_that_does_not_make_it_a_managed_one() {
        let labels = json!({
            "app.kubernetes.io/managed-by": "openbao-operator",
            "openbao.org/cluster": "prod",
            REVISION: "prod-1",
            "azure.workload.identity/use": "true",
        });
        let expected = json!({ "azure.workload.identity/use": "true" });
        assert_eq!(unmanaged(&labels), expected);
    }
}
