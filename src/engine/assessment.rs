//! Gathers the evidence needed to diagnose a cluster's problems: test reads, Raft indexes and logs.
//! A healthy, idle cluster costs one request for each server.

use std::{collections::BTreeMap, time::Duration};

use futures::future::join_all;

use super::{Kube, Ports};
use crate::{
    decide::{
        assessment::{lagging, shows_symptom},
        facts::{cluster_ids, leadership, pod_failure::to_blame},
        observed::voters_from_logs::NAMES_MEMBER,
    },
    model::{
        assessment::Evidence, fact::Fact, names::PodName, node::NodeView, observation::Observation,
        repair::Repair, seal_service, workload::Pod,
    },
    ports::{BaoNodes, Clock, PortError, Workloads, within},
};

/// How many times, and at what interval, to read the index of a standby that is behind. Under load,
/// every standby is behind, but a healthy one's index keeps advancing.
const READINGS: (u32, Duration) = (10, Duration::from_millis(300));
const SHARES_TIMEOUT: Duration = Duration::from_secs(5);

pub(crate) async fn gather_evidence<K: Kube, B: BaoNodes, C: Clock>(
    ports: Ports<'_, K, B, C>,
    observed: &Observation,
) -> Evidence {
    let (kube, nodes) = (&ports.kube, &ports.nodes);
    let pods = || observed.workloads().flat_map(|set| &set.pods);
    let name = |pod: &Pod| pod.pod.name.clone();
    // Send a test read to each unsealed server, unless no server claims to lead: every read would
    // then fail.
    let has_leader = leadership::is_claimed(observed);
    let serves = |pod: &&Pod| {
        observed
            .node(&pod.pod.name)
            .is_some_and(NodeView::is_unsealed)
    };
    let reads = pods().filter(|_| has_leader).filter(serves);
    let reads =
        reads.map(|pod| async move { (name(pod), Box::pin(nodes.could_lead(pod)).await.into()) });
    let indexes = lagging(observed).map(|pod| async move {
        let applied = Box::pin(applied_later(ports, pod, observed)).await?;
        Some((name(pod), applied))
    });
    let (reads, indexes) = futures::join!(join_all(reads), join_all(indexes));
    let mut evidence = Evidence {
        reads: reads.into_iter().collect(),
        external_seal: Box::pin(seal_of_stalled_cluster(ports, observed)).await,
        applied_later: indexes.into_iter().flatten().collect(),
        leader_later: Box::pin(leader_later(ports, observed)).await,
        ready_nodes: Box::pin(ready_nodes(kube, observed)).await,
        ..Evidence::default()
    };
    // Fetch the logs after the test reads, because a server logs why a test read failed.
    let logs = pods().filter(|pod| shows_symptom(pod, observed, &evidence));
    let logs = logs.map(|pod| async move { (name(pod), kube.evidence(pod, to_blame(pod)).await) });
    let is_split = cluster_ids::groups(observed).len() > 1;
    let unconfirmed =
        leadership::sole_claimant(observed).filter(|_| leadership::followed(observed).is_none());
    let lists =
        pods().filter(|pod| is_split || unconfirmed == Some(pod) || !has_leader && serves(pod));
    let lists =
        lists.map(|pod| async move { (name(pod), kube.log_lines(pod, NAMES_MEMBER).await) });
    let (logs, lists) = futures::join!(join_all(logs), join_all(lists));
    for (pod, found) in logs {
        evidence.logs.insert(pod.clone(), found.log);
        evidence.warnings.insert(pod, found.events);
    }
    evidence.member_lists = lists.into_iter().collect();
    evidence
}

/// Asks the servers that may hold the temporary cluster of a restore whether they have its key shares.
pub(crate) async fn temporary_servers(
    observed: &Observation,
    repair: Option<&Repair>,
    clock: &impl Clock,
    key_shares: impl AsyncFn(&Pod) -> Result<u32, PortError>,
) -> BTreeMap<PodName, Fact<bool>> {
    // During that restore, a server can report the temporary shares although it has the snapshot.
    if repair.is_some_and(Repair::reinitializes) {
        return BTreeMap::new();
    }
    // No token exists for a temporary cluster, so a cluster that has accepted one is not temporary.
    let has_accepted_token = observed.membership.known().is_some_and(|it| !it.assumed)
        && cluster_ids::groups(observed).len() == 1;
    let may_be_temporary = |node: &&NodeView| {
        let keys = node.health.known().and_then(|it| it.keys);
        keys.is_some_and(|it| it.needed == Repair::TEMPORARY_THRESHOLD)
            || node.is_unsealed() && !has_accepted_token
    };
    let pods = observed.workloads().flat_map(|set| &set.pods);
    let lookups = pods.map(async |pod| {
        observed.node(&pod.pod.name).filter(may_be_temporary)?;
        let shares = within(clock, SHARES_TIMEOUT, key_shares(pod)).await;
        let is_temporary = shares.map(|it| it == Repair::TEMPORARY_SHARES);
        Some((pod.pod.name.clone(), is_temporary.into()))
    });
    join_all(lookups).await.into_iter().flatten().collect()
}

async fn ready_nodes(kube: &impl Workloads, observed: &Observation) -> BTreeMap<String, bool> {
    let pods = observed.workloads().flat_map(|set| &set.pods);
    let is_down = |pod: &&Pod| {
        !pod.ready
            && observed
                .node(&pod.pod.name)
                .is_none_or(|it| it.health.known().is_none())
    };
    let mut names: Vec<String> = pods
        .filter(is_down)
        .filter_map(|it| it.node.clone())
        .collect();
    names.dedup();
    let nodes = kube.kube_nodes(&names).await.ok().flatten();
    nodes
        .into_iter()
        .flatten()
        .map(|it| (it.name, it.ready))
        .collect()
}

/// Reads the leader's index again if a standby seems to be ahead. Under load, that is usually only
/// because the standby responded later.
async fn leader_later<K, B: BaoNodes, C: Clock>(
    ports: Ports<'_, K, B, C>,
    observed: &Observation,
) -> Option<u64> {
    let leader = observed.node(&leadership::followed(observed)?)?;
    let end = leader.last_index();
    let mut others = observed.nodes.values();
    others.find(|it| it.applied_index() > end)?;
    let later = ports
        .nodes
        .probe(leadership::sole_claimant(observed)?)
        .await;
    later.last_index().filter(|_| later.is_active())
}

async fn seal_of_stalled_cluster<K, B: BaoNodes, C: Clock>(
    ports: Ports<'_, K, B, C>,
    observed: &Observation,
) -> Option<String> {
    leadership::stalled(observed)?;
    let responds = |pod: &&Pod| {
        observed
            .node(&pod.pod.name)
            .is_some_and(|it| it.leader.known().is_some())
    };
    let status = ports
        .nodes
        .seal_status(observed.candidates_for_leader().find(responds)?)
        .await
        .ok()?;
    status.seal.filter(|it| seal_service::is_external(it))
}

/// Polls a server's applied index until it changes or `READINGS` is used up, and returns the last
/// value. Returns `None` if the server does not report an index.
async fn applied_later<K, B: BaoNodes, C: Clock>(
    ports: Ports<'_, K, B, C>,
    pod: &Pod,
    observed: &Observation,
) -> Option<u64> {
    let before = observed.node(&pod.pod.name)?.applied_index()?;
    let (readings, interval) = READINGS;
    for _ in 1..readings {
        let applied = ports.nodes.probe(pod).await.applied_index()?;
        if applied != before {
            return Some(applied);
        }
        ports.clock.sleep(interval).await;
    }
    ports.nodes.probe(pod).await.applied_index()
}
