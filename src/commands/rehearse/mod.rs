//! `baoctl rehearse`: runs the real upgrade code on a simulated cluster.

mod calls;
mod command_line;
mod crashes;
mod event_tap;
mod file;
pub(super) mod fleet;
pub(super) mod fleet_clock;
mod fleet_member;
mod parallel;
mod play;
mod process;
mod repeat;
mod seeds;
mod single;
mod snapshot_file;
mod standstills;
mod surprise;
mod sweep;
mod unpauses;
mod variation;
mod world;

#[cfg(test)]
mod tests;

use std::{fs, time::Duration};

use serde_json::json;

use self::seeds::{add_random_faults, amount};
use super::output::suggestions::Suggestions;
use crate::{
    cli::{
        blue_green::UntilArg,
        rehearse::{Chance, RehearseArgs, Speed},
        target::TargetArgs,
    },
    error::Error,
    event::EventKind,
    model::exit_code::ExitCode,
    sim::{
        executor::Pace,
        fault_generator::{ADDED, DRAWN},
        scenario::{Scenario, Shape},
        strategy::{Gate, Strategy},
    },
    ui::Screen,
};

/// The default speed-up of virtual time on a terminal. An upgrade of three pods then takes about
/// twenty seconds.
const FOLLOWED: u32 = 3;

pub(super) fn run(
    target: &TargetArgs,
    screen: Screen,
    arguments: &RehearseArgs,
) -> Result<ExitCode, Error> {
    let scenario = scenario(target, arguments)?;
    if let Some(file) = &arguments.save {
        // For a single rehearsal, save its random faults too. For `--seeds`, save only the scenario
        // that all seeds share.
        let scenario = match arguments.seeds {
            None => add_random_faults(&scenario, &amount(&arguments.faults), arguments.seed),
            Some(_) => scenario.clone(),
        };
        let text = scenario.to_yaml().map_err(|error| unusable(&error))?;
        fs::write(file, text).map_err(|error| {
            Error::new(
                ExitCode::Usage,
                format!("--save {} cannot be written", file.display()),
            )
            .because(error)
        })?;
    }
    if let Some(writes) = arguments.crashes {
        return crashes::run(&scenario, writes, arguments, screen);
    }
    if arguments.unpauses {
        return unpauses::run(&scenario, arguments, screen);
    }
    if arguments.standstills {
        return standstills::run(&scenario, arguments, screen);
    }
    if let Some(seeds) = &arguments.seeds {
        return seeds::run(&scenario, seeds.clone(), arguments, screen);
    }
    // With `--from-cluster`, the suggested upgrade command must reach that real cluster.
    let suggestions = match arguments.from_cluster {
        Some(_) => Suggestions::of_target(target),
        None => Suggestions::default(),
    };
    let pace = pace(arguments.speed, screen);
    single::run(&scenario, pace, arguments, screen, &suggestions)
}

/// The scenario that the flags and the `--scenario` file describe.
fn scenario(target: &TargetArgs, arguments: &RehearseArgs) -> Result<Scenario, Error> {
    let mut scenario = match (&arguments.scenario, &arguments.to) {
        (Some(file), to) => {
            let mut scenario = file::read(file)?;
            if let Some(to) = to {
                scenario.to.clone_from(to);
            }
            scenario
        }
        (None, Some(to)) => Scenario::undisturbed(to.clone()),
        // The target is a placeholder. It is set to the cluster's version below.
        (None, None) if arguments.restart => Scenario::undisturbed(Shape::default().version),
        (None, None) => {
            return Err(Error::new(ExitCode::Usage, "--to is required"));
        }
    };
    if let Some(cluster) = &arguments.from_cluster {
        scenario.cluster = super::wait_for(world::like(target, cluster))?;
    }
    let shape: &mut Shape = &mut scenario.cluster;
    if let Some(from) = &arguments.from {
        shape.version.clone_from(from);
    }
    if arguments.restart {
        scenario.restart = true;
        scenario.to.clone_from(&shape.version);
        "a restart".clone_into(&mut scenario.name);
    }
    if let Some(replicas) = arguments.replicas {
        shape.replicas = replicas;
        shape.leader = shape.leader.min(replicas.saturating_sub(1));
    }
    if let Some(leader) = arguments.leader {
        shape.leader = leader;
    }
    if let Some(namespace) = &target.namespace
        && arguments.from_cluster.is_none()
    {
        shape.namespace.clone_from(namespace);
    }
    if let Some(order) = arguments.order {
        scenario.order = Some(world::order_name(order).to_owned());
    }
    if arguments.chart {
        if arguments.coloured.is_some() {
            let why =
                "--chart cannot be used here: a blue/green upgrade requires an OpenBaoCluster";
            return Err(Error::new(ExitCode::Usage, why));
        }
        shape.strategy = Strategy::Chart;
        scenario.set_image = arguments.set_image;
    }
    if let Some(coloured) = arguments.coloured {
        shape.strategy = Strategy::BlueGreen;
        scenario.soak = coloured.soak.or(scenario.soak);
        match coloured.until {
            None => {}
            Some(UntilArg::Ready) => scenario.until = Some(Gate::Ready),
            Some(UntilArg::Cutover) => scenario.until = Some(Gate::Cutover),
            Some(UntilArg::Done) => scenario.until = None,
        }
    }
    scenario.snapshot.clone_from(&arguments.snapshot);
    let waivers = arguments.waivers.waivers();
    if !waivers.is_empty() {
        scenario.waivers.get_or_insert_default().extend(waivers);
    }
    scenario.back |= arguments.back;
    scenario.check().map_err(|error| unusable(&error))?;
    drawn(&arguments.faults)?;
    known_events(&scenario)?;
    Ok(scenario)
}

/// Rejects a fault in `--faults`, such as `F3`, if the random generator cannot inject it.
fn drawn(faults: &Chance) -> Result<(), Error> {
    let Chance::Of(numbers) = faults else {
        return Ok(());
    };
    let drawn = || DRAWN.into_iter().chain(ADDED.map(|(number, _)| number));
    let is_drawn = |number: &&u8| drawn().any(|drawn| drawn == **number);
    match numbers.iter().find(|number| !is_drawn(number)) {
        None => Ok(()),
        Some(number) => Err(Error::new(
            ExitCode::Usage,
            format!(
                "--faults F{number} cannot be injected at random; valid faults are {}",
                drawn()
                    .map(|number| format!("F{number}"))
                    .collect::<Vec<_>>()
                    .join(", ")
            ),
        )),
    }
}

/// Rejects faults that wait for an unknown event, because they would never be injected.
fn known_events(scenario: &Scenario) -> Result<(), Error> {
    for (at, planned) in scenario.faults.iter().enumerate() {
        let Some(name) = &planned.when.event else {
            continue;
        };
        let tried = serde_json::from_value::<EventKind>(json!({ "type": name }));
        // `faultStruck` comes from the rehearsal, not from baoctl, so it cannot trigger a fault.
        if matches!(tried, Ok(EventKind::Unrecognized)) || name == "faultStruck" {
            let text = format!("faults[{at}].when.event: unknown event {name:?}");
            return Err(unusable(&text));
        }
    }
    Ok(())
}

fn unusable(error: &dyn std::fmt::Display) -> Error {
    Error::new(ExitCode::Usage, format!("the scenario is invalid: {error}"))
}

fn pace(speed: Option<Speed>, screen: Screen) -> Pace {
    match speed {
        Some(Speed::Times(times)) => Pace::Times(times.get()),
        None if screen.err.terminal => Pace::Times(FOLLOWED),
        Some(Speed::Max) | None => Pace::Max,
    }
}

/// How long the simulation continues after baoctl exits, so that delayed effects appear. An
/// unpaused operator reconciles within this time.
const AFTERMATH: Duration = Duration::from_secs(30);

/// Used instead of `AFTERMATH` if the upgrade is handed over to the operator, which needs 10 to 20
/// s for each pod.
const HANDED_OVER: Duration = Duration::from_secs(180);
