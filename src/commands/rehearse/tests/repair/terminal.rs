//! Runs `baoctl`, `kubectl` and `helm` command lines against one simulated cluster.

use std::{cell::RefCell, ffi::OsString, fs, rc::Rc, sync::Arc, time::Duration};

use super::kubectl;
use crate::{
    cli::{Cli, output::Format, recovery::Task},
    commands::{
        connect::session::Session,
        output::screen::machine,
        rehearse::process::{invoke, open_session, request},
        repair::{Input, Process, execute},
        status,
    },
    engine::Stop,
    error::Error,
    model::{advice::next_step::NextStep, exit_code::ExitCode},
    ports::Clock as _,
    sim::{
        clock::VirtualClock,
        executor::{Ended, Executor, Pace},
        nodes::WorldTransport,
        repair::{Checker, Installation, Invariant, NEW_VERSION, Scratch, Violation},
        scenario::Scenario,
        world::{Death, Shared},
    },
    ui::document::{Document, UpgradeResult},
};

pub(super) const ACCEPT: &str = "--accept-data-loss";
/// Shorter than the default, because each halt polls for this long.
const STEP_TIMEOUT: &str = "--step-timeout=90s";

/// What a baoctl process printed.
#[derive(Debug, Clone, Default)]
pub(super) struct Printed {
    pub(super) command: Vec<String>,
    /// `None` if the process was killed.
    pub(super) code: Option<ExitCode>,
    pub(super) error: String,
    pub(super) steps: Vec<NextStep>,
}

pub(super) struct Terminal {
    pub(super) world: Shared,
    pub(super) history: Vec<Printed>,
    scenario: Scenario,
    executor: Executor,
    checker: Checker,
    directory: Scratch,
    /// The number of the process that started the current repair.
    repair_number: usize,
}

pub(super) fn words(line: &str) -> Vec<String> {
    shlex::split(line).unwrap_or_else(|| panic!("a shell cannot parse {line}"))
}

pub(super) fn has(words: &[String], word: &str) -> bool {
    words.iter().any(|it| it == word)
}

impl Terminal {
    pub(super) fn new(installation: &Installation) -> Self {
        let (world, snapshot) = installation.build();
        let world = Shared::new(world);
        let directory = Scratch::new();
        fs::write(directory.0.join("old.snap"), snapshot).expect("a snapshot file");
        Self {
            executor: Executor::new(world.clone(), Pace::Max, Arc::default()).expect("an executor"),
            scenario: installation.scenario(),
            checker: Checker::default(),
            history: Vec::new(),
            repair_number: 0,
            world,
            directory,
        }
    }

    pub(super) fn note(&self, line: impl std::fmt::Display) {
        self.world.lock().note(line);
    }

    pub(super) fn wait(&self, seconds: u64) {
        self.executor
            .play(VirtualClock::start(&self.world).sleep(Duration::from_secs(seconds)));
    }

    pub(super) fn has_record(&self) -> bool {
        self.world.lock().repair_record().is_some()
    }

    pub(super) fn check_data(&mut self) -> Result<(), Violation> {
        self.checker
            .check_data(&mut self.world.lock(), &self.directory.0)
    }

    /// Runs `repair` or `restore`, confirms its plan, and checks the invariants.
    pub(super) fn baoctl(&mut self, command: &[String]) -> Result<(), Violation> {
        self.note(format!("$ {}", command.join(" ")));
        let is_new = !self.has_record();
        if is_new {
            self.repair_number = self.history.len();
        }
        self.world.lock().repair.writes.clear();
        self.checker
            .before_command(command, &mut self.world.lock())?;
        let mut printed = Printed {
            command: command.to_vec(),
            ..Printed::default()
        };
        match self
            .executor
            .play(Box::pin(self.process(self.completed(command))))
        {
            Ended::By(Death::Killed) => self.world.lock().revive(),
            Ended::By(Death::Standstill) => {
                return Err(Violation(
                    Invariant::AdviceWorks,
                    "baoctl does not exit".to_owned(),
                ));
            }
            Ended::With(result) => {
                let result = result.unwrap_or_else(|error| {
                    let mut result = UpgradeResult::new(error.exit_code());
                    result.error = Some(error.body());
                    result
                });
                self.checker.may_upgrade |=
                    is_new && result.warnings.iter().any(|it| it.contains(NEW_VERSION));
                (printed.error, printed.steps) = result
                    .error
                    .map_or_default(|it| (it.message, it.next_steps));
                printed.steps.extend(result.next_steps);
                printed.code = Some(result.exit_code);
                self.note(format!("exit {:?}: {}", result.exit_code, printed.error));
                result
                    .warnings
                    .iter()
                    .for_each(|it| self.note(format!("  warning: {it}")));
                printed
                    .steps
                    .iter()
                    .for_each(|it| self.note(format!("  next: {it}")));
            }
        }
        let has_succeeded = printed.code == Some(ExitCode::Ok);
        self.review(&printed.steps);
        self.history.push(printed);
        self.checker
            .after_command(has_succeeded, &mut self.world.lock(), &self.directory.0)
    }

    /// Runs an `upgrade` command.
    pub(super) fn upgrade(&self, command: &[String]) {
        self.note(format!("$ {}", command.join(" ")));
        let told = Rc::default();
        let (_stopper, stop) = Stop::new();
        let words = [command, &["--yes".to_owned()]].concat();
        let ended = self.executor.play(Box::pin(invoke(
            &self.world,
            &self.scenario,
            1,
            words,
            machine(Format::Json),
            &told,
            &stop,
        )));
        self.note(format!("{ended:?}: {:?}", told.borrow().result));
    }

    /// Fills in `FILE`, and keeps backups out of the current directory.
    fn completed(&self, command: &[String]) -> Vec<OsString> {
        let file = |name: &str| self.directory.0.join(name).into_os_string();
        let mut all: Vec<OsString> = command
            .iter()
            .map(|it| {
                if it == "FILE" {
                    file("old.snap")
                } else {
                    it.into()
                }
            })
            .collect();
        if (has(command, "restore") || has(command, "quorum")) && !has(command, "--backup") {
            all.extend([
                "--backup".into(),
                file(&format!("backup-{}.snap", self.repair_number)),
            ]);
        }
        all.extend(["--yes", STEP_TIMEOUT].map(OsString::from));
        all
    }

    async fn connect(&self) -> Result<Session<WorldTransport, VirtualClock>, Error> {
        thread_local! {
            static DEFAULTS: Cli = Cli::of(&["baoctl", "resume", "prod"].map(OsString::from)).expect("a command line");
        }
        let request = DEFAULTS.with(|cli| request(cli, machine(Format::Json)))?;
        open_session(&self.world, &self.scenario, &request).await
    }

    async fn process(&self, words: Vec<OsString>) -> Result<UpgradeResult, Error> {
        let cli = Cli::of(&words).expect("a command line");
        let crate::cli::Command::Recovery(command) = &cli.command else {
            panic!("{words:?} is not a repair")
        };
        let Task::Repair {
            requested,
            options,
            arguments,
            ..
        } = command.task()
        else {
            panic!("{words:?} is not a repair");
        };
        let input = Input::open(&cli, requested, options, arguments)?;
        let (_stopper, stop) = Stop::new();
        let last_event = RefCell::new(None);
        let process = Process {
            screen: machine(Format::Json).quiet(),
            nonce: &format!("a{:07x}", self.history.len()),
            listen: &|| Ok(stop.clone()),
            on_event: &|event| {
                if last_event.replace(Some(event.clone())).as_ref() != Some(event) {
                    self.note(format!("  {event:?}"));
                }
            },
        };
        match Box::pin(execute(input, &self.connect().await?, process))
            .await?
            .document
        {
            Document::UpgradeResult(result) => Ok(*result),
            other => panic!("unexpected result {other:?}"),
        }
    }

    /// The next steps that `baoctl status` prints.
    pub(super) fn status(&self) -> Vec<NextStep> {
        let observe = async {
            let session = self.connect().await.expect("the cluster");
            session
                .leaving_no_token(Box::pin(status::observe(&session, None)))
                .await
        };
        let Ended::With(report) = self.executor.play(Box::pin(observe)) else {
            return Vec::new();
        };
        self.note("$ baoctl status");
        let mut steps = report.status.next_steps;
        for problem in report.assessment.problems {
            self.note(format!("  problem: {}", problem.message));
            steps.extend(problem.next_steps);
        }
        for step in &steps {
            self.note(format!("  next: {step}"));
        }
        self.review(&steps);
        steps
    }

    /// Runs a `kubectl` or `helm` command that changes the cluster.
    pub(super) fn other(&self, command: &[String]) -> Result<(), Violation> {
        self.note(format!("$ {}", command.join(" ")));
        kubectl::run(command, &mut self.world.lock()).ok_or_else(|| {
            Violation(
                Invariant::AdviceWorks,
                format!("`{}` failed", command.join(" ")),
            )
        })
    }

    fn review(&self, steps: &[NextStep]) {
        let lines = steps.iter().filter_map(|it| it.command.as_ref());
        let commands: Vec<Vec<String>> = lines.map(|it| words(&it.to_string())).collect();
        self.world.lock().review_advice(&commands);
    }
}
