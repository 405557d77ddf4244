//! Why a run halted before it finished.

use serde::{Deserialize, Serialize};

use crate::model::{
    advice::{
        evidence_line::EvidenceLine,
        next_step::{self, NextStep},
    },
    exit_code::ExitCode,
    names::PodName,
    run::halt_cause::HaltCause,
    text::lenient,
};

/// Why a run halted. baoctl shows this to the user, and it determines the exit code. If the run
/// still controls an OpenBaoCluster, baoctl also writes the reason to its Degraded condition.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct Halt {
    /// The stable code for the cause of the halt.
    pub reason: HaltReason,
    /// The cause, if it is more specific than the reason.
    #[serde(
        default,
        deserialize_with = "lenient::or_default",
        skip_serializing_if = "Option::is_none"
    )]
    pub cause: Option<HaltCause>,
    /// The affected pod, if the halt concerns one pod.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pod: Option<PodName>,
    /// A description of what went wrong.
    pub message: String,
    /// Lines of evidence, such as Kubernetes events and recent log lines.
    #[cfg_attr(test, schemars(with = "Vec<String>"))]
    pub evidence: Vec<EvidenceLine>,
    /// What to do next, as lines of text.
    pub next: Vec<String>,
    /// What to do next, as structured steps with the same content as `next`.
    #[serde(default, skip_serializing_if = "<[_]>::is_empty")]
    pub next_steps: Box<[NextStep]>,
}

impl Halt {
    /// A halt without evidence or advice yet.
    pub fn new(reason: HaltReason, message: impl Into<String>) -> Self {
        Self {
            reason,
            cause: None,
            pod: None,
            message: message.into(),
            evidence: Vec::new(),
            next: Vec::new(),
            next_steps: Box::default(),
        }
    }

    /// Returns true if the run has lost control of the cluster, or the cluster is gone. The run
    /// must then neither write to it nor clean up.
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

    pub(crate) const fn caused_by(mut self, cause: HaltCause) -> Self {
        self.cause = Some(cause);
        self
    }

    /// Sets the affected pod.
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
    pub fn evidence(mut self, line: impl Into<EvidenceLine>) -> Self {
        self.evidence.push(line.into());
        self
    }
}

/// The cause of a halt. The same value is used as the reason of the Degraded condition.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub enum HaltReason {
    /// The cluster was deleted, is being deleted, or was recreated with the same name.
    ClusterGone,
    /// `spec.version`, the image or the replica count no longer matches the run's target. For a
    /// Helm chart cluster, the pod template changed or the StatefulSet was recreated.
    TargetChanged,
    /// Another user or controller set `spec.paused` to false.
    Unpaused,
    /// Another run or the operator holds the operation lock, or another baoctl process has changed
    /// the run record.
    LockLost,
    /// Another process holds the Lease, or the Lease could not be renewed.
    LeaseLost,
    /// The Lease could not be read or acquired, so the run did not start.
    LeaseUnavailable,
    /// The run record is gone or cannot be read.
    RecordLost,
    /// The pod template or the update strategy was changed outside the run, or another writer keeps
    /// conflicting with baoctl's writes or undoing them.
    WorkloadChanged,
    /// The operator did not render the pod template of the target.
    TemplateNotRendered,
    /// The server of a new pod reports a version other than the run's target.
    UnexpectedRevision,
    /// The Raft configuration has voters that match no pod of the StatefulSet.
    VotersAreNoPods,
    /// Too few voters are up to take one down without losing quorum.
    NoQuorumMargin,
    /// Servers with the target version can no longer become leader, because a newer version has
    /// been leader and has changed the storage irreversibly.
    BeyondTheDoor,
    /// A server belongs to another cluster.
    ForeignNode,
    /// The new pod cannot pull its image.
    ImagePullFailed,
    /// The new pod's process keeps exiting.
    CrashLoop,
    /// The new pod cannot be scheduled on any node.
    Unschedulable,
    /// The API server refuses to create the new pod because of a quota, a policy or a limit.
    PodRefused,
    /// A volume of the new pod cannot be attached or mounted.
    VolumeFailed,
    /// The network of the new pod cannot be set up.
    NetworkFailed,
    /// The pod's Kubernetes node has stopped reporting its status.
    NodeLost,
    /// The new server remains sealed.
    Sealed,
    /// The new server is not initialized: it started without its data.
    NotInitialized,
    /// The new server's node ID is not the one that Raft lists for its pod.
    NodeIdChanged,
    /// A Service that reached the leader before the run cannot select a new pod, or no
    /// longer reaches the leader.
    ServiceMismatch,
    /// A pod does not finish terminating.
    StuckTerminating,
    /// A pod did not become Ready in time or its server did not respond, and no more specific
    /// reason applies.
    PodNotReady,
    /// The new server did not catch up with the leader in time.
    NotCaughtUp,
    /// A server of the StatefulSet is not a voter: it was demoted, joined as a permanent non-voter,
    /// or was never promoted by autopilot.
    NotVoter,
    /// A green server did not join the cluster: it started on an old volume, or initialized a
    /// separate cluster.
    NotMember,
    /// Rollback is impossible, because the removal of blue has started.
    NoWayBack,
    /// The pre-promotion hook failed or timed out.
    HookFailed,
    /// The user's `--verify` command failed or timed out.
    VerifyFailed,
    /// A Job with the hook's name exists, but this run did not create it.
    HookNotOurs,
    /// Volume claims from before the run have the same names as green's claims. Also used if such
    /// claims were deleted but did not disappear in time.
    VolumesLeft,
    /// Deleting the blue StatefulSet would delete volume claims that must be kept.
    VolumesOwned,
    /// A pod was not replaced or recreated in time.
    NotReplaced,
    /// A disruption budget forbids an eviction, and waiting cannot change that.
    EvictionBlocked,
    /// A server that could be elected next would fail to become active.
    CannotLead,
    /// After a step-down, leadership did not move or returned to the same server.
    StepDownFailed,
    /// The leader accepts step-down requests but does not step down (`docs/facts/openbao.md` O31).
    StepDownIgnored,
    /// Leadership could not be moved to the pod with ordinal 0.
    LeaderNotFirst,
    /// The servers did not agree on a leader in time.
    NoLeader,
    /// The snapshot failed or is damaged.
    SnapshotFailed,
    /// A write was denied by policy or permission, or failed with another error that baoctl does
    /// not retry.
    Denied,
    /// Part of the cluster's state could not be observed for too long.
    Unobservable,
    /// A wait timed out, and no more specific reason applies.
    WaitedTooLong,
}

impl HaltReason {
    /// Returns true if the failure is in the pod's environment, so it would affect any version.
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

    /// The name used as the reason of a status condition.
    #[must_use]
    pub fn code(self) -> String {
        format!("{self:?}")
    }

    /// The reason that has this [`code`](Self::code).
    pub(crate) fn named(code: &str) -> Option<Self> {
        Self::deserialize(serde::de::value::StrDeserializer::<serde::de::value::Error>::new(code))
            .ok()
    }

    /// The exit code for this reason, if the cluster is not at risk.
    #[must_use]
    pub const fn exit_code(self) -> ExitCode {
        match self {
            Self::LockLost | Self::LeaseLost => ExitCode::Locked,
            Self::LeaseUnavailable => ExitCode::Unreachable,
            _ => ExitCode::Halted,
        }
    }
}
