//! Where the servers run, and which other nodes the Kubernetes cluster has.

use std::collections::{BTreeMap, BTreeSet};

use super::kube_node::KubeNode;

/// A node, with the properties that the public [`KubeNode`] has no fields for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct NodeDetails {
    pub(crate) state: KubeNode,
    pub(crate) zone: Option<String>,
    /// The keys of the taints that keep pods away.
    pub(crate) taints: BTreeSet<String>,
}

/// The nodes that were read. Any other node is unknown.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Nodes {
    pub(crate) by_name: BTreeMap<String, NodeDetails>,
    /// Whether the Kubernetes cluster is known to have no other node.
    pub(crate) is_complete: bool,
}

impl Extend<NodeDetails> for Nodes {
    fn extend<T: IntoIterator<Item = NodeDetails>>(&mut self, nodes: T) {
        let named = nodes.into_iter().map(|it| (it.state.name.clone(), it));
        self.by_name.extend(named);
    }
}
