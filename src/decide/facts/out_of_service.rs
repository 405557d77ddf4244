//! Advice for rescheduling a pod whose node is lost.

use std::collections::BTreeSet;

use super::pod_failure;
use crate::model::{
    command::Command,
    halt::{Halt, HaltReason},
    inventory::{Inventory, Reach},
    names::PodName,
    next_step::NextStep,
    observation::Observation,
    workload::{Disruption, Pod},
};

/// The command that taints a lost node so that the halt's pod is rescheduled. Returns `None` if the
/// node is not lost, or if it hosts another Ready pod of the cluster, which the taint would also
/// evict.
pub(crate) fn out_of_service(halt: &Halt, observed: &Observation) -> Option<NextStep> {
    let pod = observed.pod(halt.pod.as_ref()?).filter(|pod| !pod.ready)?;
    let is_lost = halt.reason == HaltReason::NodeLost
        || pod_failure::class(pod) == Some(pod_failure::Class::NodeLost)
        || pod.disruption.as_ref().is_some_and(Disruption::is_by_taint);
    is_lost.then(|| taint(&[pod], Reach::Unknown, observed))?
}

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
    taint(&pods, reach, observed)
}

fn taint(pods: &[&Pod], reach: Reach, observed: &Observation) -> Option<NextStep> {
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
    let command = Command::new(Command::KUBECTL, "taint nodes")
        .args(&nodes)
        .arg("node.kubernetes.io/out-of-service=nodeshutdown:NoExecute");
    (!nodes.is_empty()).then(|| NextStep::run(description, command))
}
