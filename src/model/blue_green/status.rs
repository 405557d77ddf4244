//! The operator's blue/green types: the two sets of servers, the phases, and the spec and status
//! fields of the OpenBaoCluster (`docs/facts/operator.md` P4, P32).

use std::{fmt, time::Duration};

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::model::{blue_green::revision::Revision, fact::Fact};

/// One of the two sets of servers of a blue/green upgrade.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub enum Colour {
    /// The servers that are in use when the upgrade begins.
    Blue,
    /// The new servers, which run the target version.
    Green,
}

impl Colour {
    /// Returns green for blue, and blue for green.
    #[must_use]
    pub const fn other(self) -> Self {
        match self {
            Self::Blue => Self::Green,
            Self::Green => Self::Blue,
        }
    }
}

impl fmt::Display for Colour {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Blue => "blue",
            Self::Green => "green",
        })
    }
}

/// The phase of a blue/green upgrade, as in `status.blueGreen.phase`.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub enum BlueGreenPhase {
    /// No upgrade is in progress.
    Idle,
    /// The green StatefulSet is being created and its pods are starting.
    DeployingGreen,
    /// The green servers are joining the Raft cluster as non-voters.
    JoiningMesh,
    /// The green servers are catching up. The upgrade waits here if promotion is not automatic.
    Syncing,
    /// The green servers are being promoted to voters.
    Promoting,
    /// The blue servers are being demoted and leadership moves to green. The operator switches the
    /// public Service to green at the start of this phase; baoctl does so when leadership moves.
    DemotingBlue,
    /// The blue Raft members and StatefulSet are being removed.
    Cleanup,
    /// The blue servers are becoming voters again and taking back leadership.
    RollingBack,
    /// The green Raft members and StatefulSet are being removed.
    RollbackCleanup,
    /// The name of a phase that baoctl does not know, from a newer operator.
    Other(String),
}

impl BlueGreenPhase {
    const KNOWN: [Self; 9] = [
        Self::Idle,
        Self::DeployingGreen,
        Self::JoiningMesh,
        Self::Syncing,
        Self::Promoting,
        Self::DemotingBlue,
        Self::Cleanup,
        Self::RollingBack,
        Self::RollbackCleanup,
    ];

    /// The position of the phase in an upgrade, from 1. Idle, rollback and unknown phases are 0.
    #[must_use]
    pub const fn rank(&self) -> u8 {
        match self {
            Self::DeployingGreen => 1,
            Self::JoiningMesh => 2,
            Self::Syncing => 3,
            Self::Promoting => 4,
            Self::DemotingBlue => 5,
            Self::Cleanup => 6,
            Self::Idle | Self::RollingBack | Self::RollbackCleanup | Self::Other(_) => 0,
        }
    }

    /// Parses a phase name.
    #[must_use]
    pub fn named(text: &str) -> Self {
        let known = Self::KNOWN.into_iter().find(|phase| phase.as_str() == text);
        known.unwrap_or_else(|| Self::Other(text.to_owned()))
    }

    /// The name of the phase in `status.blueGreen.phase`.
    #[must_use]
    pub fn as_str(&self) -> &str {
        match self {
            Self::Idle => "Idle",
            Self::DeployingGreen => "DeployingGreen",
            Self::JoiningMesh => "JoiningMesh",
            Self::Syncing => "Syncing",
            Self::Promoting => "Promoting",
            Self::DemotingBlue => "DemotingBlue",
            Self::Cleanup => "Cleanup",
            Self::RollingBack => "RollingBack",
            Self::RollbackCleanup => "RollbackCleanup",
            Self::Other(name) => name,
        }
    }
}

impl fmt::Display for BlueGreenPhase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

/// The `status.blueGreen` field of an OpenBaoCluster. The operator creates it during the first
/// blue/green upgrade, so it is absent before then, even with the BlueGreen strategy.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct BlueGreenStatus {
    /// The current phase. Both `idle` and null mean that no upgrade is in progress.
    pub phase: Option<BlueGreenPhase>,
    /// The revision in use, which determines the name of the voters' StatefulSet.
    pub blue_revision: Option<Revision>,
    /// The image that blue was created with, empty if no image was specified.
    pub blue_image: Option<String>,
    /// The revision that is being deployed.
    pub green_revision: Option<Revision>,
    /// When the current phase began. If `minSyncDuration` is set, the operator cannot leave
    /// `Syncing` without this value (`docs/facts/operator.md` P32).
    pub start_time: Option<Timestamp>,
    /// The number of the operator's upgrade Jobs that failed in the current phase.
    pub job_failure_count: Option<u32>,
    /// The operator's upgrade Job that failed most recently.
    pub last_job_failure: Option<String>,
    /// Why the upgrade was rolled back.
    pub rollback_reason: Option<String>,
    /// When the rollback began.
    pub rollback_start_time: Option<Timestamp>,
}

impl BlueGreenStatus {
    /// Returns true if the removal of blue has started or finished, so rollback is impossible.
    #[must_use]
    pub fn removes_blue(&self, green: &Revision) -> bool {
        self.phase == Some(BlueGreenPhase::Cleanup) || self.blue_revision.as_ref() == Some(green)
    }

    /// Returns true if the upgrade to `green` is past the `DeployingGreen` phase. From then on,
    /// green's volumes are known to belong to this upgrade rather than to an earlier attempt.
    pub(crate) fn has_deployed(&self, green: &Revision) -> bool {
        let rank = self.phase.as_ref().map_or(0, BlueGreenPhase::rank);
        self.green_revision.as_ref() == Some(green) && rank > BlueGreenPhase::DeployingGreen.rank()
    }

    /// Returns true if no blue/green upgrade is in progress.
    #[must_use]
    pub fn is_idle(&self) -> bool {
        matches!(self.phase, None | Some(BlueGreenPhase::Idle))
    }

    /// Returns the idle status with `revision` in use. It matches what the operator writes at the
    /// end of an upgrade, without the rollback fields (P6).
    #[must_use]
    pub fn at_rest(revision: Revision, image: Option<String>) -> Self {
        Self {
            phase: Some(BlueGreenPhase::Idle),
            blue_revision: Some(revision),
            blue_image: image,
            ..Self::default()
        }
    }

    /// Returns this status moved to `phase`, with the phase's start time and Job failures reset.
    #[must_use]
    pub fn entering(&self, phase: BlueGreenPhase, now: Timestamp) -> Self {
        Self {
            start_time: (phase != BlueGreenPhase::Idle).then_some(now),
            phase: Some(phase),
            job_failure_count: None,
            last_job_failure: None,
            ..self.clone()
        }
    }
}

/// `spec.upgrade.blueGreen`, with the CRD's defaults for omitted fields.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct BlueGreenSpec {
    /// `autoPromote`. If false, the green servers remain non-voters until it is set to true.
    pub auto_promote: bool,
    /// `preUpgradeSnapshot`: whether a snapshot is required before the upgrade.
    pub pre_upgrade_snapshot: bool,
    /// `maxJobFailures`: the limit on failures of the operator's upgrade Jobs.
    pub max_job_failures: u32,
    /// `verification.minSyncDuration`: the minimum time that green stays in sync before promotion,
    /// or zero if absent. The CRD accepts any string, so this is `Unknown` if it is not a duration.
    pub min_sync_duration: Fact<Duration>,
    /// `verification.prePromotionHook`.
    pub pre_promotion_hook: Option<PromotionHook>,
    /// `autoRollback`.
    pub auto_rollback: AutoRollback,
}

impl Default for BlueGreenSpec {
    fn default() -> Self {
        Self {
            auto_promote: true,
            pre_upgrade_snapshot: false,
            max_job_failures: 5,
            min_sync_duration: Fact::Known(Duration::ZERO),
            pre_promotion_hook: None,
            auto_rollback: AutoRollback::default(),
        }
    }
}

/// A Job that must succeed before the green servers are promoted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct PromotionHook {
    /// The container image.
    pub image: String,
    /// The container command. If empty, the image's entrypoint runs.
    pub command: Vec<String>,
    /// The command's arguments.
    pub args: Vec<String>,
    /// The maximum time that the Job may run.
    pub timeout: Duration,
}

impl PromotionHook {
    /// The CRD's default for `timeoutSeconds`.
    pub const TIMEOUT: Duration = Duration::from_secs(300);
}

/// The conditions under which the operator rolls back automatically.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct AutoRollback {
    /// `enabled`: whether automatic rollback is on.
    pub enabled: bool,
    /// `onJobFailure`: roll back if Jobs fail too often.
    pub on_job_failure: bool,
    /// `onValidationFailure`: roll back if the pre-promotion hook fails.
    pub on_validation_failure: bool,
}

impl Default for AutoRollback {
    fn default() -> Self {
        Self {
            enabled: true,
            on_job_failure: true,
            on_validation_failure: true,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn known_and_unknown_phase_names_round_trip() {
        for phase in BlueGreenPhase::KNOWN {
            assert_eq!(BlueGreenPhase::named(phase.as_str()), phase);
        }
        let later = BlueGreenPhase::named("RestoringReadReplicas");
        assert_eq!(later.as_str(), "RestoringReadReplicas");
        let status = BlueGreenStatus {
            phase: Some(later),
            ..BlueGreenStatus::default()
        };
        assert!(!status.is_idle(), "a phase nobody knows is not rest");
        assert!(BlueGreenStatus::default().is_idle());
    }

    #[test]
    fn entering_a_phase_resets_the_start_time_and_job_failures() {
        let now = Timestamp::UNIX_EPOCH;
        let status = BlueGreenStatus {
            green_revision: Revision::named("b"),
            job_failure_count: Some(2),
            last_job_failure: Some("job".to_owned()),
            ..BlueGreenStatus::at_rest(Revision::of("1", "", 3), None)
        };
        let entered = status.entering(BlueGreenPhase::Syncing, now);
        assert_eq!(entered.start_time, Some(now));
        assert_eq!(entered.green_revision, status.green_revision);
        assert_eq!(
            (entered.job_failure_count, entered.last_job_failure),
            (None, None)
        );
        assert_eq!(status.entering(BlueGreenPhase::Idle, now).start_time, None);
    }
}
