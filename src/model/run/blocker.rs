//! The reasons why a run waits, each with its details.

use serde::{Deserialize, Serialize};

use crate::model::{
    explanation::Explanation,
    kubernetes::budget::DisruptionBudget,
    names::{PodName, Pool},
    run::verification::VerifyPhase,
    server::node::UnsealKeys,
};

/// A reason why the run is waiting. baoctl shows it to the user and, if the cluster has an
/// OpenBaoCluster, in a status condition.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(
    tag = "kind",
    rename_all = "camelCase",
    rename_all_fields = "camelCase"
)]
pub enum Blocker {
    /// baoctl could not observe part of the cluster's state.
    Unseen {
        /// What could not be observed.
        what: String,
        /// Why the observation failed.
        why: String,
    },
    /// The operator has not acknowledged the pause, and may still be running.
    OperatorNotPaused,
    /// The operator has not rendered the pod template for the current spec.
    AwaitingTemplate {
        /// The error that the operator reports in `status.workload.lastError`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        error: Option<String>,
    },
    /// Every pod has the target, but the operator has not completed its record of the upgrade.
    AwaitingOperator {
        /// The error that the operator reports.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        error: Option<String>,
    },
    /// The OpenBaoCluster and the StatefulSet must stay unchanged for a minimum time, which shows
    /// that the paused operator has stopped writing to them.
    NotStill {
        /// How long both have been unchanged, in milliseconds.
        still_ms: u64,
        /// How long both must be unchanged, in milliseconds.
        needed_ms: u64,
    },
    /// Jobs that the operator created, or snapshot Jobs of the Helm chart, are still running.
    JobsRunning {
        /// The names of the Jobs.
        jobs: Vec<String>,
    },
    /// The StatefulSet controller has not acted on the latest spec yet.
    NotObserved {
        /// The affected StatefulSet.
        pool: Pool,
    },
    /// No server reports being the leader.
    NoLeader,
    /// More than one server reports being the leader.
    TwoLeaders {
        /// The pods of those servers.
        claims: Vec<PodName>,
    },
    /// A server still reports a different leader, or too few voters confirm this one.
    LeaderDisputed {
        /// The pod of the server that reports being the leader.
        leader: PodName,
        /// The number of voters that confirm this leader, including the leader itself.
        agree: usize,
        /// The number of voters that must confirm it.
        needed: usize,
        /// The pods of the servers that report a different leader.
        others: Vec<PodName>,
    },
    /// The leader changed recently, so baoctl waits before it continues. After a step-down, the old
    /// leader pauses for 10 s, and does not exit on SIGTERM during that time
    /// (`docs/facts/openbao.md` O6).
    LeaderUnsettled {
        /// The leader's pod.
        leader: PodName,
        /// How long it has been the leader, in milliseconds.
        active_ms: u64,
        /// How long it must have been the leader, in milliseconds.
        needed_ms: u64,
    },
    /// A step-down was accepted and leadership has not moved yet.
    SteppingDown {
        /// The pod of the server that was asked to step down.
        node: PodName,
    },
    /// A pod does not exist.
    PodMissing {
        /// The name of the pod.
        pod: PodName,
        /// Why the API server refuses to create the pod, taken from the StatefulSet's warning event
        /// (kubernetes#47002).
        #[serde(default, skip_serializing_if = "Option::is_none")]
        why: Option<String>,
    },
    /// A pod is terminating.
    PodTerminating {
        /// The name of the pod.
        pod: PodName,
        /// What delays the termination, such as a finalizer or a lost node.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        why: Option<String>,
    },
    /// A pod is Ready, but the `minReadySeconds` of its StatefulSet have not passed yet.
    NotAvailable {
        /// The name of the pod.
        pod: PodName,
        /// How long the pod has been Ready, in milliseconds.
        ready_ms: u64,
        /// How long the pod must be Ready, in milliseconds.
        needed_ms: u64,
    },
    /// The replacement of a pod was requested, but the old pod is still running.
    AwaitingReplacement {
        /// The name of the pod.
        pod: PodName,
    },
    /// A pod is not Ready.
    PodNotReady {
        /// The name of the pod.
        pod: PodName,
        /// A description of the pod's state, from its status.
        state: String,
        /// The kind of problem, such as `Image`, `CrashLoop` or `Sidecar`. Present only if the
        /// problem needs intervention or is outside OpenBao's control.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        trouble: Option<String>,
    },
    /// A pod's revision differs from that of the pod template.
    WrongRevision {
        /// The name of the pod.
        pod: PodName,
        /// The pod's current revision.
        revision: String,
        /// The expected revision.
        wanted: String,
    },
    /// A server does not respond.
    NodeSilent {
        /// The name of the server's pod.
        pod: PodName,
        /// The error that the request returned.
        #[cfg_attr(test, schemars(with = "String"))]
        why: Explanation,
    },
    /// A server is sealed.
    NodeSealed {
        /// The name of the server's pod.
        pod: PodName,
        /// The number of unseal keys entered so far, and the number required. Present only if the
        /// server is unsealed manually.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        keys: Option<UnsealKeys>,
        /// The command that key holders run to unseal the server, if baoctl is waiting for them.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        unseal: Option<String>,
    },
    /// A server is not initialized: it has no data and has not joined the cluster.
    NodeEmpty {
        /// The name of the server's pod.
        pod: PodName,
    },
    /// A server's node ID is not the one that Raft lists for its pod.
    WrongNodeId {
        /// The name of the server's pod.
        pod: PodName,
        /// The ID that the server uses.
        id: String,
        /// The ID in the Raft configuration.
        listed: String,
    },
    /// A new pod lacks a label that a Service used to select the old pods.
    NotSelected {
        /// The name of the pod.
        pod: PodName,
        /// The name of the Service.
        service: String,
        /// The label, with its value if a specific one is required.
        label: String,
    },
    /// Services that reached the leader before the run do not reach it now.
    LeaderUnreached {
        /// The leader's pod.
        leader: PodName,
        /// The names of the Services.
        services: Vec<String>,
    },
    /// A server of a new pod reports a version other than the run's target.
    WrongVersion {
        /// The name of the server's pod.
        pod: PodName,
        /// The version that the server reports.
        version: String,
        /// The expected version.
        wanted: String,
    },
    /// A server reports a different `cluster_id`, so it belongs to another cluster.
    WrongCluster {
        /// The name of the server's pod.
        pod: PodName,
    },
    /// A server is not a voter in the Raft configuration.
    NotVoter {
        /// The name of the server's pod.
        pod: PodName,
    },
    /// The Raft configuration has voters that match no pod of the StatefulSet.
    VotersAreNoPods {
        /// The Raft IDs of those voters.
        ids: Vec<String>,
    },
    /// Taking down one more voter would lose quorum.
    NoQuorumMargin {
        /// The number of voters that respond and are unsealed.
        alive: usize,
        /// The number of voters in the Raft configuration.
        voters: usize,
        /// The number of voters required for quorum.
        needed: usize,
    },
    /// A server has not yet shown that it keeps up with the leader. baoctl must see twice that the
    /// server has applied the entries that the leader committed.
    NotCaughtUp {
        /// The name of the server's pod.
        pod: PodName,
        /// The last Raft index that the server has applied, or 0 if it reported none.
        applied: u64,
        /// The Raft index that the server must reach.
        wanted: u64,
        /// The number of checks that the server has passed.
        readings: u8,
        /// The estimated seconds until the server catches up, at its rate so far.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        left_s: Option<u64>,
    },
    /// A write is needed to confirm that the standbys follow the leader, but no client is writing
    /// and baoctl has no token to write with.
    NeedsWrite,
    /// baoctl has not checked yet whether a server can become the leader.
    NotAsked {
        /// The name of the server's pod.
        pod: PodName,
    },
    /// A standby would fail to become the active server, because its setup has failed. baoctl
    /// detects this when the standby forwards a request that a healthy standby handles itself
    /// (`docs/facts/openbao.md` O2).
    CannotLead {
        /// The name of the server's pod.
        pod: PodName,
    },
    /// A server that must become a voter in a blue/green run is not in the Raft configuration.
    NotMember {
        /// The name of the server's pod.
        pod: PodName,
    },
    /// A promotion or demotion was requested, but has not taken effect yet.
    VotePending {
        /// The name of the server's pod.
        pod: PodName,
        /// True for a promotion to voter, false for a demotion.
        vote: bool,
    },
    /// The green servers have not yet been in sync for the required time.
    Syncing {
        /// How long they have been in sync, in milliseconds.
        synced_ms: u64,
        /// How long they must be in sync, in milliseconds.
        needed_ms: u64,
    },
    /// The pre-promotion hook is still running.
    HookRunning {
        /// How long the hook has been running, in milliseconds.
        running_ms: u64,
        /// The hook's timeout, in milliseconds.
        limit_ms: u64,
    },
    /// The user's `--verify` command is running.
    Verifying {
        /// The phase that the command runs for.
        phase: VerifyPhase,
        /// The new pod, in phase `after-pod`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pod: Option<PodName>,
        /// The command's timeout, in milliseconds.
        limit_ms: u64,
    },
    /// The Job of an earlier hook is still being deleted.
    HookGoing {
        /// The name of the Job.
        job: String,
    },
    /// Deleted volume claims still exist, usually because a pod still uses them.
    VolumesGoing {
        /// The names of the claims.
        volumes: Vec<String>,
    },
    /// Some volume claims must be kept, but a StatefulSet or pod still owns them. Deleting the
    /// owner would also delete the claims.
    VolumesOwned {
        /// The name of the StatefulSet.
        statefulset: String,
        /// The names of the claims.
        volumes: Vec<String>,
    },
    /// The public Service's endpoints do not yet match the blue or green pods that it selects.
    EndpointsLag {
        /// The pods that still have to be added to or removed from the endpoints.
        pods: Vec<PodName>,
    },
    /// baoctl is monitoring the cluster for the soak time after the cutover.
    Soaking {
        /// The elapsed soak time, in milliseconds.
        soaked_ms: u64,
        /// The required soak time, in milliseconds.
        needed_ms: u64,
    },
    /// Details of the PodDisruptionBudget, reported if it blocks an eviction for longer than usual
    /// or can never allow one.
    BudgetStatus {
        /// The name and status of the PodDisruptionBudget.
        budget: DisruptionBudget,
    },
    /// The PodDisruptionBudget does not currently allow an eviction.
    BudgetExhausted,
    /// An eviction was refused, and baoctl waits before it retries (`docs/facts/kubernetes.md`
    /// K20).
    EvictionRefused {
        /// The name of the pod.
        pod: PodName,
        /// The API server's error message.
        why: String,
    },
}

impl Blocker {
    /// The pod that this blocker concerns, if any.
    #[must_use]
    pub const fn pod(&self) -> Option<&PodName> {
        match self {
            Self::PodMissing { pod, .. }
            | Self::PodTerminating { pod, .. }
            | Self::NotAvailable { pod, .. }
            | Self::AwaitingReplacement { pod }
            | Self::PodNotReady { pod, .. }
            | Self::WrongRevision { pod, .. }
            | Self::NodeSilent { pod, .. }
            | Self::NodeSealed { pod, .. }
            | Self::NodeEmpty { pod }
            | Self::WrongNodeId { pod, .. }
            | Self::NotSelected { pod, .. }
            | Self::WrongVersion { pod, .. }
            | Self::WrongCluster { pod }
            | Self::NotVoter { pod }
            | Self::NotCaughtUp { pod, .. }
            | Self::NotAsked { pod }
            | Self::CannotLead { pod }
            | Self::NotMember { pod }
            | Self::VotePending { pod, .. }
            | Self::EvictionRefused { pod, .. } => Some(pod),
            Self::SteppingDown { node } => Some(node),
            Self::Verifying { pod, .. } => pod.as_ref(),
            Self::LeaderDisputed { leader, .. } | Self::LeaderUnsettled { leader, .. } => {
                Some(leader)
            }
            Self::Unseen { .. }
            | Self::OperatorNotPaused
            | Self::AwaitingTemplate { .. }
            | Self::AwaitingOperator { .. }
            | Self::NotStill { .. }
            | Self::JobsRunning { .. }
            | Self::NotObserved { .. }
            | Self::NoLeader
            | Self::TwoLeaders { .. }
            | Self::VotersAreNoPods { .. }
            | Self::NoQuorumMargin { .. }
            | Self::Syncing { .. }
            | Self::HookRunning { .. }
            | Self::HookGoing { .. }
            | Self::VolumesGoing { .. }
            | Self::VolumesOwned { .. }
            | Self::EndpointsLag { .. }
            | Self::LeaderUnreached { .. }
            | Self::Soaking { .. }
            | Self::NeedsWrite
            | Self::BudgetStatus { .. }
            | Self::BudgetExhausted => None,
        }
    }

    /// Returns true if both blockers describe the same wait, ignoring their counters and durations.
    /// Used to track how long a wait has lasted for its timeout, and to avoid printing the same
    /// wait again.
    #[must_use]
    pub fn same_wait(&self, other: &Self) -> bool {
        let what = match (self, other) {
            (Self::Unseen { what, .. }, Self::Unseen { what: other, .. }) => what == other,
            (Self::Verifying { phase, .. }, Self::Verifying { phase: other, .. }) => phase == other,
            _ => true,
        };
        what && self.code() == other.code() && self.pod() == other.pod()
    }

    /// Returns the detail that helps the user fix the blocker's pod, if there is one: the cause of
    /// the problem, or the unseal command. If this detail changes, the wait is reported again.
    #[must_use]
    pub fn trouble(&self) -> Option<&str> {
        match self {
            Self::PodNotReady { trouble, .. } => trouble.as_deref(),
            // Include the unseal command, so that the wait is reported again with a command for key
            // holders to copy.
            Self::NodeSealed { unseal, .. } => unseal.as_deref(),
            Self::PodMissing { why, .. } | Self::PodTerminating { why, .. } => why.as_deref(),
            _ => None,
        }
    }
}
