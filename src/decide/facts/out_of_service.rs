//! Advice for rescheduling a pod whose node is lost.

use std::collections::BTreeSet;

use crate::model::{
    advice::{command::Command, next_step::NextStep},
    inventory::{Inventory, Reach},
    kubernetes::workload::Pod,
    names::PodName,
    observation::Observation,
};

/// The command that starts these pods of lost nodes elsewhere, on their own volumes. It omits a pod
/// whose volume is tied to its node.
pub(crate) fn move_servers<'a>(
    lost: impl Iterator<Item = &'a PodName>,
    observed: &Observation,
    inventory: &Inventory,
) -> Option<NextStep> {
    let pods: Vec<&Pod> = lost
        .filter(|it| inventory.reach(it) != Reach::OneNode)
        .filter_map(|it| observed.pod(it))
        .collect();
    let reach = pods.iter().map(|it| inventory.reach(&it.pod.name)).min()?;
    // The taint deletes every pod on the node, so it must not reach a Ready server.
    let is_shared = |node: &str| {
        let mut all = observed.workloads().flat_map(|set| &set.pods);
        all.any(|it| it.ready && it.node.as_deref() == Some(node))
    };
    let nodes = pods.iter().filter_map(|it| it.node.as_deref());
    let nodes: BTreeSet<&str> = nodes.filter(|it| !is_shared(it)).collect();
    let names = nodes.iter().copied().collect::<Vec<_>>().join(" and ");
    let (verb, volumes, servers) = match pods.len() {
        1 => ("is", "volume", "pod"),
        _ if nodes.len() == 1 => ("is", "volumes", "pods"),
        _ => ("are", "volumes", "pods"),
    };
    let description = if reach == Reach::Network {
        format!(
            "Confirm that {names} {verb} powered off. Then move the {servers} and the {volumes}, \
             which loses no data"
        )
    } else {
        format!(
            "Confirm that {names} {verb} powered off and that the {volumes} can attach to another \
             node. Then reschedule the {servers}"
        )
    };
    (!nodes.is_empty()).then(|| taint(&description, nodes))
}

/// Kubernetes then removes the pods of these nodes, and detaches their volumes.
pub(crate) fn taint<'a>(description: &str, nodes: impl IntoIterator<Item = &'a str>) -> NextStep {
    let command = Command::new(Command::KUBECTL, "taint nodes")
        .args(nodes)
        .arg("node.kubernetes.io/out-of-service=nodeshutdown:NoExecute");
    NextStep::run(
        format!(
            "{description}. This deletes every pod on the node. Remove this taint from a node \
             that returns"
        ),
        command,
    )
}
