//! Tests of the partition and `OnDelete` settings that stop an uncontrolled rollout, even if a user
//! unpauses the operator.

use std::time::Duration;

use super::{codes, released};
use crate::{
    decide::{
        Decision,
        example::Example,
        operator::partition::{rollout_hold, safe_to_unpause},
    },
    model::{
        fact::Fact,
        kubernetes::workload::{ContainerState, UpdateStrategy},
        names::Pool,
        run::{
            action::{Action, Hold, ReleaseBy},
            halt::HaltReason,
            intent::Order,
        },
    },
};

fn partition(partition: u32) -> UpdateStrategy {
    UpdateStrategy::RollingUpdate {
        partition,
        max_unavailable_above_one: false,
    }
}

fn hold(hold: Hold) -> Decision {
    Decision::Act(Action::Hold {
        pool: Pool::Voters,
        hold,
    })
}

/// `prod-2` is leader, so it was skipped. `prod-1` was evicted and is terminating.
fn one_away() -> Example {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.lead(2);
    world.pass(Duration::from_millis(1));
    world.settle();
    let Decision::Act(release) = world.behind_holds() else {
        panic!("a release")
    };
    world.history.acted(&release, world.now);
    world.voters_mut().pods[1].terminating = true;
    world
}

/// Unpauses the operator as the field manager `by`, and lets the run observe it.
fn unpause(world: &mut Example, by: Option<&str>) {
    let cluster = world.cluster();
    cluster.operated().spec.paused = Some(false);
    cluster.operated().unpaused_by = by.map(ToOwned::to_owned);
    world.pass(Duration::from_millis(1));
}

#[test]
fn on_delete_lasts_from_the_eviction_until_the_pod_is_back() {
    let mut world = one_away();
    assert_eq!(world.voters().strategy, UpdateStrategy::OnDelete);
    assert_eq!(codes(&world.decide()), ["PodTerminating"]);
    world.voters_mut().pods.remove(1);
    assert_eq!(codes(&world.decide()), ["PodMissing"]);
    let mut world = one_away();
    world.replace(1);
    world.voters_mut().pods[1].ready = false;
    assert_eq!(world.decide(), hold(Hold::Partition(3)));
}

#[test]
fn an_unpause_makes_the_run_set_the_partition_pause_the_operator_again_and_halt() {
    let mut world = one_away();
    unpause(&mut world, Some("kubectl-edit"));
    assert_eq!(world.decide(), hold(Hold::Partition(3)));
    world.voters_mut().strategy = partition(3);
    assert!(matches!(
        world.decide(),
        Decision::Act(Action::Begin { .. })
    ));
    // The operator has reset the partition in the meantime, so the run sets it again.
    world.voters_mut().strategy = partition(0);
    assert_eq!(world.decide(), hold(Hold::Partition(3)));
    world.voters_mut().strategy = partition(3);
    world.operator().spec.paused = Some(true);
    world.pass(Duration::from_millis(1));
    let Decision::Halt(halt) = world.decide() else {
        panic!("a halt")
    };
    assert_eq!(halt.reason, HaltReason::Unpaused);
    assert!(halt.message.starts_with("kubectl-edit unpaused"));
}

/// `kubectl replace` and Argo CD's `Replace=true` write the manifest from Git, which has neither
/// the run record nor `spec.paused`.
#[test]
fn replacing_the_cluster_resource_makes_the_run_set_the_partition_and_halt() {
    let mut world = one_away();
    let cluster = world.cluster();
    cluster.run = Fact::Known(None);
    cluster.operated().spec.paused = None;
    assert_eq!(world.decide(), hold(Hold::Partition(3)));
    world.voters_mut().strategy = partition(3);
    let decision = world.decide();
    assert!(
        matches!(&decision, Decision::Halt(halt) if halt.reason == HaltReason::RecordLost),
        "{decision:?}"
    );
}

#[test]
fn an_unpause_keeps_the_partition_only_if_the_run_itself_lowered_it() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    let Decision::Act(release) = world.decide() else {
        panic!("a release")
    };
    world.history.acted(&release, world.now);
    world.voters_mut().strategy = partition(2);
    unpause(&mut world, None);
    assert!(matches!(
        world.decide(),
        Decision::Act(Action::Begin { .. })
    ));
    world.voters_mut().strategy = partition(1);
    assert_eq!(world.decide(), hold(Hold::Partition(3)));
}

/// If GitOps changes the version, the operator would write another template, and Kubernetes would
/// replace the upgraded pods first.
#[test]
fn a_changed_target_raises_the_partition_over_the_upgraded_pods_before_exit() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.finish(2);
    world.finish(1);
    let replaced = |world: &mut Example| {
        let cluster = world.cluster().clone();
        safe_to_unpause::list_exposed_pods(&cluster, world.voters()).len()
    };
    assert_eq!(safe_to_unpause::hold_before_leaving(&world.world()), None);
    assert_eq!(replaced(&mut world), 0);
    let changes: [fn(&mut Example); 2] = [
        |world| world.cluster().spec.version = "2.7.3".to_owned(),
        |world| world.cluster().spec.image = Some(crate::decide::example::image("2.7.3")),
    ];
    for change in changes {
        let mut world = world.clone();
        change(&mut world);
        assert_eq!(replaced(&mut world), 2, "those past the partition");
        assert_eq!(
            safe_to_unpause::hold_before_leaving(&world.world()),
            Some(Action::Hold {
                pool: Pool::Voters,
                hold: Hold::Partition(3)
            })
        );
        world.voters_mut().strategy = partition(3);
        assert_eq!(replaced(&mut world), 0);
        assert_eq!(safe_to_unpause::hold_before_leaving(&world.world()), None);
    }
}

#[test]
fn the_partition_is_set_before_exit_if_the_spec_is_new_and_the_template_is_old() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    let workload = world.voters_mut();
    workload.image = Some(crate::decide::example::image("2.6.2"));
    workload.update_revision = workload.current_revision.clone();
    workload.strategy = partition(0);
    assert_eq!(
        safe_to_unpause::hold_before_leaving(&world.world()),
        Some(Action::Hold {
            pool: Pool::Voters,
            hold: Hold::Partition(3)
        })
    );
    let cluster = world.cluster();
    cluster.spec.version = "2.6.2".to_owned();
    cluster.operated().status.upgrade = None;
    assert_eq!(
        safe_to_unpause::hold_before_leaving(&world.world()),
        None,
        "nothing was begun that could be rolled out"
    );
}

#[test]
fn on_delete_is_set_after_the_irreversible_step_so_that_no_pod_restarts_as_old() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.lead(2);
    world.pass(Duration::from_millis(1));
    world.settle();
    for ordinal in [1, 0] {
        world.behind_holds();
        world.replace(ordinal);
        world.behind_holds();
        world.settle();
        world.publish();
    }
    assert_eq!(world.voters().strategy, partition(3), "an old node leads");
    world.lead(1);
    world.run.newest_active = Some("2.7.2".parse().expect("a version"));
    world.pass(Duration::from_millis(1));
    assert_eq!(world.decide(), hold(Hold::OnDelete));
    assert!(safe_to_unpause::hold_before_leaving(&world.world()).is_some());
    world.behind_holds();
    world.settle();
    assert_eq!(released(&world.decide()), ("prod-2", ReleaseBy::Eviction));
    assert_eq!(safe_to_unpause::hold_before_leaving(&world.world()), None);
}

#[test]
fn a_broken_old_pod_is_evicted_only_if_its_replacement_could_start() {
    let mut world = Example::under_way("2.6.2", Order::ReverseOrdinal);
    world.finish(2);
    world.silent(1);
    let pod = &mut world.voters_mut().pods[1];
    pod.ready = false;
    pod.container = ContainerState::Absent;
    pod.unschedulable = Some("0/3 nodes are available".to_owned());
    world.settle();
    assert_eq!(codes(&world.decide()), ["PodNotReady"]);
    world.pass(Duration::from_secs(300));
    assert!(
        matches!(world.decide(), Decision::Halt(halt) if halt.reason == HaltReason::Unschedulable)
    );
    let pod = &mut world.voters_mut().pods[1];
    pod.unschedulable = None;
    pod.container = ContainerState::Waiting {
        reason: "CrashLoopBackOff".to_owned(),
        message: None,
    };
    world.in_step();
    assert_eq!(
        world.decide(),
        hold(Hold::OnDelete),
        "below the partition it would come back as it is"
    );
    for _ in 0..2 {
        let Decision::Act(release @ Action::Release { .. }) = world.behind_holds() else {
            panic!("a release")
        };
        assert_eq!(
            released(&Decision::Act(release.clone())),
            ("prod-1", ReleaseBy::Eviction)
        );
        world.history.acted(&release, world.now);
        world.history.released.clear();
    }
    let Decision::Halt(halt) = world.behind_holds() else {
        panic!("a halt")
    };
    assert_eq!(halt.reason, HaltReason::NotReplaced);
    assert!(halt.message.contains("replaced 2 times"));
}

/// With a partition, Kubernetes would replace the pods without waiting for them to catch up, and
/// the leader without a step-down.
#[test]
fn a_template_change_that_outdates_upgraded_pods_switches_to_on_delete() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.finish(2);
    world.finish(1);
    world.voters_mut().strategy = partition(1);
    assert_eq!(
        rollout_hold::list_outdated_again(&world.world(), world.voters()).count(),
        0
    );
    world.voters_mut().update_revision = "prod-restarted".to_owned();
    assert_eq!(
        rollout_hold::list_outdated_again(&world.world(), world.voters()).count(),
        2
    );
    assert_eq!(world.decide(), hold(Hold::OnDelete));
    // A partition that covers every pod is enough: before the irreversible step, a lost pod may
    // restart on the old version.
    world.voters_mut().strategy = partition(3);
    assert_ne!(world.decide(), hold(Hold::OnDelete));
}
