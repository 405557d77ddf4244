//! The faults that a scenario can inject. `docs/development/faults.md` lists them by number.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::{
    commits::Part, crash::Side, duration_text, fault_target::FaultTarget, written_to::WrittenTo,
};

/// An injectable fault. The F numbers refer to `docs/development/faults.md`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub enum Fault {
    /// F1: baoctl is killed and restarted. By default it dies before its next request.
    Crash {
        /// When the crash occurs, relative to the next write.
        #[serde(default)]
        side: Side,
        /// The delay before baoctl is restarted. Defaults to one second.
        #[serde(
            default,
            with = "duration_text::maybe",
            skip_serializing_if = "Option::is_none"
        )]
        away: Option<Duration>,
    },
    /// F3: the baoctl process is suspended, which also stops its Lease renewals.
    Suspend {
        /// How long baoctl stays suspended.
        #[serde(rename = "for", with = "duration_text")]
        lasts: Duration,
    },
    /// F4: another baoctl takes the lease.
    SecondDriver {},
    /// F7, F8, F9, F13, F14: the API server rejects the next writes with an HTTP error.
    Answer {
        /// The HTTP status.
        status: u16,
        /// The number of writes to reject.
        #[serde(default = "one")]
        times: u32,
        /// The subresource whose writes are rejected. Defaults to all writes.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        to: Option<WrittenTo>,
    },
    /// F10: the next requests never arrive.
    LoseRequests {
        /// The number of requests to drop.
        #[serde(default = "one")]
        times: u32,
    },
    /// F11: the next writes are applied, but their responses are lost.
    LoseReplies {
        /// The number of responses to drop.
        #[serde(default = "one")]
        times: u32,
    },
    /// F11: the next writes arrive twice, as if a proxy had retried them after getting no response.
    RepeatWrites {
        /// The number of writes to duplicate.
        #[serde(default = "one")]
        times: u32,
    },
    /// F12: watches temporarily deliver no events.
    StaleWatches {
        /// How long the fault lasts.
        #[serde(rename = "for", with = "duration_text")]
        lasts: Duration,
    },
    /// F17: the API server is unavailable, and open watches disconnect.
    ApiDown {
        /// How long the fault lasts.
        #[serde(rename = "for", with = "duration_text")]
        lasts: Duration,
    },
    /// F16, F45: every OpenBao token is revoked.
    RevokeTokens {},
    /// F18: new pods cannot be scheduled.
    Unschedulable {
        /// How long the fault lasts. If omitted, the fault is permanent.
        #[serde(rename = "for", default, with = "duration_text::maybe")]
        lasts: Option<Duration>,
    },
    /// F19: the target image cannot be pulled.
    ImageMissing {},
    /// F20: servers on the target version crash at startup.
    CrashLoop {
        /// The last log line of the crashing server.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        log: Option<String>,
    },
    /// F21, F22: pods with the target image start slowly.
    SlowStart {
        /// The additional startup time.
        by: Seconds,
    },
    /// F23: a deleted pod is stuck in Terminating.
    StuckTerminating {
        /// The pod that the fault affects.
        on: FaultTarget,
        /// How long the fault lasts.
        #[serde(rename = "for", with = "duration_text")]
        lasts: Duration,
    },
    /// F24, F25: a pod is deleted by hand.
    DeletePod {
        /// The pod to delete.
        on: FaultTarget,
    },
    /// F24: a pod is evicted, as a drain does.
    Drain {
        /// The pod to evict.
        on: FaultTarget,
    },
    /// F27: the StatefulSet controller temporarily stops reconciling.
    ControllerStalled {
        /// How long the fault lasts.
        #[serde(rename = "for", with = "duration_text")]
        lasts: Duration,
    },
    /// F28: another user changes the StatefulSet's partition.
    SetPartition {
        /// The new partition.
        to: u32,
    },
    /// F29: another user unpauses the operator.
    Unpause {},
    /// F62: another user runs `baoctl pause`.
    RequestPause {},
    /// F63: Helm applies another commit to a chart cluster. A second one to the same part reverts it.
    Commit {
        /// What the commit changes.
        to: Part,
    },
    /// F30: another user changes `spec.version`.
    SetVersion {
        /// The new version.
        to: String,
    },
    /// F32: a server stays sealed when it next starts.
    Sealed {
        /// The pod that the fault affects.
        on: FaultTarget,
    },
    /// F51: servers that start on the target version from now on cannot become active, because
    /// their post-unseal setup cannot use a dependency such as an audit sink
    /// (`docs/facts/openbao.md` O2).
    CannotLead {},
    /// F52: another user adds a Raft voter that has no pod and never responds.
    AddVoter {
        /// The voter's Raft ID.
        id: String,
    },
    /// F53: another user demotes a server to a permanent non-voter.
    Demote {
        /// The pod that the fault affects.
        on: FaultTarget,
    },
    /// F54: the next pre-promotion hooks fail.
    HookFails {
        /// The number of hook runs that fail.
        #[serde(default = "one")]
        times: u32,
    },
    /// F55: the API server refuses every new pod of the StatefulSet: a quota is
    /// used up.
    RefusePods {
        /// How long the fault lasts. If omitted, the fault is permanent.
        #[serde(rename = "for", default, with = "duration_text::maybe")]
        lasts: Option<Duration>,
    },
    /// F56: the volume of a recreated pod stays attached to another node.
    HoldVolume {
        /// The pod whose volume is affected.
        on: FaultTarget,
        /// How long the fault lasts. If omitted, the fault is permanent.
        #[serde(rename = "for", default, with = "duration_text::maybe")]
        lasts: Option<Duration>,
    },
    /// F57: a webhook puts an init container that fails into every new pod.
    FailInit {},
    /// F58: a webhook injects an unready sidecar into every new pod.
    HoldSidecar {
        /// How long the fault lasts. If omitted, the fault is permanent.
        #[serde(rename = "for", default, with = "duration_text::maybe")]
        lasts: Option<Duration>,
    },
    /// F59: a pod's Kubernetes node goes down, with everything that runs on it.
    LoseNode {
        /// The pod whose node goes down.
        on: FaultTarget,
        /// How long the fault lasts.
        #[serde(rename = "for", with = "duration_text")]
        lasts: Duration,
    },
    /// F60: another user restarts all pods by adding a timestamp annotation to the pod template, as
    /// `kubectl rollout restart` and reloaders do.
    RestartRollout {},
    /// F33: the next step-downs are accepted and not carried out.
    RefuseTransfer {
        /// The number of step-downs to ignore.
        #[serde(default = "one")]
        times: u32,
    },
    /// F61: until it restarts, a server accepts step-down requests but remains leader
    /// (`docs/facts/openbao.md` O31).
    IgnoreStepDowns {
        /// The pod that the fault affects.
        on: FaultTarget,
    },
    /// F34, F35: another user makes the leader step down.
    StepDown {},
    /// F25, F36: a server process is killed, and its container restarts.
    KillNode {
        /// The pod that the fault affects.
        on: FaultTarget,
    },
    /// F36, F37: a server hangs.
    FreezeNode {
        /// The pod that the fault affects.
        on: FaultTarget,
        /// How long the fault lasts.
        #[serde(rename = "for", with = "duration_text")]
        lasts: Duration,
    },
    /// F36, F37: a network partition isolates a server from its peers.
    CutNode {
        /// The pod that the fault affects.
        on: FaultTarget,
        /// How long the fault lasts.
        #[serde(rename = "for", with = "duration_text")]
        lasts: Duration,
    },
    /// F43: a server receives Raft entries slowly.
    SlowReplication {
        /// The pod that the fault affects.
        on: FaultTarget,
        /// How long the fault lasts.
        #[serde(rename = "for", with = "duration_text")]
        lasts: Duration,
    },
    /// Another client downloads a snapshot slowly (O10).
    HoldDownload {
        /// The pod that serves the download.
        on: FaultTarget,
        /// How long the download takes.
        #[serde(rename = "for", with = "duration_text")]
        lasts: Duration,
    },
    /// F10, F49: baoctl loses all network access. Its requests are dropped, not refused.
    CutOff {
        /// How long the fault lasts.
        #[serde(rename = "for", with = "duration_text")]
        lasts: Duration,
    },
    /// F49, F50: baoctl cannot connect to the OpenBao servers.
    CutConnections {
        /// How long the fault lasts.
        #[serde(rename = "for", with = "duration_text")]
        lasts: Duration,
    },
}

/// A duration that is serialized as a string such as `20s`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Seconds(#[serde(with = "duration_text")] pub Duration);

const fn one() -> u32 {
    1
}

impl Fault {
    /// The fault's target, if it affects a single pod.
    #[must_use]
    pub const fn on(&self) -> Option<&FaultTarget> {
        match self {
            Self::StuckTerminating { on, .. }
            | Self::DeletePod { on }
            | Self::Drain { on }
            | Self::Sealed { on }
            | Self::KillNode { on }
            | Self::FreezeNode { on, .. }
            | Self::CutNode { on, .. }
            | Self::SlowReplication { on, .. }
            | Self::HoldDownload { on, .. }
            | Self::HoldVolume { on, .. }
            | Self::LoseNode { on, .. }
            | Self::IgnoreStepDowns { on }
            | Self::Demote { on } => Some(on),
            _ => None,
        }
    }

    /// The fault's F numbers in `docs/development/faults.md`.
    #[must_use]
    pub const fn numbers(&self) -> &'static [u8] {
        match self {
            Self::Crash { .. } => &[1],
            Self::Suspend { .. } => &[3],
            Self::SecondDriver {} => &[4],
            Self::Answer { .. } => &[7, 8, 9, 13, 14],
            Self::LoseRequests { .. } => &[10],
            Self::LoseReplies { .. } | Self::RepeatWrites { .. } => &[11],
            Self::StaleWatches { .. } => &[12],
            Self::RevokeTokens {} => &[16, 45],
            Self::ApiDown { .. } => &[17],
            Self::Unschedulable { .. } => &[18],
            Self::ImageMissing {} => &[19],
            Self::CrashLoop { .. } => &[20],
            Self::SlowStart { .. } => &[21, 22],
            Self::StuckTerminating { .. } => &[23],
            Self::DeletePod { .. } => &[24, 25],
            Self::Drain { .. } => &[24],
            Self::ControllerStalled { .. } => &[27],
            Self::SetPartition { .. } => &[28],
            Self::Unpause {} => &[29],
            Self::RequestPause {} => &[62],
            Self::Commit { .. } => &[63],
            Self::SetVersion { .. } => &[30],
            Self::Sealed { .. } => &[32],
            Self::RefuseTransfer { .. } => &[33],
            Self::StepDown {} => &[34, 35],
            Self::KillNode { .. } => &[25, 36],
            Self::FreezeNode { .. } | Self::CutNode { .. } => &[36, 37],
            Self::SlowReplication { .. } => &[43],
            Self::HoldDownload { .. } => &[39],
            Self::CutConnections { .. } => &[49, 50],
            Self::CutOff { .. } => &[10, 49],
            Self::CannotLead {} => &[51],
            Self::AddVoter { .. } => &[52],
            Self::Demote { .. } => &[53],
            Self::HookFails { .. } => &[54],
            Self::RefusePods { .. } => &[55],
            Self::HoldVolume { .. } => &[56],
            Self::FailInit {} => &[57],
            Self::HoldSidecar { .. } => &[58],
            Self::LoseNode { .. } => &[59],
            Self::RestartRollout {} => &[60],
            Self::IgnoreStepDowns { .. } => &[61],
        }
    }
}
