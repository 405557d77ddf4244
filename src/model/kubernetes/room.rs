//! The quota that remains in the namespace for more pods.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The namespace's quotas, and the amount that one more pod would use.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Room {
    /// All `ResourceQuota` objects in the namespace.
    pub quotas: Vec<Quota>,
    /// The amount that one green pod would use, including its volumes, in thousandths. It is
    /// estimated from a blue pod. The keys are quota resource names, such as `requests.cpu` and
    /// `count/pods`.
    pub each: BTreeMap<String, i64>,
}

/// A `ResourceQuota`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Quota {
    /// Its name.
    pub name: String,
    /// Whether the quota applies only to some pods, because it has `scopes` or a `scopeSelector`.
    pub scoped: bool,
    /// The limits that the quota sets.
    pub limits: Vec<Limit>,
}

/// The limit that a quota sets on one resource.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Limit {
    /// The resource name, as written in the quota.
    pub resource: String,
    /// The limit, as written in the quota.
    pub hard: String,
    /// The current usage, as written in the quota.
    pub used: String,
    /// The remaining amount, in thousandths.
    pub left: i64,
}
