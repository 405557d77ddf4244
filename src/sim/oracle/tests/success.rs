//! Tests that the checker detects a success that is reported too early (S8, S19).

use std::time::Duration;

use super::partition::{active, pods};
use crate::sim::{oracle::Oracle, sim_time::SimTime};

/// Whether recording success this long after the loss of the leader is a violation.
fn lacks_a_leader(since: Duration) -> bool {
    let mut view = pods(["2.7.2"; 3]);
    view.nodes = vec![active("prod-1", "2.7.2", true)];
    let mut oracle = Oracle::of("2.7.2", "2.7.2");
    oracle.judge(&view, SimTime::START);
    let fell = SimTime::START + Duration::from_secs(60);
    view.nodes[0].active = false;
    oracle.judge(&view, fell);
    oracle.success("2.7.2", &view, fell + since);
    let mut broken = oracle.verdict.violations.iter();
    broken.any(|violation| violation.what.contains("a leader"))
}

#[test]
fn recording_success_without_a_leader_is_allowed_only_just_after_its_loss() {
    assert!(!lacks_a_leader(Duration::from_millis(500)));
    assert!(lacks_a_leader(Duration::from_secs(3)));
}

#[test]
fn exit_code_0_requires_that_the_servers_run_the_target() {
    for (running, violations) in [("2.7.2", 0), ("2.6.2", 1)] {
        let mut view = pods(["2.7.2"; 3]);
        view.nodes = vec![active("prod-1", running, true)];
        let mut oracle = Oracle::of("2.7.2", "2.7.2");
        oracle.exited_with_success(&view, SimTime::START);
        assert_eq!(oracle.verdict.violations.len(), violations);
    }
}
