//! Tests the servers, and reads the logs of those that show a symptom. A healthy, idle cluster costs
//! one request for each server.

use std::time::Duration;

use futures::future::join_all;

use crate::{
    decide::{
        assessment::{Context, find_lagging, shows_symptom},
        facts::{cluster_ids, leadership, pod_failure::to_blame},
        observed::voters_from_logs::NAMES_MEMBER,
    },
    engine::{Kube, Ports},
    model::{
        config::seal_service,
        evidence::{Evidence, TestRead},
        fact::Fact,
        kubernetes::workload::Pod,
        names::PodName,
        observation::Observation,
        server::node::NodeView,
    },
    ports::{BaoNodes, Clock, PortError, Workloads, within_or},
};

/// How many times, and at what interval, to read the index of a standby that is behind. Under load,
/// every standby is behind, but a healthy one's index keeps advancing.
const READINGS: (u32, Duration) = (10, Duration::from_millis(300));
/// A standby learns of a new leader within this time.
const NEW_LEADER: Duration = Duration::from_secs(1);
/// Two reads that fail sooner than this did not both time out.
const HANG: Duration = Duration::from_secs(9);
/// A leader that commits this many entries during those reads is busy, and does not hang.
const BUSY: u64 = 20;
/// The time limit for the log of a Ready pod whose server is silent. Its node may have just died.
const SILENT_LOG: Duration = Duration::from_secs(3);

fn name(pod: &Pod) -> PodName {
    pod.pod.name.clone()
}

pub(super) fn unsealed(observed: &Observation) -> impl Iterator<Item = &Pod> {
    let pods = observed.workloads().flat_map(|set| &set.pods);
    pods.filter(|it| {
        observed
            .node(&it.pod.name)
            .is_some_and(NodeView::is_unsealed)
    })
}

/// The evidence that needs only requests to the servers.
pub(super) async fn test<K, B: BaoNodes, C: Clock>(
    ports: Ports<'_, K, B, C>,
    observed: &Observation,
) -> Evidence {
    // Without a leader, every read would fail.
    let mut tested = Vec::new();
    if leadership::is_claimed(observed) {
        tested.extend(unsealed(observed));
    }
    let reads = tested
        .into_iter()
        .map(async |pod| (name(pod), Box::pin(test_read(ports, pod, observed)).await));
    let indexes = find_lagging(observed).map(async |pod| {
        let later = Box::pin(applied_later(ports, pod, observed)).await?;
        // A halt also assesses a newer observation, in which an index that advanced would seem stuck.
        (observed.node(&pod.pod.name)?.applied_index()? == later).then(|| (name(pod), later))
    });
    let named = leadership::dissenters(observed)
        .into_iter()
        .map(async |pod| {
            ports.clock.sleep(NEW_LEADER).await;
            let later = ports.nodes.probe(observed.pod(&pod)?).await;
            Some((pod, later.leader.known()?.clone()))
        });
    let (reads, indexes, named) =
        futures::join!(join_all(reads), join_all(indexes), join_all(named));
    // A halt also assesses a newer observation, in which every server has passed this index.
    let end = Box::pin(leader_later(ports, observed)).await;
    let leader_behind = end.map(|end| leadership::ahead_of(observed, end));
    Evidence {
        reads: reads.into_iter().collect(),
        applied_later: indexes.into_iter().flatten().collect(),
        named_later: named.into_iter().flatten().collect(),
        external_seal: Box::pin(seal_of_stalled_cluster(ports, observed)).await,
        leader_behind: leader_behind.unwrap_or_default(),
        ..Evidence::unread()
    }
}

/// A failed read is repeated, because a connection can break and a step-down delays requests.
async fn test_read<K, B: BaoNodes, C: Clock>(
    ports: Ports<'_, K, B, C>,
    pod: &Pod,
    observed: &Observation,
) -> TestRead {
    let began = ports.clock.monotonic();
    let mut result = ports.nodes.could_lead(pod).await;
    if result.is_err() {
        result = ports.nodes.could_lead(pod).await;
    }
    let error = match result {
        Ok(true) => return TestRead::Served,
        Ok(false) => return TestRead::Redirected,
        Err(error) => error,
    };
    if matches!(error, PortError::NoAnswer(_)) && ports.clock.monotonic() >= began + HANG {
        ports.nodes.connect(pod).await;
        let now = ports.nodes.probe(pod).await;
        let before = observed
            .node(&pod.pod.name)
            .and_then(NodeView::applied_index);
        let is_busy =
            now.is_active() && now.applied_index() > before.map(|it| it.saturating_add(BUSY));
        if now.is_unsealed() && !is_busy {
            return TestRead::Hung;
        }
    }
    TestRead::Failed(error.into())
}

/// Adds the logs and events of the pods that show a symptom, and those of the `suspect`. Call it after
/// [`test`], because a server logs why a test read failed.
pub(super) async fn read_logs<K: Kube, B, C: Clock>(
    ports: Ports<'_, K, B, C>,
    observed: &Observation,
    suspect: Option<&PodName>,
    evidence: &mut Evidence,
) {
    let kube = &ports.kube;
    let context = Context { observed, evidence };
    // The request for a log on a lost node would hang.
    let pods = observed.workloads().flat_map(|set| &set.pods);
    let logs = pods
        .filter(|it| !context.is_on_lost_node(it))
        .filter(|it| suspect == Some(&it.pod.name) || shows_symptom(it, context));
    let logs = logs.map(async |pod| {
        let read = async { Some((name(pod), kube.evidence(pod, to_blame(pod)).await)) };
        if pod.ready && !context.responds(&pod.pod.name) {
            within_or(ports.clock, SILENT_LOG, read, |_| None).await
        } else {
            read.await
        }
    });
    let is_split = cluster_ids::groups(observed).len() > 1;
    let unconfirmed = if leadership::find_followed(observed).is_none() {
        leadership::sole_claimant(observed)
    } else {
        None
    };
    let lists = unsealed(observed)
        .filter(|it| is_split || unconfirmed == Some(it) || !leadership::is_claimed(observed));
    let lists = lists.map(async |pod| (name(pod), kube.log_lines(pod, NAMES_MEMBER).await));
    let (logs, lists) = futures::join!(join_all(logs), join_all(lists));
    for (pod, found) in logs.into_iter().flatten() {
        evidence.logs.insert(pod.clone(), found.log);
        evidence.warnings.insert(pod, found.events);
    }
    evidence.member_lists = lists.into_iter().collect();
    if let Some(name) = suspect.filter(|it| !evidence.warnings.contains_key(it))
        && let Some(set) = observed.set_of(name)
    {
        // Only the StatefulSet's events show why a pod cannot be created.
        let uid = observed.pod(name).map_or(&set.uid, |it| &it.pod.uid);
        evidence
            .warnings
            .insert(name.clone(), kube.warnings(uid).await);
    }
}

/// Reads the leader's index again if a standby seems to be ahead. Under load, that is usually only
/// because the standby responded later.
async fn leader_later<K, B: BaoNodes, C: Clock>(
    ports: Ports<'_, K, B, C>,
    observed: &Observation,
) -> Option<u64> {
    let leader = observed.node(&leadership::find_followed(observed)?)?;
    let end = leader.last_index();
    let mut others = observed.nodes.values();
    others.find(|it| it.applied_index() > end)?;
    let later = ports
        .nodes
        .probe(leadership::sole_claimant(observed)?)
        .await;
    if !later.is_active() {
        return None;
    }
    later.last_index()
}

async fn seal_of_stalled_cluster<K, B: BaoNodes, C: Clock>(
    ports: Ports<'_, K, B, C>,
    observed: &Observation,
) -> Option<String> {
    leadership::find_stalled(observed)?;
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

pub(super) fn has_cordoned_node(observed: &Observation, evidence: &Evidence) -> bool {
    let pods = observed.workloads().flat_map(|set| &set.pods);
    let mut nodes = pods.filter_map(|it| evidence.nodes.by_name.get(it.node.as_ref()?));
    nodes.any(|it| it.cordoned)
}

/// The members that are in contact with the leader. A new leader gets the time of one echo to hear from all.
pub(super) async fn in_contact<K, B: BaoNodes, C: Clock>(
    ports: Ports<'_, K, B, C>,
    observed: &Observation,
) -> Fact<Vec<String>> {
    const FIRST_ECHO: Duration = Duration::from_secs(8);
    let (Ok(pod), Ok(leader), Some(members)) = (
        cluster_ids::leader_for_token(observed),
        leadership::leader(observed),
        observed.membership.known(),
    ) else {
        return Fact::not_read("no leader can be asked");
    };
    let end = ports.clock.monotonic()
        + FIRST_ECHO.saturating_sub(leader.active_for().unwrap_or_default());
    loop {
        let read = ports.nodes.autopilot(pod).await.map(|it| it.in_contact);
        let lacks_voter = read
            .as_ref()
            .is_ok_and(|ids| members.voters().any(|it| !ids.contains(&it.id)));
        if !lacks_voter || ports.clock.monotonic() >= end {
            return read.into();
        }
        ports.clock.sleep(NEW_LEADER).await;
    }
}
