//! Tests of the Raft membership changes that a blue/green upgrade makes (`docs/facts/openbao.md`
//! O23, O24).

use super::bench::{Bench, NEW, shape, three};
use crate::sim::processes::{Processes as _, Settings};

const PATH: &str = "sys/storage/raft";

fn change(bench: &mut Bench, what: &str, id: &str) -> u16 {
    let body = format!(r#"{{"server_id":"{id}"}}"#);
    let answer = bench.ask("prod-0", "POST", &format!("{PATH}/{what}"), &body);
    answer.expect("an answer").status
}

/// Starts a server that is configured as a permanent non-voter, and waits for it to join.
fn join_without_vote(bench: &mut Bench, pod: &str) {
    let settings = Settings {
        joins_without_vote: true,
        founds: false,
    };
    bench.launch(pod, "g", "openbao:2.7.2", settings);
    bench.wait(8000);
}

/// Builds a cluster of three voters and the permanent non-voter `prod-3`.
fn with_green(seed: u64) -> Bench {
    let mut bench = three(NEW, seed);
    bench.log_in("prod-0");
    join_without_vote(&mut bench, "prod-3");
    bench
}

fn votes(bench: &Bench, pod: &str) -> Option<bool> {
    bench.node("prod-0").members.voter(pod)
}

#[test]
fn a_server_configured_as_a_non_voter_stays_one_until_explicitly_promoted() {
    let mut bench = with_green(1);
    bench.wait(34_000);
    assert_eq!(votes(&bench, "prod-3"), Some(false));
    assert_eq!(change(&mut bench, "promote", "prod-3"), 204);
    assert_eq!(votes(&bench, "prod-3"), Some(false), "asynchronous");
    let took = bench.until(11_000, |bench| votes(bench, "prod-3") == Some(true));
    assert!(took.is_some(), "the next round of 10 s");
}

#[test]
fn two_demotions_take_effect_within_one_autopilot_round() {
    // On real servers, two changes requested together took 9.6 s in total (O23).
    let mut bench = three(NEW, 2);
    bench.log_in("prod-0");
    for pod in ["prod-1", "prod-2"] {
        assert_eq!(change(&mut bench, "demote", pod), 204);
    }
    let both = |bench: &Bench| {
        votes(bench, "prod-1") == Some(false) && votes(bench, "prod-2") == Some(false)
    };
    assert!(bench.until(11_000, both).is_some());
}

#[test]
fn a_removed_non_voter_rejoins_as_a_non_voter_even_with_a_wiped_volume() {
    let mut bench = with_green(3);
    assert_eq!(change(&mut bench, "remove-peer", "prod-3"), 204);
    // On real servers, the removal took 0.02-0.16 s (O23).
    let took = bench.until(160, |bench| votes(bench, "prod-3").is_none());
    assert!(took.is_some());
    bench.servers.kill("g", bench.now);
    bench.servers.wipe("prod-3", bench.now);
    bench.launch("prod-3", "h", "openbao:2.7.2", Settings::default());
    bench.wait(40_000);
    assert_eq!(
        votes(&bench, "prod-3"),
        Some(false),
        "wiped, and on the list"
    );
    assert_eq!(change(&mut bench, "promote", "prod-3"), 204);
    bench.wait(21_000);
    assert_eq!(votes(&bench, "prod-3"), Some(true));
}

#[test]
fn promoting_the_leader_cancels_its_pending_demotion() {
    let mut bench = three(NEW, 4);
    bench.log_in("prod-0");
    assert_eq!(change(&mut bench, "demote", "prod-0"), 204);
    bench.wait(14_000);
    assert_eq!(bench.active().as_deref(), Some("prod-0"));
    assert_eq!(change(&mut bench, "promote", "prod-0"), 204);
    bench.servers.step_down(bench.now);
    bench.wait(23_000);
    assert_eq!(votes(&bench, "prod-0"), Some(true));
}

#[test]
fn membership_changes_without_permission_return_403() {
    let mut shape = shape(&[NEW; 3], 0);
    shape.rights.changes_members = false;
    let mut bench = Bench::of(shape, 5);
    bench.log_in("prod-0");
    for what in ["promote", "demote", "remove-peer"] {
        assert_eq!(change(&mut bench, what, "prod-2"), 403, "{what}");
    }
    bench.wait(21_000);
    assert_eq!(votes(&bench, "prod-2"), Some(true));
}

#[test]
fn autopilot_keeps_running_after_the_leader_is_briefly_frozen() {
    let mut bench = three(NEW, 6);
    bench.log_in("prod-0");
    let uid = bench.uid("prod-0");
    bench.servers.pause(&uid, bench.now);
    // The freeze is longer than autopilot's update interval, but shorter than the election timeout.
    bench.wait(2100);
    bench.servers.resume(&uid, bench.now);
    assert_eq!(bench.active().as_deref(), Some("prod-0"));
    assert_eq!(change(&mut bench, "demote", "prod-2"), 204);
    let took = bench.until(11_000, |bench| votes(bench, "prod-2") == Some(false));
    assert!(took.is_some(), "the next round of 10 s");
}

#[test]
fn a_standby_reconnects_to_a_reactivated_leader_and_can_be_promoted() {
    let mut bench = Bench::of(shape(&[NEW], 0), 7);
    bench.log_in("prod-0");
    join_without_vote(&mut bench, "prod-1");
    // After stepping down, the only voter waits 10 s and becomes active again.
    bench.servers.step_down(bench.now);
    bench.wait(5000);
    assert_eq!(bench.active(), None);
    bench.wait(10_000);
    assert_eq!(bench.active().as_deref(), Some("prod-0"));
    assert_eq!(change(&mut bench, "promote", "prod-1"), 204);
    let took = bench.until(31_000, |bench| votes(bench, "prod-1") == Some(true));
    assert!(took.is_some(), "stable for 10 s, then the next round");
}
