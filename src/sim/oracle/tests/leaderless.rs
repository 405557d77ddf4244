//! Tests which pod may be replaced while there is no leader (S5).

use std::time::Duration;

use super::partition::{active, pods};
use crate::sim::{
    oracle::{NodeSeen, Oracle, View},
    sim_time::SimTime,
};

/// Three standbys of `version`. The setup of `prod-0` failed.
fn leaderless(version: &str) -> View {
    let mut view = pods([version; 3]);
    let standby = |pod: &str| NodeSeen {
        active: false,
        cannot_lead: pod == "prod-0",
        ..active(pod, version, false)
    };
    view.nodes = ["prod-0", "prod-1", "prod-2"].map(standby).into();
    view
}

fn violates(mut oracle: Oracle, pod: &str, view: &View) -> bool {
    oracle.leaderless = Some(SimTime::START);
    oracle.released(pod, "uid", view, SimTime::START + Duration::from_secs(10));
    let mut violations = oracle.verdict.violations.iter();
    violations.any(|it| it.invariant == "S5")
}

#[test]
fn only_the_server_whose_setup_failed_may_be_replaced_and_only_if_all_voters_are_up() {
    let oracle = || Oracle::of("2.6.1", "2.6.1");
    let mut view = leaderless("2.6.2");
    assert!(!violates(oracle(), "prod-0", &view));
    assert!(violates(oracle(), "prod-1", &view));
    view.nodes[2].serving = false;
    assert!(violates(oracle(), "prod-0", &view));
}

#[test]
fn past_the_point_of_no_return_a_failed_server_may_only_get_the_new_version() {
    let mut view = leaderless("2.7.2");
    view.door_is_shut = true;
    assert!(!violates(Oracle::of("2.7.2", "2.7.2"), "prod-0", &view));
    let mut rollback = Oracle::of("2.6.2", "2.6.2");
    rollback.back = true;
    assert!(violates(rollback, "prod-0", &view));
}
