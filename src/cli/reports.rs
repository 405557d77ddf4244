//! The reports and recordings that a command writes.

use std::path::PathBuf;

use clap::Args;

/// The report flags of `preflight`, `resume` and the `upgrade` subcommands.
#[derive(Debug, Clone, Default, Args)]
#[command(next_help_heading = "Reports (also written if the command fails)")]
pub struct ReportArgs {
    /// Write a JUnit XML report with a test case for each check and each pod
    #[arg(long, value_name = "FILE")]
    pub junit: Option<PathBuf>,
    /// Append a short Markdown summary to this file, such as $GITHUB_STEP_SUMMARY
    #[arg(long, value_name = "FILE")]
    pub summary: Option<PathBuf>,
    /// Record the run's events in this file, for `baoctl replay`. By default, they are stored in
    /// $XDG_STATE_HOME/baoctl/runs
    #[arg(long, value_name = "FILE")]
    pub record: Option<PathBuf>,
}

/// Flags of `baoctl replay` and `baoctl report`.
#[derive(Debug, Clone, Args)]
pub struct ReplayArgs {
    /// Run ID, or an event file from --record or -o ndjson. Defaults to the last run
    pub run: Option<String>,
}
