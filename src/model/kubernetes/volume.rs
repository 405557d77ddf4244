//! A server's volume, which outlives its pod and its StatefulSet.

use serde::{Deserialize, Serialize};

/// One `PersistentVolumeClaim` of a revision.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Volume {
    /// Its name.
    pub name: String,
    /// Its UID.
    pub uid: String,
    /// The ordinal of the pod it belongs to.
    pub ordinal: u32,
    /// It has a deletionTimestamp, and is removed once no pod uses it.
    pub terminating: bool,
    /// The UIDs in its `ownerReferences`. The garbage collector deletes it with its owners.
    #[serde(default)]
    pub owners: Vec<String>,
}

impl Volume {
    /// Returns true if the claim is not already being deleted, and is not in `kept`, the UIDs of
    /// the claims that the run must keep.
    pub(crate) fn is_deletable(&self, kept: &[String]) -> bool {
        !self.terminating && !kept.contains(&self.uid)
    }
}
