//! Asks the scheduler whether a server can return to its node, for a user who may not read nodes.

use std::time::Duration;

use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::ResourceExt as _;
use serde_json::{Value, json};

use super::KubeTrial;
use crate::{
    k8s::{
        client::{errors::clean, wire},
        workload::quotas::mounts,
    },
    model::trial::Displacement,
    ports::{Clock, Freshness, PortError, trial::TrialPod as _},
};

/// The scheduler sets this on a claim whose volume is created for a node or its zone.
const SELECTED_NODE: &str = "volume.kubernetes.io/selected-node";
/// A node that is only full has room again once the server has stopped.
const FULL: [&str; 2] = ["Too many pods", "Insufficient "];

impl<C: Clock + 'static> KubeTrial<'_, C> {
    /// Call this after the trial, with a time limit, and then call `Kube::end_trial`.
    pub(crate) async fn displacement(&self) -> Result<Option<Displacement>, PortError> {
        let is_open = self.design.obstacle.is_none() && !self.ran_beside_server.get();
        let Some(node) = self.design.node.as_ref().filter(|_| is_open) else {
            return Ok(None);
        };
        let Some(claim) = self.unchecked_claim(node).await? else {
            return Ok(None);
        };
        self.create_from(&self.change.manifests.clone().map(|it| pinned(it, node)))
            .await?;
        while let Some(pod) = self.observe().await?.filter(|it| it.node.is_none()) {
            if let Some(why) = pod.unschedulable {
                return Ok(
                    (!FULL.iter().any(|it| why.contains(it))).then(|| Displacement {
                        pod: self.like.clone(),
                        node: node.clone(),
                        claim,
                        why,
                    }),
                );
            }
            self.kube.clock.sleep(Duration::from_millis(250)).await;
        }
        Ok(None)
    }

    /// A claim that was provisioned for this node, if preflight could not check its volume.
    async fn unchecked_claim(&self, node: &String) -> Result<Option<String>, PortError> {
        let kube = self.kube;
        let pods = kube.pods(Freshness::Watched).await?;
        let server = pods.iter().find(|it| it.name_any() == self.like.as_str());
        let (claims, _) = kube
            .list::<PersistentVolumeClaim>("persistentvolumeclaims", "")
            .await?;
        let found = claims.iter().find_map(|it| {
            let volume = it.spec.as_ref()?.volume_name.as_ref()?;
            (it.annotations().get(SELECTED_NODE) == Some(node) && mounts(server?, &it.name_any()))
                .then(|| (it.name_any(), volume))
        });
        let Some((claim, volume)) = found else {
            return Ok(None);
        };
        for (kind, name) in [("nodes", node), ("persistentvolumes", volume)] {
            let read = wire::get::<Value>(&kube.own, kind, &format!("/api/v1/{kind}/{name}")).await;
            if matches!(read, Err(PortError::Forbidden(_))) {
                return Ok(Some(clean(&claim)));
            }
        }
        Ok(None)
    }
}

/// The same pod for one node. It runs no init container, and lacks the priority to preempt others.
fn pinned(mut pod: Value, node: &str) -> Value {
    let spec = &mut pod["spec"];
    spec["initContainers"] = json!([]);
    spec["priorityClassName"] = Value::Null;
    let required =
        &mut spec["affinity"]["nodeAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"];
    let mut terms = required["nodeSelectorTerms"]
        .as_array()
        .cloned()
        .unwrap_or_else(|| vec![json!({})]);
    for term in &mut terms {
        let mut fields = term["matchFields"].as_array().cloned().unwrap_or_default();
        fields.push(json!({ "key": "metadata.name", "operator": "In", "values": [node] }));
        term["matchFields"] = fields.into();
    }
    required["nodeSelectorTerms"] = terms.into();
    pod
}
