//! `baoctl upgrade`.

use clap::{Args, Subcommand};

use crate::model::version::Version;

use super::{
    change::{ChangeArgs, OrderArgs},
    colours::{BlueGreenArgs, PromoteArgs, WayBackArgs},
    help, image,
};

/// The strategies.
#[derive(Debug, Clone, Subcommand)]
pub enum UpgradeCommand {
    /// Replace the pods one at a time, the leader last
    ///
    /// Runs preflight, shows the plan, asks once, then acts. On a cluster with
    /// an unfinished run to the same version it finishes that run.
    #[command(
        after_help = help::ROLLING_EXAMPLES,
        after_long_help = help::with_exit_codes(help::ROLLING_EXAMPLES)
    )]
    Rolling(Box<RollingArgs>),
    /// Bring up new pods beside the old ones, then move everything over at once
    ///
    /// For clusters of the strategy BlueGreen. Green joins without votes and
    /// catches up; then it gets the votes, the leadership and the clients, and
    /// blue goes. Until blue is removed, `upgrade rollback` goes back where the
    /// versions allow it. `--until` stops on the way.
    #[command(
        name = "bluegreen",
        after_help = help::BLUE_GREEN_EXAMPLES,
        after_long_help = help::with_exit_codes(help::BLUE_GREEN_EXAMPLES)
    )]
    BlueGreen(Box<BlueGreenArgs>),
    /// Go on with a blue/green upgrade that stopped at `--until`
    Promote(Box<PromoteArgs>),
    /// Remove green before it has any vote; nothing that serves is touched
    Abort(Box<WayBackArgs>),
    /// Go back to the version that an unfinished upgrade came from
    ///
    /// Of a rolling upgrade, the pods that were replaced get the old version again,
    /// one at a time. Of a blue/green one, blue gets votes, leadership and clients
    /// back, then green is removed. Refused where the old version could not read the
    /// data any more: once the new one has led across a one-way door.
    Rollback(Box<WayBackArgs>),
}

/// Flags of `baoctl upgrade rolling`.
#[expect(
    clippy::struct_excessive_bools,
    reason = "independent switches of the command line"
)]
#[derive(Debug, Clone, Args)]
pub struct RollingArgs {
    /// Name of the OpenBaoCluster, or of the Helm chart's StatefulSet
    pub cluster: Option<String>,
    /// The target version. Defaults to spec.version, or to the version in the chart's template
    #[arg(long, value_name = "VERSION")]
    pub to: Option<Version>,
    /// The target image. Defaults to the declared image, or the current repository with the new tag
    #[arg(long, value_name = "IMAGE", value_parser = image::parse)]
    pub image: Option<String>,
    /// On a cluster of the Helm chart: put the image of --to into its template first, where
    /// nobody else writes it
    #[arg(long, requires = "to", conflicts_with = "restart")]
    pub set_image: bool,
    /// Replace every pod on the version it runs, with the same care
    #[arg(long, conflicts_with_all = ["to", "image", "order", "until_point_of_no_return"])]
    pub restart: bool,
    /// Pause the operator and take over the upgrade that it started
    #[arg(long, conflicts_with_all = ["restart", "set_image"])]
    pub take_over: bool,
    /// Print the plan; change nothing
    #[arg(long)]
    pub dry_run: bool,
    /// Stop with 7 before the first act that cannot be undone; `baoctl resume` goes on. Not
    /// for long: the standbys are new by then, and if the leader fails one of them leads.
    /// Without effect where the versions have a way back throughout
    #[arg(long)]
    pub until_point_of_no_return: bool,
    /// In which order.
    #[command(flatten)]
    pub order: OrderArgs,
    /// What every change takes.
    #[command(flatten)]
    pub change: ChangeArgs,
}

impl UpgradeCommand {
    /// What every change takes.
    #[must_use]
    pub const fn change(&self) -> &ChangeArgs {
        match self {
            Self::Rolling(typed) => &typed.change,
            Self::BlueGreen(typed) => &typed.change,
            Self::Promote(typed) => &typed.change,
            Self::Abort(typed) | Self::Rollback(typed) => &typed.change,
        }
    }

    /// Whether `--take-over` was given.
    pub(crate) const fn takes_over(&self) -> bool {
        match self {
            Self::Rolling(typed) => typed.take_over,
            Self::BlueGreen(typed) => typed.take_over,
            Self::Promote(typed) => typed.take_over,
            Self::Abort(typed) | Self::Rollback(typed) => typed.take_over,
        }
    }

    /// Whether only the plan is asked for.
    #[must_use]
    pub const fn is_dry_run(&self) -> bool {
        match self {
            Self::Rolling(typed) => typed.dry_run,
            Self::BlueGreen(typed) => typed.dry_run,
            Self::Promote(_) | Self::Abort(_) | Self::Rollback(_) => false,
        }
    }
}
