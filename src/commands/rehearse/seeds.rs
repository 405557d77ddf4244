//! `--seeds`: rehearses one scenario once for each seed, and summarizes the results.

use std::ops::Range;

use crate::{
    cli::rehearse::{Chance, RehearseArgs},
    error::Error,
    model::exit_code::ExitCode,
    sim::{
        fault_generator::{Amount, any_cluster, draw},
        rng::SimRng,
        scenario::Scenario,
    },
    ui::{
        Screen,
        document::{Document, RehearsalReport, SeedFailure},
    },
};

use super::{
    parallel::{Billing, List, Played, perform_all},
    repeat::repeat,
    snapshot_file::with_own_file,
    variation::Variation,
};

pub(super) fn run(
    scenario: &Scenario,
    seeds: Range<u64>,
    arguments: &RehearseArgs,
    screen: Screen,
) -> Result<ExitCode, Error> {
    let amount = amount(&arguments.faults);
    let length = seeds.end.saturating_sub(seeds.start);
    let list = seeds.map(|seed| {
        let (cluster, variation) = clusters(scenario, seed, arguments);
        Billing {
            scenario: with_own_file(add_random_faults(&cluster, &amount, seed), seed),
            variation,
            seed,
            repeat: repeat(seed, scenario, arguments),
            patient: false,
        }
    });
    let report = RehearsalReport::new(title(scenario, &amount));
    let list = List {
        length,
        done: "rehearsed",
        within: arguments.timeout,
        rehearsals: list,
    };
    perform_all(list, report, screen, count)
}

/// The title of the report for all seeds.
fn title(scenario: &Scenario, amount: &Amount) -> String {
    if *amount == Amount::None {
        scenario.name.clone()
    } else {
        with_random_faults(&scenario.name)
    }
}

fn with_random_faults(name: &str) -> String {
    format!("{name} with random faults")
}

/// Returns the scenario and the variation (extra flags and starting state) for a seed. Without
/// `--any-cluster`, both are the same for every seed.
pub(super) fn clusters(
    scenario: &Scenario,
    seed: u64,
    arguments: &RehearseArgs,
) -> (Scenario, Variation) {
    if !arguments.any_cluster {
        return (scenario.clone(), Variation::default());
    }
    let cluster = any_cluster(scenario, &mut SimRng::seeded(seed ^ 0xc105));
    let variation = Variation::draw(&cluster, seed);
    (cluster, variation)
}

/// Returns the scenario with this seed's random faults added.
pub(super) fn add_random_faults(scenario: &Scenario, amount: &Amount, seed: u64) -> Scenario {
    let mut drawn = scenario.clone();
    // Use a separate random number generator, so that the choice of faults does not depend on the
    // simulation's own random numbers.
    let mut rng = SimRng::seeded(seed ^ 0x5eed);
    drawn.faults.extend(draw(scenario, amount, &mut rng));
    if scenario.faults.is_empty() && !drawn.faults.is_empty() {
        drawn.name = with_random_faults(&scenario.name);
    }
    if *amount != Amount::None {
        // The scenario's expected outcome does not account for random faults.
        drawn.expect = None;
    }
    drawn
}

/// Converts the value of `--faults` for the fault generator.
pub(super) fn amount(faults: &Chance) -> Amount {
    match faults {
        Chance::None => Amount::None,
        Chance::Some => Amount::Some,
        Chance::All => Amount::All,
        Chance::Of(numbers) => Amount::Of(numbers.clone()),
    }
}

/// Adds one rehearsal's outcome to the report.
pub(super) fn count(report: &mut RehearsalReport, played: &Played) {
    let rehearsed = &played.rehearsed;
    report.runs += 1;
    report.killed += u64::from(rehearsed.killed);
    report.judged += rehearsed.verdict.judged;
    report.exposed += u64::from(rehearsed.verdict.exposed);
    report.acknowledged += rehearsed.verdict.acknowledged;
    report.longest_gap_ms = report.longest_gap_ms.max(rehearsed.verdict.longest_gap_ms);
    report.judged(rehearsed.invariants(&played.billing.scenario));
    for fault in &rehearsed.faults.struck {
        report.faults.entry(fault.fault.clone()).or_default().struck += 1;
    }
    for fault in &rehearsed.faults.never {
        report.faults.entry(fault.fault.clone()).or_default().never += 1;
    }
    if let Some(code) = rehearsed.code {
        *report.exits.entry(code.number()).or_default() += 1;
    }
    if let Some(Document::UpgradeResult(result)) = &played.result {
        report.longest_s = report.longest_s.max(result.seconds);
        report.most_leader_moves = report.most_leader_moves.max(result.leader_moves);
    }
    if let Some(reason) = played.halt() {
        report.halted(&reason.code(), rehearsed.seed);
    }
    if let Some(error) = rehearsed.error(&played.billing.scenario) {
        report.failed(SeedFailure {
            seed: rehearsed.seed,
            message: error.to_string(),
            repeat: rehearsed.repeat.to_string(),
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_title_of_a_series_mentions_random_faults() {
        let scenario = Scenario::undisturbed("2.7.2".parse().expect("a version"));
        assert_eq!(title(&scenario, &Amount::None), "an upgrade");
        assert_eq!(
            title(&scenario, &Amount::All),
            "an upgrade with random faults"
        );
    }
}
