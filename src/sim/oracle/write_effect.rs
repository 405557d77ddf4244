//! The effects that a write by baoctl can have.

/// The change that a successful write made to the cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum WriteEffect {
    /// A pod may now be replaced: the partition was lowered to its ordinal, or it was evicted or
    /// deleted.
    Release {
        /// The pod's name.
        pod: String,
        /// The pod's UID.
        uid: String,
    },
    /// The StatefulSet's rolling update partition changed.
    Partition {
        /// The previous partition.
        from: u32,
        /// The new partition.
        to: u32,
    },
    /// The template's image changed.
    Template {
        /// The new version.
        version: String,
    },
    /// `spec.version` was written.
    Declaration {
        /// The new value of `spec.version`.
        version: String,
    },
    /// Pods were recorded as done in `status.upgrade.completedPods`.
    Recorded {
        /// The ordinals that this write added.
        ordinals: Vec<u32>,
    },
    /// A server was asked to step down.
    StepDown {
        /// The name of the server's pod.
        pod: String,
    },
    /// `status.currentVersion` was written.
    Success {
        /// The new value of `status.currentVersion`.
        version: String,
    },
    /// A Raft member was promoted to voter.
    Promote {
        /// The name of the member's pod.
        pod: String,
    },
    /// A Raft member was demoted to non-voter.
    Demote {
        /// The name of the member's pod.
        pod: String,
    },
    /// A member was removed from the Raft configuration.
    RemovePeer {
        /// The name of the member's pod.
        pod: String,
    },
    /// The public Service's selector switched between blue and green.
    Select {
        /// The StatefulSet whose pods are now selected.
        set: String,
    },
    /// The blue or green StatefulSet was changed in a way other than scaling.
    Reshaped {
        /// The StatefulSet's name.
        set: String,
    },
    /// A StatefulSet was scaled to zero, or deleted with its pods.
    Emptied {
        /// The StatefulSet's name.
        set: String,
    },
    /// A volume was deleted.
    Unclaimed {
        /// The pod that the volume belonged to.
        pod: String,
    },
    /// An object other than a pod or a Job was deleted.
    Deletion {
        /// A description of the deleted object.
        what: String,
    },
    /// Any other persistent write.
    Other {
        /// A description of the write.
        what: String,
    },
}
