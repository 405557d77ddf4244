//! The state of the blue/green model.

use baoctl::model::{blue_green::status::Colour, run::action::MemberChange};

use crate::state::Why;

/// The maximum number of servers: five blue and five green.
pub(crate) const MOST: usize = 10;

/// The health of a server.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Phase {
    /// The server's StatefulSet was scaled to zero.
    Gone,
    /// The server does not respond.
    Down,
    /// The server responds, but lags behind the leader.
    Behind,
    Up,
}

/// A server's role in the Raft configuration.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Member {
    Out,
    NonVoter,
    Voter,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Node {
    pub phase: Phase,
    pub member: Member,
    /// Whether a promotion or demotion was accepted and waits for autopilot to apply it.
    pub asked: bool,
}

impl Node {
    pub(crate) fn votes(self) -> bool {
        self.member == Member::Voter
    }

    /// Whether the server is on autopilot's list of permanent non-voters.
    pub(crate) fn is_permanent_non_voter(self) -> bool {
        self.votes() == self.asked
    }

    /// Whether the server responds and is unsealed.
    pub(crate) fn alive(self) -> bool {
        matches!(self.phase, Phase::Up | Phase::Behind)
    }
}

/// Whether a StatefulSet is at full size, scaled to zero or deleted.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Set {
    Full,
    Empty,
    Gone,
}

/// The StatefulSet, ConfigMap and volumes of blue or green.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Parts {
    pub set: Set,
    pub config: bool,
    pub volumes: bool,
}

/// `status.blueGreen`: the phase as an index into `view::PHASES`, and the revisions.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Status {
    pub phase: u8,
    pub blue: Colour,
    pub green: bool,
}

/// The fields of the run record that change during a run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Record {
    /// Whether the record states that a green server has been the leader.
    pub newest: bool,
    pub cut_over: bool,
    pub abandoned: bool,
}

impl Record {
    pub(crate) fn rising(self) -> Colour {
        if self.abandoned {
            Colour::Blue
        } else {
            Colour::Green
        }
    }
}

/// The leader that baoctl last observed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct LeaderSince {
    pub node: u8,
    pub old: bool,
    pub witnessed: bool,
}

/// baoctl's last step-down request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[expect(
    clippy::struct_excessive_bools,
    reason = "each is a fact by itself, as the history has it"
)]
pub(crate) struct Down {
    pub node: u8,
    /// Whether the server accepted the request.
    pub accepted: bool,
    /// Whether the server has stepped down and no new leader is elected yet.
    pub left: bool,
    pub settled: bool,
    pub old: bool,
}

/// The in-memory state of a baoctl process, which is lost on a restart.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
pub(crate) struct Mem {
    /// For each server's pending membership change: whether it is a promotion, and whether it was
    /// requested more than 15 s ago.
    pub asked: [Option<(bool, bool)>; MOST],
    pub leader_since: Option<LeaderSince>,
    pub down: Option<Down>,
    pub tries: u8,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Part {
    Set,
    Config,
    Volumes,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Act {
    Record { newest: bool, cut_over: bool },
    Declare(Colour),
    WritePhase(Status),
    Change(u8, MemberChange),
    StepDown(u8),
    MoveService(Colour),
    Scale(Colour),
    Delete(Colour, Part),
    Complete,
    Relinquish,
}

/// How many more faults of each kind may occur.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
pub(crate) struct Budget {
    /// A server crashes and restarts.
    pub deaths: u8,
    /// The leader changes unexpectedly, or an accepted step-down has no effect.
    pub failovers: u8,
    /// A promotion or demotion is acknowledged but never applied.
    pub lost: u8,
    /// A write request or its response is lost.
    pub answers: u8,
    /// The cluster changes between baoctl's decision and its write.
    pub races: u8,
    /// A user starts a rollback.
    pub turns: u8,
}

/// A violated invariant.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Rule {
    /// G1: a server is promoted only if all servers of its StatefulSet are in sync.
    InStep,
    /// G2: every intermediate Raft configuration tolerates the failure of one more voter.
    Margin,
    /// G3: no server is demoted until all servers of the target StatefulSet are voters.
    Order,
    /// After a step-down, the new leader belongs to the target StatefulSet.
    Heir,
    /// G4: traffic moves only to a fully Ready StatefulSet that has the leader, or is the only one
    /// that can provide the next leader.
    Selector,
    /// G5: a removed member is neither a voter nor the leader.
    Remove,
    /// G8: a StatefulSet and its objects are deleted only after its Raft members are removed.
    Delete,
    /// S6: an irreversible upgrade is not rolled back once a green server has been the leader.
    OneWay,
    /// S8: success is recorded only when the upgrade is complete.
    Done,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum End {
    Done,
    Halted(Why),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[expect(
    clippy::struct_excessive_bools,
    reason = "each is a fact of the world by itself"
)]
pub(crate) struct State {
    /// The blue servers, followed by the green servers.
    pub nodes: [Node; MOST],
    pub leader: Option<u8>,
    /// Whether the leader has been stable for 15 s.
    pub settled: bool,
    /// The leader has accepted a step-down.
    pub stepping: bool,
    /// The server that stepped down in the last 15 s, and therefore cannot be elected.
    pub rests: Option<u8>,
    /// The server that baoctl stepped down, until a new leader is elected.
    pub after: Option<u8>,
    /// Whether a green server has been the leader.
    pub green_led: bool,
    /// The StatefulSet that the Service selects. `endpoints` follows it with a delay.
    pub front: Colour,
    pub endpoints: Colour,
    pub parts: [Parts; 2],
    pub status: Status,
    pub declared: Colour,
    pub current: Colour,
    pub locked: bool,
    pub record: Option<Record>,
    pub mem: Mem,
    /// A write that was decided and not sent yet.
    pub pending: Option<Act>,
    pub budget: Budget,
    pub wrong: Option<Rule>,
    pub end: Option<End>,
}

/// Returns the array index for blue (0) or green (1).
pub(crate) fn at(colour: Colour) -> usize {
    usize::from(colour == Colour::Green)
}

impl State {
    pub(crate) fn node(&self, i: u8) -> &Node {
        &self.nodes[usize::from(i)]
    }

    pub(crate) fn node_mut(&mut self, i: u8) -> &mut Node {
        &mut self.nodes[usize::from(i)]
    }

    pub(crate) fn parts_of(&mut self, colour: Colour) -> &mut Parts {
        &mut self.parts[at(colour)]
    }

    /// Clears the process's in-memory state, as a crash or a restart does.
    pub(crate) fn forget(&mut self) {
        self.mem = Mem::default();
        self.pending = None;
    }

    /// Formats the state as one line of a trace.
    pub(crate) fn brief(&self, n: u8) -> String {
        let mark = |i: u8| {
            let node = self.node(i);
            let member = match node.member {
                Member::Out => "-",
                Member::NonVoter => "n",
                Member::Voter => "V",
            };
            format!(
                "{:?}{member}{}{}",
                node.phase,
                if node.asked { "?" } else { "" },
                if self.leader == Some(i) { "*" } else { "" }
            )
        };
        let nodes: Vec<String> = (0..2 * n).map(mark).collect();
        format!(
            "[{}] settled={} stepping={} rests={:?} front={:?} parts={:?} status={:?} \
             declared={:?} record={:?} mem={:?}/{:?} pending={:?} wrong={:?} end={:?}",
            nodes.join(" "),
            self.settled,
            self.stepping,
            self.rests,
            self.front,
            self.parts.map(|parts| parts.set),
            self.status,
            self.declared,
            self.record,
            &self.mem.asked[..usize::from(2 * n)],
            self.mem.down,
            self.pending,
            self.wrong,
            self.end,
        )
    }
}
