//! The Services through which clients reach the servers.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::model::{kubernetes::workload::Labels, names::PodRef};

/// The label that service registration sets to `"true"` on the leader's pod and to
/// `"false"` on the others.
pub(crate) const ACTIVE_LABEL: &str = "openbao-active";

/// Whether a server sets this label on its own pod, through service registration.
pub(crate) fn is_set_by_server(label: &str) -> bool {
    label.starts_with("openbao-")
}

/// A Service with its endpoints.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Service {
    /// Its name.
    pub name: String,
    /// `spec.selector`.
    pub selector: BTreeMap<String, String>,
    /// Whether the Service is headless (`clusterIP: None`).
    pub headless: bool,
    /// `spec.publishNotReadyAddresses`.
    pub publishes_not_ready: bool,
    /// The pods that receive its connections.
    pub endpoints: Vec<PodRef>,
    /// The ports of the pods that receive its connections.
    pub target_ports: BTreeSet<u16>,
}

impl Service {
    pub(crate) fn selects(&self, labels: &Labels) -> bool {
        (self.selector.iter()).all(|(key, value)| labels.get(key) == Some(value))
    }

    /// Whether the Service is meant to reach only the leader.
    pub(crate) fn follows_leader(&self) -> bool {
        self.selector
            .get(ACTIVE_LABEL)
            .is_some_and(|it| it == "true")
    }
}

/// A Service that reached the leader before the run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct TrackedService {
    /// The name of the Service.
    pub name: String,
    /// The selector keys for which every pod had the selected label value before the run.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub matched: Vec<String>,
    /// The selector keys that a new pod must have as labels, with any value. These labels, such as
    /// `openbao-active`, have different values on different pods.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub present: Vec<String>,
}

impl TrackedService {
    /// A label in the selector that a server sets on its own pod.
    pub(crate) fn find_server_label(&self) -> Option<&String> {
        let mut labels = self.matched.iter().chain(&self.present);
        labels.find(|it| is_set_by_server(it))
    }
}
