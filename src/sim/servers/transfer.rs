//! Leader step-down: queueing, waiting for the state lock, teardown, the transfer to the voter that
//! Raft picks, and the pause before the old leader tries to become active again.

use std::time::Duration;

use super::{
    Event, Handover, Servers,
    log::Entry,
    node::{Role, StepDowns, Writer},
};
use crate::sim::sim_time::SimTime;

/// The fixed wait of a leader that steps down (`docs/facts/openbao.md` O8).
const TEARDOWN_MS: (u64, u64) = (500, 506);
/// The duration of the Raft leadership transfer.
const TRANSFER_MS: (u64, u64) = (12, 18);
/// In one of this many transfers, the successor is a random up-to-date voter, as if it were
/// slightly ahead of the others.
const AHEAD: u64 = 16;
/// How long a server waits after a step-down before it tries to become active again.
const PAUSE: Duration = Duration::from_secs(10);

impl Servers {
    /// Starts a queued step-down. It waits for snapshot downloads to finish, which blocks nearly
    /// all requests to the server (O10).
    pub(super) fn take_up_step_down(&mut self, node: usize, at: SimTime) {
        let one = &mut self.nodes[node];
        if let StepDowns::LeftQueued { full } = &mut one.step_downs {
            if std::mem::replace(full, true) {
                one.say(
                    at,
                    "WARN",
                    "core: manual step-down operation already queued",
                );
            }
            return;
        }
        if one.active.is_none() || one.writer != Writer::None || one.ending || one.paused {
            return;
        }
        if one.readers > 0 {
            one.writer = Writer::Waiting;
        } else {
            self.tear_down(node, at);
        }
    }

    /// Takes the state lock and turns the active server into a standby.
    pub(super) fn tear_down(&mut self, node: usize, at: SimTime) {
        let one = &mut self.nodes[node];
        one.writer = Writer::Holding;
        one.active = None;
        one.say(
            at,
            "WARN",
            "core: stepping down from active operation to standby",
        );
        self.within(at, TEARDOWN_MS, Event::TornDown(node));
    }

    /// Deletes the leader record after the teardown, and starts the leadership transfer.
    pub(super) fn torn_down(&mut self, node: usize, at: SimTime) {
        if !self.nodes[node].runs() {
            return;
        }
        self.nodes[node].rests_until = at + PAUSE;
        if !self.nodes[node].leads() {
            self.rest(node, at);
            return;
        }
        self.commit(node, Entry::Leader(None), at);
        match self.successor(node) {
            Some(to) => self.hand_over(node, to, Handover::StepDown, TRANSFER_MS, at),
            None => self.keep(node, at),
        }
    }

    /// Handles a failed transfer: the server remains Raft leader, and becomes active again after
    /// `PAUSE`.
    fn keep(&mut self, node: usize, at: SimTime) {
        self.nodes[node].say(
            at,
            "WARN",
            "storage.raft: failed to transfer leadership: cannot find peer",
        );
        let term = self.volume(node).term;
        let end = self.nodes[node].rests_until;
        self.within(end, (1, 60), Event::Activate(node, term));
        self.rest(node, at);
    }

    /// Starts the pause that follows a step-down. A server that has received SIGTERM exits only
    /// after this pause (O6).
    fn rest(&mut self, node: usize, at: SimTime) {
        self.nodes[node].writer = Writer::None;
        if self.nodes[node].ending {
            let end = self.nodes[node].rests_until;
            self.within(end, (20, 160), Event::Exit(node));
        } else {
            self.look_for_active(node, at);
        }
    }

    /// Selects the voter that Raft transfers leadership to: the one with the most entries, or on a
    /// tie the first in the configuration. Real servers picked the first in 43 of 45 step-downs
    /// under write load; in the others, another voter was one entry ahead. Clients cannot choose
    /// the successor, which may still be in the pause after its own step-down (O6, O7).
    pub(super) fn successor(&mut self, leader: usize) -> Option<usize> {
        if self.faults.refuses_transfer() {
            return None;
        }
        let list = self.volume(leader).log.configuration()?.clone();
        let log = &self.volume(leader).log;
        let running = |pod: &str| {
            (0..self.nodes.len())
                .rev()
                .find(|node| self.nodes[*node].pod == pod)
        };
        let voters: Vec<(u64, usize)> = list
            .members
            .iter()
            .filter(|member| member.voter)
            .filter_map(|member| running(&member.id))
            .filter(|node| self.follows(leader, *node))
            .map(|node| (self.volume(node).log.shared(log), node))
            .collect();
        let most = voters.iter().map(|(entries, _)| *entries).max()?;
        let best: Vec<usize> = voters
            .into_iter()
            .filter(|(entries, _)| *entries == most)
            .map(|(_, node)| node)
            .collect();
        let ahead = self.rng.below(AHEAD) == 0;
        let pick = if ahead {
            self.rng.below(best.len() as u64)
        } else {
            0
        };
        best.get(usize::try_from(pick).unwrap_or(0)).copied()
    }

    /// Schedules a leadership transfer to the server `to`.
    pub(super) fn hand_over(
        &mut self,
        from: usize,
        to: usize,
        why: Handover,
        ms: (u64, u64),
        at: SimTime,
    ) {
        self.within(at, ms, Event::Transferred { from, to, why });
    }

    /// Completes a transfer. The successor starts an election immediately, and wins unless it is
    /// unreachable or its log is behind.
    pub(super) fn transferred(&mut self, from: usize, to: usize, why: Handover, at: SimTime) {
        if !self.nodes[from].runs() {
            return;
        }
        let led = self.nodes[from].leads();
        let won = led && self.linked(from, to) && self.win(to, true);
        if won {
            let newer = self.nodes[to].release.from(7);
            // On real servers, the successor is active 0.55-0.74 s after a step-down. After a
            // SIGTERM, it takes 0.06 s on 2.7 and 0.52-0.59 s on older versions (O8).
            let delay = match why {
                Handover::StepDown => (30, 180),
                Handover::Shutdown if newer => (20, 60),
                Handover::Shutdown => (480, 545),
                Handover::GivingUp => (20, 300),
            };
            self.lead(to, delay, at);
            self.nodes[from].role = Role::Follower;
        }
        match why {
            Handover::StepDown if won || !led => self.rest(from, at),
            Handover::StepDown => self.keep(from, at),
            Handover::GivingUp if !won && led => {
                let term = self.volume(from).term;
                self.within(at, (500, 1200), Event::Activate(from, term));
            }
            Handover::GivingUp | Handover::Shutdown => {}
        }
    }
}
