//! Tests of random fault sequences, determinism and event scheduling.

use std::{fmt::Write, time::Duration};

use super::bench::{Bench, NEW, OLD, shape};
use crate::sim::{processes::Processes, rng::SimRng};

/// Disrupts and restores one random server at a time, with SIGTERM, SIGKILL, a step-down, a freeze
/// or a partition. Asserts that no acknowledged write is lost, and returns a trace of the observed
/// states.
fn schedule(seed: u64) -> String {
    let mut rng = SimRng::seeded(seed ^ 0x5eed);
    let voters = if rng.permille(500) { 3 } else { 5 };
    let release = if rng.permille(500) { OLD } else { NEW };
    let mut bench = Bench::of(shape(&vec![release; voters], 0), seed);
    let mut told = String::new();
    for _ in 0..6 {
        let pod = format!("prod-{}", rng.below(voters as u64));
        let uid = bench.uid(&pod);
        let peer = format!("prod-{}", rng.below(voters as u64));
        match rng.below(6) {
            0 => bench.servers.terminate(&uid, bench.now),
            1 | 2 => bench.servers.kill(&uid, bench.now),
            3 => bench.servers.step_down(bench.now),
            4 => bench.servers.pause(&uid, bench.now),
            _ => bench.servers.cut(&pod, &peer, bench.now),
        }
        bench.wait(rng.below(14_000));
        bench.servers.resume(&uid, bench.now);
        bench.servers.mend(&pod, &peer, bench.now);
        let uid = bench.uid(&pod);
        if bench.node(&pod).ending {
            bench.exits(&uid, 15_000);
        }
        if !bench.node(&pod).running {
            bench.start(&pod, release);
        }
        bench.wait(rng.below(9000));
        let truth = bench.servers.truth();
        assert_eq!((truth.lost, truth.not_on_a_majority), (0, 0), "seed {seed}");
        let status = bench.health(&pod);
        let _ = write!(told, "{:?} {:?} {status:?};", truth.active, truth.log);
    }
    bench
        .until(60_000, |bench| bench.active().is_some())
        .expect("it recovers");
    bench.wait(8000);
    let truth = bench.servers.truth();
    assert_eq!((truth.lost, truth.not_on_a_majority), (0, 0), "seed {seed}");
    assert!(
        truth.acknowledged > 500,
        "seed {seed}: {}",
        truth.acknowledged
    );
    for node in truth.nodes {
        assert_eq!(
            node.last_index,
            truth.log.last().map_or(0, |run| run.last),
            "seed {seed}"
        );
    }
    let _ = write!(told, "{:?}", bench.servers.acknowledged());
    told
}

#[test]
fn no_acknowledged_write_is_lost_under_random_faults() {
    for seed in 0..200 {
        schedule(seed);
    }
}

#[test]
fn the_same_seed_produces_the_same_simulation_trace() {
    for seed in [3, 17] {
        assert_eq!(schedule(seed), schedule(seed));
    }
    assert_ne!(schedule(3), schedule(17));
}

#[test]
fn the_polling_interval_does_not_affect_the_simulation_result() {
    let run = |step: u64| {
        let mut bench = Bench::of(shape(&[NEW; 3], 0), 5);
        bench.servers.step_down(bench.now);
        for _ in 0..(12_000 / step) {
            bench.wait(step);
        }
        let uid = bench.uid("prod-1");
        bench.servers.kill(&uid, bench.now);
        for _ in 0..(24_000 / step) {
            bench.wait(step);
        }
        let acknowledged = bench.servers.acknowledged().to_vec();
        (bench.servers.truth(), acknowledged)
    };
    assert_eq!(run(1), run(3000));
    assert!(run(1).0.acknowledged > 1000);
}

#[test]
fn a_stable_cluster_accepts_writes_without_scheduling_wakeups() {
    let mut bench = Bench::of(shape(&[NEW; 3], 0), 5);
    bench.wait(60_000);
    assert_eq!(bench.servers.due(), None);
    let gap = bench.servers.truth().longest_gap;
    assert!(gap <= Duration::from_millis(20), "{gap:?}");
}

#[test]
fn a_slow_follower_lags_and_catches_up_when_the_fault_ends() {
    let mut bench = Bench::of(shape(&[NEW; 3], 0), 5);
    bench
        .servers
        .slow("prod-2", Some(Duration::from_secs(4)), bench.now);
    bench.wait(3900);
    let behind = bench.node("prod-0").last_index - bench.node("prod-2").last_index;
    assert!((150..=200).contains(&behind), "{behind}");
    bench.servers.slow("prod-2", None, bench.now);
    bench.wait(20);
    assert_eq!(
        bench.node("prod-0").last_index,
        bench.node("prod-2").last_index
    );
}
