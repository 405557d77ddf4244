//! The actual state and history of the servers' data, for the repair checker.

use std::collections::BTreeSet;

use super::{
    Condition, Data,
    files::{DATABASE, Files, number},
};
use crate::sim::{
    servers::{Configuration, Release, Servers, volume::Volume},
    sim_time::SimTime,
};

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Incident {
    /// A client's write was acknowledged.
    Acknowledged {
        write: u32,
        /// Whether the server's data descends from a restored snapshot.
        is_after_restore: bool,
    },
    /// A server that has these writes read `peers.json`.
    Recovered {
        kept: BTreeSet<u32>,
    },
    /// A leader applied an uploaded snapshot.
    Restored,
    Unsealed {
        pod: String,
        release: Release,
    },
    /// A command removed or overwrote a file that held data.
    Deleted(String),
    /// This pod read `peers.json` although the other voters could still elect a leader.
    SplitBrain(String),
}

impl Servers {
    pub(in crate::sim) fn take_history(&mut self) -> Vec<Incident> {
        std::mem::take(&mut self.recovery.history)
    }

    pub(super) fn note_unsealed(&mut self, node: usize) {
        let pod = self.nodes[node].pod.clone();
        let release = self.nodes[node].release;
        self.recovery
            .history
            .push(Incident::Unsealed { pod, release });
    }

    /// Sends one write to each active server that accepts the clients' tokens.
    pub(in crate::sim) fn write_as_client(&mut self, now: SimTime) {
        for node in 0..self.nodes.len() {
            if self.takes_writes(node)
                && let Some(mut data) = self
                    .volume(node)
                    .logged_data()
                    .filter(|it| it.has_clients)
                    .cloned()
            {
                let write = self.serial();
                data.writes.insert(write);
                self.recovery.history.push(Incident::Acknowledged {
                    write,
                    is_after_restore: data.restore != 0,
                });
                self.store(node, data, now);
            }
        }
    }

    /// Whether a pod's server is active, or `None` if it is not running.
    pub(crate) fn is_active(&self, pod: &str) -> Option<bool> {
        let server = &self.nodes[self.running(pod)?];
        (!server.paused).then_some(server.active.is_some())
    }

    /// The pod of each leader that has a quorum, and its data.
    pub(crate) fn live_data(&self) -> impl Iterator<Item = (&str, &Data)> {
        let leaders = (0..self.nodes.len()).filter(|it| self.takes_writes(*it));
        leaders
            .filter_map(|it| Some((self.nodes[it].pod.as_str(), self.volume(it).applied_data()?)))
    }

    /// Checks that a pod is a voter that serves the same data as `leader`.
    pub(in crate::sim) fn serves_with(&self, pod: &str, leader: &str) -> Result<(), &'static str> {
        let (node, leader) = self
            .running(pod)
            .zip(self.running(leader))
            .ok_or("is not running")?;
        let server = &self.nodes[node];
        let volume = self.volume(node);
        if !server.takes_part() {
            Err("is not unsealed")
        } else if node != leader
            && !(self.linked(leader, node)
                && volume.logged_data() == self.volume(leader).logged_data())
        {
            Err("does not have the leader's data")
        } else if volume
            .applied_data()
            .is_none_or(|it| it.restore != server.loaded.restore)
        {
            Err("serves the mounts and policies from before the restore")
        } else if volume
            .applied_data()
            .is_none_or(|it| it.tls_key != server.loaded.tls_key)
        {
            Err("uses an outdated Raft TLS key")
        } else if self
            .volume(leader)
            .log
            .configuration()
            .and_then(|it| it.voter(pod))
            != Some(true)
        {
            Err("is not a voter")
        } else if number(&self.files(pod), DATABASE) != Some(server.volume) {
            Err("runs on files that were moved")
        } else if self.files(pod).contains_key("raft/peers.json") {
            Err("would read peers.json at its next start")
        } else {
            Ok(())
        }
    }

    /// Whether the servers other than `pod` include a leader and a quorum of its voters.
    pub(in crate::sim) fn has_quorum_without(&self, pod: &str) -> bool {
        (0..self.nodes.len())
            .filter(|it| self.nodes[*it].leads())
            .any(|leader| {
                let votes = |id: &&str| {
                    *id != pod
                        && self
                            .running(id)
                            .is_some_and(|it| it == leader || self.linked(leader, it))
                };
                self.volume(leader)
                    .log
                    .configuration()
                    .is_some_and(|list| list.voters().filter(votes).count() >= list.quorum())
            })
    }

    fn databases(&self, pod: &str) -> impl Iterator<Item = (&str, &Volume)> {
        let disk = self.recovery.disks.get(pod).into_iter();
        disk.flat_map(|disk| self.databases_on(disk))
    }

    fn databases_on<'a>(&'a self, disk: &'a Files) -> impl Iterator<Item = (&'a str, &'a Volume)> {
        let paths = disk.keys().filter(|path| path.contains(DATABASE));
        paths.filter_map(move |path| Some((path.as_str(), &self.volumes[number(disk, path)?])))
    }

    /// The intact database that a pod's server would start with, if it has the users' data.
    fn usable(&self, pod: &str) -> Option<&Volume> {
        self.databases(pod)
            .find(|(path, it)| *path == DATABASE && it.is_usable())
            .map(|it| it.1)
    }

    pub(in crate::sim) fn has_data(&self, pod: &str) -> bool {
        self.usable(pod).is_some()
    }

    pub(crate) fn has_usable_data(&self) -> bool {
        self.recovery
            .disks
            .keys()
            .any(|pod| self.usable(pod).is_some())
    }

    /// The writes in the intact databases that the servers would start with.
    pub(in crate::sim) fn attached_writes(&self) -> BTreeSet<u32> {
        let pods = self.recovery.disks.keys();
        let all = pods.filter_map(|pod| self.usable(pod)?.logged_data());
        all.flat_map(|it| &it.writes).copied().collect()
    }

    /// The writes in all files on the volumes, or only in those that are not corrupt.
    pub(in crate::sim) fn stored_writes(&self, only_intact: bool) -> BTreeSet<u32> {
        let disks = self.recovery.disks.values();
        let disks = disks.chain(self.recovery.detached.values());
        let all = disks.flat_map(|disk| self.databases_on(disk));
        let all = all.filter(|(_, it)| !only_intact || it.is_usable());
        all.filter_map(|(_, it)| it.logged_data())
            .flat_map(|it| &it.writes)
            .copied()
            .collect()
    }

    /// Whether the servers for which `runs` holds could elect a leader with their current files.
    pub(in crate::sim) fn can_elect_among(&self, runs: &dyn Fn(&str) -> bool) -> bool {
        let candidates = self.recovery.disks.keys().filter(|it| runs(it));
        candidates
            .filter_map(|it| self.usable(it)?.log.configuration())
            .any(|list| {
                let voters = list.voters().filter(|it| runs(it) && self.has_data(it));
                voters.count() >= list.quorum()
            })
    }

    /// Whether the cluster lacks a quorum only because voters with intact data are blocked from
    /// starting.
    pub(in crate::sim) fn needs_blocked_voters(&self) -> bool {
        let usable = self
            .recovery
            .disks
            .keys()
            .filter_map(|pod| self.usable(pod));
        let Some(newest) = usable.max_by_key(|it| it.log.end()) else {
            return false;
        };
        let list: Configuration = newest.log.configuration().cloned().unwrap_or_default();
        let is_intact = |pod| {
            self.databases(pod)
                .any(|(_, it)| it.is_usable() && it.cluster == newest.cluster)
        };
        let up = list
            .voters()
            .filter(|pod| self.usable(pod).is_some())
            .count();
        let blocked = list
            .voters()
            .filter(|pod| self.is_blocked(pod) && is_intact(pod))
            .count();
        up < list.quorum() && up + blocked >= list.quorum()
    }
}

impl Volume {
    fn is_usable(&self) -> bool {
        self.condition == Condition::Intact && self.logged_data().is_some_and(|it| it.has_clients)
    }
}
