//! Interrupts each repair at every write, injects a cluster change, and then resumes or cancels it.

#![expect(clippy::print_stdout, reason = "the sweep reports its results")]

use std::{
    collections::{BTreeMap, BTreeSet},
    env,
    sync::{
        Mutex,
        atomic::{AtomicUsize, Ordering},
    },
    thread,
};

use sha2::{Digest as _, Sha256};

use super::{
    case,
    setups::{HALTING, MAIN, Setup, VARIANTS},
};
use crate::sim::repair::Violation;

const CHANGES: [&str; 11] = [
    "none",
    "writes",
    "day",
    "image",
    "init-job",
    "isolated-",
    "minority-",
    "dead-node-",
    "corrupt-",
    "claim-deleted-",
    "back",
];
const QUICK_CASES: usize = 20;
const VARIANT_CASES: usize = 250;

/// A stable pseudorandom number, so that adding a case does not change the choice of the others.
fn hash(text: &str) -> u32 {
    let digest = Sha256::digest(env::var("BAOCTL_REPAIR_SEED").unwrap_or_default() + text);
    u32::from_le_bytes([digest[0], digest[1], digest[2], digest[3]])
}

/// The writes of the last command of a case.
fn writes_of(case: &str) -> Vec<String> {
    case::begin(case).0.world.lock().repair.writes.clone()
}

/// Each way to interrupt the last command of `prefix` at one of `writes`.
fn interruptions(setup: &Setup, prefix: &str, writes: &[String]) -> Vec<String> {
    // The operator owns the pod template of its clusters, and is paused during a repair.
    let is_chart = setup.installation.scenario().cluster.is_chart();
    let applies = |change: &&str| match *change {
        "image" => is_chart,
        "back" => setup.installation.damage.can_come_back(),
        _ => true,
    };
    let mut all = Vec::new();
    for write in writes {
        for moment in ["before", "after", "lost"] {
            for change in CHANGES.into_iter().filter(applies) {
                let case = format!("{prefix}:{moment}:{write}:{change}");
                all.push(if change.ends_with('-') {
                    format!("{case}{}", hash(&case) % 3)
                } else {
                    case
                });
            }
        }
    }
    all
}

fn cases_of(setup: &Setup) -> Vec<String> {
    let start = format!("{} start", setup.name);
    let writes = writes_of(&start);
    let mut cases = Vec::new();
    for case in interruptions(setup, &start, &writes) {
        if case.contains(":lost:") {
            cases.push(case);
            continue;
        }
        for ending in ["continue", "cancel"] {
            let must_finish = ending == "continue"
                && HALTING.iter().all(|it| it.name != setup.name)
                && (case.ends_with(":none") || case.ends_with(":writes"));
            let suffix = if must_finish { " succeeds" } else { "" };
            cases.push(format!("{case} {ending}{suffix}"));
            match hash(&format!("{ending} {case}")) % 8 {
                0 => cases.push(format!("{case} format-3 {ending}")),
                1 => cases.push(format!("{case} {ending} accept")),
                _ => {}
            }
        }
    }
    // A cancellation has the most to undo just before the first irreversible write.
    let is_irreversible = |write: &&String| {
        ["remove-peer", "recover", "upload"]
            .iter()
            .any(|it| write.starts_with(it))
    };
    if let Some(write) = writes.iter().find(is_irreversible) {
        let moment = if setup.name.starts_with("restore") {
            "after"
        } else {
            "before"
        };
        let cancel = format!("{start}:{moment}:{write}:none cancel");
        cases.extend(interruptions(setup, &cancel, &writes_of(&cancel)));
    }
    cases
}

/// The cases of these setups, in a pseudorandom order.
fn shuffled<'a>(setups: impl IntoIterator<Item = &'a Setup>) -> Vec<String> {
    let mut cases: Vec<String> = setups.into_iter().flat_map(cases_of).collect();
    cases.sort_by_cached_key(|it| hash(it));
    cases
}

/// One case for each interruption of the main setups, and a sample for the variants.
fn covering_cases() -> Vec<String> {
    let mut cases = shuffled(MAIN);
    let mut seen = BTreeSet::new();
    cases.retain(|it| {
        seen.insert(
            it.rsplit_once(':')
                .map(|(interruption, _)| interruption.to_owned()),
        )
    });
    let variants = shuffled(VARIANTS.iter().chain(HALTING));
    cases.extend(variants.into_iter().take(VARIANT_CASES));
    cases.sort_by_cached_key(|it| hash(&format!("order {it}")));
    cases
}

/// Runs the cases on two threads, and groups the failures.
fn sweep(cases: &[String]) {
    assert!(!cases.is_empty(), "no case is selected");
    println!("running {} cases", cases.len());
    let next = AtomicUsize::new(0);
    let failures = Mutex::new(BTreeMap::<String, Vec<&str>>::new());
    let work = || {
        while let Some(case) = cases.get(next.fetch_add(1, Ordering::Relaxed)) {
            let (_, result) = case::run(case);
            println!("{case}: {result:?}");
            let Err(Violation(invariant, why)) = result else {
                continue;
            };
            let group = format!(
                "{invariant:?}: {}",
                why.replace(|it: char| it.is_ascii_digit(), "N")
            );
            failures
                .lock()
                .expect("the failures")
                .entry(group)
                .or_default()
                .push(case);
        }
    };
    thread::scope(|scope| {
        scope.spawn(work);
        work();
    });
    let failures = failures.into_inner().expect("the failures");
    let failed: usize = failures.values().map(Vec::len).sum();
    for (group, cases) in &failures {
        println!(
            "{} x {group}\n    {}",
            cases.len(),
            cases[..cases.len().min(6)].join("\n    ")
        );
    }
    println!("ran {} cases: {failed} failed", cases.len());
    assert_eq!(
        failed, 0,
        "for a transcript, run: BAOCTL_REPAIR_CASE='CASE' cargo test --lib \
         repair::sweep::repairs_keep_their_invariants_when_interrupted_at_every_write -- \
         --ignored --nocapture"
    );
}

#[test]
fn each_kind_of_repair_finishes_after_a_kill() {
    for setup in MAIN {
        let is_chart = setup.installation.scenario().cluster.is_chart();
        let write = if is_chart { "record#3" } else { "patch-prod#3" };
        super::incidents::passes(&format!(
            "{} start:after:{write}:none continue succeeds",
            setup.name
        ));
    }
}

#[test]
#[ignore = "long"]
fn a_sample_of_interrupted_repairs_keeps_the_invariants() {
    sweep(&shuffled(MAIN)[..QUICK_CASES]);
}

#[test]
#[ignore = "long"]
fn repairs_keep_their_invariants_when_interrupted_at_every_write() {
    if let Ok(case) = env::var("BAOCTL_REPAIR_CASE") {
        let (terminal, result) = case::run(&case);
        println!("{}", terminal.world.lock().repair.transcript.join("\n"));
        println!("result: {result:?}");
        return assert_eq!(result, Ok(()));
    }
    let Ok(filter) = env::var("BAOCTL_REPAIR_FILTER") else {
        return sweep(&covering_cases());
    };
    let filter = regex::Regex::new(&filter).expect("a regular expression");
    let mut cases = shuffled(MAIN.iter().chain(VARIANTS).chain(HALTING));
    cases.retain(|it| filter.is_match(it));
    println!("{} cases match", cases.len());
    cases.truncate(
        env::var("BAOCTL_REPAIR_LIMIT").map_or(usize::MAX, |it| it.parse().expect("a number")),
    );
    sweep(&cases);
}
