//! The contents of a cluster's storage, and the parts of it that a process keeps in memory.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::sim::{
    servers::{Role, Servers, log::Entry, node::Phase, volume::Volume},
    sim_time::SimTime,
};

/// Everything that a snapshot replaces. Each change is a log entry with a complete copy.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Data {
    pub(crate) cluster_id: String,
    /// Whether the users' tokens are valid. This is false in a newly initialized cluster.
    pub(crate) has_clients: bool,
    pub(crate) writes: BTreeSet<u32>,
    /// The restore that this data descends from, or 0.
    pub(crate) restore: u32,
    /// Identifies the seal key. Key 0 is the original cluster's key, which the users hold.
    pub(crate) seal_key: u32,
    pub(crate) tls_key: u32,
    /// The number of key shares, and the threshold.
    pub(super) shares: (u64, u64),
    pub(super) root_token: Option<String>,
    /// The wrapping tokens, with their expiry in Unix seconds.
    pub(super) markers: BTreeMap<String, i64>,
}

/// What a process has read from its storage. A restore does not update it (O35).
#[derive(Debug, Clone, Default)]
pub(in crate::sim::servers) struct Loaded {
    /// All keyrings have the same term, so a running server never reloads this key.
    pub(in crate::sim::servers) tls_key: u32,
    pub(in crate::sim::servers) shares: (u64, u64),
    pub(super) seal_key: u32,
    /// The restore whose mounts and policies the process serves.
    pub(super) restore: u32,
    pub(super) given_shares: BTreeSet<String>,
    pub(super) upload: Option<Data>,
}

/// The database of a server that follows the log of another history (O51).
#[derive(Debug, Clone)]
pub(in crate::sim::servers) struct Diverged {
    data: Data,
    /// The restore that the log descends from. The next one replaces the database.
    restore: u32,
}

impl Volume {
    pub(in crate::sim::servers) fn applied_data(&self) -> Option<&Data> {
        self.data_up_to(self.committed)
    }

    /// The data including the entries that are not applied yet.
    pub(super) fn logged_data(&self) -> Option<&Data> {
        self.data_up_to(u64::MAX)
    }

    fn data_up_to(&self, index: u64) -> Option<&Data> {
        let logged = self.log.newest(index).find_map(|(_, entry)| match entry {
            Entry::Data(data) => Some(&**data),
            _ => None,
        })?;
        let diverged = self.diverged.as_ref();
        let diverged = diverged.filter(|it| it.restore == logged.restore);
        Some(diverged.map_or(logged, |it| &it.data))
    }
}

impl Servers {
    /// Reads the storage as a server does when it unseals. Returns false if it stays sealed.
    pub(in crate::sim::servers) fn load(&mut self, node: usize, at: SimTime) -> bool {
        let Some(data) = self.volume(node).applied_data() else {
            return false;
        };
        let given = self.nodes[node].loaded.given_shares.len() as u64;
        if data.seal_key != 0 && given < data.shares.1 || !self.read_peers_file(node) {
            self.nodes[node].say(at, "WARN", "failed to unseal core");
            return false;
        }
        let data = self
            .volume(node)
            .applied_data()
            .cloned()
            .unwrap_or_default();
        let loaded = &mut self.nodes[node].loaded;
        (loaded.tls_key, loaded.seal_key, loaded.restore) =
            (data.tls_key, data.seal_key, data.restore);
        loaded.given_shares.clear();
        if self
            .nodes
            .iter()
            .any(|it| it.takes_part() && it.loaded.tls_key != data.tls_key)
        {
            self.nodes[node].say(
                at,
                "ERROR",
                "storage.raft: failed to make requestVote RPC: error=\"remote error: tls: \
                 unrecognized name\"",
            );
        }
        self.note_unsealed(node);
        true
    }

    /// Makes a server that was restored separately follow a leader that lists it and has the same Raft
    /// TLS key. It keeps its database (O51).
    pub(in crate::sim::servers) fn follow_other_history(&mut self, node: usize, at: SimTime) {
        let server = &self.nodes[node];
        let volume = self.volume(node);
        let leader = (0..self.nodes.len()).find(|&it| {
            let list = self.volume(it).log.configuration();
            self.nodes[it].leads()
                && self.volume(it).cluster != volume.cluster
                && self.nodes[it].loaded.tls_key == server.loaded.tls_key
                && self.linked_pods(it, node)
                && list.is_some_and(|list| list.voter(&server.pod).is_some())
        });
        let Some((leader, data)) = leader.zip(volume.applied_data().cloned()) else {
            return;
        };
        let theirs = self.volume(leader).clone();
        if self.nodes[node].role == Role::Leader {
            self.lose(node, at);
        }
        self.nodes[node].reachable = true;
        let volume = self.volume_mut(node);
        volume.diverged = theirs.applied_data().map(|it| Diverged {
            data,
            restore: it.restore,
        });
        (volume.cluster, volume.term) = (theirs.cluster, theirs.term);
        (volume.log, volume.committed) = (theirs.log, theirs.committed);
    }

    /// Reacts to restored data. An active server reloads its mounts, and any server seals itself
    /// if the data has another seal key. It accepts that key only after a restart (O42).
    pub(in crate::sim::servers) fn notice_data(&mut self, node: usize, at: SimTime) {
        let Some(&Data {
            seal_key, restore, ..
        }) = self.volume(node).applied_data()
        else {
            return;
        };
        if self.nodes[node].active.is_some() {
            self.nodes[node].loaded.restore = restore;
        }
        if seal_key != self.nodes[node].loaded.seal_key {
            if self.nodes[node].role == Role::Leader {
                self.lose(node, at);
            }
            self.nodes[node].phase = Phase::Sealed;
        }
    }
}
