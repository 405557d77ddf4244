//! Tests of the order of steps in a rolling upgrade without faults.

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
            intent::Order,
        },
    },
};

#[test]
fn a_run_first_takes_the_lock_and_then_writes_its_record() {
    let mut world = Example::three("2.6.2");
    assert_eq!(
        world.decide(),
        Decision::Act(Action::TakeLock { displaced: None })
    );
    let holder = world.run.holder();
    world.operator().status.operation_lock = Some(crate::model::operation_lock::OperationLock {
        operation: "Upgrade".to_owned(),
        holder,
        message: None,
        renewed_at: None,
    });
    assert!(
        matches!(world.decide(), Decision::Act(Action::Begin { record }) if record.paused_before.is_none())
    );
}

#[test]
fn the_spec_is_not_changed_until_the_operator_is_idle() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.history.operator_quiet = false;
    world.history.published = None;
    let cluster = world.cluster();
    cluster.spec.version = "2.6.2".to_owned();
    cluster.spec.image = Some(crate::decide::example::image("2.6.2"));
    cluster.operated().status.upgrade = None;
    cluster.resource_version.0 = "2".to_owned();
    world.pass(Duration::from_secs(1));
    assert_eq!(codes(&world.decide()), ["OperatorNotPaused"]);
    world.observed.active_jobs = Fact::Known(vec!["upgrade-prod-x".to_owned()]);
    assert_eq!(codes(&world.decide()), ["JobsRunning"]);
    world.observed.active_jobs = Fact::not_read("forbidden");
    assert_eq!(codes(&world.decide()), ["Unseen"]);
}

#[test]
fn the_image_is_set_only_after_the_controller_has_observed_the_partition() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    let workload = world.voters_mut();
    workload.image = Some(crate::decide::example::image("2.6.2"));
    workload.update_revision = workload.current_revision.clone();
    workload.strategy = UpdateStrategy::RollingUpdate {
        partition: 0,
        max_unavailable_above_one: false,
    };
    let hold = Hold::Partition(3);
    let pool = Pool::Voters;
    assert_eq!(world.decide(), Decision::Act(Action::Hold { pool, hold }));
    world.voters_mut().strategy = UpdateStrategy::RollingUpdate {
        partition: 3,
        max_unavailable_above_one: false,
    };
    world.voters_mut().generation = 2;
    assert_eq!(codes(&world.decide()), ["NotObserved"]);
    world.voters_mut().observed_generation = 2;
    assert!(matches!(
        world.decide(),
        Decision::Act(Action::SetImage { .. })
    ));
}

#[test]
fn reverse_ordinal_lowers_the_partition_one_pod_at_a_time() {
    let mut world = Example::under_way("2.6.2", Order::ReverseOrdinal);
    assert_eq!(
        released(&world.decide()),
        ("prod-2", ReleaseBy::Partition(2))
    );
    world.finish(2);
    assert_eq!(
        released(&world.decide()),
        ("prod-1", ReleaseBy::Partition(1))
    );
    world.finish(1);
    assert!(
        matches!(world.behind_holds(), Decision::Act(Action::StepDown { node }) if node.name.as_str() == "prod-0")
    );
}

#[test]
fn leader_last_skips_the_leader_and_evicts_the_standbys_first() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.lead(2);
    world.pass(Duration::from_millis(1));
    world.settle();
    let on_delete = Decision::Act(Action::Hold {
        pool: Pool::Voters,
        hold: Hold::OnDelete,
    });
    let back = Decision::Act(Action::Hold {
        pool: Pool::Voters,
        hold: Hold::Partition(3),
    });
    for (ordinal, name) in [(1, "prod-1"), (0, "prod-0")] {
        assert_eq!(world.decide(), on_delete);
        assert_eq!(released(&world.behind_holds()), (name, ReleaseBy::Eviction));
        world.replace(ordinal);
        assert_eq!(world.decide(), back, "as soon as it is back");
        world.behind_holds();
        world.settle();
        world.publish();
    }
    assert!(
        matches!(world.behind_holds(), Decision::Act(Action::StepDown { node }) if node.name.as_str() == "prod-2")
    );
}

#[test]
fn the_strategy_switches_to_on_delete_if_the_partition_would_replace_the_leader() {
    let mut world = Example::under_way("2.6.2", Order::ReverseOrdinal);
    world.finish(2);
    world.lead(1);
    world.pass(Duration::from_millis(1));
    world.settle();
    assert_eq!(
        world.decide(),
        Decision::Act(Action::Hold {
            pool: Pool::Voters,
            hold: Hold::OnDelete
        })
    );
    world.voters_mut().strategy = UpdateStrategy::OnDelete;
    assert_eq!(released(&world.decide()), ("prod-0", ReleaseBy::Eviction));
}

#[test]
fn the_old_leader_is_replaced_only_after_the_new_leader_is_stable() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.finish(2);
    world.finish(1);
    let Decision::Act(step_down) = world.behind_holds() else {
        panic!("a step-down")
    };
    world.history.acted(&step_down, world.now);
    assert_eq!(codes(&world.decide()), ["SteppingDown"]);
    world.lead(2);
    world.run.newest_active = Some("2.7.2".parse().expect("a version"));
    world.pass(Duration::from_millis(600));
    assert_eq!(codes(&world.decide()), ["LeaderUnsettled"]);
    world.commit();
    world.pass(Duration::from_secs(11));
    assert_eq!(codes(&world.decide()), ["LeaderUnsettled"]);
    world.commit();
    world.pass(Duration::from_secs(1));
    assert_eq!(
        released(&world.decide()),
        ("prod-0", ReleaseBy::Partition(0))
    );
}

#[test]
fn no_step_down_is_needed_if_an_upgraded_server_becomes_leader_early() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.finish(2);
    world.lead(2);
    world.run.newest_active = Some("2.7.2".parse().expect("a version"));
    world.pass(Duration::from_millis(1));
    world.settle();
    assert_eq!(
        released(&world.decide()),
        ("prod-1", ReleaseBy::Partition(1))
    );
    world.finish(1);
    assert_eq!(
        released(&world.decide()),
        ("prod-0", ReleaseBy::Partition(0))
    );
    world.finish(0);
    assert!(matches!(
        world.decide(),
        Decision::Act(Action::Publish { .. } | Action::Complete)
    ));
}

#[test]
fn the_first_leader_on_the_new_version_is_recorded_before_any_other_action() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.finish(2);
    world.lead(2);
    world.pass(Duration::from_millis(1));
    assert!(matches!(
        world.decide(),
        Decision::Act(Action::Record { record })
            if record.newest_active.as_ref().is_some_and(|version| version.to_string() == "2.7.2")
    ));
}

#[test]
fn completion_restores_the_strategy_then_writes_the_status_then_returns_control() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.finish(2);
    world.finish(1);
    world.lead(2);
    world.run.newest_active = Some("2.7.2".parse().expect("a version"));
    world.finish(0);
    world.voters_mut().strategy = UpdateStrategy::OnDelete;
    assert_eq!(
        world.decide(),
        Decision::Act(Action::Unhold { pool: Pool::Voters })
    );
    world.voters_mut().strategy = UpdateStrategy::RollingUpdate {
        partition: 0,
        max_unavailable_above_one: false,
    };
    world.voters_mut().maintenance_ours = true;
    assert_eq!(
        world.decide(),
        Decision::Act(Action::Unhold { pool: Pool::Voters })
    );
    world.voters_mut().maintenance_ours = false;
    // The operator has just reacted to the latest status write with a write of its own.
    world.cluster().resource_version.0 = "77".to_owned();
    world.pass(Duration::from_millis(1));
    assert_eq!(codes(&world.decide()), ["NotStill"]);
    world.commit();
    world.pass(Duration::from_secs(1));
    assert_eq!(world.decide(), Decision::Act(Action::Complete));
    // Leader-last does not finish in the order of the ordinals.
    if let Some((_, completed)) = &mut world.history.published {
        completed.rotate_left(1);
    }
    let cluster = world.cluster();
    cluster.operated().status.upgrade = None;
    cluster.operated().status.operation_lock = None;
    cluster.current_version = Some("2.7.2".to_owned());
    assert_eq!(world.decide(), Decision::Act(Action::Relinquish));
    let cluster = world.cluster();
    cluster.run = Fact::Known(None);
    cluster.operated().spec.paused = None;
    assert_eq!(world.decide(), Decision::Done);
}

#[test]
fn a_single_replica_is_replaced_without_a_step_down() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    {
        world.run.target.replicas = 1;
        let workload = world.voters_mut();
        workload.replicas = 1;
        workload.pods.truncate(1);
        world.cluster().spec.replicas = 1;
        world
            .observed
            .nodes
            .retain(|name, _| name.as_str() == "prod-0");
        if let Fact::Known(membership) = &mut world.observed.membership {
            membership.peers.truncate(1);
        }
        world.observed.disruptions_allowed = Fact::Known(None);
        world.history.published = Some((1, Vec::new()));
    }
    world.settle();
    assert_eq!(
        released(&world.behind_holds()),
        ("prod-0", ReleaseBy::Partition(0))
    );
}

/// A process that resumes without an initial write must still recognize the run as in progress.
/// Otherwise it would loop, acquiring the lock that it has just released.
#[test]
fn a_run_is_in_progress_only_if_the_cluster_has_its_pause_lock_and_record() {
    use crate::decide::facts::control::is_under_way;
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    let run = world.run.clone();
    assert!(is_under_way(&run, world.cluster()));
    let mutations: [fn(&mut Example); 3] = [
        |world| world.operator().spec.paused = Some(false),
        |world| world.operator().status.operation_lock = None,
        |world| world.cluster().run = Fact::Known(None),
    ];
    for mutate in mutations {
        let mut world = world.clone();
        mutate(&mut world);
        assert!(!is_under_way(&run, world.cluster()));
    }
}
