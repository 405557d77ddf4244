//! Whether an unfinished upgrade can still be undone.

use serde::{Deserialize, Serialize};

use crate::model::names::PodName;

/// Whether an unfinished upgrade can still be rolled back.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(
    tag = "state",
    rename_all = "camelCase",
    rename_all_fields = "camelCase"
)]
pub enum WayBack {
    /// A rollback is possible.
    Possible {
        /// The servers whose election would make the upgrade irreversible.
        ends_if_elected: Vec<PodName>,
    },
    /// A server of the new version has led, or blue is being removed.
    Impossible,
    /// There is no leader, and a server of the new version may have led.
    Unknown,
}
