//! Tests blue/green upgrades whose pre-promotion hook passes, fails, or outlives a baoctl crash.

use std::time::Duration;

use super::{back, consecutive_runs::ConsecutiveRuns, on_a_thread, until};
use crate::{
    engine::{End, StopReason},
    model::{
        advice::evidence_line,
        blue_green::blue_green_run::Until,
        run::{action::Action, halt::HaltReason},
    },
    sim::{
        crash::Side,
        fault::Fault,
        kubernetes::{Key, Kind},
        scenario::{Planned, When},
    },
};

/// Returns a fault that makes the pre-promotion hook fail once.
fn failing() -> Vec<Planned> {
    vec![Planned {
        when: When {
            after: Some(Duration::from_secs(1)),
            ..When::default()
        },
        what: Fault::HookFails { times: 1 },
    }]
}

/// Returns the hook and membership actions in order, without consecutive duplicates.
fn reported_events(runs: &ConsecutiveRuns) -> Vec<&'static str> {
    let acts = runs.acts.iter().filter_map(|act| match act {
        Action::RunHook { .. } => Some("run"),
        Action::DeleteHook { .. } => Some("delete"),
        Action::ChangeMember { .. } => Some("vote"),
        _ => None,
    });
    let mut acts: Vec<_> = acts.collect();
    acts.dedup();
    acts
}

fn is_left(runs: &ConsecutiveRuns) -> bool {
    let key = Key::new(Kind::Job, "vault", "prod-validation-hook");
    runs.world.lock().kubernetes.object(&key).is_some()
}

#[test]
fn the_hook_runs_before_promotion_and_its_job_is_deleted_afterwards() {
    on_a_thread(|| {
        let mut runs = ConsecutiveRuns::hooked(Vec::new());
        let outcome = runs.run(until(Until::Done));
        assert_eq!(outcome.end, End::Finished, "{:#?}", runs.acts);
        assert_eq!(reported_events(&runs), ["run", "vote", "delete"]);
        assert!(!is_left(&runs));
        runs.is_done();
    });
}

#[test]
fn a_run_resumed_after_the_hook_passed_does_not_repeat_the_hook() {
    on_a_thread(|| {
        let mut runs = ConsecutiveRuns::hooked(Vec::new());
        let outcome = runs.run(until(Until::Ready));
        let why = StopReason::Reached(Until::Ready);
        let safe = true;
        assert_eq!(outcome.end, End::Stopped { why, safe });
        assert_eq!(reported_events(&runs), ["run"]);
        runs.run(until(Until::Done));
        assert_eq!(reported_events(&runs), ["run", "vote", "delete"]);
        runs.is_done();
    });
}

#[test]
#[ignore = "long"]
fn a_failed_hook_halts_with_its_log_and_is_retried_on_resume() {
    on_a_thread(|| {
        let mut runs = ConsecutiveRuns::hooked(failing());
        let outcome = runs.run(until(Until::Done));
        let End::Halted(halt) = outcome.end else {
            panic!("{:?}", outcome.end)
        };
        assert_eq!(halt.reason, HaltReason::HookFailed);
        assert!(halt.message.contains("BackoffLimitExceeded"), "{halt:?}");
        let log = evidence_line::texts(&halt.evidence).join("\n");
        assert!(log.contains("log: green does not serve"), "{halt:?}");
        assert!(!log.contains('\u{1b}'), "{halt:?}");
        let next = halt.next.join("\n");
        assert!(next.contains("baoctl resume prod -n vault"), "{next}");
        assert!(
            next.contains("baoctl upgrade abort prod -n vault"),
            "{next}"
        );
        assert_eq!(
            reported_events(&runs),
            ["run"],
            "nothing that serves was touched"
        );
        let outcome = runs.run(until(Until::Done));
        assert_eq!(outcome.end, End::Finished, "{:#?}", runs.acts);
        assert_eq!(
            reported_events(&runs),
            ["run", "delete", "run", "vote", "delete"]
        );
        runs.is_done();
    });
}

#[test]
fn an_abort_after_a_failed_hook_deletes_the_job_and_keeps_the_leader() {
    on_a_thread(|| {
        let mut runs = ConsecutiveRuns::hooked(failing());
        runs.run(until(Until::Done));
        runs.world.lock().turn_back(&runs.scenario);
        let outcome = runs.run(back);
        assert_eq!(outcome.end, End::Finished, "{:#?}", runs.acts);
        assert_eq!(outcome.leader_moves, 0);
        assert!(!is_left(&runs));
        runs.is_done();
    });
}

#[test]
#[ignore = "long"]
fn a_run_killed_during_the_hook_reuses_the_same_job_on_resume() {
    on_a_thread(|| {
        let mut runs = ConsecutiveRuns::hooked(Vec::new());
        runs.run(until(Until::Ready));
        // The Job is created and its result is recorded within the last few writes. Each case is a
        // full run, so rotate through the crash timings instead of testing every combination.
        let writes = runs.world.lock().crash().writes();
        let sides = Side::ALL.into_iter().cycle();
        for (write, side) in (writes.saturating_sub(8)..=writes).zip(sides) {
            let what = Fault::Crash { side, away: None };
            let when = When {
                write: Some(write),
                ..When::default()
            };
            let mut runs = ConsecutiveRuns::hooked(vec![Planned { when, what }]);
            let outcome = runs.run(until(Until::Ready));
            let at = format!("killed at write {write} ({side:?})");
            let why = StopReason::Reached(Until::Ready);
            let safe = true;
            assert_eq!(outcome.end, End::Stopped { why, safe }, "{at}");
            assert_eq!(jobs_made(&runs), 1, "{at}");
        }
    });
}

/// Counts the Jobs that were created, excluding dry runs.
fn jobs_made(runs: &ConsecutiveRuns) -> usize {
    let world = runs.world.lock();
    let creations = world
        .kubernetes
        .audit()
        .iter()
        .filter(|write| write.kind == Some(Kind::Job) && write.verb == "create");
    creations
        .filter(|write| write.code == 201 && !write.dry_run)
        .count()
}
