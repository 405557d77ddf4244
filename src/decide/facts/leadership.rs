//! Determines the leader from the servers' own responses.

use std::{collections::BTreeMap, time::Duration};

use jiff::Timestamp;

use super::{members, start_steps_done};
use crate::model::{
    fact::Fact,
    kubernetes::workload::{ContainerState, Pod, Workload},
    names::PodName,
    observation::Observation,
    run::blocker::Blocker,
    server::{
        node::{LeaderAnswer, NodeView},
        raft::quorum,
    },
};

/// The active server, as agreed by a majority.
#[derive(Debug, Clone, Copy)]
pub struct Leader<'a> {
    /// The leader's pod.
    pub pod: &'a Pod,
    /// The leader's responses.
    pub node: &'a NodeView,
}

impl Leader<'_> {
    /// How long the leader has been active, if it reports that. Both timestamps come from the
    /// server, so the local clock is not involved. The server's time is in whole seconds, so the
    /// result may be slightly too short.
    #[must_use]
    pub fn active_for(&self) -> Option<Duration> {
        let since = self.node.leader.known()?.active_time?;
        Duration::try_from(self.server_time()?.duration_since(since)).ok()
    }

    /// The current time on the leader's clock, in whole seconds.
    #[must_use]
    pub fn server_time(&self) -> Option<Timestamp> {
        self.node.health.known()?.server_time
    }
}

/// Whether the cluster is known to have no leader: no server claims to lead, and every running
/// server in `workload`, except the one in `pod`, has responded.
#[must_use]
pub fn nobody_leads_but_for(observed: &Observation, workload: &Workload, pod: &Pod) -> bool {
    let runs = |other: &Pod| matches!(other.container, ContainerState::Running { .. });
    let answers = |other: &Pod| {
        observed
            .node(&other.pod.name)
            .is_some_and(|node| node.leader.known().is_some())
    };
    let mut others = workload.pods.iter().filter(|other| other.pod != pod.pod);
    matches!(leader(observed), Err(Blocker::NoLeader))
        && others.all(|other| answers(other) || !runs(other))
}

/// Returns the agreed leader.
///
/// Exactly one server must report `is_self`, a majority (including that server) must name it as
/// leader, and no server may name a different leader. Any disagreement means that a change of
/// leader is still in progress, and baoctl does not act during one. Servers that a blue/green run
/// is removing are ignored, and so are those that the leader is known to have removed.
///
/// # Errors
/// Returns a blocker if the voters cannot be read, or if there is no leader, more than one, or no
/// agreement.
pub fn leader(observed: &Observation) -> Result<Leader<'_>, Blocker> {
    find_agreed(observed, &[])
        .or_else(|dispute| find_agreed(observed, &former_members(observed)).or(Err(dispute)))
}

/// The running servers of the claimant's cluster that its Raft configuration no longer lists.
fn former_members(observed: &Observation) -> Vec<PodName> {
    let id = |pod: &PodName| observed.node(pod)?.health.known()?.cluster_id.as_deref();
    let own = sole_claimant(observed).and_then(|it| id(&it.pod.name));
    let pods = if own.is_some() && !members::are_changing(observed) {
        observed.voters.known()
    } else {
        None
    };
    pods.into_iter()
        .flat_map(Workload::pod_names)
        .filter(|it| id(it) == own && members::is_removed(it, observed))
        .collect()
}

/// Whether a server that the leader does not list may have writes that the leader lacks, whatever their indexes are.
///
/// A minority can give itself a new Raft configuration, as a server does in recovery mode (`docs/facts/openbao.md` O53).
/// A server that was really removed names the leader that removed it, which is a member or names a later leader.
pub(crate) fn may_have_split_from(pod: &PodName, observed: &Observation) -> bool {
    let (Some(list), Some(set)) = (observed.membership.known(), observed.voters.known()) else {
        return false;
    };
    let replicas = set.replicas as usize;
    let mut leaders = std::iter::successors(Some(pod.clone()), |it| {
        named_leader(observed, observed.pod(it)?)
    })
    .take(replicas);
    list.peers.len() < quorum(replicas) && !leaders.any(|it| list.peer(&it).is_some())
}

fn find_agreed<'a>(observed: &'a Observation, former: &[PodName]) -> Result<Leader<'a>, Blocker> {
    let workload = observed.voters.known().ok_or_else(|| Blocker::Unseen {
        what: "the voters".to_owned(),
        why: observed.voters.unknown().unwrap_or_default().to_owned(),
    })?;
    let Some(pod) = sole_claimant(observed) else {
        let claims: Vec<PodName> = claimants(observed)
            .map(|pod| pod.pod.name.clone())
            .collect();
        return Err(if claims.is_empty() {
            Blocker::NoLeader
        } else {
            Blocker::TwoLeaders { claims }
        });
    };
    let mut agree = 1;
    let mut others = Vec::new();
    let removed = [being_removed(observed).as_slice(), former].concat();
    for other in observed
        .candidates_for_leader()
        .filter(|other| other.pod.name != pod.pod.name && !removed.contains(&other.pod.name))
    {
        match named_leader(observed, other) {
            Some(named) if named == pod.pod.name => agree += 1,
            Some(_) => others.push(other.pod.name.clone()),
            None => {}
        }
    }
    let needed = quorum(workload.replicas as usize - former.len());
    match answers(observed, pod) {
        Some(node) if agree >= needed && others.is_empty() => Ok(Leader { pod, node }),
        _ => Err(Blocker::LeaderDisputed {
            leader: pod.pod.name.clone(),
            agree,
            needed,
            others,
        }),
    }
}

/// The pod that serves clients: it claims to be the leader, and a majority agrees. Unlike
/// [`leader`], this ignores a dissenting minority. A server that is cut off keeps naming the
/// previous leader, which is a reason to delay actions but is not an outage.
#[must_use]
pub fn find_followed(observed: &Observation) -> Option<PodName> {
    match leader(observed) {
        Ok(leader) => Some(leader.pod.pod.name.clone()),
        Err(Blocker::LeaderDisputed {
            leader,
            agree,
            needed,
            ..
        }) if agree >= needed => Some(leader),
        Err(_) => None,
    }
}

/// Maps each server that has applied more than the leader's log to `end`, where that log ends.
pub(crate) fn ahead_of(observed: &Observation, end: u64) -> BTreeMap<PodName, u64> {
    let servers = observed.nodes.iter();
    let ahead = servers.filter(|(_, it)| it.applied_index() > Some(end));
    ahead.map(|(pod, _)| (pod.clone(), end)).collect()
}

/// The standbys that know the leader by other addresses than a majority does. A former term of the
/// same pod can differ only in its API address.
pub(crate) fn dissenters(observed: &Observation) -> Vec<PodName> {
    let named = |pod: &Pod| {
        let answer = answers(observed, pod)?.leader.known()?;
        Some((
            answer.leader_address.as_ref()?,
            &answer.leader_cluster_address,
        ))
    };
    let (Some(own), Some(set)) = (
        sole_claimant(observed).and_then(named),
        observed.voters.known(),
    ) else {
        return Vec::new();
    };
    let pods = set.pods.iter().filter(|it| named(it).is_some());
    let (same, others): (Vec<&Pod>, Vec<&Pod>) = pods.partition(|it| named(it) == Some(own));
    let others = others
        .into_iter()
        .filter(|_| same.len() >= quorum(set.replicas as usize));
    others.map(|it| it.pod.name.clone()).collect()
}

/// The blue or green pods that are being removed from Raft. A removed server keeps naming its last
/// leader for as long as it runs (`docs/facts/openbao.md` O17).
fn being_removed(observed: &Observation) -> Vec<PodName> {
    let falling = || {
        let cluster = observed.cluster.known()?;
        let run = cluster.run.known()?.as_ref()?;
        let (_, falling) = run.rising_and_falling()?;
        let green = &run.blue_green.as_ref()?.green;
        let status = cluster.blue_green();
        let begun = if run.abandoned.is_some() {
            start_steps_done::is_declared(run, cluster)
        } else {
            status.is_some_and(|status| status.removes_blue(green))
        };
        begun.then(|| falling.pods(&cluster.reference.name, run.target.replicas))
    };
    falling().unwrap_or_default()
}

/// The pods whose servers report themselves as active, whether or not the others agree.
pub fn claimants(observed: &Observation) -> impl Iterator<Item = &Pod> {
    observed
        .candidates_for_leader()
        .filter(|pod| answers(observed, pod).is_some_and(NodeView::is_active))
}

/// The server that claims to be active, if there is exactly one. The others may not agree yet.
#[must_use]
pub fn sole_claimant(observed: &Observation) -> Option<&Pod> {
    let mut claims = claimants(observed);
    claims.next().filter(|_| claims.next().is_none())
}

fn answers<'a>(observed: &'a Observation, pod: &Pod) -> Option<&'a NodeView> {
    observed.node(&pod.pod.name)
}

/// The pod that a server names as leader. Returns `None` if the address matches no known pod.
fn named_leader(observed: &Observation, pod: &Pod) -> Option<PodName> {
    let answer = answers(observed, pod)?.leader.known()?;
    if answer.is_self {
        return Some(pod.pod.name.clone());
    }
    pod_named_by(answer, observed).map(|found| found.pod.name.clone())
}

/// The leader's pod according to a response. Behind a load balancer all servers share one
/// API address, and only the cluster address identifies the pod.
pub(crate) fn pod_named_by<'a>(
    answer: &LeaderAnswer,
    observed: &'a Observation,
) -> Option<&'a Pod> {
    let mut addresses = answer
        .leader_cluster_address
        .iter()
        .chain(&answer.leader_address);
    addresses.find_map(|address| pod_at(observed.candidates_for_leader(), address))
}

/// Finds the pod for an API address. The first label of the host must equal the pod's name, or the
/// host must equal its IP.
#[must_use]
pub fn pod_at<'a>(pods: impl IntoIterator<Item = &'a Pod>, address: &str) -> Option<&'a Pod> {
    let host = address.split_once("://").map_or(address, |(_, rest)| rest);
    let host = host.split('/').next()?;
    let host = match host.rsplit_once(':') {
        Some((host, port)) if port.chars().all(|c| c.is_ascii_digit()) => host,
        _ => host,
    };
    let host = host.trim_start_matches('[').trim_end_matches(']');
    let label = host.split('.').next()?;
    pods.into_iter().find(|pod| {
        pod.pod.name.as_str() == label || pod.ip.as_deref().is_some_and(|ip| ip == host)
    })
}

/// Whether this server leads, and lists itself at a loopback address.
pub(crate) fn leads_at_loopback(pod: &PodName, observed: &Observation) -> bool {
    let peer = observed.membership.known().and_then(|it| it.peer(pod));
    sole_claimant(observed).is_some_and(|it| it.pod.name == *pod)
        && peer.is_some_and(|it| members::is_loopback(&it.address))
}

/// Finds the pods of the members whose ID and address name none.
pub(crate) fn match_members(observed: &mut Observation) {
    let leader = sole_claimant(observed).map(|it| it.pod.name.clone());
    if let (Some(leader), Fact::Known(list)) = (leader, &mut observed.membership) {
        members::match_leader(list, &leader);
    }
    members::match_by_ip(observed);
}

/// Whether any server that responds claims to be the leader.
pub(crate) fn is_claimed(observed: &Observation) -> bool {
    claimants(observed).next().is_some()
}

/// Whether no server claims to lead, although a majority of the pods is Ready. An election may be in progress, or
/// baoctl may not reach the leader.
pub(crate) fn is_unknown(observed: &Observation) -> bool {
    let has_majority = |set: &Workload| {
        set.pods
            .iter()
            .filter(|it| it.ready && !it.terminating)
            .count()
            >= quorum(set.replicas as usize)
    };
    !is_claimed(observed) && observed.voters.known().is_none_or(has_majority)
}

/// The running server that a standby names as leader, if it does not respond and no other leads.
pub(crate) fn find_stalled(observed: &Observation) -> Option<&Pod> {
    let answer = |pod: &Pod| observed.node(&pod.pod.name)?.leader.known();
    let mut named = observed
        .candidates_for_leader()
        .filter_map(|pod| pod_named_by(answer(pod)?, observed));
    named.find(|pod| {
        answer(pod).is_none()
            && !pod.terminating
            && matches!(pod.container, ContainerState::Running { .. })
            && !is_claimed(observed)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{decide::example::Example, model::fact::Fact};

    #[test]
    fn a_server_is_leader_if_it_claims_leadership_and_the_others_agree() {
        let world = Example::three("2.6.2");
        assert_eq!(leader(&world.observed).expect("a leader").pod.ordinal, 0);
    }

    #[test]
    fn the_cluster_address_identifies_a_leader_behind_a_shared_api_address() {
        let mut world = Example::three("2.6.2");
        for ordinal in 0..3 {
            if let Fact::Known(answer) = &mut world.node(ordinal).leader {
                answer.leader_address = Some("http://prod-active:8200".to_owned());
                answer.leader_cluster_address = Some("https://prod-0.internal:8201".to_owned());
            }
        }
        assert_eq!(leader(&world.observed).expect("a leader").pod.ordinal, 0);
    }

    #[test]
    fn leadership_is_disputed_if_a_standby_reports_another_leader() {
        let mut world = Example::three("2.6.2");
        world.names_leader(2, 1);
        let blocker = leader(&world.observed).expect_err("disputed");
        assert_eq!(blocker.code(), "LeaderDisputed");
    }

    #[test]
    fn two_leaders_or_no_leader_is_an_error() {
        let mut world = Example::three("2.6.2");
        world.claims(1, true);
        assert_eq!(
            leader(&world.observed).expect_err("two").code(),
            "TwoLeaders"
        );
        world.claims(1, false);
        world.claims(0, false);
        assert_eq!(
            leader(&world.observed).expect_err("none").code(),
            "NoLeader"
        );
    }

    #[test]
    fn the_leader_that_a_majority_follows_is_found_even_if_one_standby_disagrees() {
        let mut world = Example::three("2.6.2");
        world.names_leader(2, 1);
        assert!(leader(&world.observed).is_err());
        assert_eq!(
            find_followed(&world.observed),
            Some(PodName("prod-0".into()))
        );
        world.names_leader(1, 2);
        assert_eq!(find_followed(&world.observed), None, "only one of three");
    }

    #[test]
    fn a_leader_confirmed_by_only_a_minority_is_disputed() {
        let mut world = Example::three("2.6.2");
        world.silent(1);
        world.silent(2);
        assert_eq!(
            leader(&world.observed).expect_err("alone").code(),
            "LeaderDisputed"
        );
    }

    #[test]
    fn addresses_match_whole_names_only() {
        let world = Example::of("2.6.2", 12);
        let workload = world.voters();
        let at = |address: &str| pod_at(&workload.pods, address).map(|pod| pod.ordinal);
        assert_eq!(at("https://prod-1.prod.vault.svc:8200"), Some(1));
        assert_eq!(at("https://prod-11.prod.vault.svc:8200"), Some(11));
        assert_eq!(at("https://prod-1b.prod.vault.svc:8200"), None);
        assert_eq!(at("https://10.244.0.10:8200"), Some(0));
        assert_eq!(at("https://10.244.0.1:8200"), None);
    }

    #[test]
    fn an_address_is_read_with_and_without_scheme_port_and_brackets() {
        let mut world = Example::three("2.6.2");
        world.voters_mut().pods[2].ip = Some("fd00::a".to_owned());
        let workload = world.voters();
        let at = |address: &str| pod_at(&workload.pods, address).map(|pod| pod.ordinal);
        assert_eq!(at("prod-1.prod.vault.svc"), Some(1));
        assert_eq!(at("https://prod-1.prod.vault.svc:8200/ui/"), Some(1));
        assert_eq!(at("https://[fd00::a]:8200"), Some(2));
        assert_eq!(at("https://[fd00::a]"), Some(2));
    }

    #[test]
    fn unresponsive_servers_and_unknown_leader_addresses_do_not_count_toward_agreement() {
        let mut world = Example::of("2.6.2", 5);
        world.silent(4);
        if let Fact::Known(answer) = &mut world.node(3).leader {
            answer.leader_address = Some("https://bao.example:8200".to_owned());
        }
        assert_eq!(
            leader(&world.observed).expect("three of five").pod.ordinal,
            0
        );
        world.silent(2);
        let Err(Blocker::LeaderDisputed { agree, needed, .. }) = leader(&world.observed) else {
            panic!("two of five lead nobody")
        };
        assert_eq!((agree, needed), (2, 3));
    }

    #[test]
    fn the_time_as_leader_is_measured_by_the_clock_of_the_leader() {
        let mut world = Example::three("2.6.2");
        world.pass(Duration::ZERO);
        let of = |world: &Example| leader(&world.observed).expect("a leader").active_for();
        let before = of(&world).expect("both times");
        assert!(before > Duration::from_hours(24), "{before:?}");
        world.pass(Duration::from_secs(7));
        assert_eq!(of(&world), Some(before + Duration::from_secs(7)));
        if let Fact::Known(answer) = &mut world.node(0).leader {
            answer.active_time = None;
        }
        assert_eq!(of(&world), None);
    }
}
