//! Observes the cluster with concurrent reads. A read that fails or times out becomes an unknown
//! fact.

use std::{collections::BTreeMap, time::Duration};

use futures::future::join_all;

use super::{
    Kube, Ports,
    answers::{answers, connect},
    blue_green, late_pods,
};
use crate::{
    decide::facts::{cluster_ids, leadership, storage_type},
    engine::WithDeadlines,
    model::{
        blue_green::colour_parts::ColourParts,
        explanation::Explanation,
        fact::Fact,
        kubernetes::workload::{Pod, Workload},
        names::{PodName, Pool},
        observation::Observation,
        run::blocker::Blocker,
        server::raft::Membership,
    },
    ports::{BaoNodes, Checkpoints, Clock, Freshness, PortError, Workloads},
};

/// If probing the servers takes longer than this, the voters' pods are read again. Only an
/// unresponsive server causes such a delay, and a node drain can evict other pods meanwhile.
const PODS_AGE: Duration = Duration::from_secs(1);

/// Observes the cluster once, including the warnings that explain missing or unready pods.
pub(crate) async fn observe<K: Kube, B: BaoNodes, C: Clock>(
    ports: Ports<'_, K, B, C>,
    freshness: Freshness,
) -> Observation {
    observe_with_nodes_off(ports, freshness, &[]).await
}

/// Like [`observe`], but waits only briefly for the nodes that the user has declared off.
pub(super) async fn observe_with_nodes_off<K: Kube, B: BaoNodes, C: Clock>(
    ports: Ports<'_, K, B, C>,
    freshness: Freshness,
    nodes_off: &[String],
) -> Observation {
    let known = Known {
        nodes_off,
        waits_for_connections: true,
        ..Known::default()
    };
    observe_explained(ports, freshness, known).await
}

/// Like `observe_but`, and also fetches the warning events about missing or unready pods.
pub(super) async fn observe_explained<K: Kube, B: BaoNodes, C: Clock>(
    ports: Ports<'_, K, B, C>,
    freshness: Freshness,
    known: Known<'_>,
) -> Observation {
    let mut observed = observe_but(ports, freshness, known).await;
    Box::pin(settle_dispute(&ports.nodes, &mut observed)).await;
    late_pods::explain(&ports.kube, &mut observed).await;
    observed
}

/// Adds the Raft configuration of a disputed leader, if it shows that only removed servers disagree.
/// They name their last leader for as long as they run (`docs/facts/openbao.md` O17).
async fn settle_dispute(nodes: &impl BaoNodes, observed: &mut Observation) {
    let has_dissent = matches!(leadership::leader(observed), Err(Blocker::LeaderDisputed { others, .. }) if !others.is_empty());
    if !has_dissent {
        return;
    }
    let Some(claimant) = cluster_ids::claimant_for_token(observed) else {
        return;
    };
    let expected: Vec<PodName> = observed.workloads().flat_map(Workload::pod_names).collect();
    let list = nodes.membership(claimant, &expected).await.into();
    let unknown = std::mem::replace(&mut observed.membership, list);
    leadership::match_members(observed);
    if leadership::leader(observed).is_err() {
        observed.membership = unknown;
    }
}

/// What an observation can skip, and what it waits for.
#[derive(Debug, Default)]
pub(super) struct Known<'a> {
    /// The blue/green resources, if they were read recently.
    pub(crate) parts: Option<Fact<Option<ColourParts>>>,
    /// The server that is stepping down. The observation waits for it only until the other servers
    /// have responded.
    pub(crate) steps_down: Option<&'a PodName>,
    /// Whether to wait for the connections to the servers to open, under a separate timeout, before
    /// probing them. Upgrades set this to false, because they must not wait for a server that
    /// hangs. A connection that is slow to open is then used by a later observation.
    pub(crate) waits_for_connections: bool,
    /// The value of `--node-off`.
    pub(crate) nodes_off: &'a [String],
}

/// Observes the cluster, but skips the reads and waits that `known` makes unnecessary.
pub(super) async fn observe_but<K: Kube, B: BaoNodes, C: Clock>(
    ports: Ports<'_, K, B, C>,
    freshness: Freshness,
    known: Known<'_>,
) -> Observation {
    let Ports { kube, nodes, clock } = ports;
    let cluster = match kube.cluster(freshness).await {
        Ok(cluster) => blue_green::fill_in_blue_revision(ports, cluster).await,
        Err(error) => return blind(clock, error.into()),
    };
    // A chart cluster was just read from its StatefulSet and pods, and those reads update the caches.
    let freshness = if cluster.chart().is_some() {
        Freshness::Watched
    } else {
        freshness
    };
    let (voters, read_replicas, budget, active_jobs, colours, hook) = futures::join!(
        blue_green::voters(&kube, &cluster, freshness),
        kube.workload(&cluster, Pool::ReadReplicas, freshness),
        kube.budget(&cluster),
        kube.active_jobs(&cluster),
        blue_green::of_run(ports, &cluster, freshness, known.parts),
        blue_green::hook(ports, &cluster, cluster.blue_green_revisions().is_some()),
    );
    let (other_colour, colour_parts) = colours;
    let read = clock.monotonic();
    let voters = require_voters(voters);
    let is_voters = |set: &Workload| voters.known().is_some_and(|voters| voters.name == set.name);
    let other_colour = other_colour.map(|other| other.filter(|set| !is_voters(set)));
    let read_replicas: Fact<Option<Workload>> = read_replicas.into();
    let pods: Vec<&Pod> = voters
        .known()
        .into_iter()
        .chain(read_replicas.known().and_then(Option::as_ref))
        .chain(other_colour.known().and_then(Option::as_ref))
        .flat_map(|workload| &workload.pods)
        .collect();
    if known.waits_for_connections {
        let dial = async |pod: &Pod| nodes.connect(pod).await;
        Box::pin(connect(dial, clock, &pods, known.nodes_off)).await;
    }
    let answers = answers(&nodes, &pods, known.steps_down).await;
    let names: Vec<PodName> = pods.iter().map(|pod| pod.pod.name.clone()).collect();
    let coloured = cluster.blue_green_revisions().is_some();
    let mut observed = Observation {
        at: clock.wall(),
        cluster: Fact::Known(cluster),
        voters,
        read_replicas,
        other_colour,
        colour_parts,
        hook: hook.into(),
        nodes: names.iter().cloned().zip(answers).collect(),
        candidates: BTreeMap::new(),
        membership: Fact::not_read("the servers do not agree on a leader"),
        budget: budget.as_ref().ok().cloned().flatten(),
        disruptions_allowed: budget.map(|it| it.map(|budget| budget.allowed)).into(),
        active_jobs: active_jobs.into(),
    };
    if clock.monotonic().saturating_sub(read) > PODS_AGE {
        read_voters_again(&kube, freshness, &mut observed).await;
    }
    if let Some(storage) = storage_type::other_than_raft(&observed) {
        observed.membership = Fact::not_read(format!("the servers use {storage} storage"));
        return observed;
    }
    let leader = cluster_ids::leader_for_token(&observed).cloned();
    if let (Err(why), Ok(_)) = (&leader, leadership::leader(&observed)) {
        observed.membership = Fact::not_read(why.clone());
    }
    if let Ok(leader) = leader {
        if known.steps_down == Some(&leader.pod.name) {
            // The leader still claims to lead, but a request for its Raft configuration would block
            // until it has stepped down (0.7 s on real servers). That would delay routing clients
            // to its successor.
            observed.membership = Fact::not_read("the leader was asked to step down");
            return observed;
        }
        // Include the names of missing pods, so that their Raft members are not mistaken for
        // members that belong to no pod.
        let expected: Vec<PodName> = observed.workloads().flat_map(Workload::pod_names).collect();
        let members = nodes.membership(&leader, &expected);
        observed.membership = if coloured {
            // In a blue/green run, also read the autopilot state: only it shows which voters are
            // about to be demoted (O24).
            futures::try_join!(members, nodes.autopilot(&leader))
                .map(|(members, autopilot)| Membership {
                    autopilot: Some(autopilot),
                    ..members
                })
                .into()
        } else {
            members.await.into()
        };
        leadership::match_members(&mut observed);
        if let (Fact::Known(list), Fact::Known(voters)) =
            (&mut observed.membership, &observed.voters)
            && list.autopilot.is_none()
            && voters
                .pod_names()
                .any(|pod| list.peer(&pod).is_some_and(|peer| !peer.voter))
        {
            // A pod that should vote is a non-voter, and only the autopilot state shows whether
            // that is permanent. If this read fails, the run waits.
            list.autopilot = Box::pin(nodes.autopilot(&leader)).await.ok();
        }
    }
    observed.at = clock.wall();
    observed
}

/// Treats a missing voter StatefulSet as a failed read, because every cluster has one.
fn require_voters(voters: Result<Option<Workload>, PortError>) -> Fact<Workload> {
    let missing = || PortError::NotFound("the voters' StatefulSet".to_owned());
    voters.and_then(|found| found.ok_or_else(missing)).into()
}

/// Reads the voters' pods again, and discards the responses of those that no longer exist.
async fn read_voters_again<K: Kube, C: Clock>(
    kube: &WithDeadlines<'_, K, C>,
    freshness: Freshness,
    observed: &mut Observation,
) {
    let Fact::Known(cluster) = &observed.cluster else {
        return;
    };
    let again = require_voters(blue_green::voters(kube, cluster, freshness).await);
    let is_there = |pod: &Pod| {
        let mut pods = again.known().into_iter().flat_map(|set| &set.pods);
        pods.any(|other| other.pod == pod.pod)
    };
    let before = observed.voters.known().into_iter();
    for pod in before.flat_map(|set| &set.pods) {
        if !is_there(pod) {
            observed.nodes.remove(&pod.pod.name);
        }
    }
    observed.voters = again;
}

/// Asks these voters whether they could lead.
pub(super) async fn candidates<K: Kube, B: BaoNodes, C: Clock>(
    ports: Ports<'_, K, B, C>,
    observed: &Observation,
    pods: &[PodName],
) -> BTreeMap<PodName, Fact<bool>> {
    let nodes = &ports.nodes;
    // Do not ask without an agreed leader: every standby would only report that there is no leader.
    if leadership::leader(observed).is_err() {
        return BTreeMap::new();
    }
    let others = observed
        .candidates_for_leader()
        .filter(|pod| pods.contains(&pod.pod.name));
    let answers = others.map(|pod| async move {
        let answer = Box::pin(nodes.could_lead(pod)).await;
        (pod.pod.name.clone(), answer.into())
    });
    join_all(answers).await.into_iter().collect()
}

/// An observation in which everything is unknown, for the reason `why`.
pub(super) fn blind<C: Clock>(clock: &C, why: Explanation) -> Observation {
    Observation {
        at: clock.wall(),
        cluster: Fact::Unknown(why.clone()),
        voters: Fact::Unknown(why.clone()),
        read_replicas: Fact::Unknown(why.clone()),
        other_colour: Fact::Unknown(why.clone()),
        colour_parts: Fact::Unknown(why.clone()),
        hook: Fact::Unknown(why.clone()),
        nodes: BTreeMap::new(),
        candidates: BTreeMap::new(),
        membership: Fact::Unknown(why.clone()),
        disruptions_allowed: Fact::Unknown(why.clone()),
        budget: None,
        active_jobs: Fact::Unknown(why),
    }
}
