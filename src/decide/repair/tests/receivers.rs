//! Tests a cancelled restore that cannot compare the servers' data.

use super::*;
use crate::decide::repair::next::Grace;

/// Decides the comparison after every grace period. `answers` says whether each server has the marker, which
/// expires in `seconds`. A server without an answer is down. `prod-0` received the upload.
fn compare(answers: &[Option<bool>], seconds: u64, change: Change) -> Decision {
    let mut case = running();
    let upload = marked(case.at(|it| *it == Step::Upload), seconds);
    let mut repair = case.cancelled(&upload).expect("a plan");
    repair.steps.truncate(repair.done);
    repair.steps.push(Step::Compare);
    case.world = Example::of("2.6.2", answers.len().try_into().expect("a few servers"));
    case.world.operator().spec.paused = Some(true);
    change(&mut case);
    for (ordinal, answer) in (0..).zip(answers) {
        match answer {
            Some(it) => {
                case.markers.entry(pod(ordinal)).or_insert(Fact::Known(*it));
            }
            None => case.world.down(ordinal),
        }
    }
    let memory = Memory {
        grace: Some((Grace::Startup, Duration::MAX)),
        ..Memory::default()
    };
    case.next(&repair, &memory)
}

#[track_caller]
fn assert_warns(decision: &Decision, words: &str) {
    assert!(
        matches!(decision, Decision::Warn(why, _) if why.contains(words)),
        "{decision:?}"
    );
}

#[test]
fn without_a_leader_the_warning_names_every_server_that_may_have_the_snapshot() {
    let old = Some(true);
    let three = compare(&[None, old, None], 60, |it| it.world.lead(0));
    assert_warns(&three, "replace prod-0 with");
    let five = compare(&[None, old, old, old, None], 60, |it| it.world.lead(0));
    assert_warns(&five, "replace prod-0, prod-4 with");
}

#[test]
fn an_expired_marker_clears_no_server_that_can_have_copied_the_snapshot() {
    let three = compare(&[Some(false); 3], 0, |it| it.world.lead(1));
    assert_warns(&three, "replace prod-0 with");
    let five = compare(&[Some(false); 5], 0, |it| it.world.lead(1));
    assert_warns(&five, "replace every other voter");
}

#[test]
fn a_leader_that_does_not_report_the_marker_halts_the_cancellation() {
    let decision = compare(&[Some(false); 3], 60, |it| {
        it.world.lead(1);
        it.markers.insert(pod(1), Fact::not_read("timeout"));
    });
    assert!(
        matches!(&decision, Decision::Fail(it) if it.message.contains("prod-1 does not report")),
        "{decision:?}"
    );
}
