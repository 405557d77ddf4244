//! How an empty server gets data: it is initialized, or it joins a cluster.

use std::sync::Arc;

use super::{Condition, Data, SHARES, Task};
use crate::sim::{
    servers::{Event, Servers, log::Entry, volume::Foreign},
    sim_time::SimTime,
};

pub(super) const INITIALIZATION_MS: u64 = 7000;
const RETRY_MS: u64 = 2000;
const HAS_STATE: &str = "failed to bootstrap cluster: cluster already has state";

impl Servers {
    /// Starts initializing a server, and returns the serial number that identifies its keys and
    /// root token.
    pub(super) fn initialize(
        &mut self,
        node: usize,
        shares: (u64, u64),
        at: SimTime,
    ) -> Result<u32, &'static str> {
        let volume = self.volume_mut(node);
        if volume.initialized {
            return Err("Vault is already initialized");
        }
        if volume.condition == Condition::Bootstrapped {
            return Err(HAS_STATE);
        }
        volume.condition = Condition::Bootstrapped;
        let key = self.serial();
        self.after(
            at,
            INITIALIZATION_MS,
            node,
            Task::Initialize { key, shares },
        );
        Ok(key)
    }

    /// Initializes the first empty server, as a user's job would. Returns false if there is none.
    pub(in crate::sim) fn initialize_any(&mut self, at: SimTime) -> bool {
        (0..self.nodes.len()).any(|node| {
            let has_started =
                self.nodes[node].listens() && self.initialize(node, (1, 1), at).is_ok();
            if has_started {
                self.nodes[node]
                    .loaded
                    .given_shares
                    .insert("job".to_owned());
            }
            has_started
        })
    }

    /// Gives each temporary cluster one key share, as baoctl 0.2.0 did.
    pub(crate) fn use_one_temporary_share(&mut self) {
        for event in self.queue.values_mut() {
            if let Event::Recovery(_, Task::Initialize { shares, .. }) = event {
                *shares = (1, 1);
            }
        }
        for node in self
            .nodes
            .iter_mut()
            .filter(|it| it.loaded.shares != SHARES)
        {
            node.loaded.shares = (1, 1);
        }
        for volume in &mut self.volumes {
            if let Some(data) = volume.logged_data().filter(|it| !it.has_clients) {
                let data = Data {
                    shares: (1, 1),
                    ..data.clone()
                };
                volume
                    .log
                    .set(volume.log.last(), Entry::Data(Arc::new(data)));
            }
        }
    }

    pub(super) fn finish_initialization(
        &mut self,
        node: usize,
        key: u32,
        shares: (u64, u64),
        at: SimTime,
    ) {
        let id = self.identity();
        let data = Data {
            cluster_id: id.clone(),
            seal_key: if self.is_shamir() { key } else { 0 },
            tls_key: key,
            shares,
            root_token: Some(format!("s.root{key}")),
            ..Data::default()
        };
        self.found(node);
        let volume = self.volume_mut(node);
        volume.cluster = Some(Foreign {
            id,
            name: format!("vault-cluster-{key}"),
        });
        volume.condition = Condition::Intact;
        volume.committed = volume.log.put(1, Entry::Data(Arc::new(data)));
        self.nodes[node].loaded.shares = shares;
        self.unseal(node, at);
        if self.nodes[node].takes_part() && self.win(node, false) {
            self.lead(node, (30, 500), at);
        }
    }

    pub(in crate::sim::servers) fn retry_join(&mut self, node: usize, at: SimTime) {
        let targets = self.recovery.retry_join.clone();
        if !targets.is_empty()
            && targets
                .iter()
                .all(|pod| self.request_join(node, pod, true, at).is_err())
        {
            self.after(at, RETRY_MS, node, Task::RetryJoin);
        }
    }

    /// Requests a challenge through the server in `target`, which forwards to its leader.
    pub(super) fn request_join(
        &mut self,
        node: usize,
        target: &str,
        is_voter: bool,
        at: SimTime,
    ) -> Result<(), &'static str> {
        const NO_CHALLENGE: &str = "failed to join raft cluster: failed to get raft challenge";
        if self.volume(node).initialized {
            return Ok(());
        }
        let target = self
            .running(target)
            .filter(|it| self.linked_pods(node, *it))
            .ok_or(NO_CHALLENGE)?;
        let leader = (0..self.nodes.len())
            .find(|it| self.takes_writes(*it) && (*it == target || self.follows(*it, target)))
            .ok_or(NO_CHALLENGE)?;
        if self.volume(node).condition == Condition::Bootstrapped {
            self.nodes[node].say(
                at,
                "ERROR",
                &format!("core: failed to retry join raft cluster: err=\"{HAS_STATE}\""),
            );
            return Err(HAS_STATE);
        }
        self.volume_mut(node).initialized = true;
        self.nodes[node].loaded.shares = self
            .volume(leader)
            .applied_data()
            .map_or((0, 0), |it| it.shares);
        // With a Shamir seal, the server needs the cluster's unseal keys to answer the join
        // challenge.
        if self.nodes[leader].loaded.seal_key == 0 {
            let answers = at + self.shape.keys_after.unwrap_or_default();
            self.after(answers, 50, node, Task::Answer { leader, is_voter });
        }
        Ok(())
    }

    pub(super) fn answer_challenge(
        &mut self,
        node: usize,
        leader: usize,
        is_voter: bool,
        at: SimTime,
    ) {
        if !self.takes_writes(leader) || !self.linked_pods(node, leader) {
            self.volume_mut(node).initialized = false;
            return self.after(at, RETRY_MS, node, Task::RetryJoin);
        }
        let id = self.nodes[node].pod.clone();
        let list = self
            .volume(leader)
            .log
            .configuration()
            .cloned()
            .unwrap_or_default();
        // A server that was never removed keeps its vote.
        let list = list.with(&id, list.voter(&id) == Some(true));
        if !is_voter {
            self.commit(leader, Entry::NonVoter { id, listed: true }, at);
        }
        self.commit(leader, Entry::Configuration(list), at);
        // The leader's join response contains the stored TLS key, which the leader itself may not
        // be using.
        self.nodes[node].loaded.tls_key = self
            .volume(leader)
            .applied_data()
            .map_or(0, |it| it.tls_key);
        self.volume_mut(node).cluster = self.volume(leader).cluster.clone();
        self.volume_mut(node).condition = Condition::Bootstrapped;
        self.after(at, 200, node, Task::Receive);
    }

    pub(super) fn receive(&mut self, node: usize, at: SimTime) {
        let joining = &self.nodes[node];
        let leader = (0..self.nodes.len()).find(|&it| {
            self.nodes[it].leads()
                && self.linked_pods(it, node)
                && self.volume(it).cluster == self.volume(node).cluster
                && self
                    .volume(it)
                    .log
                    .configuration()
                    .is_some_and(|list| list.voter(&joining.pod).is_some())
        });
        let Some(leader) = leader else {
            return self.after(at, RETRY_MS, node, Task::Receive);
        };
        // The join fails, and the server's Raft state makes every later attempt fail too.
        if self.nodes[leader].loaded.tls_key != joining.loaded.tls_key {
            self.volume_mut(node).initialized = false;
            return self.after(at, RETRY_MS, node, Task::RetryJoin);
        }
        self.copy(leader, node);
        self.volume_mut(node).committed = self.volume(leader).committed;
        self.volume_mut(node).condition = Condition::Intact;
        self.nodes[node].reachable = true;
        self.within(at, (1000, 5000), Event::Unseal(node));
    }
}
