//! A PodDisruptionBudget that selects the cluster's servers.

use std::fmt;

use serde::{Deserialize, Serialize};

/// The status of one budget.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct DisruptionBudget {
    /// Its name.
    pub name: String,
    /// `status.disruptionsAllowed`.
    pub allowed: i32,
    /// `status.currentHealthy`.
    pub healthy: i32,
    /// `status.desiredHealthy`.
    pub required: i32,
    /// It requires every pod, so it allows no eviction even if all pods are healthy.
    pub never_allows: bool,
}

impl fmt::Display for DisruptionBudget {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            name,
            healthy,
            required,
            ..
        } = self;
        if self.never_allows {
            write!(
                f,
                "PodDisruptionBudget {name} never allows an eviction: it requires every pod to be healthy (desiredHealthy {required})"
            )
        } else {
            write!(
                f,
                "PodDisruptionBudget {name} has currentHealthy {healthy} and desiredHealthy {required}"
            )
        }
    }
}
