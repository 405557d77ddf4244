//! Tests that the checker detects a violation of each blue/green invariant.

use std::time::Duration;

use crate::sim::{
    oracle::{NodeSeen, Oracle, PodSeen, View, WriteEffect},
    sim_time::SimTime,
};

fn member(pod: &str, voter: bool, active: bool) -> NodeSeen {
    NodeSeen {
        pod: pod.to_owned(),
        voter,
        serving: true,
        reached: true,
        in_touch: true,
        version: "2.6.2".to_owned(),
        active,
        cannot_lead: false,
        hangs: false,
        applied: 100,
    }
}

/// A cluster in which blue has the voters and the leader, and green has joined as non-voters.
fn synced() -> View {
    let mut view = View {
        committed: 100,
        wanted: 3,
        selected: Some("prod-b".to_owned()),
        ..View::default()
    };
    for (set, voter) in [("prod-b", true), ("prod-g", false)] {
        for ordinal in 0..3 {
            let name = format!("{set}-{ordinal}");
            view.nodes.push(member(&name, voter, name == "prod-b-0"));
            view.pods.push(PodSeen {
                uid: name.clone(),
                name,
                ordinal,
                version: "2.6.2".to_owned(),
                ready: true,
                terminating: false,
                ran: true,
            });
        }
    }
    view
}

fn promoted() -> View {
    let mut view = synced();
    view.nodes.iter_mut().for_each(|node| node.voter = true);
    view
}

/// Returns the invariants that `effect` violates in a cluster that has been stable for a minute.
fn wrong(effect: &WriteEffect, view: &View) -> Vec<&'static str> {
    let mut oracle = Oracle::of("2.7.2", "2.7.2");
    oracle.judge(view, SimTime::START);
    let now = SimTime::START + Duration::from_secs(60);
    oracle.judge(view, now);
    oracle.coloured(effect, view, now);
    let broken = oracle.verdict.violations.iter();
    broken.map(|violation| violation.invariant).collect()
}

fn pod(name: &str) -> String {
    name.to_owned()
}

#[test]
fn promotion_requires_raft_membership_a_healthy_statefulset_and_a_passed_hook() {
    let promote = |name: &str| WriteEffect::Promote { pod: pod(name) };
    assert!(wrong(&promote("prod-g-0"), &synced()).is_empty());
    assert_eq!(wrong(&promote("prod-x-0"), &synced()), ["S12", "G1"]);
    let owed = View {
        hook_owed: true,
        ..synced()
    };
    assert_eq!(wrong(&promote("prod-g-0"), &owed), ["G1"]);
    let mut ill = synced();
    ill.nodes[5].serving = false;
    assert_eq!(wrong(&promote("prod-g-0"), &ill), ["G1"]);
}

#[test]
fn demotion_requires_healthy_voters_in_the_other_statefulset() {
    let demote = |name: &str| WriteEffect::Demote { pod: pod(name) };
    assert!(wrong(&demote("prod-b-1"), &promoted()).is_empty());
    assert_eq!(wrong(&demote("prod-b-1"), &synced()), ["G3"]);
    let mut ill = promoted();
    for node in &mut ill.nodes[3..] {
        node.in_touch = false;
    }
    assert_eq!(wrong(&demote("prod-b-1"), &ill), ["G3", "G2"]);
}

#[test]
fn removing_a_voter_or_the_leader_is_a_violation() {
    let remove = |name: &str| WriteEffect::RemovePeer { pod: pod(name) };
    assert!(wrong(&remove("prod-g-1"), &synced()).is_empty());
    assert_eq!(wrong(&remove("prod-b-1"), &synced()), ["G5"]);
    assert_eq!(wrong(&remove("prod-b-0"), &synced()), ["G5"]);
}

#[test]
fn removing_a_peer_whose_id_is_not_an_exact_pod_name_is_a_violation() {
    let mut view = synced();
    view.nodes.push(member("prod-g-0.prod-g", false, false));
    let remove = |name: &str| WriteEffect::RemovePeer { pod: pod(name) };
    assert_eq!(wrong(&remove("prod-g-0.prod-g"), &view), ["S12"]);
    assert!(wrong(&remove("prod-g-0"), &view).is_empty());
}

#[test]
fn traffic_may_move_only_to_a_ready_statefulset_that_has_the_leader() {
    let select = WriteEffect::Select { set: pod("prod-g") };
    assert_eq!(wrong(&select, &promoted()), ["G4"]);
    let mut led = promoted();
    led.nodes[0].active = false;
    led.nodes[3].active = true;
    assert!(wrong(&select, &led).is_empty());
    let mut cut_off = led.clone();
    cut_off.nodes[4].in_touch = false;
    assert!(wrong(&select, &cut_off).is_empty());
    let mut hung = led.clone();
    hung.nodes[4].serving = false;
    assert_eq!(wrong(&select, &hung), ["G4"]);
    // A server that hangs at the moment of the write is tolerated: baoctl cannot have observed it.
    let mut oracle = Oracle::of("2.7.2", "2.7.2");
    oracle.judge(&led, SimTime::START);
    oracle.coloured(&select, &hung, SimTime::START + Duration::from_secs(60));
    assert!(oracle.verdict.violations.is_empty());
    let mut removed = led.clone();
    removed.nodes.remove(4);
    assert_eq!(wrong(&select, &removed), ["G4"]);
    led.pods[4].ready = false;
    assert_eq!(wrong(&select, &led), ["G4"]);
}

#[test]
fn deleting_a_statefulset_or_volume_that_is_in_use_is_a_violation() {
    let set = pod("prod-b");
    assert_eq!(
        wrong(&WriteEffect::Emptied { set }, &promoted()),
        ["G8", "G4"]
    );
    let set = pod("prod-g");
    assert!(wrong(&WriteEffect::Emptied { set }, &synced()).is_empty());
    let mine = WriteEffect::Unclaimed {
        pod: pod("prod-g-0"),
    };
    assert_eq!(wrong(&mine, &synced()), ["G6"]);
    let other = WriteEffect::Unclaimed {
        pod: pod("prod-x-0"),
    };
    assert!(wrong(&other, &synced()).is_empty());
}

/// Returns the invariants that the closure's writes violate during a rollback.
fn back(judge: impl FnOnce(&mut Oracle, SimTime)) -> Vec<&'static str> {
    let mut oracle = Oracle::of("2.7.2", "2.7.2");
    oracle.turn_back("2.6.2");
    oracle.judge(&synced(), SimTime::START);
    judge(&mut oracle, SimTime::START);
    let broken = oracle.verdict.violations.iter();
    broken.map(|violation| violation.invariant).collect()
}

#[test]
fn a_rollback_must_restore_voters_then_move_the_leader_then_remove_peers() {
    assert!(back(|oracle, now| oracle.led_back("prod-b-0", &promoted(), now)).is_empty());
    let early = back(|oracle, now| oracle.led_back("prod-b-0", &synced(), now));
    assert_eq!(early, ["G7"]);
    let remove = |name: &str| WriteEffect::RemovePeer { pod: pod(name) };
    assert!(back(|oracle, now| oracle.coloured(&remove("prod-g-1"), &synced(), now)).is_empty());
    let led = back(|oracle, now| {
        let mut led = synced();
        led.nodes[0].active = false;
        led.nodes[3].active = true;
        oracle.coloured(&remove("prod-g-1"), &led, now);
    });
    assert_eq!(led, ["G7"]);
}

#[test]
fn a_voter_with_a_pending_demotion_after_the_run_is_a_violation() {
    let mut oracle = Oracle::of("2.7.2", "2.7.2");
    oracle.judge(&promoted(), SimTime::START);
    let demote = WriteEffect::Demote {
        pod: pod("prod-b-1"),
    };
    oracle.coloured(&demote, &promoted(), SimTime::START);
    let promote = WriteEffect::Promote {
        pod: pod("prod-b-1"),
    };
    oracle.left_to_vote(&promoted(), SimTime::START);
    let broken = oracle.verdict.violations.iter();
    let broken: Vec<&str> = broken.map(|violation| violation.invariant).collect();
    assert_eq!(broken, ["G9"]);
    let mut given_back = Oracle::of("2.7.2", "2.7.2");
    given_back.judge(&promoted(), SimTime::START);
    given_back.coloured(&demote, &promoted(), SimTime::START);
    given_back.coloured(&promote, &promoted(), SimTime::START);
    given_back.left_to_vote(&promoted(), SimTime::START);
    assert!(given_back.verdict.violations.is_empty());
}
