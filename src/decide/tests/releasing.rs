//! Tests of which pod is replaced next, when an eviction is retried, and when the run waits.

use std::time::Duration;

use super::{alone, break_pod, codes, released, replaced};
use crate::{
    decide::{
        Decision,
        example::Example,
        observed::history::{Refusal, StepDown},
    },
    model::{
        fact::Fact,
        kubernetes::workload::UpdateStrategy,
        names::{PodName, Pool},
        run::{
            action::{Action, Hold, ReleaseBy},
            blocker::Blocker,
            halt::HaltReason,
            intent::Order,
        },
    },
};

const SECOND: Duration = Duration::from_secs(1);

fn partition(partition: u32) -> UpdateStrategy {
    UpdateStrategy::RollingUpdate {
        partition,
        max_unavailable_above_one: false,
    }
}

/// `prod-2` is leader, so the next pod must be evicted instead of replaced by the partition.
fn below_partition() -> Example {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.lead(2);
    world.pass(SECOND);
    world.settle();
    world
}

fn let_go(world: &mut Example) {
    let Decision::Act(release @ Action::Release { .. }) = world.behind_holds() else {
        panic!("a release: {:?}", world.decide())
    };
    world.history.acted(&release, world.now);
}

#[test]
fn a_pod_replacement_is_requested_once_and_then_awaited() {
    let mut world = below_partition();
    let_go(&mut world);
    assert_eq!(codes(&world.decide()), ["AwaitingReplacement"]);
    let mut world = Example::under_way("2.6.2", Order::ReverseOrdinal);
    world.voters_mut().strategy = partition(2);
    assert_eq!(codes(&world.decide()), ["AwaitingReplacement"]);
    let mut world = alone(Order::ReverseOrdinal);
    world.voters_mut().strategy = partition(0);
    assert_eq!(
        codes(&world.decide()),
        ["AwaitingReplacement"],
        "the only voter leads, and goes all the same"
    );
}

#[test]
fn the_partition_is_lowered_again_if_it_still_holds_back_the_next_pod() {
    let mut world = Example::under_way("2.6.2", Order::ReverseOrdinal);
    let_go(&mut world);
    assert_eq!(
        released(&world.decide()),
        ("prod-2", ReleaseBy::Partition(2)),
        "the partition itself shows what it has let go"
    );
}

#[test]
fn a_broken_pod_that_was_evicted_is_not_evicted_again() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    break_pod(&mut world, 2);
    world.silent(2);
    world.settle();
    assert_eq!(
        released(&world.behind_holds()),
        ("prod-2", ReleaseBy::Eviction)
    );
    let_go(&mut world);
    assert_eq!(codes(&world.decide()), ["AwaitingReplacement"]);
    world.voters_mut().strategy = partition(2);
    assert_eq!(
        released(&world.decide()),
        ("prod-2", ReleaseBy::Eviction),
        "the controller replaces no broken pod of a partition"
    );
}

#[test]
fn a_pod_that_is_still_starting_is_not_evicted() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.voters_mut().pods[2].ready = false;
    assert_eq!(codes(&world.decide()), ["PodNotReady"]);
}

#[test]
fn a_broken_pod_is_evicted_despite_the_budget_but_not_while_another_server_is_down() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    break_pod(&mut world, 2);
    world.silent(2);
    world.observed.disruptions_allowed = Fact::Known(Some(0));
    world.settle();
    assert_eq!(
        released(&world.behind_holds()),
        ("prod-2", ReleaseBy::Eviction)
    );
    world.silent(1);
    assert!(codes(&world.behind_holds()).contains(&"NodeSilent"));
}

#[test]
fn a_refused_eviction_is_retried_after_a_delay_that_applies_only_to_that_pod() {
    let mut world = below_partition();
    world.behind_holds();
    let pod = world.voters().pods[1].pod.clone();
    for (conflict, pause) in [(false, 2 * SECOND), (true, 120 * SECOND)] {
        let mut world = world.clone();
        let refused = Refusal {
            pod: pod.clone(),
            at: world.now,
            why: "the budget needs 3 healthy pods".to_owned(),
            conflict,
        };
        world.history.refused = Some(refused.clone());
        world.now += pause.checked_sub(Duration::from_millis(1)).expect("longer");
        world.in_step();
        let Decision::Wait { blockers, .. } = world.decide() else {
            panic!("a wait")
        };
        assert_eq!(
            blockers,
            [Blocker::EvictionRefused {
                pod: pod.name.clone(),
                why: refused.why.clone(),
            }]
        );
        world.now += Duration::from_millis(1);
        assert_eq!(released(&world.decide()), ("prod-1", ReleaseBy::Eviction));
    }
    world.history.refused = Some(Refusal {
        pod: world.voters().pods[0].pod.clone(),
        at: world.now,
        why: "too many requests".to_owned(),
        conflict: true,
    });
    assert_eq!(released(&world.decide()), ("prod-1", ReleaseBy::Eviction));
}

#[test]
fn step_downs_are_15_seconds_apart_even_for_different_servers() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.finish(2);
    world.finish(1);
    let asked = world.now;
    world.history.step_downs.push(StepDown {
        node: world.voters().pods[1].pod.clone(),
        at: asked,
        accepted: true,
        left: false,
        settled: true,
    });
    world.now = asked + Duration::from_millis(14_999);
    world.in_step();
    let Decision::Wait { blockers, .. } = world.decide() else {
        panic!("a wait")
    };
    assert_eq!(
        blockers,
        [Blocker::LeaderUnsettled {
            leader: PodName::of("prod", 0),
            active_ms: 14_999,
            needed_ms: 15_000,
        }]
    );
    world.now = asked + 15 * SECOND;
    assert!(matches!(
        world.behind_holds(),
        Decision::Act(Action::StepDown { node }) if node.name.as_str() == "prod-0"
    ));
}

#[test]
fn an_external_change_of_the_template_image_halts_the_run() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.history.image_set.push(Pool::Voters);
    world.voters_mut().image = Some("registry.example/openbao:2.7.1".to_owned());
    let Decision::Halt(halt) = world.decide() else {
        panic!("a halt")
    };
    assert_eq!(halt.reason, HaltReason::WorkloadChanged);
}

#[test]
fn the_image_is_set_only_if_the_partition_covers_every_pod() {
    let mut world = Example::under_way("2.6.2", Order::ReverseOrdinal);
    world.voters_mut().image = Some("registry.example/openbao:2.6.2".to_owned());
    let sets = |world: &mut Example, at| {
        world.voters_mut().strategy = partition(at);
        match world.decide() {
            Decision::Act(Action::SetImage { .. }) => true,
            Decision::Act(Action::Hold { hold, .. }) => {
                assert_eq!(hold, Hold::Partition(3));
                false
            }
            other => panic!("neither held nor set: {other:?}"),
        }
    };
    assert!(!sets(&mut world, 2));
    assert!(sets(&mut world, 3));
    assert!(sets(&mut world, 4));
}

#[test]
fn the_run_waits_for_the_observed_generation_of_the_statefulset() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.voters_mut().generation = 2;
    assert_eq!(codes(&world.decide()), ["NotObserved"]);
}

#[test]
fn a_missing_pod_blocks_the_next_replacement() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.voters_mut().pods.remove(1);
    assert_eq!(codes(&world.decide()), ["PodMissing"]);
}

#[test]
fn a_wrong_server_version_is_reported_unless_the_pod_is_terminating() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.finish(2);
    if let Fact::Known(health) = &mut world.node(2).health {
        health.version = Some("2.7.1".parse().expect("a version"));
    }
    // Ownership, target and progress are checked first, so keep them from causing an action.
    world.history.published = Some((3, Vec::new()));
    assert_eq!(codes(&world.decide()), ["WrongVersion"]);
    world.voters_mut().pods[2].terminating = true;
    assert_eq!(codes(&world.decide()), ["PodTerminating"]);
}

#[test]
fn a_fully_upgraded_cluster_does_not_complete_without_a_leader() {
    let mut world = replaced();
    world.pass(SECOND);
    world.settle();
    world.publish();
    assert_eq!(
        world.decide(),
        Decision::Act(Action::Unhold { pool: Pool::Voters })
    );
    world.claims(1, false);
    assert_eq!(codes(&world.decide()), ["NoLeader"]);
}
