//! A standby's connection to the active server, over which it forwards requests and reports its
//! progress every few seconds.

use super::{Event, Servers, node::Echo, release::Release};
use crate::sim::sim_time::SimTime;

/// One at once, then every 5 s (`docs/facts/openbao.md` O29).
pub(super) const ECHO_MS: u64 = 5000;
/// A standby looks for the active node (O29).
const LOOKS_MS: u64 = 2500;

impl Servers {
    /// A standby looks for an active node to connect to.
    pub(super) fn look_for_active(&mut self, node: usize, at: SimTime) {
        if self.active_beside(node).is_some() {
            self.within(at, (50, 300), Event::Connect(node));
        }
    }

    /// The active node of a standby's cluster: the newest, where one that hangs has
    /// not heard yet that it is none any more.
    fn active_beside(&self, node: usize) -> Option<usize> {
        let own = |one: &usize| self.volume(*one).cluster == self.volume(node).cluster;
        let active = (0..self.nodes.len())
            .filter(own)
            .filter(|one| self.nodes[*one].active.is_some() && self.nodes[*one].runs())
            .max_by_key(|one| self.volume(*one).term);
        active.filter(|active| *active != node)
    }

    /// The connection stands, with an echo at once. Where nobody is active, the next
    /// activation has everybody look again.
    pub(super) fn connect(&mut self, node: usize, at: SimTime) {
        let Some(active) = self.active_beside(node).filter(|_| self.nodes[node].runs()) else {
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

    /// The active node hears from a standby. A removed one goes on with it (O17).
    pub(super) fn echo(&mut self, node: usize, active: usize, at: SimTime) {
        if !self.nodes[node].runs() || self.nodes[node].forwards_to != Some(active) {
            return;
        }
        if self.nodes[active].active.is_none() {
            // The same node may be active again one day: then it is another connection.
            self.nodes[node].forwards_to = None;
            return;
        }
        if self.linked(node, active) && !self.nodes[node].ending {
            let (index, term) = (self.volume(node).committed, self.volume(node).term);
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

/// A standby of 2.6.0 to 2.6.2 cannot speak to an active node of 2.5 or older (O3).
fn understand(standby: Release, active: Release) -> bool {
    !(standby >= Release::two(6, 0) && standby <= Release::two(6, 2) && !active.from(6))
}
