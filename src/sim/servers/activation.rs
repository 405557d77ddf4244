//! How a Raft leader becomes the active server, and how it stops being active.

use std::time::Duration;

use super::{
    Event, Servers,
    log::Entry,
    node::{Active, Writer},
};
use crate::sim::sim_time::SimTime;

/// How long an active server takes to tear down after losing leadership, including a fixed wait of
/// 0.50 s (`docs/facts/openbao.md` O8).
const TEARDOWN_MS: (u64, u64) = (500, 506);

impl Servers {
    /// Tries to make the Raft leader of `term` the active server.
    pub(super) fn activate(&mut self, node: usize, term: u64, at: SimTime) {
        let one = &self.nodes[node];
        if !one.leads() || self.volume(node).term != term || one.active.is_some() || one.ending {
            return;
        }
        if one.rests_until > at {
            // The Raft leader is still in its pause after a step-down, so no server is active until
            // the pause ends (O6).
            let end = one.rests_until;
            self.within(end, (1, 60), Event::Activate(node, term));
            return;
        }
        if one.readers > 0 {
            // A slow snapshot download holds the state lock, which delays activation (O10).
            self.nodes[node].held_back = true;
            return;
        }
        if !self.commits_at_once(node) || one.writer != Writer::None {
            self.within(at, (100, 200), Event::Activate(node, term));
            return;
        }
        let release = one.release;
        let shut = self.volume(node).log.is_past_point_of_no_return(u64::MAX);
        if shut && !release.is_irreversible() {
            self.nodes[node].say(
                at,
                "ERROR",
                "core: post-unseal setup failed: error=\"failed to load response wrapping policy: \
                 check-and-set parameter did not match the current version\"",
            );
            // The delay is based on a real cluster, which failed to activate 459 times in 5 min
            // (O1).
            self.within(at, (150, 500), Event::GiveUp(node, term));
            return;
        }
        if self.nodes[node].unfit {
            self.fail_to_activate(node, term, at);
            return;
        }
        let one = &mut self.nodes[node];
        one.active = Some(Active::new(at));
        one.forwarding_only = false;
        one.forwards_to = None;
        one.say(at, "INFO", "core: post-unseal setup complete");
        let pod = one.pod.clone();
        if !self.volume(node).log.is_installed(release, u64::MAX) {
            self.commit(node, Entry::Installed(release), at);
        }
        if release.is_irreversible() && !shut {
            self.commit(node, Entry::Door, at);
        }
        self.others_hear_late(node, at);
        self.commit(node, Entry::Leader(Some(pod)), at);
        for standby in 0..self.nodes.len() {
            let own = self.volume(standby).cluster == self.volume(node).cluster;
            if standby != node && own && self.nodes[standby].takes_part() {
                // Standbys poll for the active server every 2.5 s. The longest write outage
                // observed through a standby was 1.72 s (O8).
                self.within(at, (20, 1100), Event::Connect(standby));
            }
        }
        self.look(node, term, at);
    }

    /// Delays when standbys report the new active server. They apply its record one entry later,
    /// mostly at the same time. In 6 of 11 real step-downs, they reported the previous leader or
    /// none for 14 to 370 ms. In the others, the delay was too short to observe.
    fn others_hear_late(&mut self, node: usize, at: SimTime) {
        let together = match self.rng.below(11) {
            0..6 => 14 + self.rng.below(327),
            _ => 0,
        };
        for standby in 0..self.nodes.len() {
            if standby == node || !self.nodes[standby].takes_part() {
                continue;
            }
            let late = together + self.rng.below(30);
            let until = at + Duration::from_millis(late);
            let before = self.volume(standby).leader().map(str::to_owned);
            self.nodes[standby].still_names = Some((until, before));
        }
    }

    /// Simulates a failed audit setup. Policies are set up before audit sinks, so the irreversible
    /// storage change is already committed when activation fails (O2).
    fn fail_to_activate(&mut self, node: usize, term: u64, at: SimTime) {
        let shut = self.volume(node).log.is_past_point_of_no_return(u64::MAX);
        if self.nodes[node].release.is_irreversible() && !shut {
            self.commit(node, Entry::Door, at);
        }
        self.nodes[node].say(
            at,
            "ERROR",
            "core: post-unseal setup failed: error=\"failed to setup audit table\"",
        );
        self.within(at, (150, 500), Event::GiveUp(node, term));
    }

    /// Transfers Raft leadership away from a server that cannot become active.
    pub(super) fn give_up(&mut self, node: usize, term: u64, at: SimTime) {
        if !self.nodes[node].leads() || self.volume(node).term != term {
            return;
        }
        if self.nodes[node].active.is_some() || self.nodes[node].ending {
            return;
        }
        match self.successor(node) {
            Some(to) => self.hand_over(node, to, super::Handover::GivingUp, (30, 200), at),
            None => self.within(at, (500, 1200), Event::Activate(node, term)),
        }
    }

    /// Deactivates a server that has lost leadership.
    pub(super) fn cease(&mut self, node: usize, at: SimTime) {
        let one = &mut self.nodes[node];
        if one.active.take().is_some() {
            one.writer = Writer::Holding;
            self.within(at, TEARDOWN_MS, Event::Unlock(node));
        }
        self.look_for_active(node, at);
    }

    /// Releases the server's state lock after its teardown.
    pub(super) fn unlock(&mut self, node: usize) {
        if self.nodes[node].writer == Writer::Holding {
            self.nodes[node].writer = Writer::None;
        }
    }

    /// Releases one read lock on the server's state, and resumes any work that it blocked.
    pub(super) fn read_unlock(&mut self, node: usize, at: SimTime) {
        let one = &mut self.nodes[node];
        one.readers = one.readers.saturating_sub(1);
        if one.readers > 0 {
            return;
        }
        if one.writer == Writer::Waiting {
            self.tear_down(node, at);
        } else if one.held_back {
            one.held_back = false;
            let term = self.volume(node).term;
            self.within(at, (20, 200), Event::Activate(node, term));
        }
    }
}
