//! Replicates the leader's log to its followers, and advances the commit index.

use std::time::Duration;

use super::{
    Event, Servers,
    configuration::Configuration,
    node::{Phase, Role},
};
use crate::sim::sim_time::SimTime;

/// A follower learns of a commit with the next entry, or after this timeout.
const COMMIT_TIMEOUT: Duration = Duration::from_millis(50);

impl Servers {
    /// Computes the client writes and replication up to `at`, assuming no other change in between.
    pub(super) fn settle(&mut self, at: SimTime) {
        self.now = self.now.max(at);
        if at < self.quiet_until {
            return;
        }
        self.write(at);
        for leader in 0..self.nodes.len() {
            if self.nodes[leader].leads() {
                self.replicate(leader, at);
            }
        }
        self.finish_write(at);
        self.be_quiet(at);
    }

    /// Lets `settle` skip its work until the next client write or commit notification. Any other
    /// event resets this.
    fn be_quiet(&mut self, at: SimTime) {
        let leaders = self.nodes.iter().filter(|node| node.leads());
        let told = leaders
            .map(|node| node.appended + COMMIT_TIMEOUT)
            .filter(|end| *end > at);
        let next = self.traffic.next_write();
        let quiet = told.chain(next).min();
        self.quiet_until = quiet.unwrap_or(at + COMMIT_TIMEOUT);
    }

    /// Whether two servers can exchange Raft messages.
    pub(super) fn linked(&self, one: usize, other: usize) -> bool {
        #[cfg(test)]
        if self.nodes[one].loaded.tls_key != self.nodes[other].loaded.tls_key {
            return false;
        }
        one != other
            && self.nodes[one].takes_part()
            && self.nodes[other].takes_part()
            && self.linked_pods(one, other)
            && self.volume(one).cluster == self.volume(other).cluster
    }

    /// Whether no network partition separates two servers.
    pub(super) fn linked_pods(&self, one: usize, other: usize) -> bool {
        !self
            .faults
            .is_cut(&self.nodes[one].pod, &self.nodes[other].pod)
    }

    /// Whether this leader's entries reach this node.
    pub(super) fn follows(&self, leader: usize, node: usize) -> bool {
        self.follower_votes(leader, node).is_some()
    }

    /// Whether `node` is a voter, or `None` if it does not follow this leader.
    fn follower_votes(&self, leader: usize, node: usize) -> Option<bool> {
        let reached = self.nodes[node].reachable
            && self.nodes[node].role != Role::Leader
            && self.linked(leader, node)
            && self.volume(node).term <= self.volume(leader).term;
        if !reached {
            return None;
        }
        let list = self.volume(leader).log.configuration()?;
        list.voter(&self.nodes[node].pod)
    }

    /// Returns the number of responding voters, including the leader, and the quorum size. Slow
    /// followers count only if `slow_count` is set.
    fn votes(&self, leader: usize, slow_count: bool) -> (usize, usize) {
        let Some(list) = self.volume(leader).log.configuration() else {
            return (0, 1);
        };
        let own = usize::from(list.voter(&self.nodes[leader].pod) == Some(true));
        let others = (0..self.nodes.len()).filter(|node| {
            self.follower_votes(leader, *node) == Some(true)
                && (slow_count || !self.faults.is_slow(&self.nodes[*node].pod))
        });
        (own + others.count(), list.quorum())
    }

    /// Whether the leader can commit immediately, without waiting for a slow or unreachable voter.
    pub(super) fn commits_at_once(&self, leader: usize) -> bool {
        let (votes, quorum) = self.votes(leader, false);
        votes >= quorum
    }

    /// Whether the leader reaches a quorum of voters, including slow ones.
    pub(super) fn has_quorum(&self, leader: usize) -> bool {
        let (votes, quorum) = self.votes(leader, true);
        votes >= quorum
    }

    /// Replicates the leader's log, and commits the entries that a quorum has.
    pub(super) fn replicate(&mut self, leader: usize, at: SimTime) {
        let followers: Vec<(usize, bool)> = (0..self.nodes.len())
            .filter_map(|node| Some((node, self.follower_votes(leader, node)?)))
            .collect();
        for &(node, _) in &followers {
            if !self.faults.is_slow(&self.nodes[node].pod) {
                self.copy(leader, node);
            }
        }
        let voters = followers
            .iter()
            .filter_map(|&(node, votes)| votes.then_some(node));
        self.advance_commit(leader, voters);
        let told = at.since(self.nodes[leader].appended) >= COMMIT_TIMEOUT;
        let commit = self.volume(leader).committed;
        let known = if told {
            commit
        } else {
            commit.saturating_sub(1)
        };
        for (node, _) in followers {
            let shared = self.volume(node).log.shared(&self.volume(leader).log);
            let volume = self.volume_mut(node);
            volume.committed = volume.committed.max(known.min(shared));
        }
    }

    /// Copies the leader's whole log to a follower.
    pub(super) fn copy(&mut self, leader: usize, node: usize) {
        let from = self.nodes[leader].volume;
        let to = self.nodes[node].volume;
        let Ok([from, to]) = self.volumes.get_disjoint_mut([from, to]) else {
            return;
        };
        to.enter(from.term);
        to.log.follow(&from.log);
    }

    /// Advances the leader's commit index to the last entry that a quorum of voters has.
    fn advance_commit(&mut self, leader: usize, voters: impl Iterator<Item = usize>) {
        let volume = self.volume(leader);
        let Some(list) = volume.log.configuration() else {
            return;
        };
        let mut matches: Vec<u64> = Vec::with_capacity(list.members.len());
        if list.voter(&self.nodes[leader].pod) == Some(true) {
            matches.push(volume.log.last());
        }
        matches.extend(voters.map(|node| self.volume(node).log.shared(&volume.log)));
        matches.sort_unstable_by(|one, other| other.cmp(one));
        // A leader counts replicas only for entries of its own term (Raft paper, section 5.4.2).
        if let Some(index) = matches.get(list.quorum() - 1)
            && volume.log.term_at(*index) == Some(volume.term)
        {
            let index = *index;
            let volume = self.volume_mut(leader);
            volume.committed = volume.committed.max(index);
        }
    }

    /// Sends a removed member the entry that removes it, which is the last one it receives. Its own
    /// configuration then no longer lists it (`docs/facts/openbao.md` O17).
    pub(super) fn notify_removed(&mut self, leader: usize, before: &Configuration) {
        let now = self.volume(leader).log.configuration().cloned();
        let gone = before.members.iter().filter(|member| {
            now.as_ref()
                .is_some_and(|list| list.voter(&member.id).is_none())
        });
        for member in gone {
            let Some(node) = self.running(&member.id) else {
                continue;
            };
            if self.nodes[node].reachable && self.linked(leader, node) {
                self.copy(leader, node);
                let volume = self.volume_mut(node);
                volume.committed = volume.log.last();
            }
        }
    }

    /// Sends a slow follower all pending entries, and schedules the next batch.
    pub(super) fn batch(&mut self, volume: usize, at: SimTime) {
        let pod = self.volumes[volume].pod.clone();
        let Some(every) = self.faults.slowness(&pod) else {
            return;
        };
        let leader = (0..self.nodes.len()).find(|node| self.nodes[*node].leads());
        if let (Some(leader), Some(node)) = (leader, self.running(&pod))
            && self.follows(leader, node)
        {
            self.copy(leader, node);
        }
        self.schedule(at + every, Event::Batch(volume));
    }

    /// Recomputes which followers are in contact with a leader, and which leaders have a quorum.
    pub(super) fn reassess(&mut self, at: SimTime) {
        self.quiet_until = at;
        self.generation += 1;
        for node in 0..self.nodes.len() {
            #[cfg(test)]
            if self.recovery.is_enabled && self.nodes[node].takes_part() {
                self.follow_other_history(node, at);
                self.notice_data(node, at);
            }
            if self.nodes[node].phase != Phase::Unsealed || !self.nodes[node].takes_part() {
                continue;
            }
            if self.nodes[node].role == Role::Leader {
                self.reassess_leader(node, at);
            } else {
                self.reassess_follower(node, at);
            }
        }
    }

    fn reassess_leader(&mut self, node: usize, at: SimTime) {
        let term = self.volume(node).term;
        let beaten = (0..self.nodes.len())
            .any(|peer| self.linked(node, peer) && self.volume(peer).term > term);
        if beaten && !self.nodes[node].yields {
            // A leader that resumes after a freeze and sees a higher term steps down within 0.5 s
            // (O8).
            self.nodes[node].yields = true;
            self.within(at, (50, 500), Event::Yield(node));
        }
        let quorum = self.has_quorum(node);
        if quorum != self.nodes[node].quorum {
            self.nodes[node].quorum = quorum;
            self.nodes[node].lease += 1;
            if !quorum {
                let lease = self.nodes[node].lease;
                self.within(at, (2600, 3100), Event::Lease(node, lease));
            }
        }
    }

    fn reassess_follower(&mut self, node: usize, at: SimTime) {
        let leader = (0..self.nodes.len())
            .find(|leader| self.nodes[*leader].leads() && self.follows(*leader, node));
        let contact = leader.is_some();
        if contact {
            self.nodes[node].knows_leader = true;
        }
        if contact != self.nodes[node].contact {
            self.nodes[node].contact = contact;
            self.nodes[node].timer += 1;
            if !contact {
                self.expect_leader(node, at);
            }
        }
    }
}
