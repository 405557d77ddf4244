//! A server's volume, and what a repair does with its files.

use serde::{Deserialize, Serialize};

use super::MountedStore;
use crate::model::names::PodName;

/// Where one server keeps its Raft files.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Volume {
    pub(crate) pod: PodName,
    pub(crate) claim: String,
    /// The UID of the claim when the repair first used it. `None` if it was not bound, or if the
    /// repair replaces it.
    pub(crate) claim_uid: Option<String>,
    /// The PersistentVolume of that claim.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) bound_to: Option<String>,
    /// The Raft path within the volume.
    pub(crate) directory: String,
    /// The Raft path within the server's container.
    pub(crate) path: String,
    /// The Raft node ID that the server had with its old files.
    pub(crate) node_id: Option<String>,
    /// Whether the volume had a database when the repair began.
    pub(crate) has_data: bool,
}

impl Volume {
    /// Whether this claim has the volume. After a deleted claim was saved, another one has it.
    pub(crate) fn is_on(&self, claim: &Claim) -> bool {
        let is_bound = claim.state != ClaimState::Pending;
        self.claim_uid.as_ref() == Some(&claim.uid)
            || is_bound && self.bound_to.is_some() && self.bound_to == claim.volume
    }

    /// The corresponding volume of another server of the same StatefulSet.
    pub(crate) fn of_sibling(&self, pod: &PodName) -> Self {
        let own = |text: &str| text.replace(self.pod.as_str(), pod.as_str());
        Self {
            pod: pod.clone(),
            claim: own(&self.claim),
            claim_uid: None,
            bound_to: None,
            directory: own(&self.directory),
            path: own(&self.path),
            node_id: None,
            has_data: false,
        }
    }

    pub(crate) fn pin(&mut self, claim: Claim) {
        (self.claim_uid, self.bound_to) = (Some(claim.uid), claim.volume);
    }
}

/// An operation on the Raft files of a volume. Each is safe to repeat.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum FileOperation {
    /// Reports whether the node uses SELinux, without mounting the volume.
    ProbeNode,
    /// Reports `blank` if Raft has never stored a term. Otherwise, even an empty server cannot join.
    ProbeLog,
    /// Reports the sizes and the node ID, and changes nothing.
    Inspect,
    /// Moves the files into a subdirectory, and blocks the server from starting.
    SetAside,
    /// Like `SetAside`, for files that the repair itself created.
    Discard,
    /// Removes the block that `SetAside` added, so that the server starts without data.
    Unblock,
    /// Moves the files that were set aside back to their original place.
    PutBack,
    /// The first part of `Recover`.
    Copy,
    /// Keeps a copy of the Raft files, and writes this text to `peers.json`.
    Recover(String),
    /// Removes a `peers.json` that the server has not read, and reports whether it had.
    Withdraw,
    /// Reports the stores under the path, and changes nothing.
    Scan,
    /// Like `Scan`, in the pod that `Migrate` gets. Fails if that pod lacks a tool.
    ScanAsCopier,
    /// Keeps servers from starting on a store.
    Lock(MountedStore),
    /// Locks every other store, unlocks this one, and marks it as the current one.
    Select(MountedStore),
    /// Removes the lock, unless a server can have written to the copy. Then it reports `locked`.
    UnlockIfCurrent(MountedStore),
    /// Copies a store into the blocked Raft path, and removes the block.
    Migrate {
        source: Box<MountedStore>,
        node_id: Option<String>,
        cluster_address: String,
    },
    /// Reports `unchanged` if this store is as it was when `Migrate` copied it.
    CheckSource(MountedStore),
    /// Removes the temporary files of `Migrate`.
    Clean,
}

/// The result of [`FileOperation::Inspect`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Usage {
    pub(crate) used_kib: u64,
    pub(crate) free_kib: u64,
    pub(crate) node_id: Option<String>,
}

/// A claim that a repair deletes, after it has made Kubernetes retain the volume.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct OldClaim {
    pub(crate) name: String,
    pub(crate) uid: String,
    pub(crate) volume: Option<String>,
}

/// A volume claim that exists.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Claim {
    pub(crate) name: String,
    pub(crate) uid: String,
    /// The PersistentVolume that the claim is bound to.
    pub(crate) volume: Option<String>,
    pub(crate) state: ClaimState,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ClaimState {
    Bound,
    /// The claim is not bound to a volume yet.
    Pending,
    Deleting,
    /// The claim's access mode is `ReadWriteOncePod`, so a helper pod cannot mount it.
    Exclusive,
}
