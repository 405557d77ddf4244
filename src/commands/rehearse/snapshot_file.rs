//! Manages the snapshot files of rehearsals.

use std::{env, fs, io, os::unix::fs::DirBuilderExt as _, path::PathBuf};

use crate::sim::scenario::Scenario;

/// Deletes a rehearsal's snapshot file when dropped, so that the file cannot be mistaken for a real
/// snapshot. If the file existed before the rehearsal, it is kept, and the simulated run halts just
/// as a real run would.
pub(super) struct SnapshotFile(Option<PathBuf>);

impl SnapshotFile {
    /// Call this before the rehearsal starts, to record whether the file already exists.
    pub(super) fn of(scenario: &Scenario) -> Self {
        let file = scenario.snapshot.as_ref();
        Self(
            file.filter(|file| fs::symlink_metadata(file).is_err())
                .cloned(),
        )
    }

    /// Whether the rehearsal may overwrite the file, because it did not exist at the start.
    pub(super) const fn is_own(&self) -> bool {
        self.0.is_some()
    }
}

/// Appends `number` to the snapshot's name, so that parallel rehearsals do not share a file.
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
            // The file may not exist, for example if the run was refused.
            tracing::debug!(%error, file = %file.display(), "no snapshot to take away");
        }
    }
}

/// A private directory for the snapshots of a rehearsal that was given no file.
pub(super) struct SnapshotDirectory(PathBuf);

impl SnapshotDirectory {
    /// Creates the directory. Its name appears in the output, which must be reproducible, so the
    /// name is built from the seed. A counter is incremented if that name is taken.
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
