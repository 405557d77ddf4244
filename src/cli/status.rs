//! `baoctl status`.

use std::time::Duration;

use clap::Args;

use super::{access::AccessArgs, duration, version_data::VersionDataArgs};

/// Flags of `baoctl status`.
#[derive(Debug, Clone, Args)]
#[expect(clippy::struct_excessive_bools, reason = "independent flags")]
pub struct StatusArgs {
    /// Name of the OpenBaoCluster, or of the Helm chart's StatefulSet
    pub cluster: Option<String>,
    /// List the clusters in all namespaces
    ///
    /// Shows only the status that their Kubernetes resources report.
    #[arg(short = 'A', long, conflicts_with_all = ["cluster", "watch", "wait"])]
    pub all_namespaces: bool,
    /// With -A, list only the clusters with these labels, such as tier=production
    #[arg(
        short = 'l',
        long,
        value_name = "SELECTOR",
        requires = "all_namespaces"
    )]
    pub selector: Option<String>,
    /// With -A, list the clusters of these kubeconfig contexts, separated by commas
    #[arg(
        long,
        value_name = "NAMES",
        value_delimiter = ',',
        requires = "all_namespaces"
    )]
    pub contexts: Vec<String>,
    /// With -A, list the clusters of every kubeconfig context
    #[arg(long, requires = "all_namespaces", conflicts_with = "contexts")]
    pub all_contexts: bool,
    /// Keep watching and print each change
    #[arg(short, long)]
    pub watch: bool,
    /// Wait until the upgrade finishes or stops
    ///
    /// Exits with the code of --check when no upgrade is unfinished, or with 5, 6 or 7 when an upgrade has
    /// stopped and no run is continuing it. If the operator is stuck in an upgrade, the wait does
    /// not end automatically.
    #[arg(long)]
    pub wait: bool,
    /// Maximum time to wait or watch; exits with code 124 on timeout
    #[arg(long, value_name = "DURATION", value_parser = duration::parse)]
    pub timeout: Option<Duration>,
    /// Exit with a non-zero code if the cluster has a problem
    ///
    /// The code is 5 if there is a problem, 6 if data or availability is at risk, and 10 if
    /// something could not be read.
    #[arg(long, conflicts_with_all = ["all_namespaces", "watch", "wait"])]
    pub check: bool,
    /// How to reach OpenBao.
    #[command(flatten)]
    pub access: AccessArgs,
    #[command(flatten)]
    pub version_data: VersionDataArgs,
}

impl StatusArgs {
    /// Returns true if the command keeps polling (`--watch` or `--wait`).
    #[must_use]
    pub const fn goes_on(&self) -> bool {
        self.watch || self.wait
    }
}
