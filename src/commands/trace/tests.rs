//! Tests of what a trace makes of the events of a command.

use super::*;
use crate::model::run::{consent::Consent, past_run::Attempt};

const AT: Timestamp = Timestamp::UNIX_EPOCH;

fn run(id: &str) -> PastRun {
    PastRun::new(
        Some(id),
        "restart",
        vec![Attempt::new("ci", AT, Consent::Given, Vec::new())],
    )
}

fn perform(trace: &Trace, id: &str, result: RunResult, exit_code: ExitCode) {
    trace.expect(run(id));
    trace.start(AT);
    trace.note_engine_end(AttemptEnd {
        at: AT,
        result,
        exit_code,
        causes: Vec::new(),
    });
}

/// The Events of a command that ends with this code.
fn told(exit_code: ExitCode, command: impl FnOnce(&Trace)) -> Vec<String> {
    let trace = Trace::default();
    let (notices, mut sent) = unbounded_channel();
    let (runs, _) = unbounded_channel();
    trace.0.borrow_mut().queues = Some(Queues { notices, runs });
    command(&trace);
    trace.end(AT, exit_code);
    std::iter::from_fn(|| sent.try_recv().ok())
        .map(|it| it.1.message)
        .collect()
}

#[test]
fn an_idle_a_declined_and_a_locked_command_leave_nothing() {
    assert_eq!(told(ExitCode::PreflightFailed, |_| ()), [""; 0]);
    assert_eq!(told(ExitCode::Declined, |it| it.expect(run("a"))), [""; 0]);
    let locked = told(ExitCode::Locked, |trace| {
        trace.expect(run("a"));
        trace.note_engine_end(AttemptEnd {
            at: AT,
            result: RunResult::Halted,
            exit_code: ExitCode::Locked,
            causes: Vec::new(),
        });
    });
    assert_eq!(locked, [""; 0]);
}

#[test]
fn a_refusal_has_no_run_id() {
    assert_eq!(
        told(ExitCode::PreflightFailed, |it| it.expect(run("a"))),
        ["The restart by ci: refused"]
    );
}

#[test]
fn a_cure_and_the_rest_of_its_change_are_one_run() {
    let events = told(ExitCode::Ok, |trace| {
        perform(trace, "a", RunResult::Finished, ExitCode::Ok);
        perform(trace, "a", RunResult::Finished, ExitCode::Ok);
    });
    assert_eq!(
        events,
        [
            "ci started the restart (run a)",
            "The restart by ci: finished (run a)"
        ]
    );
}

#[test]
fn a_run_is_not_finished_if_its_command_then_fails() {
    let events = told(ExitCode::PreflightFailed, |trace| {
        perform(trace, "a", RunResult::Finished, ExitCode::Ok);
        trace.expect(run("a"));
    });
    assert_eq!(
        events[1],
        "The restart by ci: failed with exit code 3 (run a)"
    );
}

#[test]
fn a_further_run_ends_the_first() {
    let events = told(ExitCode::Halted, |trace| {
        perform(trace, "a", RunResult::Finished, ExitCode::Ok);
        perform(trace, "b", RunResult::Halted, ExitCode::Halted);
    });
    assert_eq!(events[1], "The restart by ci: finished (run a)");
    assert_eq!(events[3], "The restart by ci: halted (run b)");
}
