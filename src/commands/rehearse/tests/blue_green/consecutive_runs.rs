//! Runs consecutive blue/green upgrades by calling the engine directly.

use std::{
    sync::{Arc, atomic::AtomicBool},
    thread,
    time::Duration,
};

use clap::Parser as _;

use crate::{
    cli::Cli,
    commands::rehearse::{
        AFTERMATH,
        command_line::{Purpose, command_line},
        parallel::STACK,
        process::{open_session, request},
    },
    engine::{self, Engine, Events, Outcome, Stop},
    event::EventKind,
    model::{
        blue_green::{
            blue_green_run::{BlueGreenRun, Until},
            revision::Revision,
        },
        check::waiver::Waiver,
        config::checked_input::CheckedInput,
        run::{
            action::Action,
            intent::{DriverChange, StepDownVia},
            record::{PinnedTarget, RunRecord},
        },
    },
    ports::{Clock as _, Freshness},
    sim::{
        clock::VirtualClock,
        executor::{Ended, Executor, Pace},
        fixture,
        oracle::Verdict,
        scenario::{Planned, Scenario},
        world::{Death, Shared},
    },
    ui::{
        Format, Progress, Screen,
        columns::Columns,
        style::{Detail, Look},
    },
};

/// The delay between the exit of one baoctl process and the start of the next.
const RESTART: Duration = Duration::from_secs(1);

/// Output settings that disable progress output.
const SCREEN: Screen = {
    let look = Look {
        terminal: false,
        color: false,
        unicode: false,
        columns: Columns::Endless,
        detail: Detail::Usual,
    };
    Screen {
        format: Format::Human,
        progress: Progress::None,
        wordy: false,
        out: look,
        err: look,
    }
};

/// A simulated cluster on which a test runs the engine several times.
pub(super) struct ConsecutiveRuns {
    pub(super) scenario: Scenario,
    pub(super) world: Shared,
    executor: Executor,
    begun: u32,
    pub(super) killed: u32,
    /// The actions of all runs so far, excluding lease operations and observations.
    pub(super) acts: Vec<Action>,
}

impl ConsecutiveRuns {
    /// Creates a cluster on version `from` for an upgrade to version `to`.
    pub(super) fn of(from: &str, to: &str) -> Self {
        Self::with(from, to, Vec::new())
    }

    /// Creates a cluster with scheduled faults.
    pub(super) fn with(from: &str, to: &str, faults: Vec<Planned>) -> Self {
        Self::having(from, to, "", faults)
    }

    /// A cluster with a pre-promotion hook.
    pub(super) fn hooked(faults: Vec<Planned>) -> Self {
        Self::having("2.6.2", "2.7.2", "  prePromotionHook: true\n", faults)
    }

    /// Creates a cluster with faults and with `more` as additional YAML fields under `cluster`.
    pub(super) fn having(from: &str, to: &str, more: &str, faults: Vec<Planned>) -> Self {
        let text = format!(
            "name: two colours\nto: {to}\ncluster:\n  strategy: blueGreen\n  version: {from}\n  \
             leader: 0\n{more}"
        );
        let mut scenario = Scenario::parse(&text).expect("a scenario");
        scenario.faults = faults;
        let world = Shared::new(fixture::world(&scenario, 1));
        let called = Arc::new(AtomicBool::new(false));
        let executor = Executor::new(world.clone(), Pace::Max, called).expect("an executor");
        Self {
            scenario,
            world,
            executor,
            begun: 0,
            killed: 0,
            acts: Vec::new(),
        }
    }

    /// Runs the engine with the stored run record or a new one, after `mutate` has modified it.
    /// Restarts the engine if it is killed.
    pub(super) fn run(&mut self, mutate: impl Fn(&mut RunRecord)) -> Outcome {
        for _ in 0..3 {
            self.begun += 1;
            let run = drive(&self.world, &self.scenario, self.begun, &mutate);
            match self.executor.play(Box::pin(run)) {
                Ended::With((outcome, acts)) => {
                    self.acts.extend(acts);
                    self.pause(RESTART);
                    return outcome;
                }
                Ended::By(Death::Killed) => {
                    self.killed += 1;
                    let away = self.world.lock().crash().away();
                    self.world.lock().revive();
                    self.world.lock().unattended = true;
                    self.pause(away.unwrap_or(RESTART));
                    self.world.lock().unattended = false;
                }
                Ended::By(Death::Standstill) => panic!("the run hangs"),
            }
        }
        panic!("killed again and again")
    }

    fn pause(&self, span: Duration) {
        let clock = VirtualClock::start(&self.world);
        self.executor.play(clock.sleep(span));
    }

    fn oracle_verdict(&self, finished: bool) -> Verdict {
        self.world.lock().settle(AFTERMATH, finished)
    }

    pub(super) fn is_done(&self) {
        let verdict = self.oracle_verdict(true);
        let objections: Vec<String> = verdict
            .violations
            .iter()
            .map(|violation| format!("{violation}\n  {}", violation.lately.join("\n  ")))
            .collect();
        assert!(objections.is_empty(), "{}", objections.join("\n"));
        assert_eq!((verdict.lost, verdict.misled), (0, 0));
        // On real servers, a cutover paused writes for 1 s, compared with 10 s for the operator's
        // own cutover (`docs/facts/operator.md` P38).
        assert!(verdict.longest_gap_ms < 3000, "{verdict:?}");
    }
}

async fn drive(
    world: &Shared,
    scenario: &Scenario,
    number: u32,
    mutate: &impl Fn(&mut RunRecord),
) -> (Outcome, Vec<Action>) {
    let cli =
        Cli::try_parse_from(command_line(scenario, Purpose::Upgrade)).expect("a command line");
    let request = request(&cli, SCREEN).expect("a request");
    let session = Box::pin(open_session(world, scenario, &request))
        .await
        .expect("the ports");
    session.kubernetes.kube.start_watches();
    session.kubernetes.kube.allow_account_creation();
    let observed = Box::pin(engine::observe(session.ports(), Freshness::Fresh)).await;
    let cluster = observed.cluster.known().expect("the resource");
    let stored = cluster.run.known().expect("a record").clone();
    let resumed = stored.is_some();
    let mut run = stored.unwrap_or_else(|| {
        let version = &scenario.to;
        let image = format!("{}:{}", scenario.cluster.repository, scenario.to);
        let present = scenario.cluster.image();
        let replicas = scenario.cluster.replicas;
        RunRecord {
            from_image: Some(present.clone()),
            paused_before: cluster.paused(),
            waivers: vec![Waiver::AcceptOneWay, Waiver::AllowNoSnapshot],
            blue_green: Some(BlueGreenRun {
                blue: Revision::of(&scenario.cluster.version.to_string(), &present, replicas),
                green: Revision::of(&version.to_string(), &image, replicas),
                until: Until::Done,
                min_sync_s: 10,
                soak_s: 0,
                hook_passed_at: None,
                cut_over_at: None,
                delete_leftover_volumes: false,
                delete_blue_volumes: false,
                earlier_claims: None,
            }),
            ..RunRecord::new(
                format!("20261127-{number:08x}"),
                "rehearsal".to_owned(),
                session.kubernetes.clock.wall(),
                scenario.cluster.version.clone(),
                PinnedTarget {
                    version: version.clone(),
                    image: image.clone(),
                    admitted_image: None,
                    config_written_at: None,
                    revision: None,
                    replicas,
                    cluster_uid: cluster.uid.clone(),
                    cluster_id: observed
                        .nodes
                        .values()
                        .find_map(|node| node.health.known()?.cluster_id.clone()),
                },
            )
        }
    });
    mutate(&mut run);
    let (events, mut receiver) = Events::channel();
    let (_stopper, stop) = Stop::new();
    let engine = Engine {
        ports: session.ports(),
        events,
        stop,
        run,
        record_before: cluster.run.clone(),
        resumed,
        repeats_failed_step_down: false,
        driver_change: DriverChange::None,
        start_timeout: Duration::from_secs(300),
        answers: None,
        step_down: StepDownVia::Direct,
        nonce: format!("{number:08x}"),
        step_down_timeout: Duration::from_secs(30),
        checked: CheckedInput::default(),
        cleanup: None,
        examiner: session.examiner(),
        complete: &|it| it,
    };
    let mut acts = Vec::new();
    let listen = async {
        while let Some(event) = receiver.recv().await {
            if let EventKind::ActionDone { action, .. } = event.event {
                acts.push(action);
            }
        }
    };
    let (outcome, ()) = futures::join!(Box::pin(engine.run(None)), listen);
    (outcome, acts)
}

/// Runs a test on a thread with the stack size that rehearsals need.
pub(in crate::commands::rehearse::tests) fn on_a_thread(runs: impl FnOnce() + Send + 'static) {
    let thread = thread::Builder::new().stack_size(STACK).spawn(runs);
    let ended = thread.expect("a thread").join();
    ended.unwrap_or_else(|what| std::panic::resume_unwind(what));
}
