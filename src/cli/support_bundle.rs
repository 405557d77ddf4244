//! `baoctl support-bundle`.

use std::path::PathBuf;

use clap::Args;

use crate::model::version::Version;

use super::access::AccessArgs;

/// The flags of `support-bundle`.
#[derive(Debug, Clone, Args)]
pub struct SupportBundleArgs {
    /// Name of the OpenBaoCluster, or of the Helm chart's StatefulSet
    pub cluster: Option<String>,
    /// Archive to create. Defaults to baoctl-support-CLUSTER-TIME.tar.gz
    #[arg(long, value_name = "FILE")]
    pub file: Option<PathBuf>,
    /// Run the preflight checks for an upgrade to this version
    #[arg(long, value_name = "VERSION")]
    pub to: Option<Version>,
    /// Number of lines to read from each log; 0 omits the logs
    #[arg(long, value_name = "LINES", default_value_t = 5000)]
    pub log_lines: u32,
    /// How to reach OpenBao.
    #[command(flatten)]
    pub access: AccessArgs,
}
