//! Runs one rehearsal, with the same output as a real upgrade.

use std::{
    cell::RefCell,
    rc::Rc,
    sync::{Arc, atomic::AtomicBool},
};

use super::{
    calls,
    command_line::with_faults,
    event_tap::OutputState,
    play::{Performance, Rehearsed, play},
    repeat::repeat,
    seeds::{add_random_faults, amount, clusters},
};
use crate::{
    cli::rehearse::RehearseArgs,
    commands::{output::suggestions::Suggestions, shown},
    engine::Stop,
    error::Error,
    model::{
        advice::{command::Command, next_step::NextStep},
        exit_code::ExitCode,
    },
    sim::{executor::Pace, scenario::Scenario},
    ui::{
        Screen,
        document::{Document, UpgradeResult},
    },
};

pub(super) fn run(
    scenario: &Scenario,
    pace: Pace,
    arguments: &RehearseArgs,
    screen: Screen,
    suggestions: &Suggestions,
) -> Result<ExitCode, Error> {
    // Ignore a failed write. If stderr is closed, the rehearsal detects that at its next event.
    let _ = screen
        .announce("rehearsal: the cluster and the time are simulated; no real cluster is changed");
    let told = Rc::new(RefCell::new(OutputState::on(Some(
        screen.rehearsal_renderer(),
    ))));
    let (stopper, stop) = Stop::new();
    let called = Arc::new(AtomicBool::new(false));
    calls::listen(stopper, Arc::clone(&called))?;
    let seed = arguments.seed;
    let (cluster, variation) = clusters(scenario, seed, arguments);
    let drawn = add_random_faults(&cluster, &amount(&arguments.faults), seed);
    let performance = Performance {
        seed,
        repeat: repeat(seed, scenario, arguments),
        pace,
        screen,
        stop: &stop,
        called,
        patient: false,
    };
    let rehearsed = play(&drawn, variation, performance, &told)?;
    let code = rehearsed.exit_code();
    let mut told = told.take();
    let mut document = match told.result.take() {
        Some(document) => document,
        None => Document::UpgradeResult(Box::new(UpgradeResult::new(code))),
    };
    let succeeded = rehearsed.passed() && code == ExitCode::Ok;
    if let Document::UpgradeResult(result) = &mut document {
        present(result, &rehearsed, &drawn, code);
        if succeeded {
            result.advise(vec![
                NextStep::run(
                    "To upgrade a real cluster",
                    Command::new(Command::BAOCTL, "upgrade"),
                ),
                NextStep::run("To rehearse with random faults", with_faults(&drawn)),
            ]);
        }
        if let Some(rehearsal) = &mut result.rehearsal {
            rehearsal.wordy = screen.wordy;
        }
    }
    // Add the user's connection flags to the suggested commands only after a success. The commands
    // in a halt refer to the simulated cluster, and must not reach a real one.
    if succeeded {
        document = suggestions.document(document);
    }
    match &mut told.screen {
        Some(screen) => shown(screen.close(&document), code),
        None => Ok(code),
    }
}

/// Adds the rehearsal's outcome to the result.
fn present(result: &mut UpgradeResult, rehearsed: &Rehearsed, scenario: &Scenario, code: ExitCode) {
    // Omit memory use, so that a rehearsal's output is the same on every machine.
    result.peak_rss_kib = None;
    result.exit_code = code;
    code.outcome().clone_into(&mut result.outcome);
    if let Some(error) = rehearsed.error(scenario) {
        result.error = Some(error.body());
    } else if let Some(failure) = &rehearsed.failure {
        result.error = Some(failure.body());
        // Clear the fields left by an earlier process. The last process failed before it started
        // its run, and the cluster has changed since.
        result.halt = None;
        result.halted_at = None;
        result.health = None;
    }
    result.rehearsal = Some(rehearsed.document(scenario));
}

#[cfg(test)]
mod tests {
    use crate::{
        cli::output::Format,
        commands::{output::screen::machine, rehearse::variation::Variation},
        engine::StopReason,
    };

    use super::*;

    /// The result must not mention a run record or a paused operator, because neither exists yet.
    #[test]
    fn a_run_interrupted_before_its_first_write_reports_that_nothing_changed() {
        let scenario = Scenario::undisturbed("2.7.2".parse().expect("a version"));
        let told = Rc::new(RefCell::new(OutputState::default()));
        let (stopper, stop) = Stop::new();
        stopper.ask(StopReason::Interrupted);
        let performance = Performance {
            seed: 1,
            repeat: with_faults(&scenario),
            pace: Pace::Max,
            screen: machine(Format::Json),
            stop: &stop,
            called: Arc::new(AtomicBool::new(false)),
            patient: false,
        };
        let rehearsed = play(&scenario, Variation::default(), performance, &told).expect("played");
        assert_eq!(rehearsed.code, Some(ExitCode::Interrupted));
        let Some(Document::UpgradeResult(result)) = told.take().result else {
            panic!("a result")
        };
        let message = result.message.unwrap_or_default();
        assert!(message.ends_with("nothing was changed"), "{message}");
        assert!(result.next.is_empty(), "{:?}", result.next);
    }
}
