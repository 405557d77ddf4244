//! The events of a run. They are the only way that the engine reports to a terminal or a script.

pub(crate) mod fleet;
pub mod timings;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::model::{
    check::finding::Finding,
    cluster_health::ClusterHealth,
    names::PodName,
    run::{
        action::Action, blocker::Blocker, halt::Halt, plan::Plan, record::SnapshotRecord,
        verification::VerifyPhase,
    },
    version::Version,
};
pub use timings::PodTimings;

/// Version of the stream's schema, on its first line.
pub const SCHEMA: &str = "baoctl.openbao.org/events/v1";

/// One event of a run. Events are numbered consecutively within one invocation of baoctl.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct Event {
    /// The position of the event in the stream, starting at 1.
    pub seq: u64,
    /// The wall-clock time of the event.
    pub at: Timestamp,
    /// The type of the event, and its details.
    pub event: EventKind,
}

/// The type of an event, and its details.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(
    tag = "type",
    rename_all = "camelCase",
    rename_all_fields = "camelCase"
)]
pub enum EventKind {
    /// The preflight checks were evaluated.
    PreflightDone {
        /// The result of every check.
        findings: Vec<Finding>,
    },
    /// The plan was created.
    Planned {
        /// The steps that the run will perform.
        plan: Box<Plan>,
    },
    /// A new run started, or an unfinished run was resumed.
    RunStarted {
        /// The ID of the run.
        run: String,
        /// The identity under which baoctl holds the Lease and the operation lock.
        holder: String,
        /// The version that the run started from.
        from: Version,
        /// The target version.
        to: Version,
        /// The target image.
        image: String,
        /// True if baoctl resumed the run from an existing run record.
        resumed: bool,
        /// When the run first started. For a resumed run, this is the original start time.
        started_at: Timestamp,
    },
    /// baoctl acquired the Lease that keeps other baoctl processes from changing the cluster.
    LeaseAcquired,
    /// baoctl is about to perform an action.
    ActionStarted {
        /// The action that is starting.
        action: Action,
    },
    /// An action was performed, or had already taken effect.
    ActionDone {
        /// The action that finished.
        action: Action,
        /// The duration of the action, in milliseconds.
        ms: u64,
    },
    /// An action was rejected, could not be sent, or got no response. Unless the error halts the
    /// run, baoctl observes the cluster again before it decides what to do next.
    ActionFailed {
        /// The action that failed.
        action: Action,
        /// The error message.
        error: String,
    },
    /// The run started to wait, or its reasons for waiting changed.
    Waiting {
        /// All current reasons for waiting.
        blockers: Vec<Blocker>,
    },
    /// Updates the live display with the latest figures for a wait that was already reported. This
    /// event is not recorded; see [`EventKind::is_recorded`].
    #[cfg_attr(test, schemars(skip))]
    WaitGoesOn {
        /// Seconds since the current wait began.
        waiting_s: u64,
        /// Seconds until the wait times out and the run halts.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        left_s: Option<u64>,
        /// The reasons for waiting.
        blockers: Vec<Blocker>,
    },
    /// The run is still waiting for the reasons that it last reported. Emitted every 30 s, for logs
    /// and other output that is not a terminal.
    Heartbeat {
        /// Seconds since the current wait began.
        waiting_s: u64,
        /// Seconds until the wait times out and the run halts.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        left_s: Option<u64>,
        /// The reasons for waiting.
        blockers: Vec<Blocker>,
    },
    /// baoctl considers the operator idle: none of its Jobs is running, and the cluster's objects
    /// have stopped changing.
    OperatorQuiet {
        /// True if the operator acknowledged the pause.
        acknowledged: bool,
    },
    /// A different server became the leader.
    LeaderChanged {
        /// The pod of the previous leader, or null if none is known.
        from: Option<PodName>,
        /// The pod of the new leader.
        to: PodName,
        /// The version that the new leader runs.
        version: Option<Version>,
        /// True if this run requested the change.
        planned: bool,
        /// The time between the last observation of the previous leader and the first observation
        /// of the new one, in milliseconds.
        leaderless_ms: u64,
    },
    /// The health of the cluster changed, such as its leader or the state of a server. This event
    /// also reports the first observation.
    HealthChanged {
        /// The leader, the quorum and the state of each voter.
        health: ClusterHealth,
    },
    /// No server reports being the leader.
    LeaderLost {
        /// The pod of the previous leader.
        from: PodName,
    },
    /// In an irreversible upgrade, a server with the target version became the leader for the first
    /// time.
    PointOfNoReturn {
        /// The pod of that server.
        node: PodName,
        /// The version of that server.
        version: Version,
        /// The voters that still ran an older version at that time.
        older_voters: Vec<PodName>,
    },
    /// A pod began to terminate.
    PodTerminating {
        /// The name of the pod.
        pod: PodName,
        /// True if this run requested the replacement of the pod.
        ours: bool,
    },
    /// A pod with a new name was created, such as a green pod in a blue/green upgrade.
    PodCreated {
        /// The name of the pod.
        pod: PodName,
        /// The revision of the pod.
        revision: String,
    },
    /// A pod was replaced by a new pod with the same name.
    PodReplaced {
        /// The name of the pod.
        pod: PodName,
        /// The revision of the new pod.
        revision: String,
    },
    /// The server process in a pod started.
    PodStarted {
        /// The name of the pod.
        pod: PodName,
        /// The Kubernetes node that the pod runs on.
        node: Option<String>,
    },
    /// A server reports that it is unsealed.
    NodeUnsealed {
        /// The name of the server's pod.
        pod: PodName,
        /// The version that the server reports.
        version: Option<Version>,
    },
    /// A pod became Ready.
    PodReady {
        /// The name of the pod.
        pod: PodName,
    },
    /// A pod stopped being Ready.
    PodUnready {
        /// The name of the pod.
        pod: PodName,
    },
    /// A server has caught up with the leader, confirmed by two checks.
    NodeCaughtUp {
        /// The name of the server's pod.
        pod: PodName,
        /// The last Raft index that the server has applied.
        applied: u64,
    },
    /// A pod runs the target version and has passed its checks.
    PodDone {
        /// The name of the pod.
        pod: PodName,
        /// The number of finished pods, including this one.
        done: usize,
        /// The total number of pods.
        of: usize,
        /// The time spent in each stage of the pod's replacement.
        timings: PodTimings,
    },
    /// The progress of a snapshot download.
    SnapshotProgress {
        /// The number of bytes received so far.
        bytes: u64,
    },
    /// A snapshot was verified and written to disk.
    SnapshotVerified {
        /// The details of the snapshot.
        snapshot: SnapshotRecord,
    },
    /// The user's `--verify` command succeeded.
    VerifyPassed {
        /// The phase that the command ran for.
        phase: VerifyPhase,
        /// The new pod, in phase `after-pod`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pod: Option<PodName>,
        /// The duration of the command, in milliseconds.
        ms: u64,
    },
    /// A warning that does not stop the run.
    Warning {
        /// The text of the warning.
        message: String,
        /// Whether the warning describes a state that has ended once the run has finished.
        #[serde(
            default,
            rename = "temporary",
            skip_serializing_if = "std::ops::Not::not"
        )]
        is_temporary: bool,
    },
    /// A rehearsal runs another baoctl command, as a user would.
    Typed {
        /// The command line.
        command: String,
    },
    /// A rehearsal injected a planned fault.
    FaultStruck {
        /// The name of the fault, as written in a scenario file.
        fault: String,
        /// The affected pod.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pod: Option<PodName>,
        /// A description of the fault, with its parameters.
        message: String,
        /// Why the fault had no effect, absent if it took effect.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        missed: Option<String>,
    },
    /// The run was asked to stop, for example by a signal, a timeout or a pause request. It
    /// continues only until its next safe point.
    Stopping {
        /// What caused the stop.
        why: String,
        /// What the run must wait for before it can stop.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        blockers: Vec<Blocker>,
    },
    /// The run halted before it finished.
    Halted {
        /// The cause of the halt, with evidence and next steps.
        halt: Halt,
        /// The leader, the quorum and the state of each voter.
        health: ClusterHealth,
    },
    /// The run finished.
    Finished {
        /// The leader, the quorum and the state of each voter.
        health: ClusterHealth,
        /// The number of leader changes during the run.
        leader_moves: u32,
        /// The duration of the run, in seconds.
        seconds: u64,
    },
    /// An event type from a newer version of baoctl.
    #[serde(other)]
    #[cfg_attr(test, schemars(skip))]
    Unrecognized,
}

impl EventKind {
    /// Returns true if the event is included in the run's recording and gets a sequence number.
    #[must_use]
    pub const fn is_recorded(&self) -> bool {
        !matches!(self, Self::WaitGoesOn { .. })
    }
}
