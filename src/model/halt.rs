//! Why a run stopped before it was done.

use serde::{Deserialize, Serialize};

use super::{
    exit_code::ExitCode,
    names::PodName,
    next_step::{self, NextStep},
};

/// A stop. It is shown to the user, written to the resource (condition
/// Degraded with `reason`), and decides the exit code.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct Halt {
    /// What kind of stop.
    pub reason: HaltReason,
    /// The pod it is about, when it is about one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pod: Option<PodName>,
    /// What was seen, with its numbers: a fragment.
    pub message: String,
    /// Evidence, one line each: events, last log lines.
    pub evidence: Vec<String>,
    /// What to type next, one line each.
    pub next: Vec<String>,
    /// The same advice as steps.
    #[serde(default, skip_serializing_if = "<[_]>::is_empty")]
    pub next_steps: Box<[NextStep]>,
}

/// A line of evidence from the log of a server or hook, or of another container of the pod.
pub(crate) fn log_evidence(container: Option<&str>, line: &str) -> String {
    match container {
        Some(container) => format!("log of {container}: {line}"),
        None => format!("log: {line}"),
    }
}

/// Whether [`log_evidence`] wrote this line.
pub(crate) fn is_log_evidence(line: &str) -> bool {
    line.starts_with("log: ") || line.starts_with("log of ")
}

impl Halt {
    /// A halt without evidence or advice yet.
    pub fn new(reason: HaltReason, message: impl Into<String>) -> Self {
        Self {
            reason,
            pod: None,
            message: message.into(),
            evidence: Vec::new(),
            next: Vec::new(),
            next_steps: Box::default(),
        }
    }

    /// Whether the resource is another's by now, or gone: there is nothing to write on
    /// it, nor to settle for this run.
    #[must_use]
    pub const fn is_by_another(&self) -> bool {
        matches!(
            self.reason,
            HaltReason::LockLost
                | HaltReason::LeaseLost
                | HaltReason::RecordLost
                | HaltReason::ClusterGone
        )
    }

    /// Names the pod it is about.
    #[must_use]
    pub fn about(mut self, pod: &PodName) -> Self {
        self.pod = Some(pod.clone());
        self
    }

    /// Adds a line of advice.
    #[must_use]
    pub fn next(mut self, line: impl Into<String>) -> Self {
        self.advise([NextStep::note(line)]);
        self
    }

    /// Adds steps of advice.
    pub(crate) fn advise(&mut self, steps: impl IntoIterator<Item = NextStep>) {
        self.next_steps = self.next_steps.iter().cloned().chain(steps).collect();
        self.next = next_step::lines(&self.next_steps);
    }

    /// Adds a line of evidence.
    #[must_use]
    pub fn evidence(mut self, line: impl Into<String>) -> Self {
        self.evidence.push(line.into());
        self
    }
}

/// The kinds of stop. The variant's name is the condition's reason.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub enum HaltReason {
    /// The resource is gone, is being deleted, or is another one of that name.
    ClusterGone,
    /// `spec.version`, image or replicas no longer are what the run aims at.
    TargetChanged,
    /// Somebody set `spec.paused` to false.
    Unpaused,
    /// The operation lock is somebody else's.
    LockLost,
    /// The lease is somebody else's, or could not be renewed.
    LeaseLost,
    /// The lease could not be read, or not be taken: nothing was begun.
    LeaseUnavailable,
    /// The run record is gone or cannot be read.
    RecordLost,
    /// The template or the strategy is not what the run left.
    WorkloadChanged,
    /// The operator did not render the pod template of the target.
    TemplateNotRendered,
    /// A pod runs something nobody asked for: another version than its image
    /// promises, or another template.
    UnexpectedRevision,
    /// The leader lists voters that are no pods of the StatefulSet.
    VotersAreNoPods,
    /// Too few voters are alive for one of them to be taken away.
    NoQuorumMargin,
    /// The target cannot lead any more: a version beyond a one-way door has.
    BeyondTheDoor,
    /// A node belongs to another cluster.
    ForeignNode,
    /// The new pod cannot pull its image.
    ImagePullFailed,
    /// The new pod's process keeps exiting.
    CrashLoop,
    /// No node takes the new pod.
    Unschedulable,
    /// The API server refuses to make the new pod: a quota, a policy, a limit.
    PodRefused,
    /// A volume of the new pod's cannot be attached or mounted.
    VolumeFailed,
    /// The network of the new pod cannot be set up.
    NetworkFailed,
    /// The node that the pod is on has reported nothing for a while.
    NodeLost,
    /// The new node stays sealed.
    Sealed,
    /// The new server is not initialized: it started without its data.
    NotInitialized,
    /// The new server's node ID is not the one that Raft lists for its pod.
    NodeIdChanged,
    /// A Service that reached the leader before the run cannot select a new pod, or no
    /// longer reaches the leader.
    ServiceMismatch,
    /// A pod does not go away.
    StuckTerminating,
    /// The new pod does not become Ready in time, for none of these reasons.
    PodNotReady,
    /// The new node does not catch up in time.
    NotCaughtUp,
    /// A node of the StatefulSet has no vote: it was demoted, joined as a
    /// permanent non-voter, or autopilot never promoted it.
    NotVoter,
    /// A node of green's did not join the cluster: it is on an old volume, or
    /// has founded a cluster of its own.
    NotMember,
    /// Blue is being removed: it cannot be gone back to.
    NoWayBack,
    /// The pre-promotion hook failed, or did not end in time.
    HookFailed,
    /// The user's `--verify` command failed or timed out.
    VerifyFailed,
    /// A Job of the hook's name is there that this run did not make.
    HookNotOurs,
    /// Volumes of green's name lie there from before.
    VolumesLeft,
    /// Deleting the blue StatefulSet would delete volume claims that must be kept.
    VolumesOwned,
    /// A released pod was not replaced.
    NotReplaced,
    /// A disruption budget forbids an eviction, and waiting cannot change that.
    EvictionBlocked,
    /// A node that could be elected next would fail to become active.
    CannotLead,
    /// Leadership did not move, or came back.
    StepDownFailed,
    /// The leader accepts step-downs and never steps down
    /// (`docs/facts/openbao.md` O31).
    StepDownIgnored,
    /// Leadership could not be brought to ordinal 0.
    LeaderNotFirst,
    /// No agreed leader for too long.
    NoLeader,
    /// The snapshot failed or is damaged.
    SnapshotFailed,
    /// A write was denied by policy or permission.
    Denied,
    /// Something could not be observed for too long.
    Unobservable,
    /// A wait of another kind lasted too long.
    WaitedTooLong,
}

impl HaltReason {
    /// Whether it is what a pod needs around it that fails, whichever version it runs.
    #[must_use]
    pub const fn is_of_the_surroundings(self) -> bool {
        matches!(
            self,
            Self::Unschedulable
                | Self::PodRefused
                | Self::VolumeFailed
                | Self::NetworkFailed
                | Self::NodeLost
                | Self::Sealed
        )
    }

    /// The reason as conditions spell it.
    #[must_use]
    pub fn code(self) -> String {
        format!("{self:?}")
    }

    /// The exit code when the cluster is serving with a margin.
    #[must_use]
    pub const fn exit_code(self) -> ExitCode {
        match self {
            Self::LockLost | Self::LeaseLost => ExitCode::Locked,
            Self::LeaseUnavailable => ExitCode::Unreachable,
            _ => ExitCode::Halted,
        }
    }
}
