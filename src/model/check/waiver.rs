//! The safety rules that a user can waive, each with its own flag.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::model::check::CheckId;

/// A safety rule that the user has waived with a flag. `--yes` implies no waiver.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub enum Waiver {
    /// `--ignore-check ID`: ignore a preflight check that failed or could not run.
    IgnoreCheck(#[cfg_attr(test, schemars(with = "String"))] CheckId),
    /// `--allow-downtime`: accept that a cluster of one or two voters is down while a pod restarts.
    AllowDowntime,
    /// `--allow-no-snapshot`: continue without a snapshot, although the OpenBaoCluster or an
    /// irreversible upgrade requires one.
    AllowNoSnapshot,
    /// `--accept-one-way`: accept that the upgrade is irreversible once the target version has been
    /// leader.
    AcceptOneWay,
    /// `--wait-for-unseal`: wait for each new pod to be unsealed manually.
    WaitForUnseal,
    /// `--no-token`: run without an OpenBao token, so baoctl cannot read the voters or request a
    /// step-down.
    NoToken,
}

impl fmt::Display for Waiver {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::IgnoreCheck(id) if *id == CheckId::TrialServer => f.write_str("--no-trial"),
            Self::IgnoreCheck(id) => write!(f, "--ignore-check {id}"),
            Self::AllowDowntime => f.write_str("--allow-downtime"),
            Self::AllowNoSnapshot => f.write_str("--allow-no-snapshot"),
            Self::AcceptOneWay => f.write_str("--accept-one-way"),
            Self::WaitForUnseal => f.write_str("--wait-for-unseal"),
            Self::NoToken => f.write_str("--no-token"),
        }
    }
}
