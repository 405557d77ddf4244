//! The Kubernetes nodes that servers run on.

use std::collections::{BTreeMap, BTreeSet};

/// The state of a Kubernetes node.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct KubeNode {
    /// Its name.
    pub name: String,
    /// The node's Ready condition is True. False if the node no longer exists.
    pub ready: bool,
    /// The node is cordoned (`spec.unschedulable`), so a replaced pod cannot return to it.
    pub cordoned: bool,
    /// The label `topology.kubernetes.io/zone`.
    pub zone: Option<String>,
    /// The keys of the taints that keep pods away.
    pub taints: BTreeSet<String>,
}

/// The nodes that were read. Any other node is unknown.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Nodes {
    pub(crate) by_name: BTreeMap<String, KubeNode>,
    /// Whether the Kubernetes cluster is known to have no other node.
    pub(crate) is_complete: bool,
}

impl Extend<KubeNode> for Nodes {
    fn extend<T: IntoIterator<Item = KubeNode>>(&mut self, nodes: T) {
        let named = nodes.into_iter().map(|it| (it.name.clone(), it));
        self.by_name.extend(named);
    }
}
