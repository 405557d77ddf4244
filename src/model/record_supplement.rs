//! Additional fields of a stored run record. [`RunRecord`] is public, so it cannot gain fields.

use std::{cell::RefCell, rc::Rc};

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::{record::RunRecord, version::Version};

/// The supplement of this process's run. The Kubernetes adapter stores it with every record.
pub(crate) type SharedSupplement = Rc<RefCell<RecordSupplement>>;

/// A field is `None` until it is read or determined. A write leaves such a field unchanged.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct RecordSupplement {
    pub(crate) snapshot_source: Option<SnapshotSource>,
    /// UIDs of the claims with green's name that this upgrade did not create.
    pub(crate) earlier_claims: Option<Vec<String>>,
    /// Set only on a platform that has no status in which to store the halt.
    pub(crate) last_halt: Option<LastHalt>,
}

/// Why a process of this run halted. The reason is text, because later releases add reasons.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct LastHalt {
    pub(crate) reason: String,
    pub(crate) message: String,
    pub(crate) at: Timestamp,
}

/// The version of the server that wrote a snapshot.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SnapshotSource {
    /// Identifies the snapshot, because a run can replace it.
    pub(crate) sha256: String,
    pub(crate) version: Version,
}

impl RecordSupplement {
    /// The version that wrote the run's snapshot. Earlier releases did not record it.
    pub(crate) fn snapshot_version(&self, run: &RunRecord) -> Option<&Version> {
        let (source, snapshot) = self.snapshot_source.as_ref().zip(run.snapshot.as_ref())?;
        (source.sha256 == snapshot.sha256).then_some(&source.version)
    }

    /// UIDs of green's claims that the run must not delete.
    pub(crate) fn kept_claims(&self, run: &RunRecord) -> &[String] {
        match (&run.blue_green, &self.earlier_claims) {
            (Some(colours), Some(claims)) if !colours.delete_leftover_volumes => claims,
            _ => &[],
        }
    }
}
