//! Probes the OpenBao servers for one observation.

use std::{pin::pin, time::Duration};

use futures::{
    FutureExt as _, StreamExt as _,
    future::{Either, join_all, select},
    stream::FuturesUnordered,
};

use crate::{
    model::{
        kubernetes::workload::{ContainerState, Pod},
        names::PodName,
        server::node::NodeView,
    },
    ports::{BaoNodes, Clock, within_or},
};

/// How many times as long as the fastest connection another one may always take.
const SLOWER: u32 = 3;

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
///
/// The first attempt that ends shows how slow the network is, and so limits the wait for the others.
/// Those stay open, and every server is still probed, even one on `nodes_off`.
pub(super) async fn connect(
    dial: impl AsyncFn(&Pod),
    clock: &impl Clock,
    pods: &[&Pod],
    nodes_off: &[String],
) {
    let mut waiting = pods.to_vec();
    waiting.retain(|pod| why_not_probed(pod).is_none());
    let attempts = waiting.iter().map(|&pod| dial(pod).map(move |()| pod));
    let mut attempts: FuturesUnordered<_> = attempts.collect();
    let began = clock.monotonic();
    let elapsed = || clock.monotonic().saturating_sub(began);
    let mut ended = attempts.next().await;
    let usual = elapsed() * SLOWER;
    while let Some(pod) = ended {
        waiting.retain(|it| it.pod != pod.pod);
        let limit = waiting
            .iter()
            .map(|it| patience(it, nodes_off))
            .fold(usual, Duration::max);
        ended = within_or(
            clock,
            limit.saturating_sub(elapsed()),
            attempts.next(),
            |_| None,
        )
        .await;
    }
}

/// How long to wait for a connection on a fast network.
fn patience(pod: &Pod, nodes_off: &[String]) -> Duration {
    let is_declared_off = pod.node.as_ref().is_some_and(|it| nodes_off.contains(it));
    if is_declared_off && !pod.ready {
        Duration::from_secs(1)
    } else if pod.has_silent_kubelet() {
        Duration::from_secs(2)
    } else {
        // A lost DNS query is repeated after 5 s.
        Duration::from_secs(6)
    }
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

#[cfg(test)]
mod tests {
    use std::{cell::Cell, future::pending};

    use super::*;
    use crate::decide::example::Example;

    /// A clock whose time passes only by sleeping.
    #[derive(Default)]
    struct Skipping(Cell<Duration>);

    impl Clock for Skipping {
        fn wall(&self) -> jiff::Timestamp {
            jiff::Timestamp::UNIX_EPOCH
        }

        fn monotonic(&self) -> Duration {
            self.0.get()
        }

        async fn sleep(&self, duration: Duration) {
            self.0.set(self.0.get() + duration);
        }
    }

    #[tokio::test]
    async fn silent_servers_share_one_wait_that_depends_on_their_nodes_and_the_network() {
        for (is_ready, node_off, fastest, expected) in [
            (true, "dead", 0, 6),
            (false, "other", 0, 2),
            (false, "dead", 0, 1),
            (false, "dead", 3, 9),
        ] {
            let voters = Example::three("2.6.2").observed.voters;
            let mut pods = voters.known().expect("voters").pods.clone();
            for pod in &mut pods[..2] {
                (pod.ready, pod.node) = (is_ready, Some("dead".to_owned()));
            }
            let clock = Skipping::default();
            let dialled = Cell::new(0);
            let dial = async |pod: &Pod| {
                dialled.set(dialled.get() + 1);
                match pod.ordinal {
                    2 => clock.sleep(Duration::from_secs(fastest)).await,
                    _ => pending().await,
                }
            };
            connect(dial, &clock, &Vec::from_iter(&pods), &[node_off.to_owned()]).await;
            assert_eq!((dialled.get(), clock.monotonic().as_secs()), (3, expected));
        }
    }
}
