//! The simulated OpenBao servers, and the ordering of their events.
//!
//! The state is determined by the initial shape, the seed, and the inputs and their times.
//! Replication and the client's writes are computed in bulk when the state is observed, not entry
//! by entry.

mod activation;
mod answer;
mod ask;
mod autopilot;
mod clients;
mod configuration;
mod election;
mod faults;
mod formation;
mod health;
mod heartbeat;
mod leader;
mod lifecycle;
mod log;
mod membership;
mod mounts;
mod node;
mod operations;
#[cfg(test)]
pub(crate) mod recovery;
mod refusal;
mod release;
mod replication;
#[cfg(test)]
pub(crate) mod scripted;
mod shape;
mod snapshot;
mod termination;
mod tokens;
mod traffic;
mod transfer;
mod truth;
mod truth_view;
mod volume;
mod waiting;

#[cfg(test)]
mod tests;

use std::{collections::BTreeMap, time::Duration};

pub use ask::Reply;
pub use clients::Attempts;
pub use configuration::{Configuration, Member};
pub use log::Segment;
pub use node::Role;
pub use release::Release;
pub(in crate::sim) use release::is_one_way;
pub use shape::{Formed, FormedServer, Rights, ServersShape};
pub use tokens::GIVEN;
pub use traffic::Acknowledged;
pub use truth::{NodeTruth, Truth};
pub(in crate::sim) use truth_view::Process;

use self::{
    clients::Way,
    faults::Faults,
    node::Node,
    traffic::Traffic,
    volume::Volume,
    waiting::{Leaving, Waiting},
};
use crate::sim::{rng::SimRng, sim_time::SimTime};

/// A scheduled server event. Servers are identified by their index in `Servers::nodes`.
#[derive(Debug, Clone, Copy)]
enum Event {
    /// The server starts listening.
    Listen(usize),
    /// The server unseals.
    Unseal(usize),
    /// An empty server asks to join the cluster.
    Join(usize),
    /// The leader resolves the server's new address.
    Reach(usize),
    /// The server's election timer expires. The sequence number identifies stale timers.
    Election(usize, u64),
    /// The end of a leader's lease.
    Lease(usize, u64),
    /// A leader that has seen a higher term steps down.
    Yield(usize),
    /// The winner of this term tries to become active.
    Activate(usize, u64),
    /// A leader that failed to become active transfers leadership (`docs/facts/openbao.md` O1).
    GiveUp(usize, u64),
    /// The server starts processing a queued step-down.
    StepDown(usize),
    /// The active server finishes the teardown that precedes a leadership transfer.
    TornDown(usize),
    /// A leadership transfer reaches the successor.
    Transferred {
        from: usize,
        to: usize,
        why: Handover,
    },
    /// A teardown without a leadership transfer finishes, and releases the state lock.
    Unlock(usize),
    /// The server process exits.
    Exit(usize),
    /// A standby opens its forwarding connection to the active server.
    Connect(usize),
    /// A standby (first index) sends a heartbeat to the active server (second index).
    Echo(usize, usize),
    /// Autopilot updates its state on the leader of this term.
    Look(usize, u64),
    /// A slow follower receives its next batch of Raft entries.
    Batch(usize),
    /// The snapshot download with this request ID finishes.
    Downloaded(u64),
    #[cfg(test)]
    Recovery(usize, recovery::Task),
}

/// Why leadership is handed over.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Handover {
    StepDown,
    Shutdown,
    GivingUp,
}

/// The servers, their volumes, and the network between them.
pub struct Servers {
    shape: ServersShape,
    rng: SimRng,
    now: SimTime,
    nodes: Vec<Node>,
    volumes: Vec<Volume>,
    queue: BTreeMap<(SimTime, u64), Event>,
    sequence: u64,
    waiting: Vec<Waiting>,
    leaving: BTreeMap<(SimTime, u64), Leaving>,
    downloads: BTreeMap<u64, usize>,
    traffic: Traffic,
    way: Way,
    faults: Faults,
    /// The mounts as `(listing path, mount path, type)`, if tokens may list them.
    mounts: Option<Vec<(&'static str, String, String)>>,
    identities: u64,
    /// No client write or replication is due before this time, so `settle` can skip its work.
    quiet_until: SimTime,
    generation: u64,
    #[cfg(test)]
    recovery: recovery::Recovery,
    #[cfg(test)]
    scripted: Option<scripted::Scripted>,
}

impl Event {
    /// The process that must be running for this event. If it is frozen, the event is deferred
    /// until it resumes. Raft timers are not deferred, because a resumed server first re-evaluates
    /// its peers.
    const fn process(self) -> Option<usize> {
        match self {
            Self::Listen(node)
            | Self::Unseal(node)
            | Self::Join(node)
            | Self::Activate(node, _)
            | Self::GiveUp(node, _)
            | Self::StepDown(node)
            | Self::TornDown(node)
            | Self::Transferred { from: node, .. }
            | Self::Unlock(node)
            | Self::Exit(node)
            | Self::Look(node, _) => Some(node),
            #[cfg(test)]
            Self::Recovery(node, _) => Some(node),
            Self::Reach(_)
            | Self::Election(..)
            | Self::Lease(..)
            | Self::Yield(_)
            | Self::Connect(..)
            | Self::Echo(..)
            | Self::Batch(_)
            | Self::Downloaded(_) => None,
        }
    }
}

impl Servers {
    /// Creates the servers. Those listed in `shape.formed` are running from the start.
    #[must_use]
    pub fn new(shape: ServersShape, rng: SimRng) -> Self {
        let mut servers = Self {
            traffic: Traffic::new(shape.writes_every),
            shape,
            rng,
            now: SimTime::START,
            way: Way::default(),
            nodes: Vec::new(),
            volumes: Vec::new(),
            queue: BTreeMap::new(),
            sequence: 0,
            waiting: Vec::new(),
            leaving: BTreeMap::new(),
            downloads: BTreeMap::new(),
            faults: Faults::default(),
            mounts: None,
            identities: 0,
            quiet_until: SimTime::START,
            generation: 0,
            #[cfg(test)]
            recovery: recovery::Recovery::default(),
            #[cfg(test)]
            scripted: None,
        };
        servers.form();
        servers
    }

    /// When the next externally visible event is due. Heartbeats, autopilot updates and client
    /// writes are excluded, because they are computed on demand.
    #[must_use]
    pub fn due(&self) -> Option<SimTime> {
        let quiet =
            |event: &Event| matches!(event, Event::Echo(..) | Event::Look(..) | Event::Batch(..));
        let mut events = self.queue.iter();
        let event = events
            .find(|(_, event)| !quiet(event))
            .map(|(key, _)| key.0);
        let leaving = self.leaving.first_key_value().map(|(key, _)| key.0);
        event.into_iter().chain(leaving).min()
    }

    /// A counter that increases with every change except client writes and their replication. The
    /// invariant checker can skip a check while it is unchanged.
    #[must_use]
    pub const fn generation(&self) -> u64 {
        self.generation
    }

    /// Processes all events due by `now`, in order. Client writes are computed lazily, when the
    /// state is read.
    pub fn advance(&mut self, now: SimTime) {
        while let Some(entry) = self.queue.first_entry()
            && entry.key().0 <= now
        {
            let ((at, _), event) = entry.remove_entry();
            self.settle(at);
            match event.process() {
                Some(node) if self.nodes[node].paused => self.faults.postpone(node, event),
                _ => self.happen(event, at),
            }
            self.reassess(at);
            self.retry(at);
        }
        self.now = self.now.max(now);
    }

    /// Re-evaluates Raft connectivity and retries blocked requests after an external change.
    fn disturbed(&mut self, now: SimTime) {
        self.reassess(now);
        self.retry(now);
    }

    fn happen(&mut self, event: Event, at: SimTime) {
        match event {
            Event::Listen(node) => self.listen(node, at),
            Event::Unseal(node) => self.unseal(node, at),
            Event::Join(node) => self.join(node, at),
            Event::Reach(node) => self.nodes[node].reachable = true,
            Event::Election(node, timer) => self.stand(node, timer, at),
            Event::Lease(node, lease) => self.lease_ends(node, lease, at),
            Event::Yield(node) => self.yield_now(node, at),
            Event::Activate(node, term) => self.activate(node, term, at),
            Event::GiveUp(node, term) => self.give_up(node, term, at),
            Event::StepDown(node) => self.take_up_step_down(node, at),
            Event::TornDown(node) => self.torn_down(node, at),
            Event::Transferred { from, to, why } => self.transferred(from, to, why, at),
            Event::Unlock(node) => self.unlock(node),
            Event::Exit(node) => self.exit(node, 0, at),
            Event::Connect(node) => self.connect(node, at),
            Event::Echo(node, active) => self.echo(node, active, at),
            Event::Look(node, term) => self.look(node, term, at),
            Event::Batch(volume) => self.batch(volume, at),
            Event::Downloaded(ticket) => self.downloaded(ticket, at),
            #[cfg(test)]
            Event::Recovery(node, task) => self.perform(node, task, at),
        }
    }

    fn schedule(&mut self, at: SimTime, event: Event) {
        self.sequence += 1;
        self.queue.insert((at, self.sequence), event);
    }

    /// Schedules an event after `from`, with a random delay in the millisecond range `ms`.
    fn within(&mut self, from: SimTime, ms: (u64, u64), event: Event) {
        let at = from + self.span(ms);
        self.schedule(at, event);
    }

    /// Returns a random duration in a range of milliseconds.
    fn span(&mut self, (least, most): (u64, u64)) -> Duration {
        let least = Duration::from_millis(least);
        let most = Duration::from_millis(most);
        self.rng.between(least, most)
    }

    fn volume(&self, node: usize) -> &Volume {
        &self.volumes[self.nodes[node].volume]
    }

    fn volume_mut(&mut self, node: usize) -> &mut Volume {
        &mut self.volumes[self.nodes[node].volume]
    }

    /// Id and name of the cluster a node belongs to.
    fn cluster_of(&self, node: usize) -> (&str, &str) {
        #[cfg(test)]
        if self.recovery.is_enabled
            && let Some(data) = self.volume(node).applied_data()
        {
            return (&data.cluster_id, &self.shape.cluster_name);
        }
        match &self.volume(node).cluster {
            Some(foreign) => (&foreign.id, &foreign.name),
            None => (&self.shape.cluster_id, &self.shape.cluster_name),
        }
    }

    /// The process that runs for a pod.
    fn running(&self, pod: &str) -> Option<usize> {
        let mut nodes = self.nodes.iter();
        nodes.rposition(|node| node.pod == pod && node.runs())
    }

    /// The pod's most recent process. Each container restart creates a new one.
    fn of_uid(&self, uid: &str) -> Option<usize> {
        self.nodes.iter().rposition(|node| node.uid == uid)
    }

    /// Whether a process was ever started in the pod of this UID.
    #[must_use]
    pub fn has_run(&self, uid: &str) -> bool {
        self.of_uid(uid).is_some()
    }

    /// A new UUID-like identity.
    fn identity(&mut self) -> String {
        self.identities += 1;
        let high = self.rng.number();
        let low = self.rng.number();
        format!(
            "{:08x}-{:04x}-{:04x}-{:04x}-{:012x}",
            high >> 32,
            high >> 16 & 0xffff,
            high & 0xffff,
            low >> 48,
            low & 0xffff_ffff_ffff
        )
    }
}
