//! The commands of a blue/green upgrade.

use std::time::Duration;

use clap::{Args, ValueEnum};

use crate::model::{blue_green::blue_green_run::Until, version::Version};

use super::{
    change::{ChangeArgs, UnattendedArg, parse_image},
    duration,
};

/// Flags of `baoctl upgrade bluegreen`.
#[expect(
    clippy::struct_excessive_bools,
    reason = "independent switches of the command line"
)]
#[derive(Debug, Clone, Args)]
pub struct BlueGreenArgs {
    /// Name of the OpenBaoCluster
    pub cluster: Option<String>,
    /// Target version. Defaults to spec.version
    #[arg(long, value_name = "VERSION")]
    pub to: Option<Version>,
    /// Target image
    ///
    /// Defaults to the declared image, or to the current repository with the new tag.
    #[arg(long, value_name = "IMAGE", value_parser = parse_image)]
    pub image: Option<String>,
    /// Stage at which to stop
    ///
    /// Defaults to `done`, or to `ready` if spec.upgrade.blueGreen.autoPromote is false.
    #[arg(long, value_enum, value_name = "POINT")]
    pub until: Option<UntilArg>,
    /// Time to monitor green after the cutover, before removing blue
    ///
    /// By default, there is no soak period.
    #[arg(long, value_name = "DURATION", value_parser = duration::parse)]
    pub soak: Option<Duration>,
    /// Delete blue's volumes when blue is removed. By default they are kept, and they block a
    /// later upgrade to the same version and image as blue
    #[arg(long)]
    pub delete_blue_volumes: bool,
    /// Delete green volumes left by an earlier attempt, including their data
    #[arg(long)]
    pub delete_leftover_volumes: bool,
    /// Print the plan without changing anything
    #[arg(long)]
    pub dry_run: bool,
    /// Pause the operator and take over the upgrade that it started
    #[arg(long)]
    pub take_over: bool,
    /// The flags shared by `resume` and the `upgrade` subcommands.
    #[command(flatten)]
    pub change: ChangeArgs,
    #[command(flatten)]
    pub unattended: UnattendedArg,
}

/// Flags of `baoctl upgrade promote`.
#[derive(Debug, Clone, Args)]
pub struct PromoteArgs {
    /// Name of the OpenBaoCluster
    pub cluster: Option<String>,
    /// Stage at which to stop
    #[arg(long, value_enum, value_name = "POINT", default_value = "done")]
    pub until: UntilArg,
    /// Pause the operator and take over the upgrade that it started
    #[arg(long)]
    pub take_over: bool,
    /// The flags shared by `resume` and the `upgrade` subcommands.
    #[command(flatten)]
    pub change: ChangeArgs,
}

/// Flags of `baoctl upgrade abort` and `baoctl upgrade rollback`.
#[derive(Debug, Clone, Args)]
pub struct WayBackArgs {
    /// Name of the OpenBaoCluster
    pub cluster: Option<String>,
    /// Pause the operator and take over the upgrade that it started
    #[arg(long)]
    pub take_over: bool,
    /// The flags shared by `resume` and the `upgrade` subcommands.
    #[command(flatten)]
    pub change: ChangeArgs,
}

/// The value of `--until`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum UntilArg {
    /// The green servers are in sync as non-voters
    Ready,
    /// Green has the leader and serves clients; the blue servers keep running as non-voters
    Cutover,
    /// Blue has been removed
    Done,
}

impl From<UntilArg> for Until {
    fn from(until: UntilArg) -> Self {
        match until {
            UntilArg::Ready => Self::Ready,
            UntilArg::Cutover => Self::Cutover,
            UntilArg::Done => Self::Done,
        }
    }
}
