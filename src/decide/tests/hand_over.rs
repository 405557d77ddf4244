//! Tests of handing an unfinished upgrade over to the operator.

use super::codes;
use crate::{
    decide::{
        Decision,
        example::{Example, image},
    },
    model::{
        fact::Fact,
        kubernetes::workload::UpdateStrategy,
        run::{
            action::{Action, Hold},
            intent::{DriverChange, Order},
        },
    },
};

/// A run to hand over: one of three pods is upgraded, and the partition holds back the others.
fn one_done() -> Example {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.finish(2);
    world.voters_mut().strategy = UpdateStrategy::RollingUpdate {
        partition: 2,
        max_unavailable_above_one: false,
    };
    world.driver_change = DriverChange::ToOperator;
    world
}

#[test]
fn a_hand_over_writes_the_status_and_then_returns_control_to_the_operator() {
    let mut world = one_done();
    let Decision::Act(Action::HandOver {
        current_partition: 2,
        completed_pods,
    }) = world.decide()
    else {
        panic!("the status: {:?}", world.decide())
    };
    assert_eq!(completed_pods, [2]);
    let cluster = world.cluster();
    cluster.operated().status.operation_lock = None;
    if let Some(upgrade) = &mut cluster.operated().status.upgrade {
        upgrade.current_partition = 2;
        upgrade.completed_pods = vec![2];
    }
    // The lock is not acquired again, because the operator stays paused until this last write.
    assert_eq!(world.decide(), Decision::Act(Action::Relinquish));
    let cluster = world.cluster();
    cluster.run = Fact::Known(None);
    cluster.operated().spec.paused = None;
    assert_eq!(world.decide(), Decision::Done);
}

#[test]
fn a_recorded_failure_is_cleared_first_because_a_retry_would_delete_every_old_pod() {
    let mut world = one_done();
    let cluster = world.cluster();
    cluster.operated().status.operation_lock = None;
    if let Some(upgrade) = &mut cluster.operated().status.upgrade {
        upgrade.current_partition = 2;
        upgrade.failure_reason = Some("CrashLoop".to_owned());
    }
    assert!(matches!(
        world.decide(),
        Decision::Act(Action::HandOver { .. })
    ));
}

#[test]
fn a_hand_over_waits_for_a_terminating_pod() {
    let mut world = one_done();
    world.voters_mut().pods[1].terminating = true;
    assert_eq!(codes(&world.decide()), ["PodTerminating"]);
}

#[test]
fn a_hand_over_first_sets_a_partition_that_holds_back_the_old_pods() {
    let mut world = one_done();
    world.voters_mut().strategy = UpdateStrategy::OnDelete;
    assert!(matches!(
        world.decide(),
        Decision::Act(Action::Hold {
            hold: Hold::Partition(2),
            ..
        })
    ));
}

#[test]
fn the_partition_holds_back_every_pod_if_the_template_is_still_old() {
    // The unpaused operator updates the template. Without a partition, Kubernetes would immediately
    // roll out every pod.
    let mut world = one_done();
    for pod in &mut world.voters_mut().pods {
        pod.revision = "prod-2.6.2".to_owned();
    }
    let workload = world.voters_mut();
    workload.strategy = UpdateStrategy::OnDelete;
    workload.image = Some(image("2.6.2"));
    workload.update_revision = "prod-2.6.2".to_owned();
    world.settle();
    assert!(matches!(
        world.decide(),
        Decision::Act(Action::Hold {
            hold: Hold::Partition(3),
            ..
        })
    ));
}
