//! Advice for rescheduling a pod whose node is lost.

use super::pod_failure;
use crate::model::{
    command::Command,
    halt::{Halt, HaltReason},
    next_step::NextStep,
    observation::Observation,
    workload::Disruption,
};

/// The command that taints a lost node so that the halt's pod is rescheduled. Returns `None` if the
/// node is not lost, or if it hosts another Ready pod of the cluster, which the taint would also
/// evict.
pub(crate) fn out_of_service(halt: &Halt, observed: &Observation) -> Option<NextStep> {
    let pod = observed.pod(halt.pod.as_ref()?).filter(|pod| !pod.ready)?;
    let is_lost = halt.reason == HaltReason::NodeLost
        || pod_failure::class(pod) == Some(pod_failure::Class::NodeLost)
        || pod.disruption.as_ref().is_some_and(Disruption::is_by_taint);
    let node = pod.node.as_deref().filter(|_| is_lost)?;
    let mut others = observed.workloads().flat_map(|set| &set.pods);
    let shared = others
        .any(|other| other.ready && other.node.as_deref() == Some(node) && other.pod != pod.pod);
    (!shared).then(|| {
        let taint = "node.kubernetes.io/out-of-service=nodeshutdown:NoExecute";
        NextStep::run(
            format!("Confirm that {node} is powered off and that the volume can attach to another node. Then reschedule the pod"),
            Command::new(Command::KUBECTL, "taint nodes").arg(node).arg(taint),
        )
    })
}
