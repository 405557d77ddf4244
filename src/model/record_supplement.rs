//! Additional fields of a stored run record. They are kept apart because adding a field to the
//! public [`RunRecord`] would break library users.

use std::{cell::RefCell, rc::Rc};

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::{intent::StepDownVia, names::PodName, record::RunRecord, version::Version};

/// A shared handle to the supplement of the current run. The Kubernetes adapter includes the
/// supplement whenever it writes the run record.
pub(crate) type SharedSupplement = Rc<RefCell<RecordSupplement>>;

/// The fields that are stored with a run record but are not part of its public type. A field is
/// `None` until it is read or determined. While a field is `None`, writing the record leaves the
/// field's stored value unchanged.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RecordSupplement {
    pub(crate) snapshot_source: Option<SnapshotSource>,
    /// The UIDs of green's volume claims that may be left over from before this upgrade, because
    /// the upgrade is not known to have created them.
    pub(crate) earlier_claims: Option<Vec<String>>,
    /// The most recent halt.
    pub(crate) last_halt: Option<LastHalt>,
    /// The mounts that did not work when the run began, if there were any.
    pub(crate) failed_mounts: Option<Vec<String>>,
    /// Whether the last process ran with `--step-down-via job`, which `status` then prints.
    pub(crate) uses_step_down_job: Option<bool>,
    /// Whether the record's `restarts` come from a changed configuration, and not from `--restart`. A
    /// release that ignores this restarts those pods even if the change has been reverted.
    pub(crate) restarts_for_config: bool,
    /// Whether the run has stopped for `--until-point-of-no-return`, which clears the record's own field.
    pub(crate) has_stopped_early: bool,
    /// The pods of a cure, whose run replaces no other. A release that ignores this finishes the whole change
    /// as a resumed run.
    pub(crate) cures: Vec<PodName>,
}

/// Why and when the run halted. The reason is a string, so that reasons from later releases can be
/// read.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct LastHalt {
    pub(crate) reason: String,
    pub(crate) message: String,
    pub(crate) at: Timestamp,
    /// When the configuration with which the run has halted was written.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) config_written_at: Option<Timestamp>,
}

/// The version of the server that wrote a snapshot.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SnapshotSource {
    /// The digest of the snapshot that `version` applies to. A run can replace its snapshot.
    pub(crate) sha256: String,
    pub(crate) version: Version,
}

impl RecordSupplement {
    /// Records the step-down method, unless the run has only used the default.
    pub(crate) fn use_step_down(&mut self, via: StepDownVia) {
        if via == StepDownVia::Job || self.uses_step_down_job.is_some() {
            self.uses_step_down_job = Some(via == StepDownVia::Job);
        }
    }

    /// Returns the version of the server that wrote the run's snapshot. `None` if it was not
    /// recorded for this snapshot, as with earlier releases.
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
