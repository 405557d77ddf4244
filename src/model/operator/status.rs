//! The parts of an `OpenBaoCluster`'s `status` that baoctl uses.

use std::fmt;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::model::{
    blue_green::status::BlueGreenStatus, cluster::Cluster, operation_lock::OperationLock,
};

/// The parts of `status` that baoctl uses.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize)]
pub struct OperatorStatus {
    /// `status.phase`.
    pub phase: Option<String>,
    /// `status.initialized`.
    pub initialized: bool,
    /// `status.activeLeader`. For display only: never rely on it to identify the leader.
    pub active_leader: Option<String>,
    /// `status.upgrade`.
    pub upgrade: Option<UpgradeStatus>,
    /// `status.operationLock`.
    pub operation_lock: Option<OperationLock>,
    /// The last successful backup, from `status.backup`.
    pub backup: Option<Backup>,
    /// Whether the operator is in break-glass mode: `status.breakGlass.active` is set and has not
    /// been acknowledged.
    pub break_glass: bool,
    /// `status.blueGreen`. With the BlueGreen strategy, the stored status may have no blue revision
    /// yet. baoctl then fills in the revision when it observes the cluster, from the run record or
    /// from the cluster's only StatefulSet.
    pub blue_green: Option<BlueGreenStatus>,
    /// `status.acceptedUpgradeStrategy`.
    pub accepted_strategy: Option<String>,
    /// `status.adminOps.lastError`.
    pub admin_ops_error: Option<ControllerError>,
    /// `status.workload.lastError`.
    pub workload_error: Option<ControllerError>,
    /// `status.conditions`.
    pub conditions: Vec<Condition>,
}

impl OperatorStatus {
    /// Returns the condition with the given type.
    #[must_use]
    pub fn condition(&self, kind: &str) -> Option<&Condition> {
        self.conditions
            .iter()
            .find(|condition| condition.kind == kind)
    }
}

/// The error with which one of the operator's controllers has ended its last reconciliation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct ControllerError {
    /// A machine-readable reason, or [`Self::UNNAMED`].
    pub reason: String,
    /// A human-readable explanation.
    pub message: String,
}

impl ControllerError {
    /// The reason of an error that the operator has not classified, such as a timeout.
    pub(crate) const UNNAMED: &'static str = "Error";
}

impl fmt::Display for ControllerError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.reason, self.message)
    }
}

/// A Kubernetes status condition.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct Condition {
    /// The type of the condition.
    #[serde(rename = "type")]
    pub kind: String,
    /// `True`, `False` or `Unknown`.
    pub status: String,
    /// A machine-readable reason for the status.
    pub reason: String,
    /// A human-readable explanation.
    pub message: String,
    /// The `metadata.generation` that the condition was set for.
    pub observed_generation: Option<i64>,
}

/// The reason of the `Upgrading` condition, which is true for as long as a run is unfinished.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UpgradingReason {
    InProgress,
    /// The run has stopped on request, and waits for `resume`.
    Paused,
}

impl UpgradingReason {
    pub(crate) const fn as_str(self) -> &'static str {
        match self {
            Self::InProgress => "InProgress",
            Self::Paused => "Paused",
        }
    }
}

/// `status.upgrade`: the progress of a rolling upgrade. Both baoctl and the operator write it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct UpgradeStatus {
    /// The target version.
    pub target_version: String,
    /// The version before the upgrade.
    pub from_version: String,
    /// When the upgrade began.
    pub started_at: Option<Timestamp>,
    /// Pods with this ordinal or a higher one have been upgraded.
    pub current_partition: u32,
    /// The ordinals of the upgraded pods, in the order that they finished.
    pub completed_pods: Vec<u32>,
    /// Why the upgrade has stopped: `failure.reason` or `lastErrorReason`.
    pub failure_reason: Option<String>,
    /// The message for `failure_reason`.
    pub failure_message: Option<String>,
    /// What the operator has accepted for this upgrade. Only `Protocol::OnDelete` records that.
    pub inputs: Option<UpgradeInputs>,
}

impl UpgradeStatus {
    /// Whether the operator has marked the upgrade as failed for its age, or will as soon as it runs.
    pub(crate) fn is_overdue(&self, now: Timestamp) -> bool {
        let mut limits = self.started_at.iter().zip(&self.inputs);
        limits.any(|(at, inputs)| now.duration_since(*at).as_secs() >= inputs.readiness_seconds)
    }
}

/// `status.upgrade.inputs`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct UpgradeInputs {
    /// `spec.image` when the upgrade began.
    pub image: Option<String>,
    /// How long the whole upgrade may take.
    pub readiness_seconds: i64,
}

/// The last successful backup, from `status.backup`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Backup {
    /// When it was taken.
    pub at: Timestamp,
    /// Its size in bytes, if reported.
    pub bytes: Option<u64>,
    /// The number of backups that have failed since then.
    pub failures: u32,
    /// Why the most recent of those backups failed.
    pub failed: Option<String>,
}

impl Backup {
    /// Whole hours since it was taken.
    #[must_use]
    pub fn hours(&self, now: Timestamp) -> i64 {
        now.duration_since(self.at).as_hours()
    }
}

/// The progress of a rolling upgrade in `status.upgrade`, if the cluster has one.
pub(crate) fn upgrade_status(cluster: &Cluster) -> Option<&UpgradeStatus> {
    cluster.operator()?.status.upgrade.as_ref()
}
