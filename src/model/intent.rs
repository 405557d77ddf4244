//! What the user asked for, fixed for the whole run.

use std::{fmt, path::PathBuf};

use serde::{Deserialize, Serialize};

use super::{names::ClusterRef, version::Version, waiver::Waiver};

/// The options that the user specified for an upgrade.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Intent {
    /// The cluster to upgrade.
    pub cluster: ClusterRef,
    /// The target version.
    pub version: Version,
    /// The target image, or `None` to derive it from the current image.
    pub image: Option<String>,
    /// The requested pod order.
    pub order: OrderChoice,
    /// The safety checks that the user explicitly waived.
    pub waivers: Vec<Waiver>,
    /// The path to save a snapshot to, if one was requested.
    pub snapshot: Option<PathBuf>,
    /// How a leader is made to step down.
    pub step_down: StepDownVia,
    /// Finish an upgrade that the operator left unfinished.
    pub take_over: bool,
    /// End a pause that another user requested.
    pub end_pause: bool,
}

impl Intent {
    /// Whether a waiver was given.
    #[must_use]
    pub fn waives(&self, waiver: &Waiver) -> bool {
        self.waivers.contains(waiver)
    }
}

/// The pod order that the user requested with `--order`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum OrderChoice {
    /// baoctl chooses an [`Order`].
    #[default]
    Auto,
    /// Use [`Order::ReverseOrdinal`]. If that is not possible, stop before changing anything.
    ReverseOrdinal,
    /// Use [`Order::LeaderLast`].
    LeaderLast,
}

/// The order in which pods are upgraded. The leader is always the last voter to be replaced: in an
/// irreversible upgrade, every other voter must already run the new version when that version first
/// becomes leader.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Order {
    /// Highest ordinal first, controlled by the StatefulSet's partition. baoctl first moves
    /// leadership to the pod with ordinal 0.
    ReverseOrdinal,
    /// Standbys from the highest ordinal down, then the leader. If lowering the StatefulSet's
    /// partition would not replace a pod in that order, baoctl evicts the pod instead.
    LeaderLast,
}

impl fmt::Display for Order {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::ReverseOrdinal => "reverse-ordinal",
            Self::LeaderLast => "leader-last",
        })
    }
}

/// How baoctl asks the leader to step down (`--step-down-via`).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StepDownVia {
    /// Send `PUT sys/step-down` directly to the leader.
    #[default]
    Direct,
    /// Run the operator's upgrade executor Job.
    Job,
}

/// Whether control of an upgrade passes between baoctl and the in-cluster operator.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum DriverChange {
    /// Control does not change.
    #[default]
    None,
    /// baoctl finishes an upgrade that the operator or another lock holder began (`--take-over`).
    FromOperator,
    /// baoctl takes over, but the operator replaces the last pod itself (`--take-over --cr-only`).
    FromOperatorLater,
    /// The operator finishes an upgrade that baoctl began (`--hand-over`).
    ToOperator,
}

impl DriverChange {
    /// Returns true if baoctl may take the lock from its current holder.
    #[must_use]
    pub const fn takes_over(self) -> bool {
        matches!(self, Self::FromOperator | Self::FromOperatorLater)
    }
}
