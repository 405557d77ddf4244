//! The choices that a user makes for a run with flags.

use std::fmt;

use serde::{Deserialize, Serialize};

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
