//! `baoctl resume`.

use clap::Args;

use crate::model::run::intent::DriverChange;

use super::change::{ChangeArgs, OrderArgs};

/// Flags of `baoctl resume`.
#[derive(Debug, Clone, Args)]
pub struct ResumeArgs {
    /// Name of the OpenBaoCluster, or of the Helm chart's StatefulSet
    pub cluster: Option<String>,
    /// Pause the operator and finish the upgrade that it started
    ///
    /// Works for rolling and blue/green upgrades.
    #[arg(long)]
    pub take_over: bool,
    /// With --take-over, write only to the OpenBaoCluster
    ///
    /// Use this if the admission lock denies other writes. The operator replaces the last pod.
    #[arg(long, requires = "take_over")]
    pub cr_only: bool,
    /// Hand the unfinished rolling upgrade to the operator
    ///
    /// The operator continues the upgrade under its own rules.
    #[arg(long, conflicts_with = "take_over")]
    pub hand_over: bool,
    /// The order in which to replace the pods.
    #[command(flatten)]
    pub order: OrderArgs,
    /// The flags shared by `resume` and the `upgrade` subcommands.
    #[command(flatten)]
    pub change: ChangeArgs,
}

impl ResumeArgs {
    /// Returns the change of control that the flags request: from the operator to baoctl, from
    /// baoctl to the operator, or none.
    #[must_use]
    pub const fn driver_change(&self) -> DriverChange {
        match (self.take_over, self.cr_only, self.hand_over) {
            (true, true, _) => DriverChange::FromOperatorLater,
            (true, false, _) => DriverChange::FromOperator,
            (false, _, true) => DriverChange::ToOperator,
            (false, _, false) => DriverChange::None,
        }
    }
}
