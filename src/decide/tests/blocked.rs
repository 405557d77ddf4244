//! Tests that a wait reports what blocks it and that a halt reports the next steps.

use std::time::Duration;

use super::{
    advice, break_pod, codes,
    template::{perform, upgraded},
};
use crate::{
    decide::{Decision, example::Example, observed::history::Refusal},
    model::{
        fact::Fact,
        kubernetes::budget::DisruptionBudget,
        run::{
            blocker::Blocker,
            halt::{Halt, HaltReason},
        },
    },
};

/// A recorded run on a Helm chart cluster, with no pod replaced yet.
fn chart() -> Example {
    let mut world = upgraded("2.6.2");
    let Decision::Act(begin) = world.decide() else {
        panic!("the run must start");
    };
    perform(&mut world, &begin);
    world
}

fn exhaust_budget(world: &mut Example, healthy: i32, required: i32) {
    world.observed.disruptions_allowed = Fact::Known(Some(0));
    world.observed.budget = Some(DisruptionBudget {
        name: "team".to_owned(),
        allowed: 0,
        healthy,
        required,
        never_allows: required == 3,
    });
}

fn halted(world: &mut Example) -> Halt {
    match world.decide() {
        Decision::Halt(halt) => halt,
        other => panic!("not a halt: {other:?}"),
    }
}

fn next_steps(world: &Example, halt: &Halt) -> String {
    advice(halt, world).join("\n")
}

#[test]
fn a_long_wait_names_the_pod_disruption_budget() {
    let mut world = chart();
    exhaust_budget(&mut world, 2, 2);
    assert_eq!(codes(&world.decide()), ["BudgetExhausted"]);
    world.settle();
    let Decision::Wait { blockers } = world.decide() else {
        panic!("the budget can still recover");
    };
    assert!(
        blockers[0]
            .to_string()
            .starts_with("PodDisruptionBudget team")
    );
}

#[test]
fn a_budget_that_never_allows_an_eviction_halts_at_once() {
    let mut world = chart();
    exhaust_budget(&mut world, 3, 3);
    let halt = halted(&mut world);
    assert_eq!(halt.reason, HaltReason::EvictionBlocked);
    assert!(halt.message.contains("team never allows"), "{halt:?}");
    assert!(next_steps(&world, &halt).contains("edit pdb team"));
}

#[test]
fn a_budget_that_protects_crashed_pods_halts_at_once_with_a_remedy() {
    let mut world = chart();
    for ordinal in [0, 1] {
        break_pod(&mut world, ordinal as usize);
        world.silent(ordinal);
    }
    exhaust_budget(&mut world, 1, 2);
    world.history.refused = Some(Refusal {
        pod: world.voters().pods[1].pod.clone(),
        at: world.now,
        why: "Cannot evict pod as it would violate the pod's disruption budget.".to_owned(),
        conflict: false,
    });
    let mut starting = world.clone();
    starting.voters_mut().pods[0].container =
        crate::model::kubernetes::workload::ContainerState::Absent;
    assert_eq!(codes(&starting.decide()), ["EvictionRefused"]);

    let halt = halted(&mut world);
    assert_eq!(halt.reason, HaltReason::EvictionBlocked);
    let next = next_steps(&world, &halt);
    assert!(
        next.contains("patch pdb team") && next.contains("AlwaysAllow"),
        "{next}"
    );
    assert!(next.contains("delete pod prod-0 prod-1"), "{next}");
}

#[test]
fn the_advice_for_a_leaderless_chart_cluster_keeps_the_on_delete_strategy() {
    let mut world = chart();
    world.claims(0, false);
    let next = next_steps(&world, &Halt::new(HaltReason::NoLeader, "no leader"));
    assert!(
        next.contains("kubectl -n vault delete pod prod-2"),
        "{next}"
    );
    assert!(!next.contains("RollingUpdate"), "{next}");
}

#[test]
fn an_idle_cluster_without_a_token_asks_for_a_write() {
    let mut world = chart();
    // One long gap after the fixture's own would look like a slow connection.
    for _ in 0..10 {
        world.pass(Duration::from_secs(1));
    }
    assert_eq!(
        codes(&world.clone().decide()),
        ["NotCaughtUp"; 2],
        "a token writes"
    );
    if let Fact::Known(members) = &mut world.observed.membership {
        members.assumed = true;
    }
    assert_eq!(world.decide(), Decision::wait(Blocker::NeedsWrite));

    let mut written = world.clone();
    written.in_step();
    assert!(matches!(written.decide(), Decision::Act(_)));

    let mut behind = world.clone();
    if let Fact::Known(answer) = &mut behind.node(2).leader {
        answer.applied_index = Some(1);
    }
    assert_eq!(codes(&behind.decide()), ["NotCaughtUp", "NeedsWrite"]);

    world.pass(world.start_timeout.max(Duration::from_secs(600)));
    let halt = halted(&mut world);
    let next = next_steps(&world, &halt);
    assert!(
        next.contains("bao write") && next.contains("--token-file"),
        "{next}"
    );
}
