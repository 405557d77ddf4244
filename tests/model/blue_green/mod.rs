//! Model-checks the Raft membership changes of a blue/green upgrade and its rollback, starting when
//! green has joined as non-voters.
//!
//! In this model, autopilot applies requested changes one at a time in any order, and baoctl can
//! restart between any two steps.

mod checked; // the model, its properties and the termination check
mod drive; // the upgrade loop, which calls the real `decide`
mod mutants; // injected bugs that the checker must detect
mod rules; // the invariants, checked against the actual state
mod state; // the model state
mod view; // converts the model state to the inputs of `decide`
mod world; // state transitions that baoctl does not cause

use checked::{Checked, Config};
use mutants::Mutant;
use state::Budget;
use world::World;

use crate::explored::{explore, violated};

fn base(n: u8, one_way: bool) -> Config {
    Config {
        world: World {
            n,
            one_way,
            late_state: false,
        },
        leader: 0,
        budget: Budget::default(),
    }
}

/// Named fault budgets, each of which allows at most one fault.
fn faults() -> [(&'static str, Budget); 6] {
    let none = Budget::default();
    let deaths = 1;
    let failovers = 1;
    let lost = 1;
    let answers = 1;
    let races = 1;
    [
        ("nothing goes wrong", none),
        ("a node dies", Budget { deaths, ..none }),
        ("a failover", Budget { failovers, ..none }),
        ("a change is forgotten", Budget { lost, ..none }),
        ("an answer lost", Budget { answers, ..none }),
        ("a race", Budget { races, ..none }),
    ]
}

fn configs(n: u8, one_way: bool, turns: u8) -> impl Iterator<Item = (String, Config)> {
    let pair = if one_way { "one way" } else { "patch" };
    let back = if turns > 0 { ", turned back" } else { "" };
    faults().into_iter().map(move |(name, budget)| {
        let config = Config {
            budget: Budget { turns, ..budget },
            ..base(n, one_way)
        };
        (format!("blue/green {n}, {pair}{back}, {name}"), config)
    })
}

/// Changes a configuration so that autopilot reports stale state.
fn late((name, mut config): (String, Config)) -> (String, Config) {
    config.world.late_state = true;
    (format!("{name}, a late state"), config)
}

/// The configurations that are checked by default.
fn ordinary() -> Vec<(String, Config)> {
    let back = || configs(3, false, 1).take(1);
    let three = configs(3, true, 0).chain(back()).chain(back().map(late));
    three.chain(configs(5, true, 0).take(1)).collect()
}

/// The configurations for `BAOCTL_MODEL=full`, smallest first.
fn full() -> Vec<(String, Config)> {
    let mut all = ordinary();
    all.extend(configs(3, false, 1).skip(1));
    all.extend(configs(3, false, 1).skip(1).map(late));
    all.extend(configs(3, true, 1));
    all.extend(configs(3, false, 0));
    let none = Budget::default();
    let pairs = [
        (
            "a node dies, a failover",
            Budget {
                deaths: 1,
                failovers: 1,
                ..none
            },
        ),
        (
            "a node dies, a change is forgotten",
            Budget {
                deaths: 1,
                lost: 1,
                ..none
            },
        ),
        (
            "a node dies, a race",
            Budget {
                deaths: 1,
                races: 1,
                ..none
            },
        ),
        (
            "a failover, a race",
            Budget {
                failovers: 1,
                races: 1,
                ..none
            },
        ),
        (
            "two failovers",
            Budget {
                failovers: 2,
                ..none
            },
        ),
    ];
    for (name, budget) in pairs {
        let budget = Budget { turns: 1, ..budget };
        let config = Config {
            budget,
            ..base(3, false)
        };
        all.push((format!("blue/green 3, patch, turned back, {name}"), config));
    }
    all.extend(configs(5, true, 1).take(3));
    all.extend(configs(5, false, 1).take(3));
    all
}

#[test]
#[ignore = "long"]
fn blue_green_invariants_hold_in_every_reachable_state() {
    let wanted = std::env::var("BAOCTL_MODEL").unwrap_or_default();
    let configs = match wanted.as_str() {
        "" => ordinary(),
        "full" => full(),
        part => {
            let all = full().into_iter();
            all.filter(|(name, _)| name.contains(part)).collect()
        }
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
fn the_model_checker_detects_each_injected_blue_green_bug() {
    let none = Budget::default();
    let deaths = Budget { deaths: 1, ..none };
    let turns = Budget { turns: 1, ..none };
    let wrong = [
        (Mutant::IgnoresCatchUp, deaths, "G1"),
        (Mutant::TakesSilenceForHealth, deaths, "G2"),
        (Mutant::ForgetsEarlierVotes, turns, "G2"),
        (Mutant::DemotesEarly, none, "G3"),
        (Mutant::StepsDownEarly, none, "heir"),
        (Mutant::MovesServiceEarly, none, "G4"),
        (Mutant::RemovesVoters, none, "G5"),
        (Mutant::RemovesBlue, turns, "G5"),
        (Mutant::ScalesEarly, none, "G8"),
        (Mutant::IgnoresTheDoor, turns, "S6"),
        (Mutant::CompletesEarly, none, "S8"),
        (Mutant::NeverMovesService, none, "L2"),
    ];
    for (mutant, budget, rule) in wrong {
        let patch = [Mutant::RemovesBlue, Mutant::ForgetsEarlierVotes];
        let one_way = !patch.contains(&mutant);
        let mut config = Config {
            budget,
            ..base(3, one_way)
        };
        // This bug requires stale autopilot state. Otherwise, baoctl observes the requests of the
        // previous process.
        config.world.late_state = mutant == Mutant::ForgetsEarlierVotes;
        let (caught, states) = violated(Checked::new(config, mutant));
        println!("{mutant:?}: {caught:?} after {states} states");
        assert!(
            caught.iter().any(|property| property.starts_with(rule)),
            "{mutant:?} is caught by {caught:?}, not by {rule}"
        );
    }
}
