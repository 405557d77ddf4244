//! Tests the invariants for halts, repeated step-downs and killed processes.

use std::time::Duration;

use crate::sim::{
    oracle::{Ending, Oracle, WriteEffect},
    sim_time::SimTime,
};

fn broken(oracle: &Oracle) -> Vec<&'static str> {
    let violations = oracle.verdict.violations.iter();
    violations.map(|violation| violation.invariant).collect()
}

fn at(seconds: u64) -> SimTime {
    SimTime::START + Duration::from_secs(seconds)
}

#[test]
fn a_disruptive_write_after_a_halt_is_a_violation_unless_the_run_was_resumed() {
    let release = WriteEffect::Release {
        pod: "prod-1".to_owned(),
        uid: "uid-1".to_owned(),
    };
    let word = WriteEffect::Other {
        what: "the word of the halt".to_owned(),
    };
    let mut oracle = Oracle::default();
    oracle.halts();
    oracle.goes_on(&word, at(1));
    assert!(broken(&oracle).is_empty());
    oracle.goes_on(&release, at(2));
    assert_eq!(broken(&oracle), ["S15"]);
    let mut oracle = Oracle::default();
    oracle.halts();
    oracle.begun_again();
    oracle.goes_on(&release, at(3));
    assert!(broken(&oracle).is_empty());
}

/// Steps down each pod at the given second, and returns the violated invariants.
fn stepped_down(times: &[(&str, u64)]) -> Vec<&'static str> {
    let mut oracle = Oracle::default();
    for (pod, seconds) in times {
        oracle.steps_down_again(pod, at(*seconds));
        oracle.stepped_down = Some(((*pod).to_owned(), at(*seconds)));
    }
    broken(&oracle)
}

#[test]
fn the_same_leader_may_be_stepped_down_at_most_three_times_15_seconds_apart() {
    assert!(stepped_down(&[("a", 0), ("a", 15), ("a", 30)]).is_empty());
    assert_eq!(
        stepped_down(&[("a", 0), ("a", 15), ("a", 30), ("a", 45)]),
        ["L4"]
    );
    assert_eq!(stepped_down(&[("a", 0), ("a", 13)]), ["L4"]);
    assert!(stepped_down(&[("a", 0), ("b", 13), ("a", 26)]).is_empty());
}

#[test]
fn a_hang_or_an_unexpected_exit_is_a_violation() {
    let ended = |ending, killed| {
        let mut oracle = Oracle::default();
        oracle.ended(ending, killed, at(9));
        broken(&oracle)
    };
    assert!(ended(Ending::Clean, true).is_empty());
    assert_eq!(ended(Ending::Never, false), ["L1"]);
    assert_eq!(ended(Ending::Unexpected, true), ["L2"]);
    assert_eq!(ended(Ending::Unexpected, false), ["L1"]);
}
