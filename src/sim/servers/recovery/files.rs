//! The files in a server's Raft path.
//!
//! `vault.db` and `raft/raft.db` contain only the number of a simulated database. A process keeps
//! using the database that it opened, even if its files are moved.

use std::collections::BTreeMap;

use serde::Deserialize;

use super::Incident;
use crate::sim::{
    servers::{Configuration, Member, Servers, log::Entry, volume::Volume},
    sim_time::SimTime,
};

/// The contents of each file by relative path. A directory has no contents.
pub(crate) type Files = BTreeMap<String, Option<String>>;

pub(super) const DATABASE: &str = "vault.db";
const LOG: &str = "raft/raft.db";
const PEERS: &str = "raft/peers.json";

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(in crate::sim::servers) enum Condition {
    #[default]
    Intact,
    /// Raft has state but the storage is empty, so the server can neither join nor be initialized.
    Bootstrapped,
    Corrupt,
}

pub(super) fn create(disk: &mut Files, database: usize) {
    disk.insert("raft".to_owned(), None);
    for (path, kind) in [(DATABASE, "database"), (LOG, "log")] {
        disk.entry(path.to_owned())
            .or_insert_with(|| Some(format!("{kind} {database}")));
    }
}

/// The number of the database that this file belongs to.
pub(super) fn number(disk: &Files, path: &str) -> Option<usize> {
    let (kind, number) = disk.get(path)?.as_ref()?.split_once(' ')?;
    if !matches!(kind, "database" | "log") {
        return None;
    }
    number.parse().ok()
}

impl Servers {
    pub(in crate::sim) fn files(&self, pod: &str) -> Files {
        self.recovery.disks.get(pod).cloned().unwrap_or_default()
    }

    /// A volume whose database has only the keys that a scan looks for.
    pub(in crate::sim) fn database_keys(&self, pod: &str) -> Files {
        let volume = self
            .volumes
            .iter()
            .find(|it| it.pod == pod && it.initialized);
        let keys = volume.map(|it| {
            let versions = it
                .log
                .installed(it.committed)
                .map(|it| format!("core/versions/{it}\n"));
            versions.chain(["core/keyring".to_owned()]).collect()
        });
        Files::from([(DATABASE.to_owned(), Some(keys.unwrap_or_default()))])
    }

    /// Stores a pod's files after a shell command has run. A copied database becomes independent of
    /// its original.
    pub(in crate::sim) fn set_files(&mut self, pod: &str, files: &Files) {
        let before = self.files(pod);
        let mut after = files.clone();
        let mut copies = BTreeMap::new();
        for (path, contents) in &before {
            let Some(database) = number(&before, path) else {
                continue;
            };
            let places = files.iter().filter(|it| it.1 == contents).map(|it| it.0);
            let mut places: Vec<&String> = places.collect();
            if places.is_empty() && self.volumes[database].logged_data().is_some() {
                self.recovery
                    .history
                    .push(Incident::Deleted(format!("{path} of {pod}")));
            }
            places.sort_by_key(|place| *place != path);
            for place in places.into_iter().skip(1) {
                let copy = copies.entry(database).or_insert_with(|| {
                    self.volumes.push(self.volumes[database].clone());
                    self.volumes.len() - 1
                });
                let text = contents
                    .as_ref()
                    .map(|it| it.replace(&database.to_string(), &copy.to_string()));
                after.insert(place.clone(), text);
            }
        }
        self.recovery.disks.insert(pod.to_owned(), after);
    }

    pub(in crate::sim) fn attach_disk(&mut self, pod: &str, source: &str) {
        let recovery = &mut self.recovery;
        recovery.sources.insert(pod.to_owned(), source.to_owned());
        if let Some(files) = recovery.detached.remove(source) {
            recovery.disks.insert(pod.to_owned(), files);
        }
    }

    pub(in crate::sim) fn detach_disk(&mut self, pod: &str) {
        let recovery = &mut self.recovery;
        let files = recovery.disks.remove(pod);
        let source = recovery.sources.remove(pod);
        recovery.detached.extend(source.zip(files));
    }

    /// Deletes a directory or disk, even if a pod uses it.
    pub(in crate::sim) fn erase_disk(&mut self, source: &str) {
        let recovery = &mut self.recovery;
        recovery.detached.remove(source);
        for (pod, _) in recovery.sources.iter().filter(|it| it.1 == source) {
            recovery.disks.remove(pod);
        }
        let incident = Incident::Deleted(format!("the volume {source}"));
        recovery.history.push(incident);
    }

    /// Keeps the damage that a test starts from out of the checker's history.
    pub(in crate::sim) fn forget_deletions(&mut self) {
        self.recovery
            .history
            .retain(|it| !matches!(it, Incident::Deleted(_)));
    }

    pub(crate) fn is_blocked(&self, pod: &str) -> bool {
        self.files(pod).get(DATABASE) == Some(&None)
    }

    /// Damages the database in a pod's Raft path, and kills the server.
    pub(in crate::sim) fn corrupt(&mut self, pod: &str, now: SimTime) {
        if let Some(database) = number(&self.files(pod), DATABASE) {
            self.volumes[database].condition = Condition::Corrupt;
        }
        if let Some(node) = self.running(pod) {
            self.exit(node, 2, now);
        }
        self.disturbed(now);
    }

    /// Opens or creates the files of a starting process, which exits if that fails.
    pub(in crate::sim::servers) fn open_files(&mut self, node: usize, at: SimTime) {
        match self.open_database(&self.nodes[node].pod.clone()) {
            Ok(database) => {
                let volume = &mut self.volumes[database];
                // A restart abandons a join that has not received any data.
                volume.initialized = volume.applied_data().is_some();
                self.nodes[node].volume = database;
                self.nodes[node].loaded.shares =
                    volume.applied_data().map_or((0, 0), |it| it.shares);
                let started = "==> OpenBao server started!".to_owned();
                self.nodes[node].lines.push(started);
            }
            Err(why) => {
                self.nodes[node].lines.push(format!(
                    "error initializing storage of type raft: failed to create fsm: failed to \
                     open bolt file: {why}"
                ));
                self.exit(node, 1, at);
            }
        }
    }

    fn open_database(&mut self, pod: &str) -> Result<usize, &'static str> {
        if self.is_blocked(pod) {
            return Err("open /bao/data/vault.db: is a directory");
        }
        let disk = self.recovery.disks.entry(pod.to_owned()).or_default();
        let database = number(disk, DATABASE).unwrap_or_else(|| {
            self.volumes.push(Volume::empty(pod));
            self.volumes.len() - 1
        });
        create(disk, database);
        let has_foreign_log =
            number(disk, LOG).is_some_and(|log| log != database && self.volumes[log].initialized);
        let volume = &mut self.volumes[database];
        if volume.condition == Condition::Corrupt || has_foreign_log && volume.initialized {
            return Err("invalid database");
        }
        if has_foreign_log {
            volume.condition = Condition::Bootstrapped;
        }
        Ok(database)
    }

    /// Applies and deletes `peers.json` if it exists (O40). Returns false if it is invalid.
    pub(super) fn read_peers_file(&mut self, node: usize) -> bool {
        #[derive(Deserialize)]
        struct Peer {
            id: String,
            non_voter: bool,
        }
        let pod = self.nodes[node].pod.clone();
        let disk = self.recovery.disks.entry(pod.clone()).or_default();
        let Some(Some(text)) = disk.get(PEERS) else {
            return true;
        };
        let Ok(peers) = serde_json::from_str::<Vec<Peer>>(text) else {
            return false;
        };
        disk.remove(PEERS);
        let data = self.volume(node).logged_data();
        let kept = data.map_or_default(|it| it.writes.clone());
        self.recovery.history.push(Incident::Recovered { kept });
        if self.can_elect_among(&|it| it != pod) {
            self.recovery.history.push(Incident::SplitBrain(pod));
        }
        let members = peers
            .into_iter()
            .map(|it| Member {
                id: it.id,
                voter: !it.non_voter,
            })
            .collect();
        let volume = self.volume_mut(node);
        volume.committed = volume
            .log
            .put(volume.term, Entry::Configuration(Configuration { members }));
        true
    }
}
