//! `baoctl upgrade`.

use clap::{Args, Subcommand};

use crate::model::version::Version;

use super::{
    blue_green::{BlueGreenArgs, PromoteArgs, WayBackArgs},
    change::{ChangeArgs, OrderArgs, UnattendedArg, parse_image},
    help,
};

/// The subcommands of `baoctl upgrade`.
#[derive(Debug, Clone, Subcommand)]
pub enum UpgradeCommand {
    /// Replace the pods one at a time, leader last
    ///
    /// Runs the preflight checks, shows the plan and asks for confirmation once. If the cluster
    /// has an unfinished run to the same version, this command finishes that run.
    ///
    /// With the Helm chart, it also restarts the servers whose configuration has changed. If only
    /// the chart's version labels have changed, it updates them without a restart.
    #[command(
        after_help = help::first_examples(help::ROLLING_EXAMPLES),
        after_long_help = help::with_exit_codes(help::ROLLING_EXAMPLES),
        mut_arg("unattended", |it| it.conflicts_with_all(["restart", "take_over", "until_point_of_no_return"]))
    )]
    Rolling(Box<RollingArgs>),
    /// Start new pods alongside the old ones, then cut over to them
    ///
    /// For clusters with the BlueGreen strategy. The new (green) servers join as non-voters and
    /// catch up. baoctl then promotes them, moves leadership and client traffic to them, and
    /// removes the old (blue) servers. Until blue is removed, `upgrade rollback` can roll back if
    /// the versions allow it. Use `--until` to stop at an earlier stage.
    #[command(
        name = "bluegreen",
        after_help = help::first_examples(help::BLUE_GREEN_EXAMPLES),
        after_long_help = help::with_exit_codes(help::BLUE_GREEN_EXAMPLES),
        mut_arg("unattended", |it| it.conflicts_with_all(["take_over", "until"]))
    )]
    BlueGreen(Box<BlueGreenArgs>),
    /// Continue a blue/green upgrade that stopped at an `--until` stage
    Promote(Box<PromoteArgs>),
    /// Cancel a blue/green upgrade before promotion and remove the green pods
    ///
    /// The blue pods that serve clients are not changed.
    Abort(Box<WayBackArgs>),
    /// Roll back an unfinished upgrade to the original version
    ///
    /// In a rolling upgrade, the upgraded pods return to the old version one at a time. In a
    /// blue/green upgrade, the blue servers become voters again and take back leadership and
    /// client traffic, and then green is removed. After the new version has led in an
    /// irreversible upgrade, the old version cannot read the data, so baoctl refuses to roll
    /// back.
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
    /// Target version
    ///
    /// Defaults to spec.version, or to the version in the Helm chart's pod template.
    #[arg(long, value_name = "VERSION")]
    pub to: Option<Version>,
    /// Target image
    ///
    /// Defaults to the declared image, or to the current repository with the new tag.
    #[arg(long, value_name = "IMAGE", value_parser = parse_image)]
    pub image: Option<String>,
    /// Set the image for --to in the Helm chart's StatefulSet first
    ///
    /// Use this only if no other tool manages the pod template.
    #[arg(long, requires = "to", conflicts_with = "restart")]
    pub set_image: bool,
    /// Restart every pod on its current version, with the same checks
    #[arg(long, conflicts_with_all = ["to", "image", "order", "until_point_of_no_return"])]
    pub restart: bool,
    /// Pause the operator and take over the upgrade that it started
    #[arg(long, conflicts_with_all = ["restart", "set_image"])]
    pub take_over: bool,
    /// Print the plan without changing anything
    #[arg(long)]
    pub dry_run: bool,
    /// Stop with exit code 7 before the first irreversible step. Continue soon with
    /// `baoctl resume`: the standbys already run the new version, so one of them becomes leader
    /// if the leader fails. Has no effect on a reversible upgrade
    #[arg(long)]
    pub until_point_of_no_return: bool,
    /// The order in which to replace the pods.
    #[command(flatten)]
    pub order: OrderArgs,
    /// The flags shared by `resume` and the `upgrade` subcommands.
    #[command(flatten)]
    pub change: ChangeArgs,
    #[command(flatten)]
    pub unattended: UnattendedArg,
}

impl UpgradeCommand {
    /// Returns the flags that all `upgrade` subcommands share.
    #[must_use]
    pub const fn change(&self) -> &ChangeArgs {
        match self {
            Self::Rolling(typed) => &typed.change,
            Self::BlueGreen(typed) => &typed.change,
            Self::Promote(typed) => &typed.change,
            Self::Abort(typed) | Self::Rollback(typed) => &typed.change,
        }
    }

    pub(crate) const fn is_unattended(&self) -> bool {
        match self {
            Self::Rolling(typed) => typed.unattended.unattended,
            Self::BlueGreen(typed) => typed.unattended.unattended,
            Self::Promote(_) | Self::Abort(_) | Self::Rollback(_) => false,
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

    /// Whether `--dry-run` was given.
    #[must_use]
    pub const fn is_dry_run(&self) -> bool {
        match self {
            Self::Rolling(typed) => typed.dry_run,
            Self::BlueGreen(typed) => typed.dry_run,
            Self::Promote(_) | Self::Abort(_) | Self::Rollback(_) => false,
        }
    }
}
