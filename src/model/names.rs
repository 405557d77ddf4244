//! Identifiers for a cluster and its parts.

use std::fmt;

use serde::{Deserialize, Serialize};

/// The namespace and name of an OpenBao cluster.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct ClusterRef {
    /// The namespace of the cluster.
    pub namespace: String,
    /// The name of the cluster.
    pub name: String,
}

impl ClusterRef {
    /// The name of the PodDisruptionBudget that the operator creates for three or more voters.
    pub(crate) fn operator_budget(&self) -> String {
        format!("{}-pdb", self.name)
    }

    /// The qualified kind of an OpenBaoCluster, as kubectl prints it.
    pub const RESOURCE: &str = "openbaocluster.openbao.org";
}

impl fmt::Display for ClusterRef {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.namespace, self.name)
    }
}

/// The name of a pod. On clusters that the operator manages, it is also the Raft node ID (`node_id
/// = ${HOSTNAME}`).
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(transparent)]
pub struct PodName(pub String);

impl PodName {
    /// The name of the pod in which a repair changes this server's files. It is fixed, so a helper that
    /// a killed process left behind must be deleted first, and cannot change the files later.
    pub(crate) fn helper(&self) -> String {
        format!("baoctl-{self}")
    }

    /// Returns the name of a StatefulSet's pod at `ordinal`.
    #[must_use]
    pub fn of(statefulset: &str, ordinal: u32) -> Self {
        Self(format!("{statefulset}-{ordinal}"))
    }

    /// The ordinal, if this is the name of one of the StatefulSet's pods.
    pub(crate) fn ordinal_in(&self, statefulset: &str) -> Option<u32> {
        let suffix = self.0.strip_prefix(statefulset)?.strip_prefix('-')?;
        let ordinal = suffix.parse().ok()?;
        (Self::of(statefulset, ordinal) == *self).then_some(ordinal)
    }

    /// The name as text.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for PodName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// One instance of a pod, identified by name and UID. A recreated pod has the same name but a new
/// UID.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct PodRef {
    /// The name of the pod.
    pub name: PodName,
    /// The UID of the pod.
    pub uid: String,
}

impl fmt::Display for PodRef {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.name.fmt(f)
    }
}

/// A `metadata.resourceVersion`. An update includes the version that its decision was based on, so
/// that the API server rejects an update based on outdated state.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct ResourceVersion(pub String);

/// A group of the cluster's pods that has its own StatefulSet.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub enum Pool {
    /// The Raft voters.
    Voters,
    /// Permanent non-voters in a StatefulSet of their own
    /// (`docs/facts/operator.md` P1).
    ReadReplicas,
}

impl fmt::Display for Pool {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Voters => "voters",
            Self::ReadReplicas => "read replicas",
        })
    }
}

/// Returns true if `text` is a valid Kubernetes object name (a DNS subdomain).
#[must_use]
pub fn is_name(text: &str) -> bool {
    let ends = |c: Option<char>| c.is_some_and(|c| c.is_ascii_lowercase() || c.is_ascii_digit());
    text.len() <= 253
        && ends(text.chars().next())
        && ends(text.chars().last())
        && text
            .chars()
            .all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-' || c == '.')
}

/// The TLS name with which the operator and the servers verify each server.
pub(crate) fn operator_server_name(cluster: &ClusterRef) -> String {
    format!("openbao-cluster-{}.local", cluster.name)
}
