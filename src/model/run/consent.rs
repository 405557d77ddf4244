//! How a user consents to a command's work.

use serde::{Deserialize, Serialize};

/// How the user has consented.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) enum Consent {
    /// A person confirms the plan.
    #[serde(rename = "prompt")]
    AtPrompt,
    /// `--yes`
    #[serde(rename = "yes")]
    Given,
    /// `--unattended`: the same flags also stand for every later commit.
    #[serde(rename = "unattended")]
    Standing,
    /// There is neither a flag nor a terminal.
    #[default]
    #[serde(rename = "none")]
    Missing,
}
