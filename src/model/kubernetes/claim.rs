//! The PersistentVolumeClaims that pods mount.

use serde::{Deserialize, Serialize};

use crate::model::names::PodName;

/// A `PersistentVolumeClaim` that a pod names in its spec.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct MountedClaim {
    /// The pod that mounts the claim.
    pub pod: PodName,
    /// The claim's name.
    pub name: String,
    /// The state of the claim, or `None` if it does not exist.
    pub found: Option<FoundClaim>,
}

/// The state of an existing claim.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct FoundClaim {
    /// `status.phase`: `Bound`, `Pending` or `Lost`. Empty if it is not set.
    pub phase: String,
    /// The claim has a deletionTimestamp. `kubernetes.io/pvc-protection` keeps it only while a pod
    /// uses it, so deleting that pod deletes the claim and its data.
    pub terminating: bool,
    /// A pod owns the claim, as during a scale-down with `whenScaled: Delete`. The garbage
    /// collector deletes the claim with that pod.
    #[serde(default)]
    pub owned_by_pod: bool,
}
