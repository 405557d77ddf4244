//! `baoctl status`.

use std::time::Duration;

use clap::Args;

use super::{access::AccessArgs, duration};

/// Its flags.
#[derive(Debug, Clone, Args)]
pub struct StatusArgs {
    /// Name of the OpenBaoCluster, or of the Helm chart's StatefulSet
    pub cluster: Option<String>,
    /// List the clusters in all namespaces
    ///
    /// Shows only the status that their Kubernetes resources report.
    #[arg(short = 'A', long, conflicts_with_all = ["cluster", "watch", "wait"])]
    pub all_namespaces: bool,
    /// Keep watching and print each change
    #[arg(short, long)]
    pub watch: bool,
    /// Wait until the upgrade finishes or stops
    ///
    /// Exits with code 0 when no upgrade is unfinished, or with 5, 6 or 7 when an upgrade has
    /// stopped and no run is continuing it. If the operator is stuck in an upgrade, the wait does
    /// not end automatically.
    #[arg(long)]
    pub wait: bool,
    /// Maximum time to wait or watch; exits with code 124 on timeout
    #[arg(long, value_name = "DURATION", value_parser = duration::parse)]
    pub timeout: Option<Duration>,
    /// How to reach OpenBao.
    #[command(flatten)]
    pub access: AccessArgs,
}

impl StatusArgs {
    /// Whether one look is not enough.
    #[must_use]
    pub const fn goes_on(&self) -> bool {
        self.watch || self.wait
    }
}
