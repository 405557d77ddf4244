//! How the simulated client reaches the servers, through a Service's endpoints if there is one, and
//! the outcome of its attempts.

use super::{
    Servers,
    node::{Node, Writer},
};
use crate::sim::sim_time::SimTime;

/// The simulated client's routing state and failure counts.
#[derive(Debug, Clone, Default)]
pub(super) struct Way {
    /// The pods behind the Service, or `None` if the client connects directly to the active server.
    endpoints: Option<Vec<String>>,
    turn: u64,
    attempts: Attempts,
}

/// Counts of the client's failed and misrouted requests through the Service.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Attempts {
    /// Writes sent to an endpoint that could neither handle nor forward them.
    pub failed_writes: u64,
    /// Reads sent to an endpoint that could not serve them. The client sends one read per write.
    pub failed_reads: u64,
    /// Requests served by a non-member: a server that was removed, or that formed a separate
    /// cluster.
    pub misled: u64,
}

/// How a Service endpoint handles client requests.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Endpoint {
    writes: bool,
    reads: bool,
    misleads: bool,
}

impl Servers {
    /// Routes the client's future requests to `pods`, round-robin.
    pub fn lead_clients_to(&mut self, pods: &[String], now: SimTime) {
        if self.way.endpoints.as_deref() == Some(pods) {
            return;
        }
        self.advance(now);
        self.settle(now);
        self.way.endpoints = Some(pods.to_vec());
        self.quiet_until = now;
    }

    /// The client's failed and misrouted requests through the Service so far.
    pub fn attempts(&mut self) -> Attempts {
        self.settle(self.now);
        self.way.attempts
    }

    /// Returns how many of `count` writes succeed, assuming no state change in between. Failed
    /// writes are counted, and retried at the next interval.
    pub(super) fn come_through(&mut self, count: u64) -> u64 {
        let Some(pods) = &self.way.endpoints else {
            return count;
        };
        let endpoints: Vec<Endpoint> = pods.iter().map(|pod| self.endpoint(pod)).collect();
        let number = endpoints.len() as u64;
        let way = &mut self.way;
        if number == 0 {
            way.attempts.failed_writes += count;
            way.attempts.failed_reads += count;
            return 0;
        }
        let mut through = 0;
        for (place, endpoint) in (0..).zip(endpoints) {
            // Compute this endpoint's round-robin share of the requests.
            let first = (place + number - way.turn % number) % number;
            let turns = (count + number - 1 - first) / number;
            if endpoint.writes {
                through += turns;
            } else {
                way.attempts.failed_writes += turns;
            }
            if !endpoint.reads {
                way.attempts.failed_reads += turns;
            }
            if endpoint.misleads {
                way.attempts.misled += turns;
            }
        }
        way.turn += count;
        through
    }

    /// Determines how a pod's server currently handles client requests.
    fn endpoint(&self, pod: &str) -> Endpoint {
        let nothing = Endpoint {
            writes: false,
            reads: false,
            misleads: false,
        };
        let Some(place) = self.running(pod) else {
            return nothing;
        };
        let node = &self.nodes[place];
        if !node.listens() || !node.takes_part() || node.writer != Writer::None {
            return nothing;
        }
        let foreign = self.volume(place).cluster.is_some();
        let active = self.serving();
        let forwards = node.forwards_to.is_some() && node.forwards_to == active;
        let serves = active == Some(place);
        Endpoint {
            writes: !foreign && (serves || forwards),
            reads: serves || forwards || is_able_to_read(node),
            misleads: foreign || !self.is_member(pod),
        }
    }

    fn is_member(&self, pod: &str) -> bool {
        let newest = self.newest().map(|place| &self.volumes[place]);
        let list = newest.and_then(|volume| volume.log.configuration());
        list.is_some_and(|list| list.voter(pod).is_some())
    }
}

/// A standby on 2.5 or later serves reads locally, unless its post-unseal setup failed
/// (`docs/facts/openbao.md` O2).
fn is_able_to_read(node: &Node) -> bool {
    node.release.from(5) && !node.forwarding_only
}
