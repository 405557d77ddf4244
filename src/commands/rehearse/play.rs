//! Runs a scenario. Starts simulated baoctl processes one after another until the run is over, and
//! then checks the invariants.

use std::{
    cell::RefCell,
    rc::Rc,
    sync::{Arc, atomic::AtomicBool},
    time::Duration,
};

use jiff::Timestamp;
use serde_json::Value;

use crate::{
    engine::Stop,
    error::Error,
    model::{advice::command::Command, exit_code::ExitCode},
    ports::Clock as _,
    sim::{
        clock::VirtualClock,
        executor::{Ended, Executor, Pace},
        fixture,
        oracle::{Ending, Rule, Verdict},
        scenario::Scenario,
        world::{Death, Shared, World},
    },
    ui::{Screen, document},
};

use super::{
    AFTERMATH, HANDED_OVER,
    command_line::Purpose,
    event_tap::OutputState,
    process::{Process, process},
    snapshot_file::{SnapshotDirectory, SnapshotFile},
    surprise,
    variation::Variation,
};

/// The maximum number of times that a killed process is restarted in one rehearsal. A run that
/// needs more restarts is not making progress.
const MOST: u32 = 100;

/// The delay before a killed process is restarted. It models a shell loop, or a Job that restarts
/// without its first back-off delay.
const RESTART: Duration = Duration::from_secs(1);

/// The delay before the simulated user runs the next command.
const BEFORE_NEXT_COMMAND: Duration = Duration::from_secs(10);

/// How many times the simulated user retries after a failed preflight.
const REFUSALS: u32 = 3;

/// How a rehearsal ended.
pub(super) struct Rehearsed {
    pub(super) seed: u64,
    /// The command that reproduces this rehearsal.
    pub(super) repeat: Command,
    /// The exit code of the last process, or `None` if it never exited.
    pub(super) code: Option<ExitCode>,
    /// The last process's error, if it failed with something other than a halt.
    pub(super) failure: Option<Error>,
    /// How many processes were killed.
    pub(super) killed: u32,
    /// How many times baoctl was run again: after a failed preflight, to roll back, or to finish an
    /// upgrade that could not be rolled back.
    pub(super) again: u32,
    /// When the last process ended.
    pub(super) ended_at: Timestamp,
    /// How many writes baoctl sent.
    pub(super) writes: u64,
    /// The final state of the cluster, without the values that differ between runs.
    pub(super) end_state: Value,
    /// Which planned faults were injected, and which were not.
    pub(super) faults: document::Faults,
    pub(super) verdict: Verdict,
    /// How the outcome differs from what the scenario expects, if it does.
    surprise: Option<String>,
}

impl Rehearsed {
    /// Whether baoctl exited, no invariant was violated, and the outcome is what the scenario
    /// expects.
    pub(super) fn passed(&self) -> bool {
        self.code.is_some() && self.surprise.is_none() && self.verdict.violations.is_empty()
    }

    /// The run's own exit code, unless the rehearsal itself failed.
    pub(super) fn exit_code(&self) -> ExitCode {
        match self.code {
            Some(code) if self.passed() => code,
            _ => ExitCode::Unexpected,
        }
    }

    /// Why the rehearsal failed.
    pub(super) fn error(&self, scenario: &Scenario) -> Option<Error> {
        let again = |error: Error| error.run("To reproduce the failure", self.repeat.clone());
        if let Some(violation) = self.verdict.violations.first() {
            let mut error = Error::new(
                ExitCode::Unexpected,
                format!("an invariant was violated: {violation}"),
            );
            for line in &violation.lately {
                error = error.hint(line.clone());
            }
            return Some(again(error));
        }
        if self.code.is_none() {
            return Some(again(Error::new(
                ExitCode::Unexpected,
                "the run hung and never exited",
            )));
        }
        self.surprise.as_ref().map(|surprise| {
            Error::new(
                ExitCode::Unexpected,
                format!("scenario {:?} expects {surprise}", scenario.name),
            )
        })
    }

    /// The outcome of each invariant, including those that were not checked.
    pub(super) fn invariants(&self, scenario: &Scenario) -> Vec<document::Invariant> {
        let blue_green = scenario.cluster.is_blue_green();
        let rules = Rule::of(blue_green).map(|rule| {
            let checks = self.verdict.checks.get(rule.id).copied().unwrap_or(0);
            let mut violations = self.verdict.violations.iter();
            let violated = violations.any(|violation| violation.invariant == rule.id);
            document::Invariant {
                id: rule.id.to_owned(),
                says: rule.says.to_owned(),
                outcome: match (violated, rule.unjudged, checks) {
                    (true, ..) => document::Judgement::Violated,
                    (false, Some(_), _) => document::Judgement::NotJudged,
                    (false, None, 0) => document::Judgement::NoOccasion,
                    (false, None, _) => document::Judgement::Held,
                },
                checks,
                why: rule.unjudged.map(str::to_owned),
            }
        });
        rules.collect()
    }

    /// Builds the rehearsal section of the result document.
    pub(super) fn document(&self, scenario: &Scenario) -> document::Rehearsal {
        document::Rehearsal {
            scenario: scenario.name.clone(),
            seed: self.seed,
            killed: self.killed,
            judged: self.verdict.judged,
            acknowledged: self.verdict.acknowledged,
            lost: self.verdict.lost,
            exposed: self.verdict.exposed,
            faults: self.faults.clone(),
            longest_gap_ms: self.verdict.longest_gap_ms,
            wordy: false,
            invariants: self.invariants(scenario),
            violations: self
                .verdict
                .violations
                .iter()
                .map(ToString::to_string)
                .collect(),
        }
    }
}

/// The settings for one run of a scenario.
pub(super) struct Performance<'a> {
    pub(super) seed: u64,
    /// The command that reproduces this rehearsal.
    pub(super) repeat: Command,
    pub(super) pace: Pace,
    pub(super) screen: Screen,
    /// The user's stop request.
    pub(super) stop: &'a Stop,
    pub(super) called: Arc<AtomicBool>,
    /// Whether to run baoctl again after a failed preflight, as a user would.
    pub(super) patient: bool,
}

/// Runs a scenario, with a temporary snapshot file if the variation needs one.
pub(super) fn play(
    scenario: &Scenario,
    variation: Variation,
    performance: Performance<'_>,
    told: &Rc<RefCell<OutputState>>,
) -> Result<Rehearsed, Error> {
    if !variation.snapshot || scenario.snapshot.is_some() {
        return run_processes(scenario, variation, performance, told);
    }
    let directory = SnapshotDirectory::create(performance.seed).map_err(|error| {
        let message = format!("cannot create a temporary directory for the snapshot: {error}");
        Error::new(ExitCode::Unexpected, message).hint("Set TMPDIR to a writable directory")
    })?;
    let scenario = Scenario {
        snapshot: Some(directory.file()),
        ..scenario.clone()
    };
    run_processes(&scenario, variation, performance, told)
}

#[expect(
    clippy::too_many_lines,
    reason = "one arm for each way in which a process ends"
)]
fn run_processes(
    scenario: &Scenario,
    variation: Variation,
    performance: Performance<'_>,
    told: &Rc<RefCell<OutputState>>,
) -> Result<Rehearsed, Error> {
    let Performance {
        seed,
        repeat,
        pace,
        screen,
        stop,
        called,
        patient,
    } = performance;
    let world = Shared::new(fixture::world(scenario, seed));
    variation.prepare(&mut world.lock(), scenario);
    let starts_back = variation.starts_with_rollback(scenario);
    if starts_back {
        world.lock().turn_back(scenario);
    }
    let stage = Executor::new(world.clone(), pace, called)?;
    let snapshot = SnapshotFile::of(scenario);
    let mut killed = 0;
    let mut again = 0;
    let mut promotes = false;
    let mut forward = false;
    let type_again = || {
        world.lock().oracle.begun_again();
        pause(&stage, &world, BEFORE_NEXT_COMMAND);
    };
    let (code, failure) = loop {
        let number = killed + again + u32::from(promotes) + 1;
        let purpose = match (
            promotes,
            scenario.back && (number > 1 || starts_back) && !forward,
        ) {
            (true, _) => Purpose::Promote,
            (false, true) => Purpose::GoBack,
            (false, false) => Purpose::Upgrade,
        };
        if variation.snapshot {
            world.lock().age_snapshot();
        }
        let run = Process {
            number,
            purpose,
            variation,
        };
        let ended = stage.play(process(
            &world, scenario, run, &snapshot, screen, told, stop,
        ));
        world
            .lock()
            .check_exit(matches!(ended, Ended::With(Ok(ExitCode::Ok))) && !scenario.hand_over);
        match ended {
            Ended::With(result)
                if patient
                    && again < REFUSALS
                    && matches!(
                        code_of(&result),
                        ExitCode::PreflightFailed | ExitCode::Unreachable
                    ) =>
            {
                again += 1;
                type_again();
            }
            // The run stopped at the phase that `until` names, so the simulated user continues it.
            Ended::With(Ok(ExitCode::Paused))
                if scenario.until.is_some()
                    && !scenario.back
                    && !promotes
                    && stop.requested().is_none() =>
            {
                promotes = true;
                type_again();
            }
            Ended::With(Ok(code))
                if scenario.back && !starts_back && number == 1 && code != ExitCode::Ok =>
            {
                again += 1;
                world.lock().turn_back(scenario);
                type_again();
            }
            // The rollback is no longer possible, so follow baoctl's advice and finish the upgrade.
            Ended::With(Ok(_)) if scenario.back && !forward && told.borrow().is_shut() => {
                (again, forward) = (again + 1, true);
                world.lock().turn_forward(scenario);
                type_again();
            }
            Ended::With(Ok(code)) => break (Some(code), None),
            Ended::With(Err(error)) => break (Some(error.exit_code()), Some(error)),
            Ended::By(Death::Killed) if killed < MOST => {
                killed += 1;
                let away = world.lock().crash().away();
                world.lock().revive();
                if scenario.back && !forward {
                    world.lock().turn_back(scenario);
                }
                world.lock().unattended = true;
                pause(&stage, &world, away.unwrap_or(RESTART));
                world.lock().unattended = false;
            }
            Ended::By(_) => break (None, None),
        }
    };
    drop(snapshot);
    let ended_at = world.lock().now().wall();
    let strikes = world.lock().untold_strikes();
    // Ignore a failed write. Printing the result will fail in the same way, and report the error.
    let _ = told.borrow_mut().show_strikes(&strikes);
    let faults = faults(&world.lock());
    let ending = match code {
        None => Ending::Never,
        Some(ExitCode::Unexpected) => Ending::Unexpected,
        Some(_) => Ending::Clean,
    };
    world.lock().ended(ending, killed > 0);
    variation.finish(&mut world.lock());
    let verdict = settle(&world, scenario, code == Some(ExitCode::Ok));
    let (writes, end_state) = {
        let world = world.lock();
        (world.crash().writes(), world.end_state())
    };
    let surprise = surprise::surprise(scenario, code, verdict.leader_moves, told.borrow().halt);
    Ok(Rehearsed {
        seed,
        repeat,
        code,
        failure,
        killed,
        again,
        ended_at,
        writes,
        end_state,
        faults,
        verdict,
        surprise,
    })
}

fn code_of(result: &Result<ExitCode, Error>) -> ExitCode {
    match result {
        Ok(code) => *code,
        Err(error) => error.exit_code(),
    }
}

/// Lists the faults that have been injected, and those that have not.
fn faults(world: &World) -> document::Faults {
    let struck = world.strikes().iter();
    let struck = struck.filter(|strike| strike.missed.is_none());
    let struck = struck.map(|strike| document::StruckFault {
        fault: strike.fault.name(),
        at: strike.at.wall(),
        message: strike.fault.text(strike.pod.as_deref()),
    });
    let never = world.never_struck().into_iter();
    let never = never.map(|(fault, why)| document::NeverStruck {
        fault: fault.name(),
        message: fault.text(None),
        why,
    });
    document::Faults {
        struck: struck.collect(),
        never: never.collect(),
    }
}

/// Continues the simulation after baoctl has exited, and checks the final state.
fn settle(world: &Shared, scenario: &Scenario, finished: bool) -> Verdict {
    let mut world = world.lock();
    if scenario.hand_over {
        world.oracle.hand_over();
        return world.settle(HANDED_OVER, finished);
    }
    world.settle(AFTERMATH, finished)
}

/// Advances virtual time by `span` between two simulated baoctl processes.
pub(super) fn pause(stage: &Executor, world: &Shared, span: Duration) {
    let clock = VirtualClock::start(world);
    stage.play(clock.sleep(span));
}
