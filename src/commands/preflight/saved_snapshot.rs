//! Checks that the snapshot of an interrupted run still exists, before that run needs it.

use std::{
    fs::{self, File},
    io::{self, Read as _},
};

use sha2::{Digest as _, Sha256};

use crate::model::{
    check::{CheckId, finding::Finding},
    run::record::SnapshotRecord,
};

fn sha256(file: &str) -> io::Result<String> {
    let mut file = File::open(file)?;
    let mut digest = Sha256::new();
    let mut piece = vec![0; 64 << 10];
    while let count @ 1.. = file.read(&mut piece)? {
        digest.update(&piece[..count]);
    }
    Ok(hex::encode(digest.finalize()))
}

/// Returns a finding unless the file is the one that the run saved. A missing file only warns,
/// because a run can be resumed on another machine.
pub(super) fn check(saved: &SnapshotRecord, is_waived: bool) -> Option<Finding> {
    let file = &saved.file;
    // The path comes from the cluster, so it could name a pipe or a device.
    let Some(found) = fs::metadata(file).ok().filter(fs::Metadata::is_file) else {
        let message = format!("the run saved its snapshot to {file}, which is not here");
        let remedy = "Check that you still have it. Only a snapshot can undo this upgrade";
        return Some(Finding::warn(CheckId::BackupSnapshot, message).remedy(remedy));
    };
    let why = if found.len() == saved.bytes {
        match sha256(file) {
            Ok(it) if it == saved.sha256 => return None,
            Ok(_) => "it has another checksum".to_owned(),
            Err(error) => {
                let message = format!("cannot check the run's snapshot {file}: {error}");
                return Some(Finding::warn(CheckId::BackupSnapshot, message));
            }
        }
    } else {
        format!("it has {} bytes instead of {}", found.len(), saved.bytes)
    };
    let message = format!("{file} is not the snapshot that the run saved: {why}");
    Some(if is_waived {
        Finding::warn(CheckId::BackupSnapshot, message)
    } else {
        Finding::fail(CheckId::BackupSnapshot, message).remedy(
            "Put that snapshot back. Or save another with `baoctl snapshot save`, and pass \
             --allow-no-snapshot",
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{model::check::finding::Verdict, sim::repair::Scratch};

    #[test]
    fn only_the_saved_bytes_count_as_the_snapshot() {
        let directory = Scratch::new();
        let file = directory.0.join("prod.snap");
        let saved = SnapshotRecord {
            file: file.display().to_string(),
            index: 1,
            bytes: 3,
            sha256: "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad".to_owned(),
            at: jiff::Timestamp::UNIX_EPOCH,
            version: None,
        };
        let verdict = |is_waived| check(&saved, is_waived).map(|it| it.verdict);
        assert_eq!(verdict(false), Some(Verdict::Warn));
        fs::write(&file, "abc").expect("written");
        assert_eq!(verdict(false), None);
        for changed in ["abd", "ab"] {
            fs::write(&file, changed).expect("written");
            assert_eq!(verdict(false), Some(Verdict::Fail));
            assert_eq!(verdict(true), Some(Verdict::Warn));
        }
    }
}
