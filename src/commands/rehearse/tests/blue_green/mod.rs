//! Tests complete blue/green runs on the simulated cluster, including stops, rollbacks, crashes and
//! an unpaused operator.

mod consecutive_runs;
mod hook;
mod retention;
mod voter_config;

use std::time::Duration;

use serde_json::Value;

use crate::{
    engine::{End, StopReason},
    model::{
        blue_green::blue_green_run::Until,
        run::{action::Action, halt::HaltReason, record::RunRecord},
    },
    sim::{
        crash::Side,
        end_state::differences,
        fault::Fault,
        scenario::{Planned, When},
    },
};

use self::consecutive_runs::ConsecutiveRuns;
pub(super) use self::consecutive_runs::on_a_thread;

fn until(until: Until) -> impl Fn(&mut RunRecord) {
    move |run| {
        if let Some(colours) = &mut run.blue_green {
            colours.until = until;
        }
    }
}

/// Changes a run record into a rollback to the original version.
fn back(run: &mut RunRecord) {
    run.abandoned = Some(run.target.version.clone());
    run.target.version = run.from.clone();
    let image = run.from_image.clone().expect("an image");
    run.target.ask_for(image);
}

#[test]
fn an_uninterrupted_upgrade_finishes_with_one_leader_change() {
    on_a_thread(|| {
        let mut runs = ConsecutiveRuns::of("2.6.2", "2.7.2");
        let outcome = runs.run(until(Until::Done));
        assert_eq!(outcome.end, End::Finished, "{:#?}", runs.acts);
        assert_eq!(outcome.leader_moves, 1);
        runs.is_done();
    });
}

#[test]
fn an_upgrade_can_stop_at_ready_and_at_cutover_and_then_finish() {
    on_a_thread(|| {
        let mut runs = ConsecutiveRuns::of("2.6.2", "2.7.2");
        let outcome = runs.run(until(Until::Ready));
        let reached = |until| End::Stopped {
            why: StopReason::Reached(until),
            safe: true,
        };
        assert_eq!(outcome.end, reached(Until::Ready), "{:#?}", runs.acts);
        assert_eq!(outcome.leader_moves, 0);
        let outcome = runs.run(until(Until::Cutover));
        assert_eq!(outcome.end, reached(Until::Cutover), "{:#?}", runs.acts);
        let outcome = runs.run(until(Until::Done));
        assert_eq!(outcome.end, End::Finished, "{:#?}", runs.acts);
        runs.is_done();
    });
}

#[test]
fn a_rollback_before_promotion_finishes_without_a_leader_change() {
    on_a_thread(|| {
        let mut runs = ConsecutiveRuns::of("2.6.2", "2.7.2");
        runs.run(until(Until::Ready));
        runs.world.lock().turn_back(&runs.scenario);
        let outcome = runs.run(back);
        assert_eq!(outcome.end, End::Finished, "{:#?}", runs.acts);
        assert_eq!(outcome.leader_moves, 0);
        runs.is_done();
    });
}

#[test]
#[ignore = "long"]
fn a_rollback_after_the_cutover_finishes_with_one_leader_change() {
    on_a_thread(|| {
        let mut runs = ConsecutiveRuns::of("2.6.1", "2.6.2");
        runs.run(until(Until::Cutover));
        runs.world.lock().turn_back(&runs.scenario);
        let outcome = runs.run(back);
        assert_eq!(outcome.end, End::Finished, "{:#?}", runs.acts);
        assert_eq!(outcome.leader_moves, 1);
        runs.is_done();
    });
}

/// Returns the pods that baoctl replaced, in order.
fn released(runs: &ConsecutiveRuns) -> Vec<&str> {
    let acts = runs.acts.iter();
    acts.filter_map(|act| match act {
        Action::Release { pod, .. } => Some(pod.name.as_str()),
        _ => None,
    })
    .collect()
}

#[test]
#[ignore = "long"]
fn read_replicas_are_upgraded_before_promotion_and_reverted_by_a_rollback() {
    on_a_thread(|| {
        let more = "  readReplicas: 2\n";
        let mut runs = ConsecutiveRuns::having("2.6.1", "2.6.2", more, Vec::new());
        // With `--until ready`, the run must not replace any pod that serves clients.
        runs.run(until(Until::Ready));
        assert_eq!(released(&runs), Vec::<&str>::new());
        runs.run(until(Until::Cutover));
        assert_eq!(released(&runs), ["prod-read-1", "prod-read-0"]);
        let place = |wanted: fn(&Action) -> bool| runs.acts.iter().position(wanted);
        let last = place(
            |act| matches!(act, Action::Release { pod, .. } if pod.name.as_str() == "prod-read-0"),
        );
        assert!(last < place(|act| matches!(act, Action::ChangeMember { .. })));
        runs.world.lock().turn_back(&runs.scenario);
        let outcome = runs.run(back);
        assert_eq!(outcome.end, End::Finished, "{:#?}", runs.acts);
        assert_eq!(
            released(&runs),
            ["prod-read-1", "prod-read-0", "prod-read-1", "prod-read-0"]
        );
        runs.is_done();
    });
}

#[test]
#[ignore = "long"]
fn an_abort_before_promotion_does_not_replace_read_replicas() {
    on_a_thread(|| {
        let mut runs = ConsecutiveRuns::having("2.6.2", "2.7.2", "  readReplicas: 1\n", Vec::new());
        runs.run(until(Until::Ready));
        runs.world.lock().turn_back(&runs.scenario);
        let outcome = runs.run(back);
        assert_eq!(outcome.end, End::Finished, "{:#?}", runs.acts);
        assert_eq!(released(&runs), Vec::<&str>::new());
        runs.is_done();
        let mut runs = ConsecutiveRuns::having("2.6.2", "2.7.2", "  readReplicas: 1\n", Vec::new());
        let outcome = runs.run(until(Until::Done));
        assert_eq!(outcome.end, End::Finished, "{:#?}", runs.acts);
        runs.is_done();
    });
}

/// Kills baoctl at a write, and asserts that the resumed run reaches the same final state as an
/// uninterrupted run.
fn killed_at(write: u64, side: Side, undisturbed: &Value) {
    let crash = Planned {
        when: When {
            write: Some(write),
            ..When::default()
        },
        what: Fault::Crash { side, away: None },
    };
    let mut runs = ConsecutiveRuns::with("2.6.2", "2.7.2", vec![crash]);
    let outcome = runs.run(until(Until::Done));
    let at = format!("killed at write {write} ({side:?})");
    assert_eq!(outcome.end, End::Finished, "{at}: {:#?}", runs.acts);
    assert_eq!(runs.killed, 1, "{at}");
    runs.is_done();
    let end_state = runs.world.lock().end_state();
    let differences = differences(undisturbed, &end_state);
    assert!(differences.is_empty(), "{at}: {differences:#?}");
}

#[test]
fn a_run_killed_halfway_resumes_and_reaches_the_same_final_state() {
    assert_same_state_after_kills(|writes| vec![writes / 2]);
}

#[test]
#[ignore = "long"]
fn a_killed_run_resumes_and_reaches_the_same_final_state() {
    assert_same_state_after_kills(|writes| (1..=writes).rev().step_by(6).collect());
}

fn assert_same_state_after_kills(select: fn(u64) -> Vec<u64>) {
    on_a_thread(move || {
        let mut runs = ConsecutiveRuns::of("2.6.2", "2.7.2");
        runs.run(until(Until::Done));
        runs.is_done();
        let undisturbed = runs.world.lock().end_state();
        let writes = runs.world.lock().crash().writes();
        // Each case is a full run, so rotate through the crash timings.
        let sides = Side::ALL.into_iter().cycle();
        for (write, side) in select(writes).into_iter().zip(sides) {
            killed_at(write, side, &undisturbed);
        }
    });
}

/// Unpauses the operator at a write, and also kills baoctl there if `killed` is set. Returns the
/// cluster and the outcome of the run.
fn unpaused_at(write: u64, killed: bool) -> (ConsecutiveRuns, End) {
    let when = || When {
        write: Some(write),
        ..When::default()
    };
    let mut faults = vec![Planned {
        when: when(),
        what: Fault::Unpause {},
    }];
    if killed {
        let side = Side::NoReply;
        let away = Some(Duration::from_secs(60));
        let what = Fault::Crash { side, away };
        faults.push(Planned { when: when(), what });
    }
    let mut runs = ConsecutiveRuns::with("2.6.2", "2.7.2", faults);
    let outcome = runs.run(until(Until::Done));
    (runs, outcome.end)
}

#[test]
#[ignore = "long"]
fn unpausing_the_operator_halts_the_run_and_a_resume_finishes_it() {
    on_a_thread(|| {
        let mut undisturbed = ConsecutiveRuns::of("2.6.2", "2.7.2");
        assert_eq!(undisturbed.run(until(Until::Done)).end, End::Finished);
        let writes = undisturbed.world.lock().crash().writes();
        for write in (5..=writes).step_by(9) {
            let (mut runs, end) = unpaused_at(write, false);
            // Unpausing has no effect on the run once it has released the operation lock.
            if end == End::Finished && write + 5 > writes {
                runs.is_done();
                continue;
            }
            let unpaused =
                |end: &End| matches!(end, End::Halted(halt) if halt.reason == HaltReason::Unpaused);
            assert!(unpaused(&end), "write {write}: {end:?}");
            let outcome = runs.run(until(Until::Done));
            assert_eq!(outcome.end, End::Finished, "{write}: {:#?}", runs.acts);
            runs.is_done();
        }
    });
}

#[test]
#[ignore = "long"]
fn an_abort_succeeds_after_an_unpaused_operator_lets_green_form_its_own_cluster() {
    on_a_thread(|| {
        // These writes are around the creation of green's StatefulSet, before its first pod starts.
        let mut founded = 0;
        for write in 9..=11 {
            let (mut runs, end) = unpaused_at(write, true);
            if end != End::Finished {
                assert!(
                    matches!(&end, End::Halted(halt) if halt.reason == HaltReason::ForeignNode),
                    "{write}: {end:?}"
                );
                founded += 1;
                runs.world.lock().turn_back(&runs.scenario);
                let outcome = runs.run(back);
                assert_eq!(outcome.end, End::Finished, "{write}: {:#?}", runs.acts);
            }
            runs.is_done();
        }
        assert_eq!(founded, 1);
    });
}
