//! The subset of the simulation's actual state that the invariant checker reads.

use super::{InputSeen, SnapshotSeen};

/// The voters' StatefulSet.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SetSeen {
    /// The desired number of pods.
    pub replicas: u32,
    /// Whether the update strategy is `OnDelete`, which prevents automatic replacements.
    pub on_delete: bool,
    /// The rolling update partition. Pods with this ordinal or a higher one may be replaced.
    pub partition: u32,
    /// The version in the template's image.
    pub version: String,
    /// The controller has seen the latest spec.
    pub observed: bool,
}

/// A pod of the voters' StatefulSet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PodSeen {
    /// The pod's name.
    pub name: String,
    /// The pod's UID.
    pub uid: String,
    /// The pod's ordinal in its StatefulSet.
    pub ordinal: u32,
    /// The OpenBao version of the pod's image.
    pub version: String,
    /// Whether the pod is Ready.
    pub ready: bool,
    /// Whether the pod has a deletion timestamp.
    pub terminating: bool,
    /// Whether a server process ever started in the pod.
    pub ran: bool,
}

/// A member of the Raft configuration, and the state of its server.
#[expect(
    clippy::struct_excessive_bools,
    reason = "what is true of a node, each by itself"
)]
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct NodeSeen {
    /// The name of the server's pod.
    pub pod: String,
    /// Whether the leader's Raft configuration lists the server as a voter.
    pub voter: bool,
    /// The server runs and is unsealed.
    pub serving: bool,
    /// Whether the leader has contacted the server since the server started.
    pub reached: bool,
    /// Whether the server is the leader or is currently reachable from the leader.
    pub in_touch: bool,
    /// The version that the server runs, or last ran.
    pub version: String,
    /// Whether the server reports itself as active.
    pub active: bool,
    /// Whether the server's setup has failed, so that it cannot become active.
    pub cannot_lead: bool,
    /// Whether the server is frozen or its step-down is blocked.
    pub hangs: bool,
    /// The server's applied Raft index.
    pub applied: u64,
}

/// The state of the simulated cluster at one point in time.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct View {
    /// The voters' StatefulSet.
    pub set: SetSeen,
    /// The server pods.
    pub pods: Vec<PodSeen>,
    /// The Raft members.
    pub nodes: Vec<NodeSeen>,
    /// The committed Raft index.
    pub committed: u64,
    /// The lease holder, and the seconds until the lease expires.
    pub lease: Option<(String, i64)>,
    /// The desired number of voters. For blue/green, the number in each StatefulSet.
    pub wanted: u32,
    /// For blue/green, the StatefulSet that the public Service selects.
    pub selected: Option<String>,
    /// `spec.version` of the `OpenBaoCluster`.
    pub declared: String,
    /// The snapshot requirement and status. Set only when a write is checked.
    pub snapshot: SnapshotSeen,
    /// The input of a chart cluster. Set only when a write is checked.
    pub input: Option<InputSeen>,
    /// Whether the pre-promotion hook has yet to succeed. Set only when a write is checked.
    pub hook_owed: bool,
    /// Whether an irreversible upgrade has passed the point of no return, so old servers cannot
    /// lead.
    pub door_is_shut: bool,
}

/// How many Raft entries a voter may lag and still count as in sync: a few seconds of client
/// writes.
const LAG: u64 = 500;

impl NodeSeen {
    /// Whether the server is the actual leader. A hung server keeps reporting itself as active
    /// after another server has taken over.
    pub(super) const fn leads(&self) -> bool {
        self.active && self.in_touch
    }

    /// Whether the server is unsealed, reachable and in sync, so that it counts towards the quorum.
    pub(super) const fn is_fit(&self, committed: u64) -> bool {
        self.serving && self.reached && self.in_touch && self.applied + LAG >= committed
    }
}

impl View {
    /// Returns the first server that reports itself as active.
    #[must_use]
    pub fn active(&self) -> Option<&NodeSeen> {
        self.nodes.iter().find(|node| node.active)
    }

    /// Whether the actual leader runs `version`. Hung servers that claim to be active are ignored.
    pub(super) fn is_led_by(&self, version: &str) -> bool {
        let mut nodes = self.nodes.iter();
        nodes.any(|node| node.leads() && node.version == version)
    }

    /// Whether no server process was ever started in the pod of this name.
    pub(super) fn never_ran(&self, pod: &str) -> bool {
        self.pods.iter().any(|seen| seen.name == pod && !seen.ran)
    }

    /// Returns the UID of a pod, unless the pod is missing or terminating.
    pub(super) fn uid(&self, pod: &str) -> Option<&str> {
        self.pods
            .iter()
            .find(|seen| seen.name == pod && !seen.terminating)
            .map(|seen| seen.uid.as_str())
    }

    /// Counts the voters that have a pod or a process. Other voters cannot become the leader.
    #[must_use]
    pub fn voters_that_run(&self) -> usize {
        let runs = |node: &&NodeSeen| node.voter && !node.version.is_empty();
        self.nodes.iter().filter(runs).count()
    }

    /// Returns the voters whose version differs from `target`. Voters without a pod are ignored.
    #[must_use]
    pub fn older_voters(&self, target: &str) -> Vec<String> {
        self.nodes
            .iter()
            .filter(|node| node.voter && node.version != target)
            .filter(|node| !node.version.is_empty())
            .map(|node| node.pod.clone())
            .collect()
    }
}
