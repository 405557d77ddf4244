//! `baoctl rehearse fleet`: rehearses a fleet upgrade on simulated clusters.
//!
//! It runs the same code as `fleet upgrade`, on a simulation of each cluster. Each upgrade runs on
//! its own thread and sends its events to the main thread one at a time. The main thread advances
//! the fleet's clock to the time of an event before it accepts the next event.

use tempfile::TempDir;

use std::{
    cell::RefCell,
    collections::BTreeMap,
    sync::{Arc, mpsc::sync_channel},
    thread,
    time::Duration,
};

use jiff::Timestamp;

use super::{
    calls,
    fleet_clock::FleetClock,
    fleet_member::{Failure, Simulation},
    unusable,
};
use crate::{
    cli::{fleet::RehearseFleetArgs, rehearse::Speed, target::TargetArgs},
    commands::fleet::{
        Extent, FleetRun,
        clusters::{Checked, Clusters, EventSink, Found, failure},
        member::{Member, Scope, Selected, Selection, Shared},
    },
    decide::fleet::{Healthy, Unhealthy},
    engine::Stop,
    error::Error,
    model::{
        exit_code::ExitCode, fleet::ClusterId, image::tag, rights::ClusterKind,
        version_data::VersionData,
    },
    sim::{executor::Pace, scenario::Scenario, strategy::Strategy},
    ui::{Screen, document::Document},
};

/// The default speed-up of virtual time on a terminal. A wave then takes about five seconds.
const FOLLOWED: u32 = 10;
/// The stack size of a simulation thread, equal to that of the main thread.
const STACK: usize = 8 << 20;

struct Simulated<'a> {
    arguments: &'a RehearseFleetArgs,
    shared: Shared,
    /// The namespace in which to simulate a selector's matches if the selector has no namespace.
    namespace: &'a str,
    clock: &'a FleetClock,
    upgraded: RefCell<BTreeMap<ClusterId, Upgraded>>,
    /// The values of `--fail`, by cluster name.
    failures: BTreeMap<&'a str, Failure>,
    /// The cluster names in `--fail` that have not yet matched a cluster that needs an upgrade.
    unmatched: RefCell<Vec<&'a str>>,
}

/// A simulated cluster after its upgrade, kept for the wave's health checks.
enum Upgraded {
    /// The cluster has a `--fail` fault that can still affect it, so its simulation is kept.
    Running(Box<Simulation>),
    /// The cluster can no longer change, so only the result of its health check is kept. Its
    /// simulation, which takes megabytes, is dropped.
    Settled(Result<Healthy, Unhealthy>),
}

pub(in crate::commands) fn run(
    target: &TargetArgs,
    screen: Screen,
    arguments: &RehearseFleetArgs,
    versions: &VersionData,
) -> Result<ExitCode, Error> {
    let run = FleetRun::read(&arguments.file, screen, arguments.reports.files(), versions)?;
    let failures = arguments.fail.iter().map(|it| Failure::parse(it));
    let failures: BTreeMap<_, _> = failures.collect::<Result<_, _>>()?;
    // The directory is deleted on drop, so that no snapshot is mistaken for a real one.
    let snapshots = TempDir::with_prefix("baoctl-rehearsal-").map_err(|error| {
        Error::new(ExitCode::Unexpected, "cannot create a temporary directory").because(error)
    })?;
    // Ignore a failed write: the rehearsal can run without this notice.
    let _ = screen
        .announce("rehearsal: the clusters and the time are simulated; no real cluster is changed");
    let (stopper, stop) = Stop::new();
    calls::listen(stopper, Arc::default())?;
    let clock = FleetClock::new(match arguments.speed {
        Some(Speed::Times(times)) => Pace::Times(times.get()),
        None if screen.err.terminal => Pace::Times(FOLLOWED),
        Some(Speed::Max) | None => Pace::Max,
    });
    let clusters = Simulated {
        arguments,
        shared: run.shared(target, snapshots.path()),
        namespace: target.namespace.as_deref().unwrap_or("simulated"),
        clock: &clock,
        upgraded: RefCell::default(),
        unmatched: RefCell::new(failures.keys().copied().collect()),
        failures,
    };
    let begin = || match clusters.unmatched.borrow().first() {
        Some(name) => Err(Error::new(
            ExitCode::Usage,
            format!("--fail {name} names no cluster that the fleet upgrades"),
        )
        .hint(
            "Name a cluster of the file as [CONTEXT:]NAMESPACE/NAME, and pass a --from version \
             that is older than the target",
        )),
        None => Ok(()),
    };
    let scope = Scope {
        context: None,
        namespace: target.namespace.clone(),
    };
    clock.run(run.execute(&clusters, &scope, Extent::Upgrade, &stop, begin))
}

/// The names by which `--fail` selects a cluster, the more specific one first.
fn names(member: &Member) -> [String; 2] {
    [member.id.to_string(), member.id.cluster.to_string()]
}

impl Simulated<'_> {
    /// A simulation of one of the fleet's clusters before its upgrade.
    fn simulate(&self, member: &Member) -> Result<Simulation, Error> {
        let mut scenario = Scenario::undisturbed(self.shared.to.clone());
        let shape = &mut scenario.cluster;
        let reference = &member.id.cluster;
        shape.namespace.clone_from(&reference.namespace);
        shape.name.clone_from(&reference.name);
        if let Some(from) = &self.arguments.from {
            shape.version = from.clone();
        }
        if member.declared_kind() != ClusterKind::OpenBaoCluster {
            shape.strategy = Strategy::Chart;
            scenario.set_image = member.sets_image();
        }
        scenario.image = member.image();
        scenario.waivers = Some(member.waivers().to_vec());
        scenario.exact_waivers = true;
        scenario.check().map_err(|error| unusable(&error))?;
        let names = names(member);
        let failure = names.iter().find_map(|it| self.failures.get(it.as_str()));
        Ok(Simulation::new(
            scenario,
            member,
            &self.shared,
            failure.copied(),
        ))
    }

    async fn follow(
        &self,
        member: &Member,
        approved: &Found,
        events: EventSink,
        stop: &Stop,
    ) -> Result<Document, Error> {
        // A simulated server takes its version from the image tag. If preflight accepted a digest
        // or a tag other than the target version, assume that the image contains the target, and
        // simulate the default image instead.
        let simulation = match member.image() {
            Some(image) if tag(&image) != Some(&self.shared.to.to_string()) => {
                self.simulate(&member.without_image())?
            }
            _ => self.simulate(member)?,
        };
        let (sender, receiver) = sync_channel(0);
        let approved = approved.clone();
        let stop = stop.clone();
        let thread = thread::Builder::new().stack_size(STACK).spawn(move || {
            let document = simulation.upgrade(&approved, sender, &stop);
            (simulation, document)
        })?;
        let mut last = None;
        for event in receiver {
            let elapsed = event
                .at
                .duration_since(last.replace(event.at).unwrap_or(event.at));
            self.clock
                .sleep(elapsed.try_into().unwrap_or_default())
                .await;
            events(self.clock.now(), &event.event);
        }
        let (mut simulation, document) = thread
            .join()
            .map_err(|_| Error::new(ExitCode::Unexpected, "the simulation failed"))?;
        let mut document = document?;
        simulation.finish(document.exit_code(), self.clock.now())?;
        let upgraded = if simulation.has_fault() {
            Upgraded::Running(Box::new(simulation))
        } else {
            Upgraded::Settled(simulation.health(self.clock.now())?)
        };
        self.upgraded
            .borrow_mut()
            .insert(member.id.clone(), upgraded);
        if let Document::UpgradeResult(result) = &mut document {
            // Do not report the snapshot, because its file is deleted after the rehearsal.
            result.snapshot = None;
        }
        Ok(document)
    }

    fn observe(&self, member: &Member) -> Result<Result<Healthy, Unhealthy>, Error> {
        let now = self.clock.now();
        match self.upgraded.borrow_mut().get_mut(&member.id) {
            Some(Upgraded::Running(simulation)) => simulation.health(now),
            Some(Upgraded::Settled(health)) => {
                Ok(health.clone().map(|healthy| Healthy { at: now, ..healthy }))
            }
            // The cluster was already up to date, so no upgrade was simulated.
            None => self.simulate(member)?.health_since_start(now),
        }
    }
}

impl Clusters for Simulated<'_> {
    fn now(&self) -> Timestamp {
        self.clock.now()
    }

    async fn sleep(&self, duration: Duration) {
        self.clock.sleep(duration).await;
    }

    async fn select(&self, selection: &Selection<'_>, line: usize) -> Result<Vec<Selected>, Error> {
        let selected = |number| Selected {
            namespace: selection
                .namespace()
                .unwrap_or_else(|| self.namespace.to_owned()),
            name: format!("line{line}-match{number}"),
            kind: selection.declared_kind(),
        };
        Ok((1..=self.arguments.matches).map(selected).collect())
    }

    async fn read(&self, member: &Member) -> Result<Found, Error> {
        self.simulate(member)?.read()
    }

    async fn check(&self, member: &Member) -> Result<Checked, Error> {
        let (checked, elapsed) = self.simulate(member)?.check()?;
        if checked.has_plan() {
            let names = names(member);
            self.unmatched
                .borrow_mut()
                .retain(|it| !names.iter().any(|name| name == it));
        }
        self.clock.sleep(elapsed).await;
        Ok(checked)
    }

    async fn upgrade(
        &self,
        member: &Member,
        approved: &Found,
        events: EventSink,
        stop: &Stop,
    ) -> Document {
        let document = self.follow(member, approved, events, stop).await;
        document.unwrap_or_else(|error| failure(&error))
    }

    async fn health(&self, member: &Member) -> Result<Healthy, Unhealthy> {
        self.observe(member)
            .unwrap_or_else(|error| Err(Unhealthy::new(error.exit_code(), error.body().message)))
    }
}
