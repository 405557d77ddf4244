//! Asks the scheduler whether a server can return with its volumes, for a user who may not read nodes.

use std::time::Duration;

use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::ResourceExt as _;
use serde_json::{Value, json};

use super::{KubeTrial, admission::Purpose};
use crate::{
    k8s::{client::wire, workload::quotas::mounts},
    model::trial::{Displacement, is_only_occupied},
    ports::{Clock, Freshness, PortError, trial::TrialPod as _},
};

impl<C: Clock + 'static> KubeTrial<'_, C> {
    /// Call this after the trial, with a time limit, and then call `Kube::end_trial`.
    pub(crate) async fn displacement(&self) -> Result<Option<Displacement>, PortError> {
        let is_open = self.design.obstacle.is_none() && !self.ran_beside_server.get();
        let Some(node) = self.design.node.as_ref().filter(|_| is_open) else {
            return Ok(None);
        };
        let claims = self.unchecked_claims(node).await?;
        if claims.is_empty() {
            return Ok(None);
        }
        self.create_from(
            &self
                .change
                .manifests
                .clone()
                .map(|it| unschedulable(it, &claims)),
            Purpose::Server,
        )
        .await?;
        while let Some(pod) = self.observe().await?.filter(|it| it.node.is_none()) {
            if let Some(why) = pod.unschedulable {
                return Ok(rules_out_every_node(&why).then(|| Displacement {
                    pod: self.like.clone(),
                    why,
                }));
            }
            self.kube.clock.sleep(Duration::from_millis(250)).await;
        }
        Ok(None)
    }

    /// The server's bound claims, or none if preflight could check their volumes.
    async fn unchecked_claims(&self, node: &String) -> Result<Vec<String>, PortError> {
        let kube = self.kube;
        let pods = kube.pods(Freshness::Watched).await?;
        let server = pods.iter().find(|it| it.name_any() == self.like.as_str());
        let (claims, _) = kube
            .list::<PersistentVolumeClaim>("persistentvolumeclaims", "")
            .await?;
        let bound = claims.iter().filter_map(|it| {
            let volume = it.spec.as_ref()?.volume_name.as_ref()?;
            mounts(server?, &it.name_any()).then(|| (it.name_any(), ("persistentvolumes", volume)))
        });
        let (claims, volumes): (Vec<_>, Vec<_>) = bound.unzip();
        for (kind, name) in [("nodes", node)].into_iter().chain(volumes) {
            let read = wire::get::<Value>(&kube.own, kind, &format!("/api/v1/{kind}/{name}")).await;
            if matches!(read, Err(PortError::Forbidden(_))) {
                return Ok(claims);
            }
        }
        Ok(Vec::new())
    }
}

/// The same pod, which names the claims without mounting them, and needs a neighbor that does not exist.
fn unschedulable(mut pod: Value, claims: &[String]) -> Value {
    let spec = &mut pod["spec"];
    spec["initContainers"] = json!([]);
    spec["priorityClassName"] = Value::Null;
    spec["affinity"]["podAffinity"] = json!({
        "requiredDuringSchedulingIgnoredDuringExecution": [{
            "labelSelector": { "matchLabels": { "baoctl.openbao.org/no-such-pod": "true" } },
            "topologyKey": "kubernetes.io/hostname",
        }],
    });
    let mut volumes = spec["volumes"].as_array().cloned().unwrap_or_default();
    volumes.extend(claims.iter().enumerate().map(|(at, claim)| {
        json!({
            "name": format!("baoctl-claim-{at}"),
            "persistentVolumeClaim": { "claimName": claim, "readOnly": true },
        })
    }));
    spec["volumes"] = volumes.into();
    pod
}

/// The scheduler reports each node's first failed filter, and evaluates pod affinity after the selectors,
/// taints and volumes. So a node that fails on pod affinity would accept the server.
fn rules_out_every_node(message: &str) -> bool {
    message.contains("nodes are available")
        && !message.contains("pod affinity")
        && !is_only_occupied(message)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_that_accepts_the_volume_or_is_only_occupied_is_not_ruled_out() {
        for (other, expected) in [
            ("node(s) had volume node affinity conflict", true),
            ("node(s) didn't match Pod's node affinity/selector", true),
            ("node(s) didn't match pod affinity rules", false),
            ("Too many pods", false),
            ("Insufficient cpu", false),
            (
                "node has pod using PersistentVolumeClaim with the same name and ReadWriteOncePod \
                 access mode",
                false,
            ),
        ] {
            let message =
                format!("0/2 nodes are available: 1 node(s) were unschedulable, 1 {other}.");
            assert_eq!(rules_out_every_node(&message), expected, "{message}");
        }
        assert!(!rules_out_every_node("pod group is not ready"));
    }
}
