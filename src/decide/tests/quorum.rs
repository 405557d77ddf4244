//! Tests that quorum is computed from the Raft configuration instead of the replica count.

use std::time::Duration;

use super::codes;
use crate::{
    decide::{Decision, example::Example, safety::quorum, steps::next_pod},
    model::{
        advice::next_step,
        fact::Fact,
        kubernetes::workload::UpdateStrategy,
        names::{PodName, Pool},
        run::{action::Action, halt::HaltReason, intent::Order},
        server::raft::{Autopilot, Membership, Peer},
    },
};

fn membership(world: &mut Example) -> &mut Membership {
    match &mut world.observed.membership {
        Fact::Known(membership) => membership,
        Fact::Unknown(why) => panic!("{why}"),
    }
}

/// Adds Raft voters that have no matching pod.
fn left_over(world: &mut Example, ids: &[&str]) {
    let dead = ids.iter().map(|id| Peer {
        id: (*id).to_owned(),
        address: format!("{id}.prod.vault.svc:8201"),
        pod: None,
        voter: true,
        version: None,
    });
    membership(world).peers.extend(dead);
}

#[test]
fn a_voter_without_a_pod_blocks_pod_replacement_and_step_down() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    left_over(&mut world, &["prod-3"]);
    assert_eq!(codes(&world.decide()), ["VotersAreNoPods"]);
    world.finish(2);
    world.finish(1);
    assert_eq!(codes(&world.decide()), ["VotersAreNoPods"], "a step-down");
}

#[test]
fn a_voter_without_a_pod_blocks_completion() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.finish(2);
    world.finish(1);
    world.lead(2);
    world.run.newest_active = Some("2.7.2".parse().expect("a version"));
    world.finish(0);
    assert!(
        matches!(world.decide(), Decision::Act(_)),
        "{:?}",
        world.decide()
    );
    left_over(&mut world, &["prod-lost"]);
    assert_eq!(codes(&world.decide()), ["VotersAreNoPods"]);
}

#[test]
fn a_second_voter_for_the_same_pod_counts_as_orphaned() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    let mut twin = membership(&mut world).peers[1].clone();
    twin.id = "a3f1".to_owned();
    membership(&mut world).peers.push(twin);
    assert_eq!(
        quorum::strangers(membership(&mut world.clone()), &world.observed),
        ["a3f1"]
    );
    assert_eq!(codes(&world.decide()), ["VotersAreNoPods"]);
}

#[test]
fn the_run_waits_if_the_raft_configuration_cannot_be_read() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.observed.membership = Fact::not_read("403");
    assert!(codes(&world.decide()).contains(&"Unseen"));
    assert!(quorum::margin(&world.world(), None).is_some());
}

#[test]
fn a_voter_can_be_taken_down_only_if_a_quorum_remains() {
    let mut world = Example::of("2.6.2", 5);
    world.pass(Duration::ZERO);
    assert_eq!(quorum::margin(&world.world(), None), None);
    world.silent(4);
    assert_eq!(quorum::margin(&world.world(), None), None, "4 - 1 of 5");
    world.silent(3);
    let blocker = quorum::margin(&world.world(), None).expect("no margin");
    assert_eq!(blocker.code(), "NoQuorumMargin");
    assert_eq!(
        quorum::margin(&world.world(), Some(&PodName::of("prod", 3))),
        None,
        "it is down already and costs nothing"
    );
}

#[test]
fn each_orphaned_voter_is_reported_with_a_remove_peer_command() {
    let mut world = Example::three("2.6.2");
    left_over(&mut world, &["prod-4", "bao-x"]);
    let lines = next_step::lines(&quorum::removal_steps(
        membership(&mut world.clone()),
        &world.observed,
    ));
    assert!(lines[0].contains("prod-4, which was a pod of this StatefulSet"));
    assert!(lines[0].ends_with("bao operator raft remove-peer prod-4"));
    assert!(lines[1].contains("matches no pod"));
}

#[test]
fn the_first_pod_is_replaced_if_every_voter_has_a_healthy_pod() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    assert!(matches!(
        world.decide(),
        Decision::Act(Action::Release { .. })
    ));
}

/// The pod is being replaced, so removing its peer would cost the cluster a voter.
#[test]
fn a_voter_whose_pod_is_being_recreated_is_not_orphaned() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.voters_mut().pods.remove(1);
    assert!(quorum::strangers(membership(&mut world.clone()), &world.observed).is_empty());
    assert_eq!(codes(&world.decide()), ["PodMissing"]);
}

/// With random IDs and addresses that contain no pod name, any peer could be the leader.
#[test]
fn remove_peer_is_not_suggested_for_a_peer_that_could_be_a_running_server() {
    let mut world = Example::three("2.6.2");
    for peer in &mut membership(&mut world).peers {
        peer.pod = None;
    }
    let members = membership(&mut world.clone()).clone();
    assert_eq!(quorum::strangers(&members, &world.observed).len(), 3);
    assert_eq!(
        next_step::lines(&quorum::removal_steps(&members, &world.observed)),
        [""; 0]
    );
}

/// Makes a server a permanent non-voter.
fn demote(world: &mut Example, ordinal: usize) {
    let list = membership(world);
    list.peers[ordinal].voter = false;
    list.autopilot = Some(Autopilot {
        in_contact: Vec::new(),
        healthy: true,
        failure_tolerance: 1,
        non_voters: vec![list.peers[ordinal].id.clone()],
    });
}

#[test]
fn a_permanent_non_voter_is_replaced_first() {
    let mut world = Example::under_way_with("2.6.2", Order::LeaderLast, 5);
    world.lead(0);
    world.voters_mut().strategy = UpdateStrategy::OnDelete;
    demote(&mut world, 2);
    world.settle();
    let choose = |world: &Example| {
        let old: Vec<_> = world.voters().pods.iter().rev().collect();
        next_pod::choose(&world.world(), world.voters(), Pool::Voters, &old)
    };
    let decision = choose(&world);
    assert!(
        matches!(&decision, Decision::Act(Action::Release { pod, .. }) if pod.name.as_str() == "prod-2"),
        "{decision:?}"
    );
    membership(&mut world).autopilot = None;
    assert_eq!(
        codes(&choose(&world)),
        ["NotVoter"],
        "a non-voter that awaits its promotion"
    );
}

#[test]
fn a_run_halts_quickly_if_one_of_three_voters_is_permanently_demoted() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    demote(&mut world, 2);
    assert_eq!(codes(&world.decide()), ["NotVoter"]);
    world.pass(Duration::from_secs(6));
    let decision = world.decide();
    assert!(
        matches!(&decision, Decision::Halt(halt) if halt.reason == HaltReason::NotVoter),
        "{decision:?}"
    );
}
