//! The flags for a user-supplied smoke test (`--verify`).

use std::{fmt, str::FromStr, time::Duration};

use clap::Args;

use super::duration;

/// The default of `--verify-timeout`.
pub(crate) const DEFAULT_TIMEOUT: Duration = Duration::from_mins(5);

/// Flags of the commands that start or continue a run.
#[derive(Debug, Clone, Args)]
#[command(next_help_heading = "Smoke test")]
pub struct VerifyArgs {
    /// Run this shell command as a smoke test, and halt if it fails
    ///
    /// The command runs before the first change, after each pod, before the point of no return
    /// and at the end. It receives BAOCTL_CLUSTER, BAOCTL_NAMESPACE, BAOCTL_PHASE, BAOCTL_POD and
    /// BAOCTL_VERSION. Pass it again when you resume.
    #[arg(long, value_name = "COMMAND")]
    pub(crate) verify: Option<Script>,
    /// Kill the --verify command and halt if one execution takes longer than this
    #[arg(long, value_name = "DURATION", value_parser = duration::parse, default_value = "5m")]
    pub(crate) verify_timeout: Duration,
    /// Resume a run that was started with --verify, without running the smoke test
    #[arg(long, conflicts_with = "verify")]
    pub(crate) no_verify: bool,
}

impl Default for VerifyArgs {
    fn default() -> Self {
        Self {
            verify: None,
            verify_timeout: DEFAULT_TIMEOUT,
            no_verify: false,
        }
    }
}

/// A shell command. It can contain secrets, so `Debug` does not print it.
#[derive(Clone)]
pub(crate) struct Script(String);

impl Script {
    pub(crate) fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Debug for Script {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Script(..)")
    }
}

impl FromStr for Script {
    type Err = &'static str;

    /// Rejects an empty command, so that an unset shell variable cannot become a test that always
    /// passes.
    fn from_str(text: &str) -> Result<Self, Self::Err> {
        if text.trim().is_empty() {
            return Err("must not be empty");
        }
        Ok(Self(text.to_owned()))
    }
}
