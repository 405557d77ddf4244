//! The server behavior that only repairs depend on (`docs/facts/openbao.md` O35 to O40). It is off
//! until a test calls [`Servers::enable_recovery`], so it does not affect simulated upgrades.

mod bootstrap;
mod data;
mod files;
mod inspection;
mod requests;
mod restore;

use std::{collections::BTreeMap, sync::Arc, time::Duration};

pub(crate) use self::{data::Data, files::Files, inspection::Incident};
pub(super) use self::{
    data::{Diverged, Loaded},
    files::Condition,
};
use super::{Event, Servers, log::Entry};
use crate::sim::sim_time::SimTime;

/// The number of the users' key shares, and their threshold.
const SHARES: (u64, u64) = (5, 3);

#[derive(Default)]
pub(super) struct Recovery {
    pub(super) is_enabled: bool,
    /// The files in each pod's Raft path.
    disks: BTreeMap<String, Files>,
    /// The directory or disk that each pod's claim is bound to.
    sources: BTreeMap<String, String>,
    /// The files of each directory or disk that has outlived its claim.
    detached: BTreeMap<String, Files>,
    /// The pods that the `retry_join` stanzas list.
    retry_join: Vec<String>,
    history: Vec<Incident>,
    /// The last number that was used for a key, a marker, a restore or a client's write.
    serial: u32,
    fails_seal_status: bool,
}

/// Work that a server finishes some time after the request that started it.
#[derive(Debug, Clone, Copy)]
pub(super) enum Task {
    RetryJoin,
    /// Answers the leader's challenge, which adds the server to the Raft configuration.
    Answer {
        leader: usize,
        is_voter: bool,
    },
    /// Receives the first Raft entries from the leader.
    Receive,
    Initialize {
        key: u32,
        shares: (u64, u64),
    },
    Restore,
}

impl Servers {
    /// Gives each running server its files and data.
    pub(in crate::sim) fn enable_recovery(&mut self, retry_join: Vec<String>, now: SimTime) {
        self.stop_writes();
        self.allow_member_changes();
        self.recovery.is_enabled = true;
        self.recovery.retry_join = retry_join;
        let leader = self.serving().expect("a leader");
        let data = Data {
            cluster_id: self.shape.cluster_id.clone(),
            has_clients: true,
            shares: SHARES,
            ..Data::default()
        };
        for node in &mut self.nodes {
            node.loaded.shares = data.shares;
            let disk = self.recovery.disks.entry(node.pod.clone()).or_default();
            files::create(disk, node.volume);
        }
        self.say_members(leader, "initial configuration: index=1", now);
        self.store(leader, data, now);
    }

    /// Makes every request for `sys/seal-status` fail, or succeed again.
    pub(crate) const fn fail_seal_status(&mut self, fails: bool) {
        self.recovery.fails_seal_status = fails;
    }

    /// Moves the clock forward without simulating the time in between.
    pub(in crate::sim) fn skip(&mut self, span: Duration) {
        let queue = std::mem::take(&mut self.queue).into_iter();
        self.queue = queue
            .map(|((at, order), event)| ((at + span, order), event))
            .collect();
        self.now += span;
    }

    pub(super) fn perform(&mut self, node: usize, task: Task, at: SimTime) {
        if !self.nodes[node].listens() {
            return;
        }
        match task {
            Task::RetryJoin => self.retry_join(node, at),
            Task::Answer { leader, is_voter } => self.answer_challenge(node, leader, is_voter, at),
            Task::Receive => self.receive(node, at),
            Task::Initialize { key, shares } => self.finish_initialization(node, key, shares, at),
            Task::Restore => self.apply_upload(node, at),
        }
    }

    /// A candidate adopts the highest term among the responses to its pre-vote. Former voters that
    /// form a quorum of their own list therefore win a later term than a recovered server's, and
    /// depose it.
    pub(super) fn learn_term(&mut self, candidate: usize, peers: &[usize]) {
        let highest = peers.iter().map(|it| self.volume(*it).term).max();
        if let Some(term) = highest
            && self.recovery.is_enabled
        {
            self.volume_mut(candidate).enter(term);
        }
    }

    fn after(&mut self, at: SimTime, millis: u64, node: usize, task: Task) {
        self.schedule(
            at + Duration::from_millis(millis),
            Event::Recovery(node, task),
        );
    }

    fn serial(&mut self) -> u32 {
        self.recovery.serial += 1;
        self.recovery.serial
    }

    fn store(&mut self, leader: usize, data: Data, at: SimTime) -> (u64, u64) {
        self.commit(leader, Entry::Data(Arc::new(data)), at)
    }

    fn is_shamir(&self) -> bool {
        self.shape.keys_after.is_some()
    }

    fn takes_writes(&self, node: usize) -> bool {
        self.nodes[node].serves() && self.commits_at_once(node)
    }
}
