//! `baoctl resume`.

use clap::Args;

use crate::model::intent::DriverChange;

use super::change::{ChangeArgs, OrderArgs};

/// Its flags.
#[derive(Debug, Clone, Args)]
pub struct ResumeArgs {
    /// Name of the OpenBaoCluster
    pub cluster: Option<String>,
    /// Pause the operator and finish the rolling or blue/green upgrade that it started
    #[arg(long)]
    pub take_over: bool,
    /// With --take-over: write nothing but the OpenBaoCluster, where the admission lock
    /// denies the rest. The operator itself releases the last pod
    #[arg(long, requires = "take_over")]
    pub cr_only: bool,
    /// Give the unfinished rolling upgrade to the in-cluster operator, which goes on
    /// by its own rules
    #[arg(long, conflicts_with = "take_over")]
    pub hand_over: bool,
    /// In which order.
    #[command(flatten)]
    pub order: OrderArgs,
    /// What every change takes.
    #[command(flatten)]
    pub change: ChangeArgs,
}

impl ResumeArgs {
    /// Whether the upgrade changes hands.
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
