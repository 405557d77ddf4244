//! Tests the invariants for lowering the partition and replacing pods (R2, R3, R4, R7).

use std::time::Duration;

use crate::sim::{
    oracle::{NodeSeen, Oracle, PodSeen, View},
    sim_time::SimTime,
};

/// A cluster of three Ready pods with the given versions.
pub(super) fn pods(versions: [&str; 3]) -> View {
    let mut view = View {
        wanted: 3,
        ..View::default()
    };
    for (ordinal, version) in (0..).zip(versions) {
        view.pods.push(PodSeen {
            name: format!("prod-{ordinal}"),
            uid: format!("uid-{ordinal}"),
            ordinal,
            version: version.to_owned(),
            ready: true,
            terminating: false,
            ran: true,
        });
    }
    view
}

/// Returns the invariants that a partition change violates in a cluster that has been stable for a
/// minute.
fn wrong(from: u32, to: u32, view: &View) -> Vec<&'static str> {
    wrong_for(Oracle::of("2.7.2", "2.7.2"), from, to, view)
}

fn wrong_for(mut oracle: Oracle, from: u32, to: u32, view: &View) -> Vec<&'static str> {
    oracle.target = String::new();
    oracle.judge(view, SimTime::START);
    let now = SimTime::START + Duration::from_secs(60);
    oracle.judge(view, now);
    oracle.partition(from, to, view, now);
    let broken = oracle.verdict.violations.iter();
    broken.map(|violation| violation.invariant).collect()
}

#[test]
fn the_partition_may_drop_only_by_one_and_only_if_higher_pods_are_upgraded() {
    let sound = pods(["2.6.2", "2.6.2", "2.7.2"]);
    assert!(wrong(2, 1, &sound).is_empty());
    assert_eq!(wrong(2, 0, &sound), ["R2"]);
    let behind = pods(["2.6.2", "2.6.2", "2.6.2"]);
    assert_eq!(wrong(2, 1, &behind), ["R3"]);
}

#[test]
fn lowering_the_partition_to_replace_a_pod_requires_all_pods_to_be_ready() {
    let mut view = pods(["2.6.2", "2.6.2", "2.7.2"]);
    view.pods[0].ready = false;
    assert_eq!(wrong(2, 1, &view), ["R4"]);
    // Readiness is not required if the lower partition replaces no pod.
    view.pods[1].version = "2.7.2".to_owned();
    assert!(wrong(2, 1, &view).is_empty());
}

#[test]
fn only_a_rollback_may_lower_the_partition_to_a_pod_that_is_not_ready() {
    let rollback = |view: &View| {
        let mut oracle = Oracle::of("2.7.2", "2.7.2");
        oracle.turn_back("2.6.1");
        wrong_for(oracle, 3, 2, view)
    };
    let mut view = pods(["2.6.2", "2.6.2", "2.6.2"]);
    view.pods[2].ready = false;
    assert_eq!(wrong(3, 2, &view), ["R4"]);
    assert!(rollback(&view).is_empty());
    view.pods[0].ready = false;
    assert_eq!(rollback(&view), ["R4"]);
}

#[test]
fn replacing_a_pod_that_baoctl_did_not_select_is_a_violation() {
    let view = pods(["2.6.2", "2.6.2", "2.6.2"]);
    let mut oracle = Oracle::of("2.7.2", "2.7.2");
    oracle.declared = true;
    oracle
        .released
        .insert("prod-2".to_owned(), "uid-2".to_owned());
    oracle.taken("prod-2", "uid-2", &view, SimTime::START);
    assert!(oracle.verdict.violations.is_empty());
    oracle.taken("prod-1", "uid-1", &view, SimTime::START);
    assert_eq!(oracle.verdict.violations[0].invariant, "R7");
}

/// A server that reports itself as active. `in_touch` is whether the other servers can reach it.
pub(super) fn active(pod: &str, version: &str, in_touch: bool) -> NodeSeen {
    NodeSeen {
        pod: pod.to_owned(),
        voter: true,
        serving: true,
        reached: true,
        in_touch,
        version: version.to_owned(),
        active: true,
        cannot_lead: false,
        hangs: false,
        applied: 1,
    }
}

/// Once the new version leads, the operator's rollout cannot take down the leader. An old leader on
/// a lost node keeps reporting itself as active, which must not confuse the checker.
#[test]
fn an_unplanned_replacement_is_allowed_only_if_the_reachable_leader_is_upgraded() {
    let taken = |in_touch: bool| {
        let mut view = pods(["2.7.2", "2.6.2", "2.7.2"]);
        view.nodes = vec![
            active("prod-1", "2.6.2", !in_touch),
            active("prod-2", "2.7.2", in_touch),
        ];
        let mut oracle = Oracle::of("2.7.2", "2.7.2");
        oracle.declared = true;
        oracle.taken("prod-1", "uid-1", &view, SimTime::START);
        oracle.verdict.violations.len()
    };
    assert_eq!((taken(true), taken(false)), (0, 1));
}
