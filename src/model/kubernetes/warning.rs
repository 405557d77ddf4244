//! A warning event about an object, as Kubernetes recorded it.

use std::fmt;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

/// One warning event from a controller or the kubelet. Events expire after an hour and prove
/// nothing by themselves, so they only explain a state that was observed in another way.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Warning {
    /// The reason of the event, such as `FailedMount`.
    pub reason: String,
    /// The message of the event.
    pub message: String,
    /// When it was last seen, by the reporter's clock.
    pub last_seen: Option<Timestamp>,
}

impl fmt::Display for Warning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.reason, self.message)
    }
}
