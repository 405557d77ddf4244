//! Injects known bugs into baoctl, and checks that a rehearsal detects each one. The bugs reproduce
//! weaknesses of the operator's upgrade code, or ignore facts that are easy to miss (see
//! `added/src/bugs.rs`).
//!
//! `cargo test --test bugs [-- NAME...]` applies `wrong_rules.yaml` to a copy of the sources and
//! builds it. It then enables one bug at a time, and runs the scenario and seed that trigger it. A
//! bug is detected if the invariant checker reports a violation, or if the result differs from the
//! scenario's expectation. The output marks the second case with "by its end". The same rehearsals
//! must pass without the bug. Weaknesses that have no injected bug are listed with a reason.
//!
//! One bug cannot be triggered: treating health status 200 as proof of leadership. Only a removed
//! leader returns a false 200, and no fault removes a peer.

#![expect(clippy::print_stdout, reason = "the table is what it is run for")]

mod cures;
mod program; // builds baoctl with the injected bugs
mod rehearsal; // runs one rehearsal in a child process
mod repairs;
mod scenarios; // the clusters and faults that trigger the bugs
mod sources; // injects the bugs into a copy of the sources
mod suite; // maps each bug to its scenario

use std::{
    collections::{BTreeMap, BTreeSet},
    env,
    path::Path,
    process::ExitCode,
    sync::{
        Mutex, PoisonError,
        atomic::{AtomicUsize, Ordering},
    },
    thread,
    time::Instant,
};

use rehearsal::play;
use suite::{Case, LAST, NOT_OURS, SUITE};

/// Fallback seeds to try if a case's own seed no longer triggers its bug.
const OTHERS: [u64; 8] = [1, 2, 3, 4, 5, 6, 7, 8];

/// How a bug was caught.
struct Catch {
    invariant: String,
    seed: u64,
    what: String,
}

fn main() -> ExitCode {
    let named: BTreeSet<String> = env::args()
        .skip(1)
        .filter(|word| !word.starts_with('-'))
        .collect();
    let are_others_caught = repairs::are_caught(&named) & cures::are_caught(&named);
    let cases: Vec<&Case> = SUITE
        .iter()
        .filter(|case| named.is_empty() || named.contains(case.bug))
        .collect();
    if cases.is_empty() {
        return ExitCode::from(u8::from(!are_others_caught));
    }
    let program = program::built();
    let began = Instant::now();
    let results = each(&cases, |case| caught(&program, case));
    println!("{:22} {:8} {:16} how", "bug", "weakness", "caught by");
    let mut missed = 0;
    for (case, how) in cases.iter().zip(&results) {
        let (by, how) = match how {
            Ok(catch) => (
                catch.invariant.as_str(),
                format!(
                    "{}, seed {}: {}",
                    case.scenario.name, catch.seed, catch.what
                ),
            ),
            Err(seen) => {
                missed += 1;
                ("MISSED", format!("{}: {seen}", case.scenario.name))
            }
        };
        println!("{:22} {:8} {by:16} {how}", case.bug, case.weakness);
    }
    for (weakness, why) in NOT_OURS {
        println!("{:22} {weakness:25} {why}", "-");
    }
    let forgotten = forgotten();
    if !forgotten.is_empty() {
        println!("neither here nor excused: {forgotten:?}");
    }
    let (clean, all) = clean(&program, &cases);
    println!(
        "caught {} of {}; without a bug {clean} of {all} rehearsals are clean; {} s",
        cases.len() - missed,
        cases.len(),
        began.elapsed().as_secs(),
    );
    ExitCode::from(u8::from(
        !are_others_caught || missed > 0 || clean < all || !forgotten.is_empty(),
    ))
}

/// Returns the numbers of the operator weaknesses that are in neither `SUITE` nor `NOT_OURS`.
fn forgotten() -> Vec<u32> {
    let bugs = SUITE.iter().map(|case| case.weakness);
    let excuses = NOT_OURS.iter().map(|(weakness, _)| *weakness);
    let known: BTreeSet<u32> = bugs
        .chain(excuses)
        .flat_map(|numbers| numbers.split(", "))
        .filter_map(|number| number.parse().ok())
        .collect();
    (1..=LAST)
        .filter(|number| !known.contains(number))
        .collect()
}

/// Runs the cases' rehearsals without a bug. Returns the number that passed and the total.
fn clean(program: &Path, cases: &[&Case]) -> (usize, usize) {
    let plays: BTreeMap<(&str, u64), &str> = cases
        .iter()
        .map(|case| ((case.scenario.name, case.seed), case.scenario.text))
        .collect();
    let plays: Vec<_> = plays.into_iter().collect();
    let objections = each(&plays, |((_, seed), text)| {
        play(program, text, *seed, "").unclean()
    });
    for (((name, seed), _), objection) in plays.iter().zip(&objections) {
        if let Some(objection) = objection {
            println!("{name}, seed {seed}, is not clean: {objection}");
        }
    }
    let unclean = objections.iter().flatten().count();
    (plays.len() - unclean, plays.len())
}

/// Returns how the bug was detected, or the result of the last rehearsal if it was missed.
fn caught(program: &Path, case: &Case) -> Result<Catch, String> {
    let mut seen = String::new();
    let others = OTHERS.into_iter().filter(|seed| *seed != case.seed);
    for seed in [case.seed].into_iter().chain(others) {
        let ending = play(program, case.scenario.text, seed, case.bug);
        if let Some((invariant, what)) = ending.objection() {
            return Ok(Catch {
                // Without a reported violation, attribute the unexpected result to the case's
                // invariant.
                invariant: invariant.unwrap_or_else(|| format!("{}, by its end", case.promise)),
                seed,
                what,
            });
        }
        seen = ending.to_string();
    }
    Err(seen)
}

/// Maps `act` over all items on two threads, and preserves their order.
fn each<T: Sync, R: Send>(all: &[T], act: impl Fn(&T) -> R + Sync) -> Vec<R> {
    let next = AtomicUsize::new(0);
    let done = Mutex::new(BTreeMap::new());
    thread::scope(|scope| {
        for _ in 0..2 {
            scope.spawn(|| {
                loop {
                    let number = next.fetch_add(1, Ordering::Relaxed);
                    let Some(item) = all.get(number) else { break };
                    let result = act(item);
                    done.lock()
                        .unwrap_or_else(PoisonError::into_inner)
                        .insert(number, result);
                }
            });
        }
    });
    let done = done.into_inner().unwrap_or_else(PoisonError::into_inner);
    done.into_values().collect()
}
