//! `baoctl preflight`.

use std::path::PathBuf;

use clap::{Args, ValueEnum};

use crate::model::version::Version;

use super::{
    access::AccessArgs,
    change::{LockArgs, WaiverArgs, parse_image},
    reports::ReportArgs,
    trial::TrialArgs,
    version_data::VersionDataArgs,
};

/// Flags of `baoctl preflight`.
#[derive(Debug, Clone, Args)]
pub struct PreflightArgs {
    /// Name of the OpenBaoCluster, or of the Helm chart's StatefulSet
    pub cluster: Option<String>,
    /// Target version
    ///
    /// Defaults to spec.version, or to the version in the Helm chart's pod template. On a chart
    /// cluster, you can check a version before you put it in the template.
    #[arg(long, value_name = "VERSION")]
    pub to: Option<Version>,
    /// Target image
    ///
    /// Defaults to the current repository with the new tag.
    #[arg(long, value_name = "IMAGE", value_parser = parse_image)]
    pub image: Option<String>,
    /// Upgrade strategy to check
    ///
    /// Defaults to the strategy of the unfinished upgrade, or else to the cluster's strategy.
    #[arg(long, value_enum)]
    pub strategy: Option<StrategyArg>,
    /// Evaluate only this check or category, such as raft; can be repeated
    #[arg(long, value_name = "ID")]
    pub only: Vec<String>,
    /// List the checks and what they verify; needs no cluster
    #[arg(long)]
    pub list_checks: bool,
    /// List the versions that the cluster can upgrade to
    ///
    /// Includes what is known about each upgrade path.
    #[arg(long, conflicts_with = "to")]
    pub list_targets: bool,
    /// File or directory in which the upgrade will save its snapshot
    ///
    /// Before Helm values that make an irreversible upgrade, preflight saves a snapshot there too,
    /// with the suffix .early.
    #[arg(long, value_name = "FILE")]
    pub snapshot: Option<PathBuf>,
    /// Assume that the upgrade will end a pause that another user requested
    #[arg(long)]
    pub end_pause: bool,
    /// Lowest verdict that fails the command
    #[arg(long, value_enum, value_name = "VERDICT", default_value_t)]
    pub fail_on: FailOn,
    /// Check the output of `helm template` instead of the current template. FILE can be a
    /// directory, or - for stdin; can be repeated
    #[arg(short, long, value_name = "FILE", conflicts_with_all = ["image", "list_checks", "list_targets"])]
    pub filename: Vec<PathBuf>,
    #[command(flatten)]
    pub trial: TrialArgs,
    /// The flags that waive safety rules.
    #[command(flatten)]
    pub waivers: WaiverArgs,
    /// The flags for writes that the operator's admission policy would deny.
    #[command(flatten)]
    pub lock: LockArgs,
    /// How to reach OpenBao.
    #[command(flatten)]
    pub access: AccessArgs,
    /// The report and recording files to write.
    #[command(flatten)]
    pub reports: ReportArgs,
    #[command(flatten)]
    pub version_data: VersionDataArgs,
}

/// The value of `--strategy`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum StrategyArg {
    /// Replace the pods one at a time
    Rolling,
    /// Start new pods alongside the old ones
    #[value(name = "bluegreen")]
    BlueGreen,
}

/// The value of `--fail-on`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, ValueEnum)]
pub enum FailOn {
    /// Also fail on a warning
    Warn,
    /// Fail if a check fails or cannot be evaluated
    #[default]
    Fail,
}
