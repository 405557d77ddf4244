//! A user's request to stop a running upgrade at its next safe point.

use std::fmt;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

/// A request to pause, stored in the annotation `baoctl.openbao.org/pause-requested`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct PauseRequest {
    /// The user who requested the pause.
    pub by: String,
    /// The time of the request.
    pub at: Timestamp,
    /// The text that was passed with `--reason`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// The value of `spec.paused` before the request. `resume` restores this value, unless an
    /// unfinished run has recorded its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub paused_before: Option<bool>,
}

impl PauseRequest {
    /// The stored reason by which a guided upgrade recognizes its own pause.
    pub(crate) const GUIDE_WAITS: &str = "a guided upgrade waits for new Helm values";

    /// Returns true if `user` may end the pause: they requested it, or they explicitly take it
    /// over.
    #[must_use]
    pub fn is_for(&self, user: &str, taken_over: bool) -> bool {
        taken_over || self.by == user
    }
}

impl fmt::Display for PauseRequest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{} since {}",
            self.by,
            self.at.strftime("%Y-%m-%d %H:%M:%SZ")
        )?;
        match &self.reason {
            Some(reason) => write!(f, ": {reason}"),
            None => f.write_str(", no reason given"),
        }
    }
}
