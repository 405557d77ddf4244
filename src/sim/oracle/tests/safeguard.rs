//! Tests that a required snapshot precedes any disruptive step (S14) and is preserved (S18).

use crate::sim::{
    oracle::{Oracle, SavedSnapshot, SnapshotSeen, View, WriteEffect},
    sim_time::SimTime,
};

fn wrong(snapshot: SnapshotSeen) -> Vec<&'static str> {
    let view = View {
        committed: 100,
        snapshot,
        ..View::default()
    };
    let mut oracle = Oracle::default();
    let step_down = WriteEffect::StepDown {
        pod: "prod-0".to_owned(),
    };
    oracle.safeguarded(&step_down, &view, SimTime::START);
    let broken = oracle.verdict.violations.iter();
    broken.map(|violation| violation.invariant).collect()
}

#[test]
fn a_required_snapshot_must_be_recorded_or_waived_before_a_step_down() {
    let seen = |demanded, waived, index| SnapshotSeen {
        demanded,
        waived,
        index,
    };
    assert!(wrong(seen(false, false, None)).is_empty());
    assert!(wrong(seen(true, true, None)).is_empty());
    assert!(wrong(seen(true, false, Some(90))).is_empty());
    assert_eq!(wrong(seen(true, false, None)), ["S14"]);
    // A snapshot is invalid if its index is 0 or above the committed index.
    assert_eq!(wrong(seen(true, false, Some(0))), ["S14"]);
    assert_eq!(wrong(seen(false, false, Some(101))), ["S14"]);
}

#[test]
fn a_recorded_snapshot_is_replaced_only_by_one_from_before_the_point_of_no_return() {
    let saved = |index: u64| SavedSnapshot {
        file: format!("{index}.snap"),
        sha256: "digest".to_owned(),
        index,
    };
    let violations = |next: Option<u64>, digest: fn(&str) -> Option<String>| {
        let mut oracle = Oracle::default();
        oracle.snapshots.last_old_index = Some(100);
        oracle.recorded_snapshot("run", Some(saved(10)), SimTime::START);
        oracle.recorded_snapshot("run", next.map(saved), SimTime::START);
        oracle.snapshot_files(digest, SimTime::START);
        oracle.verdict.violations.len()
    };
    let intact = |_: &str| Some("digest".to_owned());
    assert_eq!(violations(Some(100), intact), 0);
    assert_eq!(violations(Some(101), intact), 1);
    assert_eq!(violations(None, intact), 1);
    assert_eq!(violations(Some(10), |_| Some("other".to_owned())), 1);
}
