//! `baoctl replay` and `baoctl report`.

use clap::Args;

/// Their flags.
#[derive(Debug, Clone, Args)]
pub struct ReplayArgs {
    /// Run ID, or an event file from --record or -o ndjson. Defaults to the last run
    pub run: Option<String>,
}
