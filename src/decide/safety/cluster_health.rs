//! Whether the cluster serves requests, and how many more failures it can tolerate.

use jiff::Timestamp;

use crate::{
    decide::{
        facts::{absence, leadership, members},
        safety::quorum::strangers,
    },
    model::{
        cluster_health::{ClusterHealth, REMOVED},
        kubernetes::workload::Pod,
        observation::Observation,
        server::{
            node::NodeView,
            raft::{Membership, quorum},
        },
    },
};

/// Computes the cluster's health from an observation. `before` is the last known Raft
/// configuration, which is used if the current one is unknown, as it is without a leader.
#[must_use]
pub(crate) fn cluster_health(observed: &Observation, before: Option<&Membership>) -> ClusterHealth {
    let Some(voters) = observed.voters.known() else {
        return ClusterHealth {
            unseen: observed.voters.unknown().map(str::to_owned),
            ..ClusterHealth::default()
        };
    };
    // Compute the quorum from the Raft configuration if one is known, otherwise from the replica
    // count.
    let membership = observed
        .membership
        .known()
        .or(before)
        .filter(|membership| membership.voters().next().is_some());
    let listed = membership.map_or(voters.replicas as usize, |membership| {
        membership.voters().count()
    });
    let mut health = ClusterHealth {
        unseen: nodes_unseen(observed),
        leader: leadership::find_followed(observed),
        voters: listed,
        quorum: quorum(listed),
        strangers: membership.map_or_else(Vec::new, |members| strangers(members, observed)),
        ..ClusterHealth::default()
    };
    let is_blue_green = members::are_changing(observed);
    for name in observed.possible_voters() {
        let node = observed.node(&name);
        let version = node
            .and_then(|node| node.version())
            .map(ToString::to_string);
        // A non-voter may respond, but does not count towards the quorum.
        let has_vote =
            |membership: &&Membership| membership.peer(&name).is_some_and(|peer| peer.voter);
        let has_one = membership.as_ref().is_none_or(has_vote);
        let is_unsealed = node.is_some_and(NodeView::is_unsealed);
        if is_unsealed && members::stale_address(&name, observed).is_some() {
            let why = "cut off by an outdated Raft address".to_owned();
            health.away.insert(name.clone(), why);
        } else if has_one && is_unsealed {
            health.serving += 1;
        }
        if !has_one && version.is_some() {
            health.without_vote.push(name.clone());
        }
        if !is_blue_green && is_unsealed && members::is_removed(&name, observed) {
            health.away.insert(name.clone(), REMOVED.to_owned());
        }
        if !is_unsealed {
            let why = absence::in_short(&name, observed);
            health.away.insert(name.clone(), why);
        }
        // Do not report a non-voter as sealed or empty. A joining server unseals seconds after it
        // starts, and does not affect the quorum until it is promoted.
        match node
            .and_then(|node| node.health.known())
            .filter(|_| has_one)
        {
            Some(answer) if !answer.initialized => health.empty.push(name.clone()),
            Some(answer) if answer.sealed => health.sealed.push(name.clone()),
            _ => {}
        }
        health.versions.push((name, version));
    }
    // Without a Raft configuration, the loop above counts both blue and green servers as voters.
    // Cap the count at the size of one StatefulSet.
    health.serving = health.serving.min(listed);
    health
}

/// Returns the error if no voter responds although a quorum of their pods is Ready. That indicates
/// a problem with the connection to the servers, not with the servers themselves.
#[must_use]
pub(crate) fn nodes_unseen(observed: &Observation) -> Option<String> {
    let voters = observed.voters.known()?;
    let mut why = None;
    for name in voters.pod_names() {
        let Some(node) = observed.node(&name) else {
            continue;
        };
        why.get_or_insert(node.health.unknown()?);
    }
    let is_up = |pod: &&Pod| pod.ready && !pod.terminating;
    let ready = voters.pods.iter().filter(is_up).count();
    if ready < quorum(voters.replicas as usize) {
        return None;
    }
    why.map(|why| format!("no server responds: {why}"))
}

/// Whether the observation is complete enough to evaluate the cluster's health.
#[must_use]
pub(crate) fn is_seen(observed: &Observation) -> bool {
    observed.voters.known().is_some() && nodes_unseen(observed).is_none()
}

/// The current health or, if the cluster cannot be observed now, the last known health (`seen`).
#[must_use]
pub(crate) fn last_known_health(
    observed: &Observation,
    members: Option<&Membership>,
    seen: Option<&(Timestamp, ClusterHealth)>,
) -> ClusterHealth {
    let now = cluster_health(observed, members);
    match seen {
        Some((at, before)) if now.unseen.is_some() => ClusterHealth {
            unseen: now.unseen,
            last_seen: Some(*at),
            ..before.clone()
        },
        _ => now,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        decide::example::Example,
        model::{fact::Fact, names::PodName},
    };

    #[test]
    fn cluster_health_distinguishes_serving_sealed_and_unresponsive_servers() {
        let mut world = Example::of("2.6.2", 5);
        if let Fact::Known(health) = &mut world.node(3).health {
            health.sealed = true;
        }
        world.silent(4);
        let pod = |ordinal| PodName::of("prod", ordinal);
        let seen = cluster_health(&world.observed, None);
        assert_eq!(seen.leader, Some(pod(0)));
        assert_eq!((seen.voters, seen.quorum, seen.serving), (5, 3, 3));
        assert_eq!(seen.sealed, [pod(3)]);
        let version = Some("2.6.2".to_owned());
        assert_eq!(seen.versions[0], (pod(0), version));
        assert_eq!(seen.versions[4], (pod(4), None));
    }

    #[test]
    fn a_non_voter_does_not_count_toward_quorum() {
        let mut world = Example::three("2.6.2");
        if let Fact::Known(membership) = &mut world.observed.membership {
            membership.peers[1].voter = false;
        }
        let seen = cluster_health(&world.observed, None);
        assert_eq!((seen.serving, seen.voters, seen.quorum), (2, 2, 2));
    }

    #[test]
    fn an_unobservable_cluster_is_not_at_risk_and_shows_its_last_known_health() {
        let world = Example::three("2.6.2");
        let seen = (world.observed.at, cluster_health(&world.observed, None));
        let mutations: [fn(&mut Example); 2] = [
            |world| world.observed.voters = Fact::not_read("no answer"),
            |world| (0..3).for_each(|ordinal| world.silent(ordinal)),
        ];
        for mutate in mutations {
            let mut world = world.clone();
            mutate(&mut world);
            assert!(!is_seen(&world.observed));
            assert!(!cluster_health(&world.observed, None).at_risk());
            let last = last_known_health(&world.observed, None, Some(&seen));
            assert_eq!(last.leader, seen.1.leader);
            assert_eq!(last.last_seen, Some(seen.0));
            let text = last.to_string();
            assert!(
                text.starts_with("the cluster cannot be observed ("),
                "{text}"
            );
            assert!(
                text.contains("last observed at") && text.contains("3 of 3"),
                "{text}"
            );
        }
    }

    #[test]
    fn unresponsive_servers_count_as_down_only_if_most_pods_are_not_ready() {
        let mut world = Example::three("2.6.2");
        (0..3).for_each(|ordinal| world.silent(ordinal));
        world.voters_mut().pods[0].ready = false;
        assert!(!is_seen(&world.observed), "a majority is Ready");
        world.voters_mut().pods[1].ready = false;
        assert!(is_seen(&world.observed));
        assert!(cluster_health(&world.observed, None).at_risk());
    }
}
