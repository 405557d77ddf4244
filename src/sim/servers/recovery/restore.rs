//! The data in a snapshot, and how a leader restores it.

use std::io::Read as _;

use flate2::read::GzDecoder;
use serde_json::json;

use super::{Data, Incident, Task};
use crate::sim::{
    servers::{Event, Servers, answer::Outcome, ask::Asked, log::Entry, node::Writer},
    sim_time::SimTime,
};

/// The key of the last entry in `state.bin`, whose value is the `Data` as JSON.
const DATA_KEY: &str = "simulated/data";

impl Data {
    pub(crate) fn of_snapshot(archive: &[u8]) -> Option<Self> {
        let mut tar = Vec::new();
        GzDecoder::new(archive).read_to_end(&mut tar).ok()?;
        let text = String::from_utf8_lossy(&tar);
        let value = text.split_once(DATA_KEY)?.1;
        serde_json::Deserializer::from_str(&value[value.find("{\"")?..])
            .into_iter()
            .next()?
            .ok()
    }
}

/// Prefixes bytes with their length as a protobuf varint.
fn delimited(bytes: &[u8]) -> Vec<u8> {
    let mut prefix = Vec::new();
    let mut length = bytes.len();
    while length >= 0x80 {
        prefix.push(length.to_le_bytes()[0] | 0x80);
        length >>= 7;
    }
    [&prefix, &length.to_le_bytes()[..1], bytes].concat()
}

fn storage_entry(key: &str, value: &str) -> Vec<u8> {
    delimited(
        &[
            vec![0x0a],
            delimited(key.as_bytes()),
            vec![0x12],
            delimited(value.as_bytes()),
        ]
        .concat(),
    )
}

impl Servers {
    /// The `state.bin` of a server's snapshot (O36).
    pub(in crate::sim::servers) fn state_file(&self, node: usize) -> Option<Vec<u8>> {
        let volume = self.volume(node);
        let data = volume.applied_data()?;
        let mut state = storage_entry(
            "core/seal-config",
            &json!({ "type": self.shape.seal }).to_string(),
        );
        for (_, entry) in volume.log.newest(volume.committed) {
            if let Entry::Installed(release) = entry {
                state.extend(storage_entry(&format!("core/versions/{release}"), ""));
            }
        }
        state.extend(storage_entry(DATA_KEY, &json!(data).to_string()));
        Some(state)
    }

    /// Returns a snapshot of the leader's data after `edit`. The cluster keeps its own data.
    pub(in crate::sim) fn edited_snapshot(&mut self, edit: fn(&mut Data), now: SimTime) -> Vec<u8> {
        let leader = self.serving().expect("a leader");
        let original = self.volume(leader).clone();
        let mut data = original.applied_data().cloned().expect("data");
        edit(&mut data);
        let volume = self.volume_mut(leader);
        volume.committed = volume.log.put(volume.term, Entry::Data(data.into()));
        let archive = self.snapshot(leader, now);
        *self.volume_mut(leader) = original;
        archive.to_vec()
    }

    /// Accepts a snapshot. The leader responds before it applies the snapshot.
    pub(super) fn accept_upload(&mut self, node: usize, asked: &Asked<'_>) -> Outcome {
        let Some(data) = Data::of_snapshot(asked.request.body()) else {
            return Outcome::quick(self.refuse(node, 500, "failed to read snapshot file"));
        };
        if data.seal_key != self.nodes[node].loaded.seal_key && !asked.path.ends_with("-force") {
            return Outcome::quick(self.refuse(node, 400, "could not verify hash file"));
        }
        self.nodes[node].loaded.upload = Some(data);
        self.nodes[node].writer = Writer::Holding;
        self.after(asked.at, 600, node, Task::Restore);
        self.within(asked.at, (5600, 5800), Event::Unlock(node));
        Outcome::quick(self.bare(node, 204))
    }

    pub(super) fn apply_upload(&mut self, node: usize, at: SimTime) {
        let upload = self.nodes[node].loaded.upload.take();
        if !self.nodes[node].leads() {
            return;
        }
        let Some(mut data) = upload else {
            return;
        };
        data.restore = self.serial();
        self.recovery.history.push(Incident::Restored);
        // A restore invalidates tokens issued after the snapshot, which leaves only the
        // administrator's token.
        self.revoke_all(node, at);
        self.give_token_on(node, at);
        self.store(node, data, at);
    }
}
