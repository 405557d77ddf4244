//! Checks the decisions of `decide` in every reachable state of a small cluster model.
//!
//! `cargo test --test model` checks a subset of the configurations. To check all of them, run
//! `BAOCTL_MODEL=full cargo test --release --test model -- --nocapture`.

#![expect(
    clippy::print_stdout,
    reason = "the numbers of states are what a run of it is read for"
)]

mod blue_green; // the model of blue/green upgrades
mod checked; // the model, its properties and the termination check
mod drive; // the upgrade loop, which calls the real `decide`
mod explored; // runs the checker and prints counterexamples
mod mutants; // injected bugs that the checker must detect
mod rules; // the invariants, checked against the actual state
mod state; // the model state
mod view; // converts the model state to the inputs of `decide`
mod world; // state transitions that baoctl does not cause

use baoctl::model::run::intent::Order;

use checked::{Checked, Config};
use explored::{explore, violated};
use mutants::Mutant;
use state::Budget;

fn base(n: u8, order: Order) -> Config {
    Config {
        n,
        order,
        one_way: true,
        leader: 0,
        budget: Budget::default(),
        second: false,
        lag: false,
    }
}

/// Named fault budgets, each of which allows at most one fault. Some also let the user rerun
/// baoctl.
fn faults() -> Vec<(&'static str, Budget)> {
    let none = Budget::default();
    let crashes = 1;
    let answers = 1;
    let races = 1;
    let reruns = 1;
    let deaths = 1;
    let failovers = 1;
    let broken = 1;
    let sealed = 1;
    let foreign = 1;
    let slow = 1;
    vec![
        ("nothing goes wrong", none),
        ("a crash", Budget { crashes, ..none }),
        ("an answer lost", Budget { answers, ..none }),
        ("a race", Budget { races, ..none }),
        (
            "a broken pod",
            Budget {
                reruns,
                broken,
                ..none
            },
        ),
        ("a sealed pod", Budget { sealed, ..none }),
        (
            "a foreign edit",
            Budget {
                reruns,
                foreign,
                ..none
            },
        ),
        (
            "a long wait",
            Budget {
                reruns,
                slow,
                ..none
            },
        ),
        ("a failover", Budget { failovers, ..none }),
        ("a pod dies", Budget { deaths, ..none }),
    ]
}

const ORDERS: [Order; 2] = [Order::ReverseOrdinal, Order::LeaderLast];

/// The configurations that are checked by default.
fn ordinary() -> Vec<(String, Config)> {
    let mut all = Vec::new();
    for order in ORDERS {
        for (name, budget) in faults() {
            all.push((
                format!("1 {order}, {name}"),
                Config {
                    budget,
                    ..base(1, order)
                },
            ));
        }
        all.push((
            format!("3 {order}, patch, leader 1"),
            Config {
                one_way: false,
                leader: 1,
                ..base(3, order)
            },
        ));
    }
    for (name, budget) in faults().into_iter().take(5) {
        let order = ORDERS[usize::from(budget.races == 0)];
        all.push((
            format!("3 {order}, {name}"),
            Config {
                budget,
                ..base(3, order)
            },
        ));
    }
    all
}

/// The configurations for `BAOCTL_MODEL=full`, smallest first.
fn full() -> Vec<(String, Config)> {
    let mut all = ordinary();
    for order in ORDERS {
        for (name, budget) in faults() {
            for (one_way, leader) in [(true, 0), (false, 0), (true, 2)] {
                // Moving the leader to ordinal 0 first multiplies the number of states, so skip the
                // most expensive faults.
                let steered = leader != 0 && order == Order::ReverseOrdinal;
                if steered && (budget.deaths > 0 || budget.failovers > 0) {
                    continue;
                }
                let pair = if one_way { "one way" } else { "patch" };
                all.push((
                    format!("3 {order}, {pair}, leader {leader}, {name}"),
                    Config {
                        one_way,
                        leader,
                        budget,
                        ..base(3, order)
                    },
                ));
            }
        }
        let none = Budget::default();
        let both = Budget {
            crashes: 1,
            answers: 1,
            ..none
        };
        let suspended = Budget {
            suspensions: 1,
            races: 1,
            ..none
        };
        let raced = Budget {
            races: 1,
            failovers: 1,
            ..none
        };
        all.push((
            format!("3 {order}, a crash and an answer lost"),
            Config {
                budget: both,
                ..base(3, order)
            },
        ));
        all.push((
            format!("3 {order}, a race and a failover"),
            Config {
                budget: raced,
                ..base(3, order)
            },
        ));
        all.push((
            format!("3 {order}, watches lag"),
            Config {
                lag: true,
                ..base(3, order)
            },
        ));
        all.push((
            format!("3 {order}, watches lag, a failover"),
            Config {
                lag: true,
                budget: Budget {
                    failovers: 1,
                    ..none
                },
                ..base(3, order)
            },
        ));
        all.push((
            format!("1 {order}, two drivers, one stands still"),
            Config {
                second: true,
                budget: suspended,
                ..base(1, order)
            },
        ));
        all.push((format!("5 {order}, nothing goes wrong"), base(5, order)));
        all.push((
            format!("5 {order}, a crash"),
            Config {
                budget: Budget { crashes: 1, ..none },
                ..base(5, order)
            },
        ));
    }
    all
}

#[test]
#[ignore = "long"]
fn rolling_upgrade_invariants_hold_in_every_reachable_state() {
    let wanted = std::env::var("BAOCTL_MODEL").unwrap_or_default();
    let configs = match wanted.as_str() {
        "" => ordinary(),
        "full" => full(),
        part => full()
            .into_iter()
            .filter(|(name, _)| name.contains(part))
            .collect(),
    };
    let mut all = 0;
    let mut wrong = Vec::new();
    for (name, config) in configs {
        let (states, holds) = explore(&name, Checked::new(config, Mutant::None));
        all += states;
        if !holds {
            wrong.push(name);
        }
    }
    println!("{all} states in all");
    assert!(wrong.is_empty(), "violated in: {wrong:#?}");
}

/// Shows that the model checker can fail: each injected bug must violate the expected invariant.
#[test]
#[ignore = "long"]
fn the_model_checker_detects_each_injected_rolling_upgrade_bug() {
    let [partition, delete] = ORDERS;
    let none = Budget::default();
    let foreign = Budget { foreign: 1, ..none };
    let suspensions = Budget {
        suspensions: 1,
        races: 1,
        ..none
    };
    let wrong = [
        (Mutant::IgnoresCatchUp, delete, none, 3, "S2"),
        (Mutant::ReleasesTwo, partition, none, 3, "R2"),
        (Mutant::ReleasesTwo, delete, none, 3, "R2"),
        (Mutant::StepsDownTheNew, delete, none, 3, "S6"),
        (Mutant::SkipsTheSettleTime, delete, none, 3, "R8"),
        (Mutant::TakesSilenceForHealth, delete, none, 3, "S8"),
        (Mutant::TakesTheLeader, delete, none, 3, "S4"),
        (Mutant::StepsDownEarly, partition, none, 3, "R5"),
        (Mutant::SetsTheImageUnheld, partition, none, 3, "R1"),
        (Mutant::CompletesEarly, delete, none, 3, "S8"),
        (Mutant::IgnoresTheLock, delete, foreign, 1, "S1"),
        (Mutant::IgnoresTheLease, delete, suspensions, 1, "S1"),
        (Mutant::NeverUnholds, delete, none, 3, "L2"),
    ];
    for (mutant, order, budget, n, rule) in wrong {
        let config = Config {
            budget,
            second: mutant == Mutant::IgnoresTheLease,
            // With leader 0, the run ends at partition 0 and has no update strategy to restore.
            leader: u8::from(mutant == Mutant::NeverUnholds),
            ..base(n, order)
        };
        let (caught, states) = violated(Checked::new(config, mutant));
        println!("{mutant:?} ({order}): {caught:?} after {states} states");
        assert!(
            caught.iter().any(|property| property.starts_with(rule)),
            "{mutant:?} ({order}) is caught by {caught:?}, not by {rule}"
        );
    }
}
