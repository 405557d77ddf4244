//! `baoctl rehearse fleet`: the fleet schedule on simulated clusters.
//!
//! Each running upgrade has its own simulation on its own thread. The thread hands over one event
//! at a time, and the schedule lets its clock catch up before it takes the next.

use std::{
    cell::RefCell,
    collections::BTreeMap,
    env, io,
    rc::Rc,
    sync::{
        Arc,
        mpsc::{SyncSender, sync_channel},
    },
    thread,
    time::Duration,
};

use jiff::Timestamp;

use super::{
    calls,
    command_line::{Purpose, command_line, with_faults},
    event_tap::Told,
    fleet_clock::FleetClock,
    play::{Performance, play},
    process::invoke,
    unusable,
};
use crate::{
    cli::{fleet::RehearseFleetArgs, output::Format, rehearse::Speed, target::TargetArgs},
    commands::{
        fleet::{
            Extent, FleetRun,
            clusters::{Checked, Clusters, EventSink, failure},
            member::{Member, Scope, Selected, Selection},
        },
        run_id::nonce,
        screen::machine,
    },
    decide::fleet::{self, Unhealthy},
    engine::Stop,
    error::Error,
    event::{Event, EventKind},
    model::{
        exit_code::ExitCode,
        fleet::{ClusterId, FleetStrategy},
        version::Version,
    },
    sim::{
        executor::{Ended, Executor, Pace},
        fault::Fault,
        fixture,
        scenario::{Planned, Scenario, Shape, When},
        strategy::Strategy,
        world::Shared,
    },
    ui::{Renderer, Screen, document::Document},
};

/// The speed on a terminal: a wave takes about five seconds.
const FOLLOWED: u32 = 10;
/// The same as the main thread has.
const STACK: usize = 8 << 20;

struct Simulated<'a> {
    arguments: &'a RehearseFleetArgs,
    to: Version,
    /// Where a selector without a namespace finds its clusters.
    namespace: &'a str,
    clock: &'a FleetClock,
    /// How each upgrade left its cluster. The simulation itself is dropped when the upgrade ends.
    health: RefCell<BTreeMap<ClusterId, Result<Timestamp, Unhealthy>>>,
    /// The values of `--fail` that no cluster has matched yet.
    unmatched: RefCell<Vec<String>>,
}

pub(in crate::commands) fn run(
    target: &TargetArgs,
    screen: Screen,
    arguments: &RehearseFleetArgs,
) -> Result<ExitCode, Error> {
    let run = FleetRun::read(&arguments.file, screen, arguments.reports.files())?;
    // Where stderr is gone there is nobody to tell.
    let _ = screen.announce(
        "rehearsal: this upgrade runs on simulated clusters in virtual time; no real cluster is changed",
    );
    let (stopper, stop) = Stop::new();
    calls::listen(stopper, Arc::default())?;
    let clock = FleetClock::new(match arguments.speed {
        Some(Speed::Times(times)) => Pace::Times(times.get()),
        None if screen.err.terminal => Pace::Times(FOLLOWED),
        Some(Speed::Max) | None => Pace::Max,
    });
    let clusters = Simulated {
        arguments,
        to: run.to().clone(),
        namespace: target.namespace.as_deref().unwrap_or("simulated"),
        clock: &clock,
        health: RefCell::default(),
        unmatched: RefCell::new(arguments.fail.clone()),
    };
    let begin = || match clusters.unmatched.borrow().first() {
        Some(name) => Err(Error::new(
            ExitCode::Usage,
            format!("--fail {name} names no cluster of the fleet"),
        )),
        None => Ok(()),
    };
    let scope = Scope {
        context: None,
        namespace: target.namespace.clone(),
    };
    clock.run(run.carry_out(&clusters, &scope, Extent::Upgrade, &stop, begin))
}

impl Simulated<'_> {
    fn scenario(&self, member: &Member) -> Result<Scenario, Error> {
        let mut scenario = Scenario::undisturbed(self.to.clone());
        let (shape, reference) = (&mut scenario.cluster, &member.id.cluster);
        shape.namespace.clone_from(&reference.namespace);
        shape.name.clone_from(&reference.name);
        shape.version = self.from();
        if member.is_chart() {
            shape.strategy = Strategy::Chart;
            scenario.set_image = member.sets_image();
        }
        scenario.waivers = Some(member.waivers().to_vec());
        scenario.exact_waivers = true;
        let snapshot = || env::temp_dir().join(format!("baoctl-rehearsal-{}.snap", nonce()));
        scenario.snapshot = member.takes_snapshot().then(snapshot);
        let name = reference.to_string();
        self.unmatched.borrow_mut().retain(|it| *it != name);
        if self.arguments.fail.contains(&name) {
            scenario.faults.push(Planned {
                when: When {
                    after: Some(Duration::ZERO),
                    ..When::default()
                },
                what: Fault::ImageMissing {},
            });
        }
        scenario.check().map_err(|error| unusable(&error))?;
        Ok(scenario)
    }

    fn from(&self) -> Version {
        self.arguments
            .from
            .clone()
            .unwrap_or_else(|| Shape::default().version)
    }

    async fn follow(
        &self,
        scenario: Scenario,
        events: &dyn Fn(Timestamp, &EventKind),
        stop: &Stop,
    ) -> Result<Document, Error> {
        let (sender, receiver) = sync_channel(0);
        let stop = stop.clone();
        let thread = thread::Builder::new().stack_size(STACK);
        let thread = thread.spawn(move || upgrade(&scenario, sender, &stop))?;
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
        let ended = thread.join();
        ended.map_err(|_| Error::new(ExitCode::Unexpected, "the simulation failed"))?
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
            is_chart: selection.is_chart(),
        };
        Ok((1..=self.arguments.matches).map(selected).collect())
    }

    async fn check(&self, member: &Member) -> Result<Checked, Error> {
        let (document, elapsed) = dry_run(&self.scenario(member)?)?;
        self.clock.sleep(elapsed).await;
        Ok(Checked {
            uid: member.id.to_string(),
            strategy: FleetStrategy::Rolling,
            from: Some(self.from()),
            document,
        })
    }

    async fn upgrade(
        &self,
        member: &Member,
        _: FleetStrategy,
        events: EventSink,
        stop: &Stop,
    ) -> Document {
        let upgrade = async { self.follow(self.scenario(member)?, &*events, stop).await };
        let document = upgrade.await.unwrap_or_else(|error| failure(&error));
        if let Document::UpgradeResult(result) = &document
            && let Some(health) = &result.health
        {
            let since = fleet::serving(health).map(|()| self.clock.now());
            self.health.borrow_mut().insert(member.id.clone(), since);
        }
        document
    }

    async fn healthy_since(&self, member: &Member) -> Result<Timestamp, Unhealthy> {
        let health = self.health.borrow().get(&member.id).cloned();
        health.unwrap_or_else(|| {
            Err(Unhealthy {
                code: ExitCode::Unexpected,
                why: "it was not simulated".to_owned(),
            })
        })
    }
}

/// The plan of one cluster, and how much virtual time it took.
fn dry_run(scenario: &Scenario) -> Result<(Document, Duration), Error> {
    let world = Shared::new(fixture::world(scenario, 1));
    let executor = Executor::new(world.clone(), Pace::Max, Arc::default())?;
    let mut words = command_line(scenario, Purpose::Upgrade);
    words.push("--dry-run".to_owned());
    let (told, (_stopper, stop)) = (Rc::default(), Stop::new());
    let began = world.lock().now();
    let process = invoke(
        &world,
        scenario,
        1,
        words,
        machine(Format::Json),
        &told,
        &stop,
    );
    if let Ended::With(Err(error)) = executor.play(Box::pin(process)) {
        return Err(error);
    }
    let elapsed = world.lock().now().since(began);
    Ok((result_of(&told)?, elapsed))
}

/// Sends each event to the schedule, and waits until it is taken.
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

fn upgrade(scenario: &Scenario, events: SyncSender<Event>, stop: &Stop) -> Result<Document, Error> {
    let told = Rc::new(RefCell::new(Told::on(Some(Box::new(HandOver(events))))));
    let performance = Performance {
        seed: 1,
        repeat: with_faults(scenario),
        pace: Pace::Max,
        screen: machine(Format::Json),
        stop,
        called: Arc::default(),
        patient: false,
    };
    let rehearsed = play(scenario, performance, &told)?;
    if let Some(error) = rehearsed.error(scenario).or(rehearsed.failure) {
        return Err(error);
    }
    let mut document = result_of(&told)?;
    if let Document::UpgradeResult(result) = &mut document {
        // The file is deleted with the simulation.
        result.snapshot = None;
    }
    Ok(document)
}

fn result_of(told: &RefCell<Told>) -> Result<Document, Error> {
    let result = told.take().result;
    result.ok_or_else(|| Error::new(ExitCode::Unexpected, "the simulation gave no result"))
}
