//! Explains which voters are missing if the cluster has no leader.

use super::{gates, quorum};
use crate::{
    decide::{facts::absence, world::World},
    model::{
        kubernetes::workload::Pod,
        names::PodName,
        observation::Observation,
        run::halt::Halt,
        server::raft::{self, Membership},
    },
};

/// Adds the missing voters to a `NoLeader` halt, or the pod whose log may explain why no server
/// leads.
pub(crate) fn explain(mut halt: Halt, world: &World<'_>) -> Halt {
    let observed = world.observed;
    let members = world.history.members.as_ref();
    let down = down(observed, members);
    let missing = members.and_then(|members| outvoted(members, observed));
    let why: Vec<&str> = down
        .iter()
        .map(|(_, why)| why.as_str())
        .chain(missing.as_deref())
        .collect();
    if !why.is_empty() {
        halt.message = format!("{}; {}", halt.message, why.join("; "));
    }
    if missing.is_some() {
        halt = halt.next(
            "To restore quorum, bring the missing voters back online or recover with \
             raft/peers.json (https://openbao.org/docs/concepts/integrated-storage)",
        );
    } else if halt.pod.is_none() {
        let first = down.into_iter().next().map(|(pod, _)| pod);
        halt.pod = first.or_else(|| one_that_fails(world));
    }
    halt
}

/// Describes the voters that have no pod, if the responding voters cannot form a quorum without
/// them. Without a leader, only the last known Raft configuration is available.
fn outvoted(members: &Membership, observed: &Observation) -> Option<String> {
    let strangers = quorum::strangers(members, observed);
    let voters = members.voters().count();
    let alive = quorum::alive(members, observed).count();
    let needed = raft::quorum(voters);
    (!strangers.is_empty() && alive < needed).then(|| {
        format!(
            "{} of {voters} voters respond, but a quorum requires {needed}; the last known Raft \
             configuration has voters with no matching pod: {}",
            alive,
            strangers.join(", ")
        )
    })
}

/// The pod to investigate if all voters respond but none leads. Prefers a new pod, because its
/// setup may have failed.
fn one_that_fails(world: &World<'_>) -> Option<PodName> {
    let pods = || world.observed.candidates_for_leader();
    let is_new = |pod: &&Pod| {
        let set = world.observed.set_of(&pod.pod.name);
        set.is_some_and(|set| gates::is_new(pod, set, world.run))
    };
    let pod = pods().find(is_new).or_else(|| pods().next())?;
    Some(pod.pod.name.clone())
}

/// The voters that are down, each with the reason. These must be fixed first if no leader can be
/// elected. Empty if all voters respond and are unsealed.
#[must_use]
fn down(observed: &Observation, members: Option<&Membership>) -> Vec<(PodName, String)> {
    let Some(voters) = observed.voters.known() else {
        return Vec::new();
    };
    let has_vote = |name: &PodName| match members {
        // During a blue/green upgrade, both blue and green servers can be voters.
        Some(members) => members.peer(name).is_some_and(|peer| peer.voter),
        None => voters.pod_names().any(|pod| pod == *name),
    };
    observed
        .possible_voters()
        .filter(has_vote)
        .filter_map(|name| {
            let why = match observed.pod(&name) {
                None => gates::missing(&name, observed.set_of(&name)).to_string(),
                Some(_) => format!("{name} {}", absence::why(&name, observed)?),
            };
            Some((name, why))
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        decide::example::Example,
        model::{
            fact::Fact,
            kubernetes::workload::ContainerState,
            run::{halt::HaltReason, intent::Order},
            server::raft::Peer,
        },
    };

    fn explained(world: &Example) -> Halt {
        explain(
            Halt::new(HaltReason::NoLeader, "no node says it is active"),
            &world.world(),
        )
    }

    #[test]
    fn a_voter_without_a_pod_is_named_from_the_last_known_raft_configuration() {
        let mut world = Example::of("2.6.2", 1);
        if let Fact::Known(members) = &mut world.observed.membership {
            let stranger = Peer {
                id: "prod-lost".to_owned(),
                pod: None,
                ..members.peers[0].clone()
            };
            members.peers.push(stranger);
        }
        world.pass(std::time::Duration::from_secs(1));
        world.claims(0, false);
        world.observed.membership = Fact::not_read("no leader is agreed on");
        let halt = explained(&world);
        assert_eq!(
            halt.message,
            "no node says it is active; 1 of 2 voters respond, but a quorum requires 2; the last \
             known Raft configuration has voters with no matching pod: prod-lost"
        );
        assert!(halt.next[0].contains("peers.json"), "{:?}", halt.next);
    }

    #[test]
    fn if_all_servers_respond_the_halt_points_to_an_upgraded_pod_or_the_only_pod() {
        let mut world = Example::under_way("2.6.2", Order::LeaderLast);
        world.finish(2);
        world.claims(0, false);
        assert_eq!(explained(&world).pod, Some(PodName::of("prod", 2)));
        let mut alone = Example::of("2.6.2", 1);
        alone.claims(0, false);
        assert_eq!(explained(&alone).pod, Some(PodName::of("prod", 0)));
    }

    #[test]
    fn each_down_voter_is_listed_with_its_reason() {
        let mut example = Example::three("2.6.2");
        assert_eq!(down(&example.observed, None), []);
        if let Fact::Known(health) = &mut example.node(0).health {
            health.sealed = true;
        }
        example.silent(1);
        example.down(2);
        example.voters_mut().pods[2].container = ContainerState::Waiting {
            reason: "ErrImagePull".to_owned(),
            message: None,
        };
        let why: Vec<String> = down(&example.observed, None)
            .into_iter()
            .map(|(_, why)| why)
            .collect();
        assert_eq!(
            why,
            [
                "prod-0 is sealed",
                "prod-1 is not responding: connection refused",
                "prod-2 is not Ready: ErrImagePull",
            ]
        );
        let Fact::Known(mut members) = example.observed.membership.clone() else {
            panic!("members")
        };
        members.peers[1].voter = false;
        let voting = down(&example.observed, Some(&members));
        assert_eq!(voting.len(), 2, "prod-1 has no vote: {voting:?}");
        example.voters_mut().pods.remove(2);
        let last = down(&example.observed, None).pop().map(|(_, why)| why);
        assert_eq!(
            last.as_deref(),
            Some("prod-2 has not been recreated by the StatefulSet controller yet")
        );
    }
}
