//! The in-memory state that a run keeps between passes.

use std::{collections::BTreeSet, rc::Rc, time::Duration};

use jiff::Timestamp;

use super::{
    action_limits::ActionLimits, changes::Changes, halt_report::HaltedOn, stopwatch::Stopwatch,
    verification::Verifier,
};
use crate::{
    decide::{observed::history::History, waiting::deadlines::Deadlines},
    engine::{deletion_gate::DeletionGate, late_pods::Late},
    model::{
        blue_green::colour_parts::ColourParts, cluster_health::ClusterHealth, fact::Fact,
        names::PodName, run::blocker::Blocker,
    },
};

/// What one run accumulates in this process.
#[derive(Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts")]
pub(super) struct RunState {
    pub(super) history: History,
    pub(super) deadlines: Deadlines,
    pub(super) stall: super::stall::Stall,
    pub(super) changes: Changes,
    pub(super) late: Late,
    pub(super) gate: Rc<DeletionGate>,

    pub(super) mounts: super::mounts::Compared,
    pub(super) inspected: super::leader_mounts::Inspected,
    pub(super) seal: super::seal::SealState,
    pub(super) replacements: super::replacement::Checked,
    pub(super) stability: super::stability::Stability,
    pub(super) errors: super::server_errors::ServerErrors,
    pub(super) phase_writes: super::shown_phase::PhaseWrites,
    pub(super) stopwatch: Stopwatch,
    pub(super) done: BTreeSet<PodName>,
    pub(super) warnings: Vec<String>,
    pub(super) told: Vec<Blocker>,
    /// The pod problems already reported during the current wait.
    pub(super) troubles: BTreeSet<(PodName, String)>,
    pub(super) last_heartbeat: Duration,
    pub(super) last_fresh: Duration,
    pub(super) last_touch: Duration,
    pub(super) failed_entry: Option<super::own_entries::FailedEntry>,
    pub(super) services_read: Duration,
    pub(super) action_limits: ActionLimits,
    pub(super) conflicts: u32,
    /// The number of actions performed since the run last waited.
    pub(super) in_a_row: u32,
    /// When writes started to fail as forbidden or unauthenticated. A successful action resets it.
    pub(super) forbidden_since: Option<Duration>,
    pub(super) slow_step_down_told: bool,
    /// Whether the next observation does not wait for a hung leader to respond. Set when that
    /// observation only confirms the decision to evict the leader.
    pub(super) skips_hung_leader: bool,
    /// The revision in the last warning that a pod template change made upgraded pods outdated.
    pub(super) old_again: Option<String>,
    pub(super) stopping_told: bool,
    pub(super) changed: bool,
    /// Whether this process has attempted an action, and so may have written to the cluster.
    pub(super) wrote: bool,
    /// The cached blue/green resources, and when they were read.
    pub(super) parts: Option<(Duration, Fact<Option<ColourParts>>)>,
    /// The cluster's health at the last successful observation, and the time of that observation.
    pub(super) last_seen: Option<(Timestamp, ClusterHealth)>,
    /// The blockers and the time of the last decision, if that decision was to wait.
    pub(super) last_wait: Option<(Vec<Blocker>, Duration)>,

    /// The context of the halt, if the run has halted.
    pub(super) halted_on: Option<HaltedOn>,
    /// Whether the run's final steps use short timeouts. Set if handling a halt took too long, or
    /// if the API server was unreachable.
    pub(super) ends_quickly: bool,
    /// The `--verify` command, if one was given.
    pub(super) verifier: Option<Verifier>,
}
