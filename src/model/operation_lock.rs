//! The lock that shows who holds a cluster.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

/// The lock in `status.operationLock`, which allows one upgrade, backup or restore at a time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct OperationLock {
    /// The operation that holds the lock: `Upgrade`, `Backup` or `Restore`.
    pub operation: String,
    /// The identity of the lock holder. It starts with `baoctl/` for a baoctl run.
    pub holder: String,
    /// The holder's description of what it is doing.
    pub message: Option<String>,
    /// When the lock was last renewed, or when it was acquired if it has not been renewed.
    pub renewed_at: Option<Timestamp>,
}

impl OperationLock {
    /// The prefix of every holder that is a baoctl run: `baoctl/<user>/<id>`.
    pub const OURS: &'static str = "baoctl/";

    /// Whether a baoctl run holds it.
    #[must_use]
    pub fn is_baoctl(&self) -> bool {
        self.holder.starts_with(Self::OURS)
    }

    /// Returns true if `--take-over` may take the lock from its holder. The lock of a restore must
    /// not be taken, because the restore would continue anyway and replace the servers' data.
    #[must_use]
    pub fn may_be_taken_over(&self) -> bool {
        self.operation != "Restore"
    }

    /// Whether the operator holds it for a backup. A paused operator keeps that lock after the backup's Job
    /// has ended (P18), so a run takes it, and waits for the Job instead.
    pub(crate) fn is_for_backup(&self) -> bool {
        self.is_operators() && self.operation == "Backup"
    }

    /// Whether the operator itself holds it, for an upgrade, a backup or a restore
    /// (P18).
    #[must_use]
    pub fn is_operators(&self) -> bool {
        ["openbaocluster/", "openbaorestore/"]
            .iter()
            .any(|own| self.holder.starts_with(own))
    }
}
