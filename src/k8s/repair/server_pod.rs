//! Creates a server's pod under the operator's admission lock.

use serde_json::{Value, json};

use crate::{
    k8s::{
        adapter::Kube,
        client::wire::{self, Patch},
        replacement::manifest::REVISION,
    },
    model::names::PodName,
    ports::{Clock, PortError, WriteMode},
};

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
        let what = format!("pod {name}");
        let pods = format!("/api/v1/namespaces/{}/pods", self.reference.namespace);
        let path = format!("{pods}/{name}");
        let metadata = &mut body["metadata"];
        let mut labels = metadata["labels"].take();
        let owners = metadata["ownerReferences"].take();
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
