//! The state of one server process, from its start to its exit.

use std::collections::BTreeMap;

use super::{autopilot::State, release::Release};
use crate::sim::{processes::Settings, sim_time::SimTime};

/// The number of log lines kept per server.
const LINES: usize = 40;

/// The lifecycle phase of a server process.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Phase {
    /// The server is not listening yet.
    Starting,
    /// The server is listening, but is sealed or uninitialized.
    Sealed,
    /// The server is unsealed and running Raft.
    Unsealed,
    /// The process has exited with this code.
    Exited(i32),
}

/// The write side of the state lock, a read-write lock in OpenBao's core.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Writer {
    /// No writer holds or awaits the lock.
    None,
    /// A step-down is waiting for readers to release the lock.
    Waiting,
    /// A teardown holds the lock.
    Holding,
}

/// What a server does with a step-down request that it has accepted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum StepDowns {
    /// The server steps down.
    TakenUp,
    /// The request stays queued forever (`docs/facts/openbao.md` O31).
    LeftQueued {
        /// Whether a step-down is already queued, so that the next one logs a warning.
        full: bool,
    },
}

/// The server's Raft role.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    /// The server follows a leader, or is waiting for one.
    Follower,
    /// The server is the Raft leader.
    Leader,
}

/// A standby's heartbeat, as the active server received it.
#[derive(Debug, Clone, Copy)]
pub(super) struct Echo {
    pub(super) at: SimTime,
    pub(super) release: Release,
    pub(super) index: u64,
    pub(super) term: u64,
}

/// The state that a server keeps only while it is active.
#[derive(Debug, Clone)]
pub(super) struct Active {
    pub(super) since: SimTime,
    /// The latest heartbeat from each standby, by pod name.
    pub(super) echoes: BTreeMap<String, Echo>,
    /// Since when autopilot has called a server healthy, by pod.
    pub(super) stable: BTreeMap<String, SimTime>,
    /// Autopilot's latest view of the cluster.
    pub(super) state: State,
    /// The number of autopilot state updates so far.
    pub(super) rounds: u64,
}

impl Active {
    pub(super) fn new(since: SimTime) -> Self {
        Self {
            since,
            echoes: BTreeMap::new(),
            stable: BTreeMap::new(),
            state: State::default(),
            rounds: 0,
        }
    }
}

/// One OpenBao server process.
#[derive(Debug, Clone)]
#[expect(clippy::struct_excessive_bools, reason = "facts, each by itself")]
pub(super) struct Node {
    pub(super) pod: String,
    pub(super) uid: String,
    pub(super) release: Release,
    /// The join and initialization settings that the process started with.
    pub(super) settings: Settings,
    /// When the process started.
    pub(super) started: SimTime,
    /// Until the given time, this server still reports the given previous leader in `sys/leader`.
    pub(super) still_names: Option<(SimTime, Option<String>)>,
    /// The index of the server's volume in `Servers::volumes`.
    pub(super) volume: usize,
    pub(super) phase: Phase,
    /// When the process exited.
    pub(super) ended: Option<SimTime>,
    /// Whether the process is frozen by SIGSTOP.
    pub(super) paused: bool,
    /// Whether the process has received SIGTERM and closed its listeners.
    pub(super) ending: bool,
    /// Whether the server was removed from Raft while it was leader. It then shuts Raft down and
    /// never releases its state lock (`docs/facts/openbao.md` O11).
    pub(super) wedged: bool,
    /// Whether this standby can only forward requests, because its post-unseal setup failed. This
    /// affects `unfit` servers, and 2.6 servers started after a 2.7 server was active (O2).
    pub(super) forwarding_only: bool,
    /// Whether an injected setup failure prevents the server from serving reads or becoming active
    /// (O2).
    pub(super) unfit: bool,
    /// The number of snapshot downloads in progress. Each holds the state lock for reading.
    pub(super) readers: u32,
    pub(super) writer: Writer,
    pub(super) step_downs: StepDowns,
    pub(super) role: Role,
    /// Whether a leader is currently in contact with this server.
    pub(super) contact: bool,
    /// Whether the server still assumes that there is a leader.
    pub(super) knows_leader: bool,
    /// Whether the leader has resolved this server's address.
    pub(super) reachable: bool,
    /// The sequence number of the current election timer, used to ignore stale timers.
    pub(super) timer: u64,
    /// Whether this leader is in contact with a quorum of voters.
    pub(super) quorum: bool,
    /// The sequence number of this leader's lease timer, used to ignore stale timers.
    pub(super) lease: u64,
    /// Whether this leader has seen a higher term and is about to step down.
    pub(super) yields: bool,
    pub(super) active: Option<Active>,
    /// Whether activation is waiting for a snapshot download to finish.
    pub(super) held_back: bool,
    /// The earliest time at which the server can become active again after a step-down.
    pub(super) rests_until: SimTime,
    /// The active server that this standby forwards requests to.
    pub(super) forwards_to: Option<usize>,
    /// When this leader last appended a Raft entry.
    pub(super) appended: SimTime,
    pub(super) lines: Vec<String>,
    #[cfg(test)]
    pub(super) loaded: super::recovery::Loaded,
}

impl Node {
    pub(super) fn new(pod: &str, uid: &str, release: Release, volume: usize) -> Self {
        Self {
            pod: pod.to_owned(),
            uid: uid.to_owned(),
            release,
            settings: Settings::default(),
            started: SimTime::START,
            still_names: None,
            volume,
            phase: Phase::Starting,
            ended: None,
            paused: false,
            ending: false,
            wedged: false,
            forwarding_only: false,
            unfit: false,
            readers: 0,
            writer: Writer::None,
            step_downs: StepDowns::TakenUp,
            role: Role::Follower,
            contact: false,
            knows_leader: false,
            reachable: false,
            timer: 0,
            quorum: false,
            lease: 0,
            yields: false,
            active: None,
            held_back: false,
            rests_until: SimTime::START,
            forwards_to: None,
            appended: SimTime::START,
            lines: Vec::new(),
            #[cfg(test)]
            loaded: super::recovery::Loaded::default(),
        }
    }

    /// Whether the process is still running.
    pub(super) const fn runs(&self) -> bool {
        !matches!(self.phase, Phase::Exited(_))
    }

    /// Whether the server currently participates in Raft.
    pub(super) const fn takes_part(&self) -> bool {
        matches!(self.phase, Phase::Unsealed) && !self.paused && !self.wedged
    }

    /// Whether the server is the Raft leader, and is not sealed, frozen or deadlocked.
    pub(super) fn leads(&self) -> bool {
        self.takes_part() && self.role == Role::Leader
    }

    /// Whether the server accepts connections.
    pub(super) const fn listens(&self) -> bool {
        matches!(self.phase, Phase::Sealed | Phase::Unsealed) && !self.ending
    }

    /// Whether the server accepts client writes.
    pub(super) fn serves(&self) -> bool {
        self.leads() && self.active.is_some() && self.writer == Writer::None && !self.ending
    }

    /// Appends a line to the server's log output.
    pub(super) fn say(&mut self, at: SimTime, level: &str, what: &str) {
        if self.lines.len() == LINES {
            self.lines.remove(0);
        }
        self.lines
            .push(format!("{:.3} [{level}] {what}", at.wall()));
    }
}
