//! A simulated client that writes continuously, and the writes that were acknowledged to it.

use std::time::Duration;

use super::{Servers, log::Entry};
use crate::sim::sim_time::SimTime;

/// Consecutive writes acknowledged to the client.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Acknowledged {
    /// The Raft term of the entries.
    pub term: u64,
    /// The Raft index of the first entry.
    pub first: u64,
    /// The Raft index of the last entry.
    pub last: u64,
    /// When the last of these writes was acknowledged.
    pub at: SimTime,
}

/// The state of the simulated client, which writes at a fixed interval.
#[derive(Debug, Clone)]
pub(super) struct Traffic {
    every: Option<Duration>,
    next: SimTime,
    /// The leader, term and index of the write that awaits its commit.
    in_flight: Option<(usize, u64, u64)>,
    pub(super) acknowledged: Vec<Acknowledged>,
    pub(super) last_acknowledged: SimTime,
    longest_gap: Duration,
}

impl Traffic {
    pub(super) const fn new(every: Option<Duration>) -> Self {
        Self {
            every,
            next: SimTime::START,
            in_flight: None,
            acknowledged: Vec::new(),
            last_acknowledged: SimTime::START,
            longest_gap: Duration::ZERO,
        }
    }

    /// When the client's next write is due.
    pub(super) fn next_write(&self) -> Option<SimTime> {
        self.every.map(|_| self.next)
    }

    /// Returns the number of writes due by `at`, and advances the schedule past them.
    fn take_due(&mut self, at: SimTime) -> u64 {
        let Some(every) = self.every else { return 0 };
        if self.next > at {
            return 0;
        }
        let step = u64::try_from(every.as_micros()).unwrap_or(u64::MAX).max(1);
        let count = (at.micros() - self.next.micros()) / step + 1;
        self.next += Duration::from_micros(step.saturating_mul(count));
        count
    }

    /// When the last write counted by `take_due` was due.
    fn last_due(&self) -> SimTime {
        let before = self
            .next
            .elapsed()
            .saturating_sub(self.every.unwrap_or_default());
        SimTime::START + before
    }

    /// The longest time without an acknowledged write, including a gap that is still open at `now`.
    pub(super) fn longest_gap_by(&self, now: SimTime) -> Duration {
        let open = match self.every {
            Some(_) => now.since(self.last_acknowledged),
            None => Duration::ZERO,
        };
        self.longest_gap.max(open)
    }

    fn acknowledge(&mut self, term: u64, first: u64, last: u64, from: SimTime, at: SimTime) {
        self.longest_gap = self.longest_gap.max(from.since(self.last_acknowledged));
        self.last_acknowledged = at;
        match self.acknowledged.last_mut() {
            Some(run) if run.term == term && run.last + 1 == first => {
                run.last = last;
                run.at = at;
            }
            _ => self.acknowledged.push(Acknowledged {
                term,
                first,
                last,
                at,
            }),
        }
    }
}

impl Servers {
    /// Stops the simulated client's writes.
    #[cfg(test)]
    pub(crate) const fn stop_writes(&mut self) {
        self.traffic.every = None;
    }

    /// The active node that takes writes.
    pub(super) fn serving(&self) -> Option<usize> {
        let own = |node: &usize| self.volume(*node).cluster.is_none();
        let nodes = (0..self.nodes.len()).filter(own);
        let serving = nodes.filter(|node| self.nodes[*node].serves());
        serving.max_by_key(|node| self.volume(*node).term)
    }

    /// Performs the client writes due by `at`, assuming no other change in between.
    pub(super) fn write(&mut self, at: SimTime) {
        if self.traffic.every.is_none() {
            return;
        }
        self.finish_write(at);
        let began = self.traffic.next;
        let Some(leader) = self.serving() else {
            // Without an active server the writes fail, and the client retries at its next
            // interval.
            let refused = self.traffic.take_due(at);
            self.come_through(refused);
            return;
        };
        if self.traffic.in_flight.is_some() {
            self.traffic.take_due(at);
            return;
        }
        let due = self.traffic.take_due(at);
        let count = self.come_through(due);
        if count == 0 {
            return;
        }
        let term = self.volume(leader).term;
        self.nodes[leader].appended = self.traffic.last_due();
        if self.commits_at_once(leader) {
            let last = self.volume_mut(leader).log.append(term, count);
            let at = self.traffic.last_due();
            let first = last + 1 - count;
            self.traffic.acknowledge(term, first, last, began, at);
        } else {
            let index = self.volume_mut(leader).log.append(term, 1);
            self.traffic.in_flight = Some((leader, term, index));
        }
    }

    /// Acknowledges the pending write if it is committed, or drops it if its server has lost
    /// leadership.
    pub(super) fn finish_write(&mut self, at: SimTime) {
        let Some((leader, term, index)) = self.traffic.in_flight else {
            return;
        };
        let volume = self.volume(leader);
        let leads = self.nodes[leader].leads() && volume.term == term;
        if leads && volume.committed >= index {
            self.traffic.acknowledge(term, index, index, at, at);
        } else if leads || self.nodes[leader].paused {
            return;
        }
        self.traffic.in_flight = None;
    }

    /// Appends an entry to the leader's log and replicates it. Returns the entry's term and index.
    pub(super) fn commit(&mut self, leader: usize, entry: Entry, at: SimTime) -> (u64, u64) {
        self.settle(at);
        self.quiet_until = at;
        let before = match &entry {
            Entry::Configuration(_) => self.volume(leader).log.configuration().cloned(),
            _ => None,
        };
        let volume = self.volume_mut(leader);
        let term = volume.term;
        let index = volume.log.put(term, entry);
        self.nodes[leader].appended = at;
        if let Some(before) = before {
            let change = self.volume(leader).log.configuration();
            let change = change.and_then(|list| list.change_from(&before));
            if let Some((command, id)) = change {
                let address = self.shape.raft(&id);
                let what = format!(
                    "updating configuration: command={command} server-id={id} \
                     server-addr={address}"
                );
                self.say_members(leader, &what, at);
            }
            self.notify_removed(leader, &before);
        }
        self.replicate(leader, at);
        (term, index)
    }
}
