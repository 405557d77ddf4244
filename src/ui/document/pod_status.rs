//! The status of a cluster's pods, built from one observation.

use serde::{Deserialize, Serialize};

use crate::model::{
    blue_green::status::Colour,
    kubernetes::workload::{ContainerState, Pod, Workload},
    names::{PodName, Pool},
    observation::Observation,
    server::node::{Health, NodeView},
    version::Version,
};

/// The status of one pod.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct PodStatus {
    /// The name of the pod.
    pub pod: PodName,
    /// The server's role in the cluster, based on what the server reports.
    pub role: PodRole,
    /// The version that the server reports, or null if it is unknown.
    pub version: Option<Version>,
    /// The image of the OpenBao container.
    pub image: Option<String>,
    /// Whether the pod has the current revision of the pod template.
    pub updated: bool,
    /// Whether the pod's Ready condition is true.
    pub ready: bool,
    /// A description of the pod's state, such as Ready, sealed, terminating or a reason from the
    /// kubelet.
    pub state: String,
    /// The number of Raft entries that the leader has committed and this server has not applied.
    pub lag: Option<u64>,
    /// Whether the pod belongs to the blue or the green StatefulSet, during a blue/green upgrade.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub colour: Option<Colour>,
}

/// The role of a pod's server in the cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub enum PodRole {
    /// The server reports that it is active.
    Leader,
    /// A server that is not the leader, and is not known to be a non-voter.
    Standby,
    /// A server in the read replicas' StatefulSet, which is never a voter.
    ReadReplica,
    /// A server that is not a voter in the Raft configuration, such as a green server before
    /// promotion.
    NonVoter,
    /// The only server of a cluster that does not use Raft storage.
    Standalone,
    /// The role is unknown, for example because the server does not respond.
    Unknown,
}

impl PodRole {
    /// Returns the label that tables use for the role.
    #[must_use]
    pub const fn word(self) -> &'static str {
        match self {
            Self::Leader => "leader",
            Self::Standby => "standby",
            Self::ReadReplica => "read replica",
            Self::NonVoter => "non-voter",
            Self::Standalone => "standalone",
            Self::Unknown => "unknown",
        }
    }
}

/// Returns whether `workload` is the blue or the green StatefulSet, based on its name.
fn colour(observed: &Observation, workload: &Workload) -> Option<Colour> {
    let cluster = observed.cluster.known()?;
    let (blue, green) = cluster.blue_green_revisions()?;
    let name = &cluster.reference.name;
    if blue.statefulset(name) == workload.name {
        Some(Colour::Blue)
    } else if green.statefulset(name) == workload.name {
        Some(Colour::Green)
    } else {
        None
    }
}

/// Returns the status of each pod, grouped by StatefulSet: the voters' StatefulSet, the second
/// blue/green StatefulSet, then the read replicas.
pub(super) fn pods(observed: &Observation) -> Vec<PodStatus> {
    let committed = observed
        .nodes
        .values()
        .find(|node| node.is_active())
        .and_then(|node| node.leader.known())
        .and_then(|leader| leader.committed_index);
    let votes = |pod: &PodName| {
        let membership = observed.membership.known();
        membership.is_none_or(|list| list.peer(pod).is_some_and(|peer| peer.voter))
    };
    let read = observed.workload(Pool::ReadReplicas);
    observed
        .workloads()
        .flat_map(|workload| {
            let is_read = read.is_some_and(|read| read.name == workload.name);
            workload.pods.iter().map(move |pod| {
                let node = observed.node(&pod.pod.name);
                PodStatus {
                    pod: pod.pod.name.clone(),
                    role: match node.and_then(|node| node.leader.known()) {
                        Some(leader) if leader.is_self => PodRole::Leader,
                        _ if is_read => PodRole::ReadReplica,
                        Some(_) if !votes(&pod.pod.name) => PodRole::NonVoter,
                        Some(_) => PodRole::Standby,
                        None => PodRole::Unknown,
                    },
                    version: node.and_then(NodeView::version).cloned(),
                    image: pod.image.clone(),
                    updated: pod.revision == workload.update_revision,
                    ready: pod.ready,
                    state: state(pod, node.and_then(|node| node.health.known())),
                    lag: node
                        .and_then(NodeView::applied_index)
                        .zip(committed)
                        .map(|(applied, committed)| committed.saturating_sub(applied)),
                    colour: colour(observed, workload),
                }
            })
        })
        .collect()
}

fn state(pod: &Pod, health: Option<&Health>) -> String {
    if pod.terminating {
        return "terminating".to_owned();
    }
    if health.is_some_and(|health| !health.initialized) {
        return "empty (not initialized)".to_owned();
    }
    if health.is_some_and(|health| health.sealed) {
        return "sealed".to_owned();
    }
    if pod.ready {
        return "Ready".to_owned();
    }
    if let Some(why) = &pod.unschedulable {
        return format!("unschedulable: {why}");
    }
    match &pod.container {
        ContainerState::Absent => "pending".to_owned(),
        ContainerState::Waiting { reason, .. } => reason.clone(),
        ContainerState::Running { .. } => "running, not Ready".to_owned(),
        ContainerState::Terminated { exit_code, .. } => format!("exited with code {exit_code}"),
    }
}
