//! A PodDisruptionBudget that selects the cluster's servers.

use std::fmt;

use serde::{Deserialize, Serialize};

/// The status of a PodDisruptionBudget.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct DisruptionBudget {
    /// The name of the PodDisruptionBudget.
    pub name: String,
    /// The number of evictions that are currently allowed (`status.disruptionsAllowed`).
    pub allowed: i32,
    /// The number of healthy pods (`status.currentHealthy`).
    pub healthy: i32,
    /// The number of pods that must stay healthy (`status.desiredHealthy`).
    pub required: i32,
    /// True if the budget requires every pod, so it allows no eviction even if all are healthy.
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
                "PodDisruptionBudget {name} never allows an eviction: it requires every pod to be \
                 healthy (desiredHealthy {required})"
            )
        } else {
            write!(
                f,
                "PodDisruptionBudget {name} has currentHealthy {healthy} and desiredHealthy \
                 {required}"
            )
        }
    }
}
