//! The process exit codes, the same in every output format.

use serde::{Deserialize, Serialize};

/// The exit code of a command. The numbers are stable, so scripts can depend on them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(
    test,
    derive(schemars::JsonSchema),
    schemars(extend("enum" = Self::ALL.map(Self::number)))
)]
#[serde(into = "u8", try_from = "u8")]
pub enum ExitCode {
    /// Done, or there was nothing to do.
    Ok,
    /// An unexpected error occurred.
    Unexpected,
    /// The command line was invalid.
    Usage,
    /// A preflight check failed; nothing was changed.
    PreflightFailed,
    /// Preflight warned and `--fail-on=warn` was given.
    PreflightWarned,
    /// The run halted and saved its progress; the cluster is still serving.
    Halted,
    /// The run halted, and the cluster is at risk. The cluster has no leader or no quorum, a voter
    /// is sealed or empty, or several voters are down and one more failure would lose quorum
    /// ([`crate::model::cluster_health::ClusterHealth::at_risk`]).
    HaltedAtRisk,
    /// Paused at a safe point on request.
    Paused,
    /// Declined at the prompt, or a prompt was needed and there is no terminal.
    Declined,
    /// Another run or the operator holds the lock.
    Locked,
    /// The cluster was unreachable or access was denied; nothing was changed.
    Unreachable,
    /// The overall `--timeout` expired.
    TimedOut,
    /// Interrupted by SIGINT at a safe point; resumable.
    Interrupted,
    /// Terminated by SIGTERM at a safe point; resumable.
    Terminated,
}

impl ExitCode {
    /// Every code, in the order help and documentation list them.
    pub const ALL: [Self; 14] = [
        Self::Ok,
        Self::Unexpected,
        Self::Usage,
        Self::PreflightFailed,
        Self::PreflightWarned,
        Self::Halted,
        Self::HaltedAtRisk,
        Self::Paused,
        Self::Declined,
        Self::Locked,
        Self::Unreachable,
        Self::TimedOut,
        Self::Interrupted,
        Self::Terminated,
    ];

    /// The number the process exits with.
    #[must_use]
    pub const fn number(self) -> u8 {
        match self {
            Self::Ok => 0,
            Self::Unexpected => 1,
            Self::Usage => 2,
            Self::PreflightFailed => 3,
            Self::PreflightWarned => 4,
            Self::Halted => 5,
            Self::HaltedAtRisk => 6,
            Self::Paused => 7,
            Self::Declined => 8,
            Self::Locked => 9,
            Self::Unreachable => 10,
            Self::TimedOut => 124,
            Self::Interrupted => 130,
            Self::Terminated => 143,
        }
    }

    /// A one-line description for help and documentation.
    #[must_use]
    pub const fn meaning(self) -> &'static str {
        match self {
            Self::Ok => "succeeded, or there was nothing to do",
            Self::Unexpected => "unexpected error",
            Self::Usage => "invalid or incomplete command line, or invalid input file",
            Self::PreflightFailed => "a preflight check failed; nothing was changed",
            Self::PreflightWarned => "a preflight check warned and --fail-on=warn was set",
            Self::Halted => {
                "halted with progress saved; the cluster is serving, as far as baoctl can observe"
            }
            Self::HaltedAtRisk => {
                "halted; cluster at risk (for example, no leader, a sealed server or two separate \
                 clusters)"
            }
            Self::Paused => "paused at a safe point on request",
            Self::Declined => "confirmation was declined, or was required and there is no terminal",
            Self::Locked => "another run or the operator holds the lock",
            Self::Unreachable => {
                "the cluster was unreachable or access was denied; nothing was changed"
            }
            Self::TimedOut => "--timeout expired",
            Self::Interrupted => "interrupted (SIGINT) at a safe point; the run can be resumed",
            Self::Terminated => "terminated (SIGTERM) at a safe point; the run can be resumed",
        }
    }

    /// The value of `outcome` in machine-readable output.
    #[must_use]
    pub const fn outcome(self) -> &'static str {
        match self {
            Self::Ok => "ok",
            Self::Unexpected => "error",
            Self::Usage => "usage",
            Self::PreflightFailed => "preflightFailed",
            Self::PreflightWarned => "preflightWarned",
            Self::Halted => "halted",
            Self::HaltedAtRisk => "haltedAtRisk",
            Self::Paused => "paused",
            Self::Declined => "declined",
            Self::Locked => "locked",
            Self::Unreachable => "unreachable",
            Self::TimedOut => "timedOut",
            Self::Interrupted => "interrupted",
            Self::Terminated => "terminated",
        }
    }
}

impl From<ExitCode> for u8 {
    fn from(code: ExitCode) -> Self {
        code.number()
    }
}

impl TryFrom<u8> for ExitCode {
    type Error = String;

    fn try_from(number: u8) -> Result<Self, String> {
        Self::ALL
            .into_iter()
            .find(|code| code.number() == number)
            .ok_or_else(|| format!("{number} is not an exit code of baoctl"))
    }
}

#[cfg(test)]
mod tests {
    use super::ExitCode;

    #[test]
    fn every_code_is_listed_once_and_found_again_by_its_number() {
        for code in ExitCode::ALL {
            assert_eq!(ExitCode::try_from(code.number()), Ok(code));
        }
        let mut numbers: Vec<u8> = ExitCode::ALL.map(ExitCode::number).to_vec();
        numbers.sort_unstable();
        numbers.dedup();
        assert_eq!(numbers.len(), ExitCode::ALL.len());
        assert!(ExitCode::try_from(77).is_err());
    }
}
