//! `baoctl preflight`.

use std::path::PathBuf;

use clap::{Args, ValueEnum};

use crate::model::version::Version;

use super::{
    access::AccessArgs,
    change::{LockArgs, WaiverArgs},
    image,
    reports::ReportArgs,
};

/// Its flags.
#[derive(Debug, Clone, Args)]
pub struct PreflightArgs {
    /// Name of the OpenBaoCluster, or of the Helm chart's StatefulSet
    pub cluster: Option<String>,
    /// The target version. Defaults to spec.version, or to the version in the chart's template
    #[arg(long, value_name = "VERSION")]
    pub to: Option<Version>,
    /// The image to run; by default the present repository with the new tag
    #[arg(long, value_name = "IMAGE", value_parser = image::parse)]
    pub image: Option<String>,
    /// The kind of upgrade to check for; by default that of the unfinished
    /// upgrade, or else the cluster's own
    #[arg(long, value_enum)]
    pub strategy: Option<StrategyArg>,
    /// Show and judge only this check, or this category, such as raft; may be
    /// repeated
    #[arg(long, value_name = "ID")]
    pub only: Vec<String>,
    /// List the checks and what each asks; needs no cluster
    #[arg(long)]
    pub list_checks: bool,
    /// List the versions to go to from the present one, with what is known of each step
    #[arg(long, conflicts_with = "to")]
    pub list_targets: bool,
    /// Where the upgrade is to put its snapshot
    #[arg(long, value_name = "FILE")]
    pub snapshot: Option<PathBuf>,
    /// The upgrade is to end a pause that somebody else asked for
    #[arg(long)]
    pub end_pause: bool,
    /// What makes the command fail
    #[arg(long, value_enum, value_name = "VERDICT", default_value_t)]
    pub fail_on: FailOn,
    /// Waivers.
    #[command(flatten)]
    pub waivers: WaiverArgs,
    /// Ways through the admission lock.
    #[command(flatten)]
    pub lock: LockArgs,
    /// How to reach OpenBao.
    #[command(flatten)]
    pub access: AccessArgs,
    /// What it leaves for a pipeline.
    #[command(flatten)]
    pub reports: ReportArgs,
}

/// `--strategy`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum StrategyArg {
    /// Pod by pod
    Rolling,
    /// New pods beside the old ones
    #[value(name = "bluegreen")]
    BlueGreen,
}

/// `--fail-on`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, ValueEnum)]
pub enum FailOn {
    /// A warning too
    Warn,
    /// A failed check, or one that could not be evaluated
    #[default]
    Fail,
}
