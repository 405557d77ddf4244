//! The outcome that a scenario expects from its rehearsal.

use serde::{Deserialize, Serialize};

use crate::model::run::halt::HaltReason;

/// The expected outcome of a scenario.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Expectation {
    /// The expected exit code of baoctl.
    pub exit: u8,
    /// The expected number of leadership changes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub leader_moves: Option<u32>,
    /// The expected halt reason.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub halt: Option<HaltReason>,
}
