//! A simulated client that writes continuously, and the writes that were acknowledged to it.

use std::time::Duration;

use super::{Servers, log::Entry};
use crate::sim::sim_time::SimTime;

/// Consecutive writes acknowledged to the client.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Acknowledged {
    /// The term of their entries.
    pub term: u64,
    /// The index of the first.
    pub first: u64,
    /// The index of the last.
    pub last: u64,
    /// When the last was acknowledged.
    pub at: SimTime,
}

/// The client.
#[derive(Debug, Clone)]
pub(super) struct Traffic {
    every: Option<Duration>,
    next: SimTime,
    /// The one it waits for: leader, term and index.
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

    /// When it writes next.
    pub(super) fn next_write(&self) -> Option<SimTime> {
        self.every.map(|_| self.next)
    }

    /// How many writes are due; moves on past them.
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

    /// When the last one taken was due.
    fn last_due(&self) -> SimTime {
        let before = self
            .next
            .elapsed()
            .saturating_sub(self.every.unwrap_or_default());
        SimTime::START + before
    }

    /// The longest time without an acknowledged write by a moment.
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
    /// Makes the cluster idle.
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

    /// Lets the client write up to a moment, nothing else having changed
    /// meanwhile.
    pub(super) fn write(&mut self, at: SimTime) {
        if self.traffic.every.is_none() {
            return;
        }
        self.finish_write(at);
        let began = self.traffic.next;
        let Some(leader) = self.serving() else {
            // Refused; it tries again at its next turn.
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

    /// Sees to the write the client waits for.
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

    /// Appends an entry whose content matters and spreads it; gives its term
    /// and index.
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
                    "updating configuration: command={command} server-id={id} server-addr={address}"
                );
                self.say_members(leader, &what, at);
            }
            self.tell_removed(leader, &before);
        }
        self.replicate(leader, at);
        (term, index)
    }
}
