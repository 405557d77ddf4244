//! The Kubernetes nodes that servers run on.

use serde::{Deserialize, Serialize};

/// The state of a Kubernetes node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct KubeNode {
    /// Its name.
    pub name: String,
    /// The node's Ready condition is True. False if the node no longer exists.
    pub ready: bool,
    /// The node is cordoned (`spec.unschedulable`), so a replaced pod cannot return to it.
    pub cordoned: bool,
}
