//! The actions of an upgrade: the changes that the decision rules can ask the engine to make.

use std::fmt;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::model::{
    blue_green::{revision::Revision, status::BlueGreenStatus},
    names::{PodName, PodRef, Pool},
    run::{halt::Halt, record::RunRecord},
    version::Version,
};

/// One change to the cluster. Actions are safe to repeat: baoctl performs each at most once per
/// observation, and first checks whether it has already taken effect. If the Kubernetes API allows
/// it, the request carries a precondition (resourceVersion or UID).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(
    tag = "kind",
    rename_all = "camelCase",
    rename_all_fields = "camelCase"
)]
pub enum Action {
    /// Acquire the operation lock by writing `status.operationLock`.
    TakeLock {
        /// The previous holder, if the user allowed baoctl to take over the lock.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        displaced: Option<String>,
    },
    /// Write the first run record. If an operator manages the cluster, the same request sets
    /// `spec.paused=true`, so that the operator is never paused without a record that explains why.
    Begin {
        /// The new run record.
        record: Box<RunRecord>,
    },
    /// Download a Raft snapshot, verify it and write it to disk.
    TakeSnapshot {
        /// The leader's pod.
        node: PodRef,
        /// The path of the snapshot file.
        file: String,
    },
    /// Update the run record with information that a resumed run could not observe in the cluster.
    Record {
        /// The updated run record.
        record: Box<RunRecord>,
    },
    /// Write `spec.version` and `spec.image`.
    Declare {
        /// The new value of `spec.version`.
        version: Version,
        /// The image that the spec then declares.
        image: String,
        /// Whether `spec.image` is left unset, because the operator derives this image from the version.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        is_default_image: bool,
    },
    /// Write the progress to `status.upgrade`, `status.phase` and the Upgrading condition.
    Publish {
        /// Pods with this ordinal or a higher one have been upgraded.
        current_partition: u32,
        /// The ordinals of the upgraded pods.
        completed_pods: Vec<u32>,
    },
    /// Reset the progress in `status.upgrade`, so that `spec.version` can be lowered. The
    /// operator's admission checks reject a lower version while the status shows upgrade progress.
    ResetProgress,
    /// Write a failure to `status.upgrade`, so that the operator does not continue the upgrade.
    HoldUpgrade,
    /// Set `spec.paused=false`, so that the operator renders the pod template.
    Unpause,
    /// Set `spec.paused=false`, so that the operator does its part of the upgrade. Nothing keeps it from
    /// replacing pods meanwhile.
    Delegate {
        /// What the run then waits for.
        task: OperatorTask,
    },
    /// Write `spec.upgrade.requests.retry`, so that the operator continues an upgrade that it has marked as failed.
    RequestRetry {
        /// The new value, which differs for each failure.
        request: String,
    },
    /// Write the reason for the halt to the failure in `status.upgrade` and to the Degraded
    /// condition.
    PublishHalt {
        /// The cause of the halt, with its evidence.
        halt: Box<Halt>,
        /// When the run halted.
        at: Timestamp,
    },
    /// Make the leader commit a Raft entry that changes no data, to confirm that the other servers
    /// receive entries. On an idle cluster, there is no other way to confirm that.
    CommitEntry {
        /// The leader's pod.
        node: PodRef,
    },
    /// Set a StatefulSet's update strategy so that changing its template does not restart any pod.
    Hold {
        /// The StatefulSet to change.
        pool: Pool,
        /// The update strategy to set.
        hold: Hold,
    },
    /// Set the target image in the pod template.
    SetImage {
        /// The StatefulSet to change.
        pool: Pool,
        /// The target image.
        image: String,
    },
    /// Remove baoctl from the field managers of a pod template that no operator manages. Otherwise,
    /// baoctl would own the image field, and the next server-side apply, such as by Helm, would
    /// fail with a conflict (`docs/facts/chart.md` H12).
    DisownTemplate,
    /// Ask the leader to step down.
    StepDown {
        /// The pod of the server that reports being the leader.
        node: PodRef,
    },
    // "Release" means to evict or delete the pod, or to lower the partition to it. It is unrelated
    // to a Helm release or a version of baoctl.
    /// Start the replacement of one pod.
    Release {
        /// The StatefulSet that the pod belongs to.
        pool: Pool,
        /// The name and UID of the pod to replace.
        pod: PodRef,
        /// How baoctl triggers the replacement.
        by: ReleaseBy,
    },
    /// Write `status.blueGreen` in the operator's format.
    WritePhase {
        /// The complete new value of `status.blueGreen`.
        status: Box<BlueGreenStatus>,
    },
    /// Empty the ConfigMap with OpenBao's self-initialization settings, so that no green pod
    /// initializes a separate cluster. The operator restores the settings once it is unpaused.
    EmptySelfInit,
    /// Add green's pods to the Role with which the servers label their own pods.
    AllowLabels {
        /// The revision of the new (green) servers, which is part of their object names.
        revision: Revision,
    },
    /// Create the green ConfigMap.
    CreateConfig {
        /// The revision of the new (green) servers, which is part of their object names.
        revision: Revision,
    },
    /// Replace the configuration with which the green servers joined as non-voters with a regular
    /// voter's configuration.
    WriteVoterConfig {
        /// The revision that now serves clients.
        revision: Revision,
    },
    /// Write the read replicas' configuration for the run's target, and its hash to their pod
    /// template.
    WriteReplicaConfig {
        /// The revision of the voters that the read replicas then join.
        revision: Revision,
    },
    /// Create the green StatefulSet.
    CreateStatefulSet {
        /// The revision of the new (green) servers, which is part of their object names.
        revision: Revision,
        /// The image of the green servers.
        image: String,
    },
    /// Create the Job that runs the pre-promotion hook.
    RunHook {
        /// The hook's image.
        image: String,
    },
    /// Delete the Job of the pre-promotion hook.
    DeleteHook {
        /// The name of the Job.
        job: String,
        /// The UID of the Job.
        uid: String,
    },
    /// Ask the leader to promote, demote or remove a Raft member.
    ChangeMember {
        /// The leader's pod.
        leader: PodRef,
        /// The member's Raft ID, which is the name of its pod.
        member: PodName,
        /// The change to make.
        change: MemberChange,
    },
    /// Switch the public Service, and the operator's other Services that select a revision, to the
    /// blue or green pods.
    MoveService {
        /// The revision that the Service will select.
        revision: Revision,
    },
    /// Set the claim retention policy of a StatefulSet to `Retain` before it is removed.
    RetainVolumes {
        /// The revision of the StatefulSet.
        revision: Revision,
    },
    /// Scale the blue or green StatefulSet to zero after its servers have been removed from Raft.
    ScaleToNone {
        /// The revision of the StatefulSet.
        revision: Revision,
    },
    /// Scale green's StatefulSet back up after it was scaled down outside the run.
    ScaleUp {
        /// The revision of the new (green) servers, which is part of their object names.
        revision: Revision,
        /// The number of replicas that the run requires.
        replicas: u32,
    },
    /// Delete a resource of the blue or green revision that is no longer needed.
    DeletePart {
        /// The revision that the resource belongs to.
        revision: Revision,
        /// The kind of resource to delete.
        part: ColourPart,
    },
    /// Restore the normal update strategy, after every pod was verified.
    Unhold {
        /// The StatefulSet to change.
        pool: Pool,
    },
    /// Write the final status: set `currentVersion`, and clear `upgrade`, the lock and any error.
    Complete,
    /// Clear the failure and the start time of the operator's own upgrade from the status, so that
    /// the operator replaces the remaining pod itself.
    ClearFailure {
        /// The last pod that still runs the old version.
        pod: PodRef,
    },
    /// Hand the upgrade over to the operator. This writes the current progress for the operator to
    /// continue from, and clears the failure and the lock.
    HandOver {
        /// Pods with this ordinal or a higher one have been upgraded.
        current_partition: u32,
        /// The ordinals of the upgraded pods.
        completed_pods: Vec<u32>,
    },
    /// Return control to the operator. One final request removes the field managers that would
    /// block the operator, restores `spec.paused` and removes the run record.
    Relinquish,
    /// Remove the run record. This is the final write if there is no operator to return control to.
    RemoveRecord,
}

/// A part of an upgrade that the operator does for a run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub enum OperatorTask {
    /// Publish the pod template of the target.
    PublishTemplate,
    /// Complete its record of the upgrade.
    CompleteUpgrade,
}

/// A change to a Raft member, requested from the leader. A promotion or demotion takes effect only
/// in autopilot's next round, up to 10 s later. A removal has no such delay
/// (`docs/facts/openbao.md` O23).
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub enum MemberChange {
    /// Make the member a voter.
    Promote,
    /// Make the member a non-voter.
    Demote,
    /// Remove the member from Raft. Never used on a voter or the leader.
    Remove,
}

impl fmt::Display for MemberChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Promote => "promote",
            Self::Demote => "demote",
            Self::Remove => "remove",
        })
    }
}

/// A kind of resource that belongs to the blue or green revision.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub enum ColourPart {
    /// The StatefulSet, which has already been scaled to zero.
    StatefulSet,
    /// The ConfigMap with the server configuration.
    ConfigMap,
    /// The volumes, including their data.
    Volumes,
}

impl fmt::Display for ColourPart {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::StatefulSet => "StatefulSet",
            Self::ConfigMap => "ConfigMap",
            Self::Volumes => "volumes",
        })
    }
}

/// The update strategy that keeps a template change from restarting pods.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub enum Hold {
    /// Use `RollingUpdate` with this partition, so that pods with a lower ordinal are not updated.
    /// Such a pod is recreated with the old revision if it is deleted. Unpausing the operator does
    /// not affect the partition, because the operator does not own that field
    /// (`docs/facts/operator.md` P20).
    Partition(u32),
    /// Use `OnDelete`, so that a pod gets the new revision only when it is deleted. If the operator
    /// is unpaused, it changes the strategy to `RollingUpdate` without a partition within 2 s
    /// (`docs/facts/operator.md` P20).
    OnDelete,
}

/// How baoctl triggers the replacement of a pod.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub enum ReleaseBy {
    /// Lower the StatefulSet's partition to this ordinal.
    Partition(u32),
    /// Evict the pod, with its UID as a precondition.
    Eviction,
    /// Delete the pod, with its UID as a precondition. Used only with `--allow-downtime`, if the
    /// disruption budget never allows an eviction.
    Deletion,
}

impl ReleaseBy {
    /// Whether baoctl removes the pod itself, instead of the StatefulSet controller.
    pub(crate) const fn is_direct(self) -> bool {
        matches!(self, Self::Eviction | Self::Deletion)
    }
}

impl Action {
    /// Writes the run's target to the spec.
    pub(crate) fn declare(run: &RunRecord) -> Self {
        Self::Declare {
            version: run.target.version.clone(),
            image: run.target.image.clone(),
            is_default_image: run.spec_image().is_none(),
        }
    }

    /// Returns true if the action can make a server unavailable, move leadership, change the Raft
    /// membership, delete data or end the run's control of the cluster. The engine never performs
    /// such an action based on the watch cache alone. It first reads the state from the API server
    /// and decides again.
    #[must_use]
    pub const fn is_disruptive(&self) -> bool {
        matches!(
            self,
            Self::StepDown { .. }
                | Self::Release { .. }
                | Self::ClearFailure { .. }
                | Self::Unpause
                | Self::Delegate { .. }
                | Self::Relinquish
                | Self::RemoveRecord
                | Self::ChangeMember { .. }
                | Self::ScaleToNone { .. }
                | Self::ScaleUp { .. }
                | Self::DeletePart { .. }
        )
    }
}
