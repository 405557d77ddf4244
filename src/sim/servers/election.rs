//! Raft leader election: timers, pre-votes and votes.

use super::{Event, Servers, node::Role};
use crate::sim::sim_time::SimTime;

/// The delay from losing the leader to starting an election. A follower checks for heartbeats only
/// every 5-10 s, and its peers refuse to vote until they have also lost the leader. On real
/// servers, a new server was active 8.2-15.2 s after the leader's SIGKILL (`docs/facts/openbao.md`
/// O8).
const NOTICES_MS: (u64, u64) = (7600, 14_400);
/// The delay before a candidate retries: 1-2 election timeouts of 5 s (O29).
const AGAIN_MS: (u64, u64) = (5000, 10_000);

impl Servers {
    /// Starts the election timer of a follower that has lost its leader.
    pub(super) fn expect_leader(&mut self, node: usize, at: SimTime) {
        let timer = self.nodes[node].timer;
        self.within(at, NOTICES_MS, Event::Election(node, timer));
    }

    /// Handles an expired election timer by starting an election, if the server is a voter.
    pub(super) fn stand(&mut self, node: usize, timer: u64, at: SimTime) {
        let one = &self.nodes[node];
        if one.timer != timer || !one.takes_part() || one.contact || one.role == Role::Leader {
            return;
        }
        self.nodes[node].knows_leader = false;
        if !self.volume(node).is_voter() {
            // A non-voter or removed server only logs a warning, and does not start an election.
            self.nodes[node].say(
                at,
                "WARN",
                "storage.raft: heartbeat timeout reached, not part of a stable configuration or a \
                 non-voter, not triggering a leader election",
            );
        } else if self.win(node, false) {
            self.lead(node, (30, 500), at);
            return;
        }
        self.within(at, AGAIN_MS, Event::Election(node, timer));
    }

    /// Runs an election, and returns whether the candidate wins a new term. A leadership transfer
    /// skips the pre-vote, and peers vote even if they still have a leader.
    pub(super) fn win(&mut self, candidate: usize, transferred: bool) -> bool {
        let Some(list) = self.volume(candidate).log.configuration().cloned() else {
            return false;
        };
        let end = self.volume(candidate).log.end();
        let peers: Vec<usize> = (0..self.nodes.len())
            .filter(|peer| {
                self.linked(candidate, *peer) && list.voter(&self.nodes[*peer].pod) == Some(true)
            })
            .collect();
        let granting = |peer: &&usize| {
            let knows = self.nodes[**peer].knows_leader || self.nodes[**peer].role == Role::Leader;
            (transferred || !knows) && end >= self.volume(**peer).log.end()
        };
        let granted: Vec<usize> = peers.iter().filter(granting).copied().collect();
        let own = usize::from(list.voter(&self.nodes[candidate].pod) == Some(true));
        if own + granted.len() < list.quorum() && !transferred {
            return false;
        }
        #[cfg(test)]
        self.learn_term(candidate, &peers);
        let heard = if transferred { &peers } else { &granted };
        let terms = heard.iter().map(|peer| self.volume(*peer).term);
        let term = terms.fold(self.volume(candidate).term, u64::max) + 1;
        let pod = self.nodes[candidate].pod.clone();
        self.volume_mut(candidate).enter(term);
        self.volume_mut(candidate).voted_for = Some(pod.clone());
        for peer in heard {
            self.volume_mut(*peer).enter(term);
        }
        for peer in &granted {
            self.volume_mut(*peer).voted_for = Some(pod.clone());
        }
        own + granted.len() >= list.quorum()
    }

    /// Makes the election winner leader, and schedules its activation after `active_ms`.
    pub(super) fn lead(&mut self, node: usize, active_ms: (u64, u64), at: SimTime) {
        let term = self.volume(node).term;
        for peer in 0..self.nodes.len() {
            if self.nodes[peer].role == Role::Leader && self.linked(node, peer) {
                self.lose(peer, at);
            }
            // A new leader resolves its peers' addresses again.
            let own = self.volume(peer).cluster == self.volume(node).cluster;
            self.nodes[peer].reachable |= own && self.nodes[peer].takes_part();
        }
        let winner = &mut self.nodes[node];
        winner.role = Role::Leader;
        winner.contact = false;
        winner.knows_leader = true;
        winner.quorum = true;
        winner.yields = false;
        winner.lease += 1;
        winner.timer += 1;
        winner.appended = at;
        winner.say(
            at,
            "INFO",
            &format!("storage.raft: election won: term={term}"),
        );
        self.volume_mut(node).log.append(term, 1);
        self.replicate(node, at);
        self.within(at, active_ms, Event::Activate(node, term));
    }

    /// Makes a leader step down if it still has no quorum when its Raft lease expires.
    pub(super) fn lease_ends(&mut self, node: usize, lease: u64, at: SimTime) {
        let leader = &self.nodes[node];
        if leader.lease == lease && !leader.quorum && leader.leads() {
            self.lose(node, at);
        }
    }

    /// Makes a leader step down if a reachable peer has a higher term.
    pub(super) fn yield_now(&mut self, node: usize, at: SimTime) {
        self.nodes[node].yields = false;
        let term = self.volume(node).term;
        let peers = (0..self.nodes.len()).filter(|peer| self.linked(node, *peer));
        let highest = peers.map(|peer| self.volume(peer).term).max();
        if self.nodes[node].leads() && highest.is_some_and(|highest| highest > term) {
            self.lose(node, at);
        }
    }

    /// Turns a Raft leader into a follower, and deactivates it.
    pub(super) fn lose(&mut self, node: usize, at: SimTime) {
        let one = &mut self.nodes[node];
        one.role = Role::Follower;
        one.contact = false;
        one.knows_leader = false;
        one.yields = false;
        one.held_back = false;
        one.lease += 1;
        one.timer += 1;
        let timer = one.timer;
        one.say(at, "WARN", "storage.raft: entering follower state");
        self.within(at, AGAIN_MS, Event::Election(node, timer));
        self.cease(node, at);
    }
}
