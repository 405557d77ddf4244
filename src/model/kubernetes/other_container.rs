//! The init containers and sidecars of an OpenBao pod.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::model::kubernetes::workload::ContainerState;

/// A container that keeps its pod from being Ready: an init container that has not completed
/// successfully, or a sidecar that is not ready.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct OtherContainer {
    /// Its name in the pod.
    pub name: String,
    /// Whether it is an init container or a sidecar.
    pub kind: ContainerKind,
    /// Its state.
    pub state: ContainerState,
    /// How often it has been restarted.
    pub restarts: u32,
}

/// The role of a container other than the OpenBao container.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum ContainerKind {
    /// An entry of `initContainers`, which runs before the OpenBao container.
    Init,
    /// A container that runs alongside OpenBao, such as a service mesh proxy or an agent.
    Sidecar,
}

impl fmt::Display for ContainerKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Init => "init container",
            Self::Sidecar => "sidecar",
        })
    }
}
