//! Server shutdown: SIGTERM, SIGKILL, and what happens to requests in progress.

use std::time::Duration;

use super::{
    Event, Handover, Servers,
    log::Entry,
    node::{Phase, Role, Writer},
};
use crate::sim::sim_time::SimTime;

// The time from SIGTERM to exit, by server state (`docs/facts/openbao.md` O30).
const SEALED_MS: (u64, u64) = (5, 15);
const STANDBY_MS: (u64, u64) = (30, 220);
const LEADER_MS: (u64, u64) = (570, 670);
const LEADER_OF_2_7_MS: (u64, u64) = (1000, 2000);
const LONE_LEADER_MS: (u64, u64) = (2900, 3100);
/// The time to exit once the pause that follows a step-down has ended.
const RESTED_MS: (u64, u64) = (20, 160);
/// The dial timeout of Raft's transport. A leader cannot shut down while it dials the old address
/// of a replaced follower. In three runs on real 2.6.2 servers, a leader deleted 3.2 s after such a
/// follower exited took 6.1-6.7 s to exit instead of 0.6 s.
const DIALS: Duration = Duration::from_secs(10);

impl Servers {
    /// Handles SIGTERM: closes the listeners and open connections immediately, then shuts down.
    pub(super) fn end(&mut self, node: usize, at: SimTime) {
        if !self.nodes[node].runs() || self.nodes[node].ending {
            return;
        }
        if self.nodes[node].paused {
            self.faults.terminate_when_resumed(node);
            return;
        }
        self.nodes[node].ending = true;
        self.nodes[node].say(at, "INFO", "==> OpenBao shutdown triggered");
        self.break_off(node, at);
        self.nodes[node].readers = 0;
        let one = &self.nodes[node];
        if one.wedged {
            return; // A deadlocked server never exits (`docs/facts/openbao.md` O11).
        }
        match one.phase {
            Phase::Starting | Phase::Sealed => self.within(at, SEALED_MS, Event::Exit(node)),
            Phase::Exited(_) => {}
            // A leader that is stepping down exits only after its teardown and the pause that
            // follows.
            Phase::Unsealed if one.writer == Writer::Holding && one.role == Role::Leader => {}
            Phase::Unsealed if one.rests_until > at => {
                let end = one.rests_until;
                self.within(end, RESTED_MS, Event::Exit(node));
            }
            Phase::Unsealed if one.role == Role::Leader => self.abdicate(node, at),
            Phase::Unsealed => self.within(at, STANDBY_MS, Event::Exit(node)),
        }
    }

    /// Shuts a leader down, transferring leadership first.
    fn abdicate(&mut self, node: usize, at: SimTime) {
        let dials_until = self.dials_until(node);
        self.nodes[node].active = None;
        self.nodes[node].writer = Writer::Holding;
        self.commit(node, Entry::Leader(None), at);
        let Some(to) = self.successor(node) else {
            let end = at + self.span(LONE_LEADER_MS);
            self.schedule(end.max(dials_until), Event::Exit(node));
            return;
        };
        self.hand_over(node, to, Handover::Shutdown, (15, 40), at);
        let exit = if self.nodes[node].release.from(7) {
            LEADER_OF_2_7_MS
        } else {
            LEADER_MS
        };
        let end = at + self.span(exit);
        self.schedule(end.max(dials_until), Event::Exit(node));
    }

    /// When a leader stops dialing the old addresses of replaced followers. A follower that was
    /// killed but kept its pod causes no delay, because the connection is refused immediately.
    fn dials_until(&self, leader: usize) -> SimTime {
        let Some(active) = &self.nodes[leader].active else {
            return SimTime::START;
        };
        let replaced = self.nodes.iter().filter(|one| {
            one.phase == Phase::Exited(0)
                && !self
                    .nodes
                    .iter()
                    .any(|next| next.uid == one.uid && next.runs())
        });
        replaced
            .filter_map(|one| one.ended)
            .filter(|ended| *ended > active.since)
            .max()
            .map_or(SimTime::START, |ended| ended + DIALS)
    }

    /// Marks a process as exited with `code`, and closes its connections.
    pub(super) fn exit(&mut self, node: usize, code: i32, at: SimTime) {
        if !self.nodes[node].runs() {
            return;
        }
        self.break_off(node, at);
        let one = &mut self.nodes[node];
        one.phase = Phase::Exited(code);
        one.ended = Some(at);
        one.role = Role::Follower;
        one.active = None;
        one.contact = false;
        one.reachable = false;
        one.readers = 0;
        one.writer = Writer::None;
        one.forwards_to = None;
        if code == 0 {
            one.say(at, "INFO", "core: vault is sealed");
        }
    }
}
