//! The network link between baoctl and the simulated cluster, with its latency and faults.

use std::{collections::HashMap, time::Duration};

use super::sim_time::SimTime;

/// The round trips needed to connect to a server: TCP, TLS and port-forward to the API server, then
/// TLS to the server itself.
const HANDSHAKES: u32 = 5;

/// The state of baoctl's network link to the cluster.
#[derive(Debug, Clone, Default)]
pub(super) struct Link {
    /// One-way latency in addition to the default.
    pub(super) far: Duration,
    /// When each connection to a server is established, by pod UID.
    connected: HashMap<String, SimTime>,
    /// The number of upcoming requests to drop.
    pub(super) lost_requests: u32,
    /// The number of upcoming writes to apply without a response.
    pub(super) lost_replies: u32,
    /// The number of upcoming writes to deliver twice.
    pub(super) repeated_writes: u32,
    /// All requests are dropped until this time.
    pub(super) cut_off_until: SimTime,
    /// The OpenBao servers are unreachable until this time.
    pub(super) nodes_cut_until: SimTime,
    /// The API server is down until this time.
    pub(super) api_down_until: SimTime,
    /// The restarted API server rejects all requests as forbidden until this time.
    pub(super) forbidden_until: SimTime,
    /// The number of API server outages. A watch opened before the latest outage is broken.
    pub(super) epoch: u64,
    /// The baoctl process is suspended until this time.
    pub(super) suspended_until: SimTime,
    /// Whether the last API request or its response was lost, so that baoctl is waiting for a
    /// timeout.
    unanswered: bool,
}

/// What the network does with a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Way {
    /// The request and its response are delivered.
    Open,
    /// The request is dropped.
    Lost,
    /// The request is delivered, but its response is dropped.
    ReplyLost,
    /// There is no connection.
    Closed,
}

impl Link {
    /// Decides whether a request to the API server, and its response, are delivered.
    pub(super) fn way_to_api(&mut self, is_write: bool, now: SimTime) -> Way {
        let way = if now < self.cut_off_until {
            Way::Lost
        } else if now < self.api_down_until {
            Way::Closed
        } else if take(&mut self.lost_requests) {
            Way::Lost
        } else if is_write && take(&mut self.lost_replies) {
            Way::ReplyLost
        } else {
            Way::Open
        };
        self.unanswered = matches!(way, Way::Lost | Way::ReplyLost);
        way
    }

    /// Whether the process can neither see nor change the API server's objects.
    pub(super) fn is_cut_off(&self, now: SimTime) -> bool {
        now < self.api_down_until.max(self.cut_off_until)
            || now < self.suspended_until
            || self.unanswered
    }

    /// Whether the API server has just restarted, and rejects all requests until it has loaded its
    /// RBAC rules.
    pub(super) fn is_forbidden(&self, now: SimTime) -> bool {
        (self.api_down_until..self.forbidden_until).contains(&now)
    }

    /// Whether a write arrives a second time.
    pub(super) const fn is_repeated(&mut self) -> bool {
        take(&mut self.repeated_writes)
    }

    /// The earliest time at which a request to this pod can be sent, which is after the connection
    /// handshakes. They continue even if the caller stops waiting.
    pub(super) fn leaves(&mut self, uid: &str, now: SimTime) -> SimTime {
        if self.far.is_zero() {
            return now;
        }
        let handshakes = self.far * 2 * HANDSHAKES;
        let connected = self.connected.entry(uid.to_owned());
        now.max(*connected.or_insert(now + handshakes))
    }

    /// A new process has no connections.
    pub(super) fn begun_again(&mut self) {
        self.connected.clear();
    }

    /// Decides whether a request to an OpenBao server, tunneled through the API server, is
    /// delivered.
    pub(super) fn way_to_node(&self, now: SimTime) -> Way {
        if now < self.cut_off_until {
            Way::Lost
        } else if now < self.nodes_cut_until || now < self.api_down_until {
            Way::Closed
        } else {
            Way::Open
        }
    }
}

const fn take(left: &mut u32) -> bool {
    let any = *left > 0;
    *left = left.saturating_sub(1);
    any
}
