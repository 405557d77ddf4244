//! Checks that a required snapshot is taken first (S14), and that no snapshot is lost (S18).

use super::{Oracle, View, WriteEffect};
use crate::sim::sim_time::SimTime;

/// The snapshot requirement and status, as stored on the `OpenBaoCluster`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct SnapshotSeen {
    /// Whether a snapshot is required, by the spec or because the upgrade is irreversible.
    pub demanded: bool,
    /// Whether the run record waives the snapshot.
    pub waived: bool,
    /// The Raft index of the recorded snapshot.
    pub index: Option<u64>,
}

/// A snapshot that a run has recorded.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::sim) struct SavedSnapshot {
    pub(in crate::sim) file: String,
    pub(in crate::sim) sha256: String,
    pub(in crate::sim) index: u64,
}

/// The snapshots of the latest run, oldest first.
#[derive(Debug, Default)]
pub(super) struct Snapshots {
    run: String,
    saved: Vec<SavedSnapshot>,
    /// The committed index when the old version lost the ability to lead.
    pub(super) last_old_index: Option<u64>,
}

impl Oracle {
    /// S18: checks that `run` has not dropped its recorded snapshot, or replaced it after the point
    /// of no return.
    pub(in crate::sim) fn recorded_snapshot(
        &mut self,
        run: &str,
        snapshot: Option<SavedSnapshot>,
        now: SimTime,
    ) {
        if self.snapshots.run != run {
            run.clone_into(&mut self.snapshots.run);
            self.snapshots.saved.clear();
        }
        let previous = self.snapshots.saved.last().cloned();
        if previous == snapshot {
            return;
        }
        self.snapshots.saved.extend(snapshot.clone());
        let Some(SavedSnapshot { file, .. }) = previous else {
            return;
        };
        self.check("S18");
        let last_old_index = self.snapshots.last_old_index;
        let text = match snapshot {
            None => format!("the snapshot {file} was dropped from the record"),
            Some(new) if last_old_index.is_some_and(|last| new.index > last) => {
                format!("the snapshot {file} was replaced after the point of no return")
            }
            Some(_) => return,
        };
        self.violated("S18", now, text);
    }

    /// Checks that the file of each snapshot still has its recorded digest.
    pub(in crate::sim) fn snapshot_files(
        &mut self,
        digest: fn(&str) -> Option<String>,
        now: SimTime,
    ) {
        for saved in self.snapshots.saved.clone() {
            self.check("S18");
            if digest(&saved.file) != Some(saved.sha256) {
                let text = format!("the snapshot {} was overwritten or removed", saved.file);
                self.violated("S18", now, text);
            }
        }
    }

    pub(super) fn safeguarded(&mut self, effect: &WriteEffect, before: &View, now: SimTime) {
        let disturbs = matches!(
            effect,
            WriteEffect::Release { .. }
                | WriteEffect::StepDown { .. }
                | WriteEffect::Demote { .. }
                | WriteEffect::Select { .. }
        );
        // A rollback does not require a snapshot.
        if !disturbs || self.back {
            return;
        }
        let SnapshotSeen {
            demanded,
            waived,
            index,
        } = before.snapshot;
        if !demanded && index.is_none() {
            return;
        }
        self.check("S14");
        match index {
            None if waived => {}
            None => {
                let text = format!("wrote without the required snapshot: {effect:?}");
                self.violated("S14", now, text);
            }
            Some(index) if index == 0 || index > before.committed => {
                let text = format!(
                    "the snapshot is recorded with index {index}, but the committed index is {}",
                    before.committed
                );
                self.violated("S14", now, text);
            }
            Some(_) => {}
        }
    }
}
