//! Selects the pod that a fault affects.

use std::{fmt, str::FromStr};

use serde::{Deserialize, Serialize};

/// A pod, selected by name or by its role when the fault is injected.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub enum FaultTarget {
    /// The pod of the active server.
    Leader,
    /// The standby with the lowest ordinal.
    Standby,
    /// The pod with this name.
    Pod(String),
}

impl FromStr for FaultTarget {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let fits = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
        match text {
            "leader" => Ok(Self::Leader),
            "standby" => Ok(Self::Standby),
            pod if pod.contains('-') && pod.chars().all(fits) => Ok(Self::Pod(pod.to_owned())),
            other => Err(format!("{other:?} is not leader, standby or a pod name")),
        }
    }
}

impl TryFrom<String> for FaultTarget {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        text.parse()
    }
}

impl fmt::Display for FaultTarget {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Leader => f.write_str("leader"),
            Self::Standby => f.write_str("standby"),
            Self::Pod(pod) => f.write_str(pod),
        }
    }
}

impl From<FaultTarget> for String {
    fn from(who: FaultTarget) -> Self {
        who.to_string()
    }
}
