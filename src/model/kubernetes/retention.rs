//! What Kubernetes does with a StatefulSet's volume claims when its pods are removed.

use serde::{Deserialize, Serialize};

/// `spec.persistentVolumeClaimRetentionPolicy` of a StatefulSet.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub struct ClaimRetention {
    /// Applies to the claims of the pods that a scale-down removes.
    pub when_scaled: ClaimPolicy,
    /// Applies to all claims when the StatefulSet is deleted.
    pub when_deleted: ClaimPolicy,
}

impl ClaimRetention {
    /// Whether claims survive both a scale-down and the deletion of the StatefulSet.
    #[expect(
        clippy::trivially_copy_pass_by_ref,
        reason = "serde calls it by reference"
    )]
    pub(crate) fn retains(&self) -> bool {
        [self.when_scaled, self.when_deleted] == [ClaimPolicy::Retain; 2]
    }
}

/// One field of the retention policy.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub enum ClaimPolicy {
    /// The claim is kept.
    #[default]
    Retain,
    /// The garbage collector deletes the claim.
    Delete,
}

impl ClaimPolicy {
    /// Parses a policy field. An unknown value counts as `Delete`, because it may not keep the
    /// claim.
    pub(crate) fn parse(field: Option<&str>) -> Self {
        match field {
            None | Some("Retain") => Self::Retain,
            Some(_) => Self::Delete,
        }
    }
}
