//! A standby's connection to the active server, over which it forwards requests and reports its
//! progress every few seconds.

use super::{Event, Servers, node::Echo, release::Release};
use crate::sim::sim_time::SimTime;

/// The standby's heartbeat interval: one on connecting, then one every 5 s (`docs/facts/openbao.md`
/// O29).
pub(super) const ECHO_MS: u64 = 5000;
/// How often a standby polls for the active server (O29).
const LOOKS_MS: u64 = 2500;

impl Servers {
    /// Schedules a standby's connection to the active server, if there is one.
    pub(super) fn look_for_active(&mut self, node: usize, at: SimTime) {
        if self.active_beside(node).is_some() {
            self.within(at, (50, 300), Event::Connect(node));
        }
    }

    /// The active server of a standby's cluster. The highest term wins, because a frozen former
    /// leader may still consider itself active.
    fn active_beside(&self, node: usize) -> Option<usize> {
        let own = |one: &usize| self.volume(*one).cluster == self.volume(node).cluster;
        let active = (0..self.nodes.len())
            .filter(own)
            .filter(|one| self.nodes[*one].active.is_some() && self.nodes[*one].runs())
            .max_by_key(|one| self.volume(*one).term);
        active.filter(|active| *active != node)
    }

    /// Connects a standby to the active server, and sends the first heartbeat. If no server is
    /// active, the next activation makes all standbys retry.
    pub(super) fn connect(&mut self, node: usize, at: SimTime) {
        if !self.nodes[node].runs() {
            return;
        }
        let Some(active) = self.active_beside(node) else {
            return;
        };
        if self.nodes[node].forwards_to == Some(active) {
            return;
        }
        if !self.linked(node, active) {
            self.within(at, (LOOKS_MS, LOOKS_MS + 50), Event::Connect(node));
        } else if understand(self.nodes[node].release, self.nodes[active].release) {
            self.nodes[node].forwards_to = Some(active);
            self.echo(node, active, at);
        }
    }

    /// Sends a standby's heartbeat to the active server. A standby keeps sending them after its
    /// removal from Raft (O17).
    pub(super) fn echo(&mut self, node: usize, active: usize, at: SimTime) {
        if !self.nodes[node].runs() || self.nodes[node].forwards_to != Some(active) {
            return;
        }
        if self.nodes[active].active.is_none() {
            // Drop the connection, so that the standby reconnects if that server becomes active
            // again.
            self.nodes[node].forwards_to = None;
            return;
        }
        if self.linked(node, active) && !self.nodes[node].ending {
            let index = self.volume(node).committed;
            let term = self.volume(node).term;
            let release = self.nodes[node].release;
            let pod = self.nodes[node].pod.clone();
            let echo = Echo {
                at,
                release,
                index,
                term,
            };
            if let Some(active) = &mut self.nodes[active].active {
                active.echoes.insert(pod, echo);
            }
        }
        self.within(at, (ECHO_MS, ECHO_MS + 10), Event::Echo(node, active));
    }
}

/// A standby on 2.6.0 to 2.6.2 cannot connect to an active server on 2.5 or older (O3).
fn understand(standby: Release, active: Release) -> bool {
    !(standby >= Release::two(6, 0) && standby <= Release::two(6, 2) && !active.from(6))
}
