//! Probes the OpenBao servers for one observation.

use std::pin::pin;

use futures::future::{Either, join_all, select};

use crate::{
    model::{
        names::PodName,
        node::NodeView,
        workload::{ContainerState, Pod},
    },
    ports::BaoNodes,
};

/// The reason given when the observation does not wait for a server's response.
const STEPS_DOWN: &str =
    "it was asked to step down and is responding more slowly than the other servers";

/// The response of each pod's server, in the order of `pods`.
///
/// Once all other servers have responded, this stops waiting for the server that is stepping down.
/// That server does not respond until it has stopped being active (650-700 ms on real servers), and
/// its successor can be observed in that time.
pub(super) async fn answers<B: BaoNodes>(
    nodes: &B,
    pods: &[&Pod],
    steps_down: Option<&PodName>,
) -> Vec<NodeView> {
    let asked = pods
        .iter()
        .position(|pod| steps_down == Some(&pod.pod.name));
    let Some(asked) = asked else {
        return join_all(pods.iter().map(|pod| answer(nodes, pod))).await;
    };
    let before = pods.iter().take(asked);
    let after = pods.iter().skip(asked + 1);
    let others = pin!(join_all(before.chain(after).map(|pod| answer(nodes, pod))));
    let own = pin!(answer(nodes, pods[asked]));
    let (mut all, own) = match select(others, own).await {
        Either::Left((others, _)) => (others, NodeView::unknown(STEPS_DOWN)),
        Either::Right((own, others)) => (others.await, own),
    };
    all.insert(asked, own);
    all
}

/// Opens a connection to each server that `answer` would probe.
pub(super) async fn connect<B: BaoNodes>(nodes: &B, pods: &[&Pod]) {
    let running = pods.iter().filter(|pod| why_not_probed(pod).is_none());
    join_all(running.map(|pod| nodes.connect(pod))).await;
}

/// Probes a pod's server if its container is running and the pod is not terminating. Connecting to
/// any other pod would only waste requests to the API server.
async fn answer<B: BaoNodes>(nodes: &B, pod: &Pod) -> NodeView {
    match why_not_probed(pod) {
        Some(why) => NodeView::unknown(why),
        None => nodes.probe(pod).await,
    }
}

fn why_not_probed(pod: &Pod) -> Option<&'static str> {
    match pod.container {
        _ if pod.terminating => Some("its pod is terminating"),
        ContainerState::Running { .. } => None,
        _ => Some("its container is not running"),
    }
}
