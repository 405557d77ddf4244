//! `--crashes`: kills baoctl at a different write in each rehearsal, and then runs it again.

use crate::{
    cli::rehearse::{RehearseArgs, Writes},
    error::Error,
    model::exit_code::ExitCode,
    sim::{
        crash::Side,
        end_state::differences,
        fault::Fault,
        scenario::{Planned, Scenario, When},
    },
    ui::{
        Screen,
        document::{CrashTally, RehearsalReport, SeedFailure},
    },
};

use super::{
    parallel::{Billing, List, perform, perform_all},
    play::Rehearsed,
    repeat::repeat,
    seeds::count,
    snapshot_file::with_own_file,
    variation::Variation,
};

pub(super) fn run(
    scenario: &Scenario,
    writes: Writes,
    arguments: &RehearseArgs,
    screen: Screen,
) -> Result<ExitCode, Error> {
    let seed = arguments.seed;
    let again = repeat(seed, scenario, arguments);
    let undisturbed = perform(
        Billing {
            scenario: with_own_file(scenario.clone(), 0),
            variation: Variation::default(),
            seed,
            repeat: again.clone(),
            patient: false,
        },
        screen,
    )?
    .rehearsed;
    let from = match writes {
        Writes::Every => 1..=undisturbed.writes,
        Writes::Only(number) if number <= undisturbed.writes => number..=number,
        Writes::Only(number) => {
            return Err(Error::new(
                ExitCode::Usage,
                format!(
                    "--crashes {number} is out of range: a run without crashes makes {} writes",
                    undisturbed.writes
                ),
            ));
        }
    };
    let points: Vec<(u64, Side)> = from
        .flat_map(|write| Side::ALL.map(|side| (write, side)))
        .collect();
    let mut report = RehearsalReport::new(format!(
        "{}, with baoctl killed and run again",
        scenario.name
    ));
    report.crashes = Some(CrashTally {
        writes: undisturbed.writes,
        ends_only: scenario.back,
        ..CrashTally::default()
    });
    let length = points.len() as u64;
    let list = (1..)
        .zip(points.clone())
        .map(|(number, (write, side))| Billing {
            scenario: with_own_file(with_crash(scenario, write, side), number),
            variation: Variation::default(),
            seed,
            repeat: again.clone().flag("--crashes", write),
            patient: true,
        });
    // Results arrive in list order, so they match `points`.
    let mut points = points.into_iter();
    let list = List {
        length,
        done: "crashed",
        within: None,
        rehearsals: list,
    };
    perform_all(list, report, screen, |report, played| {
        count(report, played);
        let Some((write, side)) = points.next() else {
            return;
        };
        let rehearsed = &played.rehearsed;
        let wrong = wrong(&undisturbed, rehearsed, scenario.back);
        let tally = report.crashes.get_or_insert_default();
        tally.points += 1;
        tally.refused_first += u64::from(rehearsed.again > 0);
        tally.same += u64::from(wrong.is_none() && rehearsed.passed());
        if let Some(why) = wrong {
            report.failed(SeedFailure {
                seed,
                message: format!("killed at write {write} ({side:?}): {why}"),
                repeat: rehearsed.repeat.to_string(),
            });
        }
    })
}

fn with_crash(scenario: &Scenario, write: u64, side: Side) -> Scenario {
    let mut crashing = scenario.clone();
    crashing.faults.push(Planned {
        when: When {
            write: Some(write),
            ..When::default()
        },
        what: Fault::Crash { side, away: None },
    });
    crashing
}

/// Compares a rehearsal with the crash-free one. Returns a message if baoctl was never killed, or
/// if the exit code or the cluster's final state differs.
///
/// For a rollback, the final state is not compared, because it depends on how far the upgrade got.
fn wrong(undisturbed: &Rehearsed, rehearsed: &Rehearsed, back: bool) -> Option<String> {
    if rehearsed.killed == 0 {
        return Some("baoctl was not killed".to_owned());
    }
    if rehearsed.code != undisturbed.code {
        let text = |code: Option<ExitCode>| {
            code.map_or_else(|| "none".to_owned(), |code| code.number().to_string())
        };
        return Some(format!(
            "the exit code was {}, expected {}",
            text(rehearsed.code),
            text(undisturbed.code)
        ));
    }
    if back {
        return None;
    }
    let differences = differences(&undisturbed.end_state, &rehearsed.end_state);
    (!differences.is_empty()).then(|| differences.join("; "))
}
