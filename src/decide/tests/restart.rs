//! Tests of a rolling restart, which replaces every pod without changing its version.

use std::time::Duration;

use super::{codes, released};
use crate::{
    decide::{Decision, example::Example},
    model::{
        fact::Fact,
        kubernetes::workload::UpdateStrategy,
        names::Pool,
        run::{
            action::{Action, Hold, ReleaseBy},
            halt::HaltReason,
            intent::Order,
        },
    },
};

/// A restart in progress, with no pod replaced yet and `prod-1` as leader.
fn restarting() -> Example {
    let mut world = Example::under_way("2.7.2", Order::LeaderLast);
    let pods = world.voters().pods.iter();
    world.run.restarts = pods.map(|pod| pod.pod.uid.clone()).collect();
    let stored = world.run.clone();
    let cluster = world.cluster();
    cluster.run = Fact::Known(Some(stored));
    cluster.operated().status.upgrade = None;
    world.history.published = None;
    world.voters_mut().strategy = UpdateStrategy::RollingUpdate {
        partition: 0,
        max_unavailable_above_one: false,
    };
    world.lead(1);
    world.pass(Duration::from_millis(1));
    world.settle();
    world
}

/// Asserts that pod `ordinal` is evicted next, then recreates it and lets it catch up.
fn next_is_back(world: &mut Example, ordinal: u32) {
    let decision = world.decide();
    let name = format!("prod-{ordinal}");
    assert_eq!(released(&decision), (name.as_str(), ReleaseBy::Eviction));
    let Decision::Act(action) = decision else {
        panic!("no act");
    };
    world.history.acted(&action, world.now);
    assert_eq!(codes(&world.decide()), ["AwaitingReplacement"]);
    world.replace(ordinal);
    world.settle();
}

#[test]
fn each_pod_is_evicted_once_the_leader_last_and_nothing_else_is_written() {
    let mut world = restarting();
    next_is_back(&mut world, 2);
    next_is_back(&mut world, 0);
    let decision = world.decide();
    let Decision::Act(step_down @ Action::StepDown { node }) = &decision else {
        panic!("no step-down: {decision:?}");
    };
    assert_eq!(node.name.as_str(), "prod-1");
    world.history.acted(step_down, world.now);
    world.lead(0);
    world.settle();
    next_is_back(&mut world, 1);
    assert_eq!(world.decide(), Decision::Act(Action::Complete));
    world.history.acted(&Action::Complete, world.now);
    world.operator().status.operation_lock = None;
    assert_eq!(world.decide(), Decision::Act(Action::Relinquish));
}

#[test]
fn a_removed_lock_is_acquired_again_and_a_removed_record_halts_the_restart() {
    let mut world = restarting();
    world.operator().status.operation_lock = None;
    let lock = Action::TakeLock { displaced: None };
    assert_eq!(world.decide(), Decision::Act(lock));
    // A missing run record must not be mistaken for a finished restart either.
    world.cluster().run = Fact::Known(None);
    let decision = world.decide();
    assert!(
        matches!(&decision, Decision::Halt(halt) if halt.reason == HaltReason::RecordLost),
        "{decision:?}"
    );
}

#[test]
fn an_image_change_in_the_template_or_spec_halts_the_restart() {
    let halts = |world: &mut Example| match world.decide() {
        Decision::Halt(halt) => halt.reason,
        other => panic!("no halt: {other:?}"),
    };
    let mut world = restarting();
    world.voters_mut().image = Some(crate::decide::example::image("2.7.3"));
    assert_eq!(halts(&mut world), HaltReason::WorkloadChanged);
    let mut world = restarting();
    world.cluster().spec.image = Some("another".to_owned());
    assert_eq!(halts(&mut world), HaltReason::TargetChanged);
}

#[test]
fn a_template_change_during_a_restart_switches_to_on_delete() {
    let mut world = restarting();
    next_is_back(&mut world, 2);
    world.voters_mut().update_revision = "prod-reloaded".to_owned();
    let hold = Action::Hold {
        pool: Pool::Voters,
        hold: Hold::OnDelete,
    };
    assert_eq!(world.decide(), Decision::Act(hold));
}
