//! Asks the scheduler whether a server can return with its volumes and its requests, for a user who may not
//! read nodes. The pods with which it asks can never start.

use std::time::Duration;

use k8s_openapi::api::{apps::v1::StatefulSet, core::v1::PersistentVolumeClaim};
use kube::ResourceExt as _;
use serde_json::{Map, Value, json};

use super::{KubeTrial, admission::Purpose, manifest};
use crate::{
    k8s::{
        adapter::Kube,
        client::wire,
        replacement::Rollout,
        workload::quotas::{Amounts, mounts},
    },
    model::{
        names::PodName,
        trial::{Displacement, is_only_occupied},
    },
    ports::{Clock, Freshness, PortError, trial::TrialPod as _},
};

/// The scheduler reports each node's first failed filter, and evaluates pod affinity after the selectors,
/// taints, resources and volumes. So a node that fails with this text would accept the server.
const ACCEPTS: &str = "pod affinity";

/// A server whose replacement requests more.
pub(super) struct Growth {
    pod: PodName,
    node: String,
    increase: Amounts,
    total: Amounts,
    /// The nodes of the other servers, if the template keeps the servers apart.
    excluded_nodes: Vec<String>,
}

impl<C: Clock + 'static> Kube<C> {
    pub(super) async fn growths(
        &self,
        live: &StatefulSet,
        rollout: Rollout<'_>,
    ) -> Result<Vec<Growth>, PortError> {
        let workload = rollout.workload;
        let mut growths = Vec::new();
        let pods = self.pods(Freshness::Watched).await?;
        for server in workload.outdated() {
            let pod = server.pod.name.clone();
            let running = pods.iter().find(|it| it.name_any() == pod.as_str());
            if let Some((running, node)) = running.zip(server.node.clone()) {
                let compared = Box::pin(self.compare(live, rollout, running)).await?;
                let others = workload.pods.iter().filter(|_| compared.repels_own_kind());
                let excluded_nodes = others
                    .filter_map(|it| it.node.clone())
                    .filter(|it| *it != node)
                    .collect();
                growths.extend(compared.growth()?.map(|(increase, total)| Growth {
                    pod,
                    node,
                    increase,
                    total,
                    excluded_nodes,
                }));
            }
        }
        Ok(growths)
    }
}

impl<C: Clock + 'static> KubeTrial<'_, C> {
    /// Call this after the trial, with a time limit, and then call `Kube::end_trial`.
    pub(crate) async fn displacement(&self) -> Result<Option<Displacement>, PortError> {
        let is_open = self.design.obstacle.is_none() && !self.ran_beside_server.get();
        if !is_open {
            return Ok(None);
        }
        let Some(node) = self.design.node.as_ref() else {
            return Ok(None);
        };
        let (claims, volumes) = self.bound_claims(&self.like).await?;
        if claims.is_empty() || self.may_read(node, &volumes).await {
            return Ok(None);
        }
        let pods = self.change.manifests.clone();
        let why = self
            .ask(pods.map(|it| unschedulable(it, &claims)), Purpose::Server)
            .await?;
        Ok(rules_out_every_node(&why).then(|| Displacement {
            pod: self.like.clone(),
            why,
        }))
    }

    /// Like `displacement`, for the resources. The server's own node needs room only for the increase.
    pub(crate) async fn lack_of_room(&self) -> Result<Option<Displacement>, PortError> {
        for growth in &self.growths {
            let pod = |amounts, claims| {
                requesting(
                    unschedulable(self.change.manifests[0].clone(), claims),
                    amounts,
                )
            };
            // A policy can refuse the increase alone.
            let here = [&growth.increase, &growth.total]
                .map(|it| with_node_rule(pod(it, &[]), "In", &growth.node));
            let why = self.ask(here, Purpose::Scheduler).await?;
            if why.contains(ACCEPTS)
                || why.contains("Too many pods") && !why.contains("Insufficient")
            {
                continue;
            }
            let (claims, _) = self.bound_claims(&growth.pod).await?;
            let mut anywhere = requesting(
                unschedulable(self.change.manifests[0].clone(), &claims),
                &growth.total,
            );
            // The scheduler would not report an anti-affinity, which it evaluates after the affinity.
            for node in &growth.excluded_nodes {
                anywhere = with_node_rule(anywhere, "NotIn", node);
            }
            let why = self
                .ask([anywhere.clone(), anywhere], Purpose::Scheduler)
                .await?;
            if !why.contains(ACCEPTS) {
                return Ok(Some(Displacement {
                    pod: growth.pod.clone(),
                    why,
                }));
            }
        }
        Ok(None)
    }

    /// Returns why the scheduler rejects the pod.
    async fn ask(&self, pods: [Value; 2], purpose: Purpose) -> Result<String, PortError> {
        self.kube.end_trial().await;
        self.create_from(&pods, purpose).await?;
        while let Some(pod) = self.observe().await?.filter(|it| it.node.is_none()) {
            if let Some(why) = pod.unschedulable {
                return Ok(why);
            }
            self.kube.clock.sleep(Duration::from_millis(250)).await;
        }
        Err(PortError::other(format!(
            "pod {} got no answer from the scheduler",
            self.design.pod
        )))
    }

    /// The names of a server's bound claims, and of their volumes.
    async fn bound_claims(&self, pod: &PodName) -> Result<(Vec<String>, Vec<String>), PortError> {
        let pods = self.kube.pods(Freshness::Watched).await?;
        let server = pods.iter().find(|it| it.name_any() == pod.as_str());
        let (claims, _) = (self.kube)
            .list::<PersistentVolumeClaim>("persistentvolumeclaims", "")
            .await?;
        let bound = claims.iter().filter_map(|it| {
            let volume = it.spec.as_ref()?.volume_name.clone()?;
            mounts(server?, &it.name_any()).then(|| (it.name_any(), volume))
        });
        Ok(bound.unzip())
    }

    /// Whether preflight could check the node and the volumes itself.
    async fn may_read(&self, node: &String, volumes: &[String]) -> bool {
        let volumes = volumes.iter().map(|it| ("persistentvolumes", it));
        for (kind, name) in [("nodes", node)].into_iter().chain(volumes) {
            let read =
                wire::get::<Value>(&self.kube.own, kind, &format!("/api/v1/{kind}/{name}")).await;
            if matches!(read, Err(PortError::Forbidden(_))) {
                return false;
            }
        }
        true
    }
}

fn requesting(mut pod: Value, amounts: &Amounts) -> Value {
    let resources = &mut pod["spec"]["containers"][0]["resources"];
    let limits = resources["limits"]
        .as_object()
        .cloned()
        .unwrap_or_else(Map::new);
    for (resource, amount) in amounts {
        let quantity = json!(format!("{amount}m"));
        // No request may exceed its limit, and a quota also counts the limit.
        if limits.contains_key(resource)
            || resource.contains('/')
            || resource.starts_with("hugepages-")
        {
            resources["limits"][resource] = quantity.clone();
        }
        resources["requests"][resource] = quantity;
    }
    pod
}

fn with_node_rule(mut pod: Value, operator: &str, node: &str) -> Value {
    let rule = &mut pod["spec"]["affinity"]["nodeAffinity"]
        ["requiredDuringSchedulingIgnoredDuringExecution"];
    let mut terms = rule["nodeSelectorTerms"]
        .as_array()
        .cloned()
        .unwrap_or_else(|| vec![json!({})]);
    for term in &mut terms {
        let mut fields = term["matchFields"].as_array().cloned().unwrap_or_default();
        fields.push(json!({ "key": "metadata.name", "operator": operator, "values": [node] }));
        term["matchFields"] = fields.into();
    }
    rule["nodeSelectorTerms"] = terms.into();
    pod
}

/// The same pod, which names the claims without mounting them, and needs a neighbor that does not exist.
/// No preemption can help it, so it evicts nothing.
fn unschedulable(mut pod: Value, claims: &[String]) -> Value {
    let spec = &mut pod["spec"];
    spec["initContainers"] = json!([]);
    if let Some(containers) = spec["containers"].as_array_mut() {
        containers.retain(|it| !manifest::is_inert(it));
    }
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

fn rules_out_every_node(message: &str) -> bool {
    message.contains("nodes are available")
        && !message.contains(ACCEPTS)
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
