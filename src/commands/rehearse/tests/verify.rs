//! Whole runs with `--verify` on the simulated cluster.

use std::{
    cell::{Cell, RefCell},
    ffi::OsString,
    io,
    rc::Rc,
    sync::Arc,
    thread,
};

use super::{blue_green::on_a_thread, leaderless::leaderless};
use crate::{
    cli::{Cli, output::Format},
    commands::{
        output::{screen::machine, show::Show, suggestions::Suggestions},
        rehearse::{
            AFTERMATH,
            parallel::STACK,
            process::{open_session, request},
        },
        upgrade::{Invocation, execute},
    },
    engine::{Events, Stop, StopReason, Stopper, Verifier},
    event::{Event, EventKind},
    model::{
        exit_code::ExitCode,
        run::{
            halt::{Halt, HaltReason},
            verification::VerifyContext,
        },
    },
    ports::{Execution, VerifyCommand},
    sim::{
        executor::{Ended, Executor, Pace},
        fixture,
        kubernetes::Kind,
        scenario::Scenario,
        world::Shared,
    },
    ui::{Renderer, document::Document},
};

const VERIFY: &str = "--verify my-secret-script";
const ONE_WAY: &str = "--to 2.7.2 --accept-one-way --allow-no-snapshot";

/// How the verify command behaves at the call that a test selects. All other calls pass.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Behavior {
    Passes,
    Fails,
    Hangs,
    IsInterrupted,
}

/// The verify calls and the halt of one baoctl process.
#[derive(Debug, Default)]
struct Log {
    /// `phase pod-ordinal version` of each call.
    calls: RefCell<Vec<String>>,
    running: Cell<u32>,
    halt: RefCell<Option<Halt>>,
}

#[derive(Debug)]
struct Command {
    log: Rc<Log>,
    at: (&'static str, Behavior),
    stopper: Stopper,
}

impl VerifyCommand for Command {
    fn start(&self, context: &VerifyContext) -> io::Result<Box<dyn Execution>> {
        let pod = context.pod.as_ref().expect("a pod").to_string();
        let ordinal = pod.rsplit('-').next().expect("an ordinal");
        let version = context.version.as_ref().expect("a version");
        let call = format!("{} {ordinal} {version}", context.phase);
        let (selected, behavior) = self.at;
        let behavior = if call.starts_with(selected) {
            behavior
        } else {
            Behavior::Passes
        };
        if behavior == Behavior::IsInterrupted {
            self.stopper.ask(StopReason::Interrupted);
        }
        self.log.calls.borrow_mut().push(call);
        self.log.running.update(|count| count + 1);
        let log = Rc::clone(&self.log);
        Ok(Box::new(Call {
            log,
            behavior,
            polls: 0,
        }))
    }
}

#[derive(Debug)]
struct Call {
    log: Rc<Log>,
    behavior: Behavior,
    polls: u32,
}

impl Execution for Call {
    fn result(&mut self) -> Option<Result<(), String>> {
        self.polls += 1;
        match self.behavior {
            _ if self.polls < 8 => None,
            Behavior::Passes => Some(Ok(())),
            Behavior::Fails => Some(Err("exited with code 1".to_owned())),
            Behavior::Hangs | Behavior::IsInterrupted => None,
        }
    }

    fn into_output(self: Box<Self>) -> Vec<String> {
        vec!["login failed".to_owned()]
    }
}

impl Drop for Call {
    fn drop(&mut self) {
        self.log.running.update(|count| count - 1);
    }
}

impl Renderer for Rc<Log> {
    fn event(&mut self, event: &Event) -> io::Result<()> {
        assert!(!format!("{event:?}").contains("my-secret-script"));
        if let EventKind::Halted { halt, .. } = &event.event {
            self.halt.replace(Some(halt.clone()));
        }
        Ok(())
    }

    fn close(&mut self, _document: &Document) -> io::Result<()> {
        Ok(())
    }
}

struct Cluster {
    scenario: Scenario,
    world: Shared,
    executor: Executor,
}

impl Cluster {
    /// Runs a test on a thread with the stack that rehearsals need.
    fn test(scenario: &'static str, test: fn(&Self)) {
        Self::test_with_seed(1, scenario, test);
    }

    fn test_with_seed(seed: u64, scenario: &'static str, test: fn(&Self)) {
        let run = move || {
            let scenario = Scenario::parse(&format!("name: verify\n{scenario}")).expect("valid");
            let world = Shared::new(fixture::world(&scenario, seed));
            let executor = Executor::new(world.clone(), Pace::Max, Arc::default());
            let executor = executor.expect("an executor");
            test(&Self {
                scenario,
                world,
                executor,
            });
        };
        let thread = thread::Builder::new().stack_size(STACK).spawn(run);
        let ended = thread.expect("a thread").join();
        ended.unwrap_or_else(|panic| std::panic::resume_unwind(panic));
    }

    fn run(&self, line: &str, at: (&'static str, Behavior)) -> (ExitCode, Rc<Log>) {
        let line = format!("baoctl {line} --yes");
        let words: Vec<OsString> = line.split(' ').map(OsString::from).collect();
        let cli = Cli::of(&words).expect("a command line");
        let request = request(&cli, machine(Format::Json)).expect("a request");
        let log = Rc::new(Log::default());
        let (stopper, stop) = Stop::new();
        let command = Box::new(Command {
            log: Rc::clone(&log),
            at,
            stopper,
        });
        let args = &request.change.verify;
        let (events, receiver) = Events::channel();
        let invocation = Invocation {
            events,
            show: Show::new(Box::new(Rc::clone(&log)), receiver, Suggestions::default()),
            nonce: format!("{:08x}", self.world.lock().kubernetes.revision()),
            stop,
            begun: Arc::default(),
            verifier: (args.verify.as_ref()).map(|_| Verifier::new(command, args.verify_timeout)),
        };
        self.world.lock().oracle.begun_again();
        let process = Box::pin(async {
            let session = Box::pin(open_session(&self.world, &self.scenario, &request)).await?;
            let result = Box::pin(execute(&request, &session, invocation)).await;
            result.map(|it| it.exit_code())
        });
        let Ended::With(result) = self.executor.play(process) else {
            panic!("{line} hangs");
        };
        assert_eq!(log.running.get(), 0, "the command outlived the run");
        (result.unwrap_or_else(|error| error.exit_code()), log)
    }

    /// Runs baoctl, asserts that it succeeds, and returns the calls of the verify command.
    fn finish(&self, line: &str) -> Vec<String> {
        let (code, log) = self.run(line, ("", Behavior::Passes));
        assert_eq!(code, ExitCode::Ok, "{log:?}");
        assert_eq!(self.world.lock().settle(AFTERMATH, true).violations, []);
        log.calls.take()
    }

    /// Runs baoctl, and asserts that the verify command halts the run.
    fn halt(&self, line: &str, at: (&'static str, Behavior)) -> Halt {
        let (code, log) = self.run(line, at);
        assert_eq!(code, ExitCode::Halted, "{log:?}");
        let halt = log.halt.take().expect("a halt");
        assert_eq!(halt.reason, HaltReason::VerifyFailed);
        assert_eq!(halt.evidence, ["output: login failed".into()]);
        halt
    }

    fn pods_with(&self, version: &str) -> usize {
        let pods = self.world.lock().kubernetes.pods();
        pods.iter()
            .filter(|pod| pod.image.ends_with(version))
            .count()
    }

    /// The objects that a run stores its state in.
    fn stored(&self) -> String {
        let world = self.world.lock();
        let kinds = [Kind::OpenBaoCluster, Kind::Lease].into_iter();
        let objects = kinds.flat_map(|kind| world.kubernetes.objects(kind, "vault"));
        objects.map(|(_, object)| object.to_string()).collect()
    }
}

#[test]
fn a_rolling_upgrade_runs_the_verify_command_in_each_phase() {
    for scenario in ["to: 2.7.2", "to: 2.7.2\ncluster: { strategy: chart }"] {
        Cluster::test(scenario, |cluster| {
            let calls = cluster.finish(&format!("upgrade rolling {ONE_WAY} {VERIFY}"));
            let expected = [
                "start 1 2.6.2",
                "after-pod 2 2.7.2",
                "after-pod 0 2.7.2",
                "point-of-no-return 1 2.6.2",
                "after-pod 1 2.7.2",
            ];
            assert_eq!(calls[..5], expected);
            assert!(
                calls.len() == 6 && calls[5].starts_with("end "),
                "{calls:?}"
            );
        });
    }
}

#[test]
fn a_blue_green_upgrade_runs_the_verify_command_in_each_phase() {
    Cluster::test("to: 2.7.2\ncluster: { strategy: blueGreen }", |cluster| {
        let calls = cluster.finish(&format!("upgrade bluegreen {ONE_WAY} {VERIFY}"));
        let phases: Vec<&str> = calls.iter().filter_map(|it| it.split(' ').next()).collect();
        assert_eq!(
            phases.join(" "),
            "start after-pod after-pod after-pod point-of-no-return after-cutover end"
        );
    });
}

#[test]
#[ignore = "long"]
fn a_verify_failure_at_the_start_leaves_no_run_record_or_lock() {
    // Some seeds halt while the standbys are a few entries behind, which is no risk.
    for seed in 1..=15 {
        Cluster::test_with_seed(seed, "to: 2.7.2", |cluster| {
            let line = format!("upgrade rolling {ONE_WAY} {VERIFY}");
            let halt = cluster.halt(&line, ("start", Behavior::Fails));
            assert!(halt.next[0].contains("baoctl upgrade rolling"), "{halt:?}");
            assert!(!cluster.stored().contains("baoctl.openbao.org/run"));
            assert!(!cluster.stored().contains("operationLock"));
        });
    }
}

#[test]
fn resume_requires_the_verify_command_again_and_repeats_the_failed_check() {
    Cluster::test("to: 2.7.2", |cluster| {
        let fails = ("after-pod 2", Behavior::Fails);
        let halt = cluster.halt(&format!("upgrade rolling {ONE_WAY} {VERIFY}"), fails);
        assert!(halt.next[0].ends_with("--verify COMMAND"), "{halt:?}");
        let stored = cluster.stored();
        assert!(stored.contains("VerifyFailed"));
        assert!(!stored.contains("my-secret-script") && !stored.contains("login failed"));
        assert_eq!(cluster.run("resume", fails).0, ExitCode::PreflightFailed);
        cluster.halt(&format!("resume {VERIFY}"), fails);
        assert_eq!(cluster.pods_with("2.7.2"), 1);
        assert_eq!(cluster.finish("resume --no-verify"), [""; 0]);
    });
}

#[test]
fn a_verify_timeout_halts_before_the_point_of_no_return() {
    Cluster::test("to: 2.7.2", |cluster| {
        let line = format!("upgrade rolling {ONE_WAY} {VERIFY} --verify-timeout 20s");
        let halt = cluster.halt(&line, ("point-of-no-return", Behavior::Hangs));
        assert!(halt.message.contains("timed out after 20s"), "{halt:?}");
        cluster.world.lock().turn_back(&cluster.scenario);
        cluster.finish("upgrade rolling --to 2.6.2");
        assert_eq!(cluster.pods_with("2.6.2"), 3);
    });
}

#[test]
fn an_interrupt_kills_the_verify_command() {
    Cluster::test("to: 2.7.2", |cluster| {
        let line = format!("upgrade rolling {ONE_WAY} {VERIFY}");
        let (code, _) = cluster.run(&line, ("after-pod", Behavior::IsInterrupted));
        assert_eq!(
            (code, cluster.pods_with("2.7.2")),
            (ExitCode::Interrupted, 1)
        );
    });
}

#[test]
#[ignore = "long"]
fn a_verify_failure_after_the_cutover_keeps_blue_for_a_rollback() {
    let scenario = "to: 2.6.2\ncluster: { strategy: blueGreen, version: 2.6.1 }";
    Cluster::test(scenario, |cluster| {
        let line = format!("upgrade bluegreen --to 2.6.2 {VERIFY}");
        let halt = cluster.halt(&line, ("after-cutover", Behavior::Fails));
        assert!(halt.next.concat().contains("upgrade rollback"), "{halt:?}");
        cluster.world.lock().turn_back(&cluster.scenario);
        let calls = cluster.finish(&format!("upgrade rollback {VERIFY}"));
        assert!(calls.len() == 1 && calls[0].ends_with("2.6.1"), "{calls:?}");
    });
}

#[test]
fn a_failing_verify_command_does_not_block_recovery_from_an_outage() {
    on_a_thread(|| {
        let outage = leaderless("--allow-no-snapshot");
        let scenario = outage.scenario.clone();
        let world = outage.world.clone();
        let executor = Executor::new(world.clone(), Pace::Max, Arc::default());
        let cluster = Cluster {
            scenario,
            world,
            executor: executor.expect("an executor"),
        };
        let (_, log) = cluster.run(&format!("resume {VERIFY}"), ("", Behavior::Fails));
        let halt = log.halt.take().expect("a halt");
        assert_eq!(halt.reason, HaltReason::VerifyFailed);
        assert_eq!(log.calls.take(), ["after-pod 2 2.7.2"]);
        let active = cluster.world.lock().servers.truth().active;
        assert_eq!(active.as_deref(), Some("prod-2"));
    });
}
