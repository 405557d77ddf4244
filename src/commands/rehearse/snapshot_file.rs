//! The file a rehearsal takes its snapshot to.

use std::{env, fs, io, os::unix::fs::DirBuilderExt as _, path::PathBuf};

use crate::sim::scenario::Scenario;

/// Taken away at the end: a snapshot of an embedded cluster must not be taken
/// for one of the real cluster. One that was there before stays, and halts the
/// run, as in life.
pub(super) struct SnapshotFile(Option<PathBuf>);

impl SnapshotFile {
    /// The one of this rehearsal, which has not begun.
    pub(super) fn of(scenario: &Scenario) -> Self {
        let file = scenario.snapshot.as_ref();
        Self(
            file.filter(|file| fs::symlink_metadata(file).is_err())
                .cloned(),
        )
    }

    /// Whether it is the rehearsal's to overwrite: nothing was there when it began.
    pub(super) const fn is_own(&self) -> bool {
        self.0.is_some()
    }
}

/// Rehearsals that are played side by side write to no common file.
pub(super) fn with_own_file(mut scenario: Scenario, number: u64) -> Scenario {
    if let Some(file) = &mut scenario.snapshot {
        file.as_mut_os_string().push(format!(".{number}"));
    }
    scenario
}

impl Drop for SnapshotFile {
    fn drop(&mut self) {
        if let Some(file) = &self.0
            && let Err(error) = fs::remove_file(file)
        {
            // A run that was refused has made none.
            tracing::debug!(%error, file = %file.display(), "no snapshot to take away");
        }
    }
}

/// A private directory for the snapshots of a rehearsal that was given no file.
pub(super) struct SnapshotDirectory(PathBuf);

impl SnapshotDirectory {
    /// The name appears in the output, so it depends only on the seed unless it is in use.
    pub(super) fn create(seed: u64) -> io::Result<Self> {
        let mut attempt = 1;
        loop {
            let path = env::temp_dir().join(format!("baoctl-rehearsal-{seed}-{attempt}"));
            match fs::DirBuilder::new().mode(0o700).create(&path) {
                Err(error) if error.kind() == io::ErrorKind::AlreadyExists => attempt += 1,
                result => return result.map(|()| Self(path)),
            }
        }
    }

    pub(super) fn file(&self) -> PathBuf {
        self.0.join("prod.snap")
    }
}

impl Drop for SnapshotDirectory {
    fn drop(&mut self) {
        if let Err(error) = fs::remove_dir_all(&self.0) {
            tracing::debug!(%error, directory = %self.0.display(), "could not remove the snapshots");
        }
    }
}
