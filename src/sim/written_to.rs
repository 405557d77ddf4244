//! The subresources by which a fault can select writes.

use serde::{Deserialize, Serialize};

/// The subresource that a write targets.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum WrittenTo {
    /// The `eviction` subresource of a pod.
    Eviction,
    /// The status of any object.
    Status,
}

impl WrittenTo {
    /// Kubernetes's name of the subresource.
    #[must_use]
    pub const fn subresource(self) -> &'static str {
        match self {
            Self::Eviction => "eviction",
            Self::Status => "status",
        }
    }
}
