//! One simulated cluster of `baoctl rehearse fleet`.

use std::{
    cell::RefCell,
    ffi::OsString,
    io,
    rc::Rc,
    sync::{Arc, mpsc::SyncSender},
    time::Duration,
};

use jiff::Timestamp;
use secrecy::SecretString;
use serde_json::json;

use super::{
    AFTERMATH,
    command_line::{Purpose, command_line},
    event_tap::{EventTap, OutputState},
    process::{USER, open_session, request},
};
use crate::{
    cli::{Cli, output::Format, target::TargetArgs},
    commands::{
        connect::session::{KubeSession, Session},
        fleet::{
            clusters::{Checked, Found},
            member::{Member, Shared},
            operations::{Connector, Operations},
        },
        output::{recording::Recording, screen::machine},
        request::Request,
    },
    decide::fleet::{Healthy, Unhealthy},
    engine::Stop,
    error::Error,
    event::{Event, EventKind},
    model::{exit_code::ExitCode, names::PodName},
    sim::{
        clock::VirtualClock,
        executor::{Ended, Executor, Pace},
        fault::Fault,
        fault_target::FaultTarget,
        fixture,
        kubernetes::Key,
        nodes::WorldTransport,
        oracle::Ending,
        scenario::Scenario,
        sim_time::SimTime,
        world,
    },
    ui::{Renderer, document::Document},
};

/// The maximum time that is simulated between two health checks. It is long enough for a pod to
/// restart. The rest of the interval is skipped, because a soak can last for days.
const SIMULATED_WAIT: Duration = Duration::from_secs(30);
/// How long the `outage` fault lasts. It is longer than the time simulated during any wave's health
/// checks.
const OUTAGE: Duration = Duration::from_secs(3600);

/// What `--fail` does to a cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Failure {
    /// The target image cannot be pulled.
    Image,
    /// The user pauses the cluster after the plan is made and before the upgrade starts.
    Pause,
    /// After the upgrade, a pod restarts before every health check.
    Restarts,
    /// After the upgrade, the cluster loses its quorum.
    Outage,
}

impl Failure {
    /// Splits `[CONTEXT:]NAMESPACE/NAME[=FAULT]`.
    pub(super) fn parse(text: &str) -> Result<(&str, Self), Error> {
        let (name, fault) = text.split_once('=').unwrap_or((text, "image"));
        let failure = match fault {
            "image" => Self::Image,
            "pause" => Self::Pause,
            "restarts" => Self::Restarts,
            "outage" => Self::Outage,
            _ => {
                let message = format!(
                    "--fail {text}: unknown fault {fault:?}; expected image, pause, restarts or \
                     outage"
                );
                return Err(Error::new(ExitCode::Usage, message));
            }
        };
        Ok((name, failure))
    }
}

/// The same moment on the clocks of the simulation and of the fleet.
#[derive(Clone, Copy)]
struct Moment {
    simulated: Timestamp,
    fleet: Timestamp,
}

pub(super) struct Simulation {
    scenario: Scenario,
    world: world::Shared,
    member: Member,
    shared: Shared,
    failure: Option<Failure>,
    /// The times of the end of the upgrade and of each later health check, on both clocks.
    moments: Vec<Moment>,
}

impl Connector for Simulation {
    type Transport = WorldTransport;
    type Clock = VirtualClock;

    fn clock(&self) -> VirtualClock {
        VirtualClock::start(&self.world)
    }

    async fn open(&self, _: &TargetArgs, _: &str) -> Result<KubeSession<VirtualClock>, Error> {
        Ok(self.open_session().await?.kubernetes)
    }

    async fn connect(&self, _: &Request) -> Result<Session<WorldTransport, VirtualClock>, Error> {
        self.open_session().await
    }

    async fn bearer_token(&self, _: &TargetArgs) -> Result<Option<SecretString>, Error> {
        Ok(None)
    }

    fn recording(&self) -> Option<Recording> {
        None
    }
}

impl Simulation {
    pub(super) fn new(
        scenario: Scenario,
        member: &Member,
        shared: &Shared,
        failure: Option<Failure>,
    ) -> Self {
        Self {
            world: world::Shared::new(fixture::world(&scenario, 1)),
            scenario,
            member: member.clone(),
            shared: shared.clone(),
            failure,
            moments: Vec::new(),
        }
    }

    pub(super) const fn has_fault(&self) -> bool {
        self.failure.is_some()
    }

    pub(super) fn read(&self) -> Result<Found, Error> {
        self.play(self.operations().read())?
    }

    /// Runs the upgrade as a dry run, and also returns how much virtual time that took.
    pub(super) fn check(&self) -> Result<(Checked, Duration), Error> {
        let began = self.world.lock().now();
        let mut checked = self.play(self.operations().check())??;
        // Every simulation assigns the same UIDs, so substitute a unique one.
        checked.found.uid = self.member.id.to_string();
        Ok((checked, self.world.lock().now().since(began)))
    }

    /// Runs the upgrade. Sends each event to `events`, and waits until it is received.
    pub(super) fn upgrade(
        &self,
        approved: &Found,
        events: SyncSender<Event>,
        stop: &Stop,
    ) -> Result<Document, Error> {
        match self.failure {
            Some(Failure::Image) => self.world.lock().strike(&Fault::ImageMissing {}),
            Some(Failure::Pause) => self.pause(),
            _ => {}
        }
        let told = Rc::new(RefCell::new(OutputState::on(Some(Box::new(HandOver(
            events,
        ))))));
        let tap = RefCell::new(EventTap::new(&self.world, &told));
        let sink = move |at, event: &EventKind| {
            let event = event.clone();
            if let Err(error) = tap.borrow_mut().event(&Event { seq: 0, at, event }) {
                tracing::debug!(%error, "the schedule no longer takes events");
            }
        };
        self.play(self.operations().upgrade(approved, Box::new(sink), stop))
    }

    /// Checks the invariants of an upgrade that ended at `now` on the fleet's clock. Then starts
    /// the outage, if `--fail` requests one.
    pub(super) fn finish(&mut self, code: ExitCode, now: Timestamp) -> Result<(), Error> {
        self.mark(now);
        let mut world = self.world.lock();
        let ending = match code {
            ExitCode::Unexpected => Ending::Unexpected,
            _ => Ending::Clean,
        };
        world.ended(ending, false);
        let verdict = world.settle(AFTERMATH, code == ExitCode::Ok);
        if let Some(violation) = verdict.violations.first() {
            let message = format!("an invariant was violated: {violation}");
            return Err(Error::new(ExitCode::Unexpected, message));
        }
        if self.failure == Some(Failure::Outage) {
            for ordinal in 1..self.scenario.cluster.replicas {
                let pod = PodName::of(&self.scenario.cluster.name, ordinal);
                let on = FaultTarget::Pod(pod.to_string());
                world.strike(&Fault::CutNode { on, lasts: OUTAGE });
            }
            let until = world.now() + SIMULATED_WAIT;
            world.go_on_alone(until);
        }
        Ok(())
    }

    /// Runs the health check at `now` on the fleet's clock.
    pub(super) fn health(&mut self, now: Timestamp) -> Result<Result<Healthy, Unhealthy>, Error> {
        let waited = self.moments.last().map(|it| now.duration_since(it.fleet));
        let waited = waited.and_then(|it| Duration::try_from(it).ok());
        let mut wait = waited.unwrap_or_default().min(SIMULATED_WAIT);
        {
            let mut world = self.world.lock();
            if self.failure == Some(Failure::Restarts) {
                let on = FaultTarget::Standby;
                world.strike(&Fault::DeletePod { on });
                wait = SIMULATED_WAIT;
            }
            let until = world.now() + wait;
            world.go_on_alone(until);
        }
        let health = self.play(self.operations().health(&mut None))?;
        self.mark(now);
        Ok(health.map(|healthy| Healthy {
            at: now,
            since: self.on_fleet_clock(healthy.since).unwrap_or(now),
            ..healthy
        }))
    }

    /// Runs the health check on a cluster that needed no upgrade. The cluster counts as healthy
    /// since the fleet's clock started.
    pub(super) fn health_since_start(
        mut self,
        now: Timestamp,
    ) -> Result<Result<Healthy, Unhealthy>, Error> {
        self.mark(SimTime::default().wall());
        self.health(now)
    }

    fn mark(&mut self, fleet: Timestamp) {
        let simulated = self.world.lock().now().wall();
        self.moments.push(Moment { simulated, fleet });
    }

    /// Converts a simulated time to fleet time. Uses the offset between the two clocks at the first
    /// entry of `moments` that is not earlier than `time`.
    fn on_fleet_clock(&self, time: Timestamp) -> Option<Timestamp> {
        let moment = self.moments.iter().find(|it| it.simulated >= time)?;
        let before = moment.simulated.duration_since(time);
        moment.fleet.checked_sub(before).ok()
    }

    fn operations(&self) -> Operations<'_, Self> {
        Operations {
            connector: self,
            shared: &self.shared,
            member: &self.member,
        }
    }

    /// Connects with the simulation's own credentials, and ignores `access` in the fleet file.
    async fn open_session(&self) -> Result<Session<WorldTransport, VirtualClock>, Error> {
        let words = command_line(&self.scenario, Purpose::Upgrade);
        let words: Vec<OsString> = words.into_iter().map(OsString::from).collect();
        let cli = Cli::without_environment(&words)
            .map_err(|error| Error::new(ExitCode::Unexpected, error.to_string()))?;
        let request = request(&cli, machine(Format::Json))?;
        Box::pin(open_session(&self.world, &self.scenario, &request)).await
    }

    /// Sets the annotation of `baoctl pause`, as the user of the rehearsal.
    fn pause(&self) {
        let shape = &self.scenario.cluster;
        let mut world = self.world.lock();
        let now = world.now();
        let pause = json!({ "by": USER, "at": now.wall() }).to_string();
        let annotations = json!({ "baoctl.openbao.org/pause-requested": pause });
        if shape.is_chart() {
            let lease = json!({
                "apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "spec": {},
                "metadata": { "name": format!("baoctl-{}", shape.name),
                    "namespace": shape.namespace, "annotations": annotations },
            });
            world.kubernetes.insert(lease, USER, now);
        } else {
            let key = Key::new(shape.cluster_kind(), &shape.namespace, &shape.name);
            let patch =
                json!({ "metadata": { "annotations": annotations }, "spec": { "paused": true } });
            world.kubernetes.edit(&key, patch, USER, now);
        }
    }

    fn play<T>(&self, work: impl Future<Output = T>) -> Result<T, Error> {
        let executor = Executor::new(self.world.clone(), Pace::Max, Arc::default())?;
        match executor.play(Box::pin(work)) {
            Ended::With(result) => Ok(result),
            Ended::By(_) => Err(Error::new(ExitCode::Unexpected, "the simulation hung")),
        }
    }
}

struct HandOver(SyncSender<Event>);

impl Renderer for HandOver {
    fn event(&mut self, event: &Event) -> io::Result<()> {
        self.0
            .send(event.clone())
            .map_err(|_| io::ErrorKind::BrokenPipe.into())
    }

    fn close(&mut self, _: &Document) -> io::Result<()> {
        Ok(())
    }
}
