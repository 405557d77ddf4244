//! The nodes that servers run on.

use futures::future::try_join_all;
use k8s_openapi::api::core::v1::Node;
use kube::{Api, ResourceExt as _, api::ListParams};

use crate::{
    k8s::{
        adapter::Kube,
        client::{
            errors::{clean, port_error},
            wire,
        },
    },
    model::kubernetes::kube_node::{KubeNode, Nodes},
    ports::{Clock, PortError},
};

const ZONE: &str = "topology.kubernetes.io/zone";
/// A node takes about 10 kB, and a cluster can have thousands.
const LISTED: u32 = 30;

impl<C: Clock + 'static> Kube<C> {
    /// Reads the nodes with these names. Returns `None` if that is forbidden: nodes are
    /// cluster-scoped, so a Role cannot grant access to them.
    pub(crate) async fn read_nodes(
        &self,
        names: &[String],
    ) -> Result<Option<Vec<KubeNode>>, PortError> {
        let read = names.iter().map(|name| self.read_node(name));
        match try_join_all(read).await {
            Ok(nodes) => Ok(Some(nodes)),
            Err(PortError::Forbidden(_)) => Ok(None),
            Err(error) => Err(error),
        }
    }

    pub(super) async fn read_node(&self, name: &str) -> Result<KubeNode, PortError> {
        let path = format!("/api/v1/nodes/{name}");
        let found = wire::get::<Node>(&self.own, &format!("node {name}"), &path).await?;
        Ok(parse(name, found.as_ref()))
    }

    pub(super) async fn list_nodes(&self) -> Result<Nodes, PortError> {
        let api = Api::<Node>::all(self.own.clone());
        let list = api.list(&ListParams::default().limit(LISTED)).await;
        let list = list.map_err(|error| port_error("nodes", error))?;
        let mut nodes = Nodes {
            is_complete: list
                .metadata
                .continue_
                .as_ref()
                .is_none_or(String::is_empty),
            ..Nodes::default()
        };
        nodes.extend(
            list.iter()
                .map(|it| parse(&clean(&it.name_any()), Some(it))),
        );
        Ok(nodes)
    }
}

fn parse(name: &str, found: Option<&Node>) -> KubeNode {
    let status = found.and_then(|node| node.status.as_ref());
    let conditions = status.and_then(|status| status.conditions.as_ref());
    let mut conditions = conditions.into_iter().flatten();
    let spec = found.and_then(|node| node.spec.as_ref());
    let taints = spec.iter().flat_map(|it| it.taints.iter().flatten());
    let taints = taints.filter(|it| it.effect != "PreferNoSchedule");
    KubeNode {
        name: name.to_owned(),
        zone: found
            .and_then(|it| it.labels().get(ZONE))
            .map(|it| clean(it)),
        taints: taints.map(|it| it.key.clone()).collect(),
        ready: conditions.any(|it| it.type_ == "Ready" && it.status == "True"),
        cordoned: spec.and_then(|spec| spec.unschedulable) == Some(true),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn node(value: Value) -> KubeNode {
        let node = serde_json::from_value(value).expect("a node");
        parse("node-1", Some(&node))
    }

    fn is(ready: bool, cordoned: bool) -> KubeNode {
        let name = "node-1".to_owned();
        KubeNode {
            name,
            ready,
            cordoned,
            ..KubeNode::default()
        }
    }

    #[test]
    fn a_node_is_ready_by_its_condition_and_cordoned_by_its_spec() {
        let ready = |status: &str| {
            json!({ "conditions": [
                { "type": "DiskPressure", "status": "True" },
                { "type": "Ready", "status": status },
            ] })
        };
        assert_eq!(node(json!({ "status": ready("True") })), is(true, false));
        assert_eq!(
            node(json!({ "status": ready("Unknown") })),
            is(false, false)
        );
        let cordoned = json!({ "spec": { "unschedulable": true }, "status": ready("True") });
        assert_eq!(node(cordoned), is(true, true));
        assert_eq!(parse("node-1", None), is(false, false));
    }
}
