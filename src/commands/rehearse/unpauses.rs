//! `--unpauses`: unpauses the operator at each write in turn, once with baoctl running and once
//! with baoctl killed at that write.

use std::time::Duration;

use crate::{
    cli::rehearse::RehearseArgs,
    error::Error,
    model::exit_code::ExitCode,
    sim::{
        crash::Side,
        fault::Fault,
        scenario::{Planned, Scenario, When},
    },
    ui::{Screen, document::SeedFailure},
};

use super::sweep::Sweep;

/// How long a killed baoctl stays down. It is long enough for the operator to react.
const AWAY: Duration = Duration::from_secs(60);

pub(super) fn run(
    scenario: &Scenario,
    arguments: &RehearseArgs,
    screen: Screen,
) -> Result<ExitCode, Error> {
    let sweep = Sweep {
        flag: "--unpauses",
        title: "with the operator unpaused at each write",
        done: "unpaused",
        patient: true,
    };
    let points = |writes| (1..=writes).flat_map(|write| [(write, true), (write, false)]);
    sweep.play(
        (scenario, arguments),
        screen,
        |writes| points(writes).collect(),
        with_unpause,
        |report, (write, alive), before, played| {
            let who = if alive {
                "with baoctl running"
            } else {
                "with baoctl killed"
            };
            for failure in &mut report.failures[before..] {
                failure.message = format!(
                    "operator unpaused at write {write}, {who}: {}",
                    failure.message
                );
            }
            let code = played.rehearsed.code.map(ExitCode::number);
            // A running baoctl must halt (exit code 5), unless the unpause came too late to matter.
            if alive && !matches!(code, Some(0 | 5)) {
                report.failed(SeedFailure {
                    seed: arguments.seed,
                    message: format!(
                        "operator unpaused at write {write}, {who}: baoctl exited with {code:?}"
                    ),
                    repeat: played.rehearsed.repeat.to_string(),
                });
            }
        },
    )
}

fn with_unpause(scenario: &Scenario, (write, alive): (u64, bool)) -> Scenario {
    let at = When {
        write: Some(write),
        ..When::default()
    };
    let mut faulty = scenario.clone();
    faulty.faults.push(Planned {
        when: When {
            after: Some(Duration::from_millis(100)),
            ..at.clone()
        },
        what: Fault::Unpause {},
    });
    if !alive {
        faulty.faults.push(Planned {
            when: at,
            what: Fault::Crash {
                side: Side::After,
                away: Some(AWAY),
            },
        });
    }
    faulty
}
