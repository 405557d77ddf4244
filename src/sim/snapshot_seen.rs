//! Reports recorded and required snapshots to the invariant checker.

use std::{fmt::Write as _, fs};

use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

use super::{
    oracle::{SavedSnapshot, SnapshotSeen},
    servers::is_one_way,
    world::World,
};

impl World {
    fn record_value(&self) -> Value {
        let record = self.recorded().map(serde_json::from_str);
        record.and_then(Result::ok).unwrap_or_default()
    }

    /// Passes the snapshot in the run record to the invariant checker after a write.
    pub(super) fn check_recorded_snapshot(&mut self) {
        let record = self.record_value();
        let Some(run) = record["id"].as_str() else {
            return;
        };
        let snapshot = &record["snapshot"];
        let text = |name: &str| snapshot[name].as_str().unwrap_or_default().to_owned();
        let saved = snapshot["index"].as_u64().map(|index| SavedSnapshot {
            file: text("file"),
            sha256: text("sha256"),
            index,
        });
        let now = self.now();
        self.oracle.recorded_snapshot(run, saved, now);
    }

    /// Checks the snapshot files after baoctl exits and, if it succeeded, the cluster's version.
    pub(crate) fn check_exit(&mut self, is_success: bool) {
        let view = self.view();
        let now = self.now();
        self.oracle.snapshot_files(digest_of_file, now);
        if is_success {
            self.oracle.exited_with_success(&view, now);
        }
    }

    /// Makes the recorded snapshot look older than a day, without simulating that day.
    pub(crate) fn age_snapshot(&mut self) {
        let mut record = self.record_value();
        if let Some(at) = record.pointer_mut("/snapshot/at") {
            *at = json!("2026-01-01T00:00:00Z");
            self.overwrite_record(&record.to_string());
        }
    }

    /// Reads the snapshot state from the raw run record, independently of the baoctl code that
    /// wrote it.
    pub(super) fn snapshot_seen(&self) -> SnapshotSeen {
        let record = self.record_value();
        let asks = |pointer| {
            let asked = self.resource().and_then(|object| object.pointer(pointer));
            asked.and_then(Value::as_bool) == Some(true)
        };
        let version = |pointer| record.pointer(pointer).and_then(Value::as_str);
        let one_way = version("/from")
            .zip(version("/target/version"))
            .is_some_and(|(from, to)| is_one_way(from, to));
        let waivers = record["waivers"].as_array();
        SnapshotSeen {
            demanded: one_way
                || asks("/spec/upgrade/preUpgradeSnapshot")
                || (self.sets.len() > 1 && asks("/spec/upgrade/blueGreen/preUpgradeSnapshot")),
            waived: waivers.is_some_and(|all| all.iter().any(|one| one == "allowNoSnapshot")),
            index: record.pointer("/snapshot/index").and_then(Value::as_u64),
        }
    }
}

fn digest_of_file(file: &str) -> Option<String> {
    let digest = Sha256::digest(fs::read(file).ok()?);
    digest.iter().try_fold(String::new(), |mut hex, byte| {
        write!(hex, "{byte:02x}").ok().map(|()| hex)
    })
}
