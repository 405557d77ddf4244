//! A run whose API server stays unavailable. All times are simulated.

use std::time::Duration;

use super::cluster::Cluster;
use crate::{commands::rehearse::command_line::Purpose, model::run::halt::HaltReason};

/// The outage begins 3 s into the run, and the run announces that it waits for 120 s.
const DEADLINE: u64 = 123;

const DOWN: &str = "apiDown: { for: 20m }";

/// Runs until the halt, and returns the duration in seconds.
fn seconds_until(expected: HaltReason, fault: &str, terminate_after: Option<u64>) -> u64 {
    let mut cluster = Cluster::new(&format!(
        "name: outage
to: 2.7.2
faults:
  - when: {{ event: podReplaced, pod: prod-2 }}
    what: {{ {fault} }}"
    ));
    cluster.terminate_after = terminate_after.map(Duration::from_secs);
    cluster.start(Purpose::Upgrade);
    let result = cluster.result();
    let reason = result.halt.map(|halt| halt.reason);
    assert_eq!(reason, Some(expected), "{}", cluster.report());
    result.seconds
}

#[test]
fn the_run_exits_soon_after_the_announced_deadline() {
    let seconds = seconds_until(HaltReason::Unobservable, DOWN, None);
    assert!(seconds <= DEADLINE + 15, "{seconds} s");
}

/// The run waits for the API server and for the OpenBao servers in turn.
#[test]
fn a_run_that_is_cut_off_exits_although_its_reason_for_waiting_alternates() {
    let seconds = seconds_until(HaltReason::Unobservable, "cutOff: { for: 20m }", None);
    assert!(seconds <= DEADLINE + 60, "{seconds} s");
}

#[test]
fn sigterm_ends_the_attempts_to_record_the_halt() {
    let seconds = seconds_until(HaltReason::Unobservable, DOWN, Some(DEADLINE + 3));
    assert!(seconds <= DEADLINE + 8, "{seconds} s");
}

#[test]
#[ignore = "long"]
fn an_unclassified_server_error_is_retried_and_is_not_reported_as_a_denial() {
    let fault = "answer: { status: 507, times: 1000, to: eviction }";
    let seconds = seconds_until(HaltReason::WaitedTooLong, fault, None);
    assert!(seconds >= 300, "{seconds} s");
}
