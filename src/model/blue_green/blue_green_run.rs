//! The settings and progress that a blue/green run stores in its run record.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::model::{
    blue_green::{revision::Revision, status::BlueGreenPhase},
    text::lenient,
};

/// The blue/green part of a run record.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct BlueGreenRun {
    /// The revision that served clients when the run began.
    pub blue: Revision,
    /// The target revision, computed with the same hash as the operator uses.
    pub green: Revision,
    /// The stage at which the run stops.
    pub until: Until,
    /// The minimum seconds that green stays in sync before promotion. This is the value of
    /// `verification.minSyncDuration` when the run began.
    #[serde(default)]
    pub min_sync_s: u64,
    /// Seconds between the cutover and the removal of blue.
    #[serde(default)]
    pub soak_s: u64,
    /// When baoctl saw that the pre-promotion hook had succeeded. It is recorded because the hook's
    /// Job is deleted after an hour, and a run can be paused for longer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hook_passed_at: Option<Timestamp>,
    /// When baoctl saw that the cutover was complete: a green server is the leader, and every blue
    /// server is demoted. In a rollback, blue and green swap roles.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cut_over_at: Option<Timestamp>,
    /// Whether baoctl may delete leftover volume claims. These are claims from before the run that
    /// have the same names as green's claims.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub delete_leftover_volumes: bool,
    /// Whether blue's volumes are deleted when blue is removed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub delete_blue_volumes: bool,
    /// The UIDs of green's volume claims that the upgrade is not known to have created. It is absent
    /// until they have been determined.
    #[serde(
        default,
        deserialize_with = "lenient::or_default",
        skip_serializing_if = "Option::is_none"
    )]
    pub earlier_claims: Option<Vec<String>>,
}

impl BlueGreenRun {
    /// The UIDs of green's claims that the run must not delete.
    pub(crate) fn kept_claims(&self) -> &[String] {
        match &self.earlier_claims {
            Some(claims) if !self.delete_leftover_volumes => claims,
            _ => &[],
        }
    }

    /// Returns true if the run may have reached its `--until` stage. For `--until ready`, the phase
    /// shows only that green is syncing. Only the servers can confirm that green is in sync.
    #[must_use]
    pub fn may_have_arrived(&self, phase: Option<&BlueGreenPhase>) -> bool {
        match self.until {
            Until::Ready => phase == Some(&BlueGreenPhase::Syncing),
            Until::Cutover => self.cut_over_at.is_some(),
            Until::Done => false,
        }
    }
}

/// The stage at which a blue/green run stops.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub enum Until {
    /// The green servers are in sync as non-voters. The servers that handle clients are unchanged.
    Ready,
    /// A green server is the leader, and green serves clients. The blue servers still run, as
    /// non-voters.
    Cutover,
    /// Blue has been removed.
    Done,
}

impl Until {
    /// The command-line flag that selects this stage.
    #[must_use]
    pub const fn flag(self) -> &'static str {
        match self {
            Self::Ready => "--until ready",
            Self::Cutover => "--until cutover",
            Self::Done => "--until done",
        }
    }
}
