//! A simulated cluster on which a test runs several commands.

use std::{cell::RefCell, ffi::OsString, rc::Rc, sync::Arc, time::Duration};

use futures::{
    FutureExt as _,
    future::{pending, select},
};
use serde_json::{Value, json};

use crate::{
    bao::UnrevokedToken,
    cli::{Cli, Command, output::Format},
    commands::{
        output::screen::machine,
        preflight,
        rehearse::{
            AFTERMATH,
            command_line::{Purpose, command_line},
            event_tap::OutputState,
            play::pause,
            process::{invoke, open_session, request},
        },
        status,
    },
    engine::{Stop, StopReason, examine::Occasion},
    k8s::Manifests,
    model::{
        check::finding::Finding, evidence::Evidence, exit_code::ExitCode, observation::Observation,
        run::plan::Plan,
    },
    ports::Clock as _,
    sim::{
        clock::VirtualClock,
        executor::{Ended, Executor, Pace},
        fixture,
        kubernetes::{Key, Kind},
        oracle::{Ending, Violation},
        scenario::Scenario,
        world::{Death, Shared, World},
    },
    ui::document::{Document, ErrorBody, UpgradeResult, UpgradeStatus},
};

const ANNOTATION: &str = "baoctl.openbao.org/run";
pub(super) const DONE: Ended<ExitCode> = Ended::With(ExitCode::Ok);
pub(super) const REFUSED: Ended<ExitCode> = Ended::With(ExitCode::PreflightFailed);
pub(super) const KILLED: Ended<ExitCode> = Ended::By(Death::Killed);

pub(super) type Interference = Box<dyn Fn(&mut World) -> bool>;

/// A simulated cluster on which commands run one after another.
pub(super) struct Cluster {
    pub(super) scenario: Scenario,
    pub(super) world: Shared,
    pub(super) executor: Executor,
    pub(super) told: Rc<RefCell<OutputState>>,
    processes: u32,
    /// The error of the last command, if it ended without a result.
    pub(super) refusal: Option<ErrorBody>,
    /// The delay after which each command receives SIGTERM.
    pub(super) terminate_after: Option<Duration>,
    pub(super) terminated_by: StopReason,
    /// Called repeatedly during the next command, until it returns true.
    pub(super) meanwhile: Option<Interference>,
}

impl Cluster {
    pub(super) fn new(scenario: &str) -> Self {
        let scenario = Scenario::parse(scenario).expect(scenario);
        let world = Shared::new(fixture::world(&scenario, 1));
        let executor =
            Executor::new(world.clone(), Pace::Max, Arc::default()).expect("an executor");
        Self {
            scenario,
            world,
            executor,
            told: Rc::default(),
            processes: 0,
            refusal: None,
            terminate_after: None,
            terminated_by: StopReason::Terminated,
            meanwhile: None,
        }
    }

    pub(super) fn start(&mut self, purpose: Purpose) -> Ended<ExitCode> {
        self.run(command_line(&self.scenario, purpose))
    }

    pub(super) fn resume(&mut self, flags: &str) -> Ended<ExitCode> {
        let line = format!("baoctl resume prod -n vault {flags}");
        self.run(line.split_whitespace().map(str::to_owned).collect())
    }

    pub(super) fn run(&mut self, mut words: Vec<String>) -> Ended<ExitCode> {
        if !words.iter().any(|it| it == "--yes") {
            words.push("--yes".to_owned());
        }
        self.processes += 1;
        let (stopper, stop) = Stop::new();
        let screen = machine(Format::Json);
        let typed = words.clone();
        let process = invoke(
            &self.world,
            &self.scenario,
            self.processes,
            words,
            screen,
            &self.told,
            &stop,
        );
        let meanwhile = self.meanwhile.take();
        let signal = async {
            while meanwhile
                .as_ref()
                .is_some_and(|it| !it(&mut self.world.lock()))
            {
                let clock = VirtualClock::start(&self.world);
                clock.sleep(Duration::from_millis(100)).await;
            }
            if let Some(delay) = self.terminate_after {
                VirtualClock::start(&self.world).sleep(delay).await;
                stopper.ask(self.terminated_by);
            }
            pending().await
        };
        let signalled = select(Box::pin(process), Box::pin(signal));
        let ended = self
            .executor
            .play(signalled.map(|first| first.factor_first().0));
        self.refusal = match &ended {
            Ended::With(Err(error)) => Some(error.body()),
            _ => None,
        };
        if let Ended::With(result) = &ended {
            let document = if result.is_ok() {
                self.document()
            } else {
                None
            };
            super::hints::assert_accepted(&typed, document.as_ref(), self.refusal.as_ref());
        }
        match ended {
            Ended::With(Ok(ExitCode::Ok)) => DONE,
            Ended::With(result) => {
                self.world.lock().oracle.begun_again();
                Ended::With(result.unwrap_or_else(|error| error.exit_code()))
            }
            Ended::By(death) => {
                self.world.lock().revive();
                pause(&self.executor, &self.world, Duration::from_secs(1));
                Ended::By(death)
            }
        }
    }

    /// Runs a command line as it was printed.
    pub(super) fn paste(&mut self, line: &str) -> Ended<ExitCode> {
        self.run(line.split_whitespace().map(str::to_owned).collect())
    }

    /// Runs the first baoctl command that the last halt printed.
    pub(super) fn follow_halt(&mut self) -> Ended<ExitCode> {
        let steps = self.result().halt.expect("a halt").next_steps;
        let mut commands = steps.iter().filter_map(|it| it.command.as_ref());
        self.paste(
            &commands
                .find(|it| it.program == "baoctl")
                .expect("a command")
                .to_string(),
        )
    }

    /// The plan of a command that has `--dry-run`.
    pub(super) fn plan(&mut self, line: &str) -> Plan {
        self.paste(&format!("{line} --dry-run"));
        match self.told.borrow().result.clone() {
            Some(Document::UpgradePlan(document)) if document.plan.is_some() => {
                document.plan.expect("a plan")
            }
            other => panic!("no plan: {other:?}"),
        }
    }

    /// Performs a dry run, and returns the result of the preflight check `id`.
    pub(super) fn checked(&mut self, id: &str) -> Finding {
        self.paste("baoctl upgrade rolling prod -n vault --dry-run");
        let Some(Document::UpgradePlan(plan)) = self.told.borrow().result.clone() else {
            panic!("{}", self.report())
        };
        plan.findings.into_iter().find(|it| it.id == id).expect(id)
    }

    pub(super) fn document(&self) -> Option<Document> {
        self.told.borrow().result.clone()
    }

    /// The plan that the last command showed before it ran.
    pub(super) fn shown_plan(&self) -> Plan {
        self.told.borrow().plan.clone().expect("a plan")
    }

    /// Returns the result of `baoctl status`.
    pub(super) fn status(&mut self) -> UpgradeStatus {
        self.status_with(&mut None)
    }

    /// Returns the status, reusing the token of an earlier call as a fleet's health checks do.
    pub(super) fn status_with(&mut self, token: &mut Option<UnrevokedToken>) -> UpgradeStatus {
        self.status_report(token).status
    }

    pub(super) fn status_report(&mut self, token: &mut Option<UnrevokedToken>) -> status::Report {
        let words = ["baoctl", "resume", "prod"].map(OsString::from);
        let cli = Cli::of(&words).expect("a command line");
        let look = async {
            let request = request(&cli, machine(Format::Json)).expect("a request");
            let session = open_session(&self.world, &self.scenario, &request).await;
            let session = session.expect("the cluster");
            let look = Box::pin(status::observe(&session, None));
            session.reusing_token(token, look).await
        };
        match self.executor.play(Box::pin(look)) {
            Ended::With(status) => status,
            Ended::By(death) => panic!("status did not finish: {death:?}"),
        }
    }

    /// The evidence that an examination reads on this occasion.
    pub(super) fn examined(&mut self, occasion: Occasion<'_>) -> (Observation, Evidence) {
        let cli =
            Cli::of(&["baoctl", "resume", "prod"].map(OsString::from)).expect("a command line");
        let examine = async {
            let request = request(&cli, machine(Format::Json)).expect("a request");
            let session = open_session(&self.world, &self.scenario, &request)
                .await
                .expect("the cluster");
            let observed = Box::pin(status::observed(&session)).await;
            let evidence = session.examiner().examine(&observed, occasion).await;
            (observed, evidence)
        };
        match self.executor.play(Box::pin(examine)) {
            Ended::With(examined) => examined,
            Ended::By(death) => panic!("the examination did not finish: {death:?}"),
        }
    }

    /// The ids of the checks that stop `baoctl preflight` with these flags and manifests.
    pub(super) fn preflight(&mut self, flags: &str, manifests: Option<&str>) -> Vec<String> {
        let findings = self.preflight_findings(flags, manifests).into_iter();
        findings
            .filter(|it| it.verdict.stops())
            .map(|it| it.id.to_string())
            .collect()
    }

    pub(super) fn preflight_findings(
        &mut self,
        flags: &str,
        manifests: Option<&str>,
    ) -> Vec<Finding> {
        let parse = |line: &str| {
            Cli::of(
                &line
                    .split_whitespace()
                    .map(OsString::from)
                    .collect::<Vec<_>>(),
            )
            .expect(line)
        };
        let Command::Preflight(arguments) = parse(&format!("baoctl preflight {flags}")).command
        else {
            panic!("{flags}")
        };
        let manifests = manifests.map(|it| {
            let mut manifests = Manifests::default();
            manifests.add(it).expect("manifests");
            manifests
        });
        let check = async {
            let request = request(&parse("baoctl resume prod"), machine(Format::Json))?;
            let session = open_session(&self.world, &self.scenario, &request).await?;
            Box::pin(preflight::report(
                &session,
                &arguments,
                preflight::ReportContext {
                    manifests: manifests.as_ref(),
                    ..preflight::ReportContext::default()
                },
                &request.versions,
                |it| preflight::goal(&arguments, it.cluster),
            ))
            .await
        };
        match self.executor.play(Box::pin(check)) {
            Ended::With(Ok(Document::PreflightReport(report))) => report.findings,
            other => panic!("no report: {other:?}"),
        }
    }

    /// The cluster as a command finds it when it connects.
    pub(super) fn discovered(&mut self) -> crate::model::cluster::Cluster {
        let words = ["baoctl", "resume", "prod"].map(OsString::from);
        let cli = Cli::of(&words).expect("a command line");
        let connect = async {
            let request = request(&cli, machine(Format::Json)).expect("a request");
            let session = open_session(&self.world, &self.scenario, &request).await;
            session.expect("the cluster").cluster
        };
        match self.executor.play(Box::pin(connect)) {
            Ended::With(cluster) => cluster,
            Ended::By(death) => panic!("the connection did not finish: {death:?}"),
        }
    }

    /// Limits the user to the Role that `baoctl rbac` prints by default.
    pub(super) fn bind_rolling_role(&mut self) {
        use crate::{commands::rbac, model::rights::Purpose::Rolling};
        let grants = rbac::for_cluster(&self.discovered(), Rolling, &rbac::Account::default(), &[]);
        for role in grants.roles {
            self.world
                .lock()
                .kubernetes
                .bind_role(crate::commands::rehearse::process::USER, role);
        }
    }

    /// Runs `baoctl pause`. Returns `None` if it was killed.
    pub(super) fn request_pause(&mut self) -> Option<UpgradeResult> {
        let cli =
            Cli::of(&["baoctl", "resume", "prod"].map(OsString::from)).expect("a command line");
        let command = async {
            let request = request(&cli, machine(Format::Json))?;
            let session = open_session(&self.world, &self.scenario, &request).await?;
            crate::commands::pause::request(&session.kubernetes, None).await
        };
        match self.executor.play(Box::pin(command)) {
            Ended::With(result) => Some(result.expect("a pause").0),
            Ended::By(_) => {
                self.world.lock().revive();
                None
            }
        }
    }

    /// Lets time pass without a baoctl process.
    pub(super) fn wait(&self, duration: Duration) {
        let mut world = self.world.lock();
        let until = world.now() + duration;
        world.go_on_alone(until);
    }

    /// Merges a patch into an object, as the field manager `by`.
    pub(super) fn patch(&self, (kind, name): (Kind, &str), patch: Value, by: &str) {
        let mut world = self.world.lock();
        let now = world.now();
        let key = Key::new(kind, "vault", name);
        assert!(world.kubernetes.edit(&key, patch, by, now), "{name}");
    }

    /// The error or halt of the last command, for a failing assertion.
    pub(super) fn report(&self) -> String {
        let told = self.told.borrow();
        let Some(Document::UpgradeResult(result)) = &told.result else {
            return format!("{:?}", self.refusal);
        };
        let failed = result.findings.iter().filter(|it| it.verdict.stops());
        let failed: Vec<_> = failed.map(|it| (it.id.to_string(), &it.message)).collect();
        format!(
            "{:?} {:?} {failed:?} {:?}",
            self.refusal, result.halt, result.message
        )
    }

    /// Lets the cluster settle after a finished run, and returns what the invariant checker found.
    pub(super) fn violations(&self) -> Vec<Violation> {
        let mut world = self.world.lock();
        world.ended(Ending::Clean, true);
        world.settle(AFTERMATH, true).violations
    }

    fn record_holder(&self) -> Key {
        if self.scenario.cluster.is_chart() {
            Key::new(Kind::Lease, "vault", "baoctl-prod")
        } else {
            Key::new(self.scenario.cluster.cluster_kind(), "vault", "prod")
        }
    }

    pub(super) fn record(&self) -> Option<Value> {
        let world = self.world.lock();
        let holder = world.kubernetes.object(&self.record_holder())?;
        let text = holder["metadata"]["annotations"][ANNOTATION].as_str()?;
        Some(serde_json::from_str(text).expect("JSON"))
    }

    pub(super) fn set_record(&self, record: &Value) {
        let patch = json!({ "metadata": { "annotations": { ANNOTATION: record.to_string() } } });
        let mut world = self.world.lock();
        let now = world.now();
        assert!(
            world
                .kubernetes
                .edit(&self.record_holder(), patch, "baoctl", now)
        );
    }

    /// The result of the last command.
    pub(super) fn result(&self) -> UpgradeResult {
        let Some(Document::UpgradeResult(result)) = self.told.borrow().result.clone() else {
            panic!("no result");
        };
        *result
    }

    /// A check that did not pass in the last command.
    pub(super) fn finding(&self, id: &str) -> Finding {
        let mut findings = self.result().findings.into_iter();
        findings.find(|finding| finding.id == id).expect(id)
    }

    #[track_caller]
    pub(super) fn assert_resumes(&mut self, flags: &str) {
        let violations = self.finish(flags);
        assert!(
            violations.is_empty(),
            "{}: {violations:#?}",
            self.scenario.name
        );
    }

    /// Resumes the run to the end, and returns what the invariant checker found.
    #[track_caller]
    pub(super) fn finish(&mut self, flags: &str) -> Vec<Violation> {
        let ended = self.resume(flags);
        let name = &self.scenario.name;
        assert_eq!(ended, DONE, "{name}: {:#?}", self.told.borrow().result);
        assert_eq!(self.record(), None, "{name}");
        self.violations()
    }
}
