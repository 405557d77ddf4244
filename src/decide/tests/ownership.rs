//! Tests of a run's ownership of the cluster: the lock, run record, pause and pinned target.

use std::time::Duration;

use super::codes;
use crate::{
    decide::{
        Decision,
        example::{Example, image, start},
        facts::control::is_under_way,
        strategy,
        world::World,
    },
    model::{
        fact::Fact,
        operation_lock::OperationLock,
        operator::status::Condition,
        run::{
            action::Action,
            blocker::Blocker,
            halt::HaltReason,
            intent::{DriverChange, Order},
            pause::PauseRequest,
        },
    },
};

fn lock(holder: &str) -> OperationLock {
    OperationLock {
        operation: "Upgrade".to_owned(),
        holder: holder.to_owned(),
        message: None,
        renewed_at: None,
    }
}

fn pause_request(paused_before: Option<bool>) -> PauseRequest {
    PauseRequest {
        by: "bob".to_owned(),
        at: start(),
        reason: None,
        paused_before,
    }
}

fn halts(world: &mut Example) -> HaltReason {
    match world.decide() {
        Decision::Halt(halt) => halt.reason,
        other => panic!("not a halt: {other:?}"),
    }
}

/// The next decision with `--take-over`, which allows taking the operator's lock.
fn taking_over(world: &Example) -> Decision {
    strategy::decide(&World {
        driver_change: DriverChange::FromOperator,
        ..world.world()
    })
}

/// An unfinished run that this process has just started to resume.
fn found() -> Example {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.history.begun = false;
    world
}

#[test]
fn a_record_that_is_gone_or_cannot_be_read_stops_the_run() {
    let mut world = Example::three("2.6.2");
    world.cluster().run = Fact::not_read("format 2");
    assert_eq!(halts(&mut world), HaltReason::RecordLost);
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.cluster().run = Fact::Known(None);
    assert_eq!(halts(&mut world), HaltReason::RecordLost);
}

#[test]
fn a_record_from_another_run_halts_with_lock_lost() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    if let Fact::Known(Some(stored)) = &mut world.cluster().run {
        stored.id = "20261123-ef01".to_owned();
    }
    assert_eq!(halts(&mut world), HaltReason::LockLost);
}

#[test]
fn a_deleted_or_recreated_cluster_halts_the_run() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.operator().deleting = true;
    assert_eq!(halts(&mut world), HaltReason::ClusterGone);
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.cluster().uid = "cr-uid-again".to_owned();
    assert_eq!(halts(&mut world), HaltReason::ClusterGone);
}

#[test]
fn a_new_run_takes_the_lock_even_if_the_cluster_already_has_the_target_version() {
    let mut world = Example::three("2.7.2");
    assert_eq!(
        world.decide(),
        Decision::Act(Action::TakeLock { displaced: None })
    );
}

#[test]
fn a_stale_baoctl_lock_is_taken_but_an_operator_lock_requires_take_over() {
    let mut world = found();
    world.operator().status.operation_lock = Some(lock("baoctl/bob/20261122-0000"));
    let taken = |holder: &str| {
        Decision::Act(Action::TakeLock {
            displaced: Some(holder.to_owned()),
        })
    };
    assert_eq!(world.decide(), taken("baoctl/bob/20261122-0000"));
    world.operator().status.operation_lock = Some(lock("openbaocluster/upgrade"));
    assert_eq!(halts(&mut world), HaltReason::LockLost);
    assert_eq!(taking_over(&world), taken("openbaocluster/upgrade"));
}

/// A restore replaces the servers' data even if it loses its lock.
#[test]
fn a_restore_lock_is_not_taken_over() {
    let mut world = found();
    world.operator().status.operation_lock = Some(OperationLock {
        operation: "Restore".to_owned(),
        ..lock("openbaorestore/monday")
    });
    assert!(matches!(taking_over(&world), Decision::Halt(halt)
        if halt.reason == HaltReason::LockLost));
}

#[test]
fn a_lock_lost_to_another_holder_during_the_run_is_never_taken_back() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    for holder in ["openbaocluster/upgrade", "baoctl/bob/20261122-0000"] {
        world.operator().status.operation_lock = Some(lock(holder));
        assert_eq!(halts(&mut world), HaltReason::LockLost);
        assert!(matches!(taking_over(&world), Decision::Halt(_)), "{holder}");
    }
    world.operator().status.operation_lock = None;
    assert_eq!(
        world.decide(),
        Decision::Act(Action::TakeLock { displaced: None }),
        "a lock that is only gone is free"
    );
}

#[test]
fn a_resumed_run_repeats_its_begin_step_if_the_record_or_pause_state_differs() {
    let begins = |world: &mut Example| {
        matches!(
            world.decide(),
            Decision::Act(Action::Begin { record }) if record.id == world.run.id
        )
    };
    assert!(!begins(&mut found()));
    let mutations: [fn(&mut Example); 3] = [
        |world| world.operator().spec.paused = None,
        |world| world.cluster().pause_requested = Some(pause_request(None)),
        |world| world.run.newest_active = None,
    ];
    for mutate in mutations {
        let mut world = found();
        mutate(&mut world);
        assert!(begins(&mut world), "{world:?}");
    }
}

#[test]
fn the_run_records_the_value_of_spec_paused_from_before_any_baoctl_change() {
    let remembered = |world: &mut Example| match world.decide() {
        Decision::Act(Action::Begin { record }) => record.paused_before,
        other => panic!("not a beginning: {other:?}"),
    };
    let mut world = Example::three("2.6.2");
    let holder = world.run.holder();
    world.operator().status.operation_lock = Some(lock(&holder));
    world.operator().spec.paused = Some(true);
    assert_eq!(remembered(&mut world), Some(true));
    // `baoctl pause` set `spec.paused` and stored the previous value in its request.
    world.cluster().pause_requested = Some(pause_request(Some(false)));
    assert_eq!(remembered(&mut world), Some(false));
    // The record of an unfinished run already has the previous value.
    let mut stored = world.run.clone();
    stored.paused_before = None;
    stored.newest_active = None;
    world.cluster().run = Fact::Known(Some(stored));
    assert_eq!(remembered(&mut world), None);
}

#[test]
fn a_run_is_not_in_progress_with_another_lock_another_record_or_a_pause_request() {
    let world = Example::under_way("2.6.2", Order::LeaderLast);
    let mutations: [fn(&mut Example); 3] = [
        |world| world.operator().status.operation_lock = Some(lock("baoctl/bob/20261122-0000")),
        |world| world.cluster().pause_requested = Some(pause_request(None)),
        |world| {
            if let Fact::Known(Some(stored)) = &mut world.cluster().run {
                stored.order = Order::ReverseOrdinal;
            }
        },
    ];
    for mutate in mutations {
        let mut world = world.clone();
        let run = world.run.clone();
        mutate(&mut world);
        assert!(!is_under_way(&run, world.cluster()));
    }
}

#[test]
fn the_old_spec_version_is_accepted_only_until_the_target_has_been_written() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.history.published = None;
    world.cluster().spec.version = "2.6.2".to_owned();
    assert_eq!(
        halts(&mut world),
        HaltReason::TargetChanged,
        "somebody set it back"
    );
    let declares =
        |world: &mut Example| matches!(world.decide(), Decision::Act(Action::Declare { .. }));
    if let Some(upgrade) = &mut world.operator().status.upgrade {
        upgrade.target_version = "2.7.1".to_owned();
    }
    assert!(declares(&mut world), "that upgrade was another's");
    world.operator().status.upgrade = None;
    assert!(declares(&mut world));
    world.cluster().spec.version = "2.7.1".to_owned();
    assert_eq!(halts(&mut world), HaltReason::TargetChanged);
    world.run.abandoned = Some("2.7.1".parse().expect("a version"));
    assert!(declares(&mut world), "what was given up may stand there");
}

#[test]
fn a_changed_spec_image_halts_the_run_but_an_unset_one_does_not() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.cluster().spec.image = None;
    assert!(matches!(
        world.decide(),
        Decision::Act(Action::Release { .. })
    ));
    world.cluster().spec.image = Some(image("2.7.1"));
    assert_eq!(halts(&mut world), HaltReason::TargetChanged);
}

#[test]
fn the_wait_for_an_idle_operator_is_shorter_if_it_acknowledges_the_pause() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.history.operator_quiet = false;
    world.cluster().resource_version.0 = "2".to_owned();
    world.pass(Duration::from_secs(1));
    let paused = |world: &mut Example| {
        world.operator().status.conditions = vec![Condition {
            kind: "Available".to_owned(),
            status: "Unknown".to_owned(),
            reason: "Paused".to_owned(),
            message: String::new(),
            observed_generation: Some(1),
        }];
    };
    let acts = |world: &mut Example| matches!(world.decide(), Decision::Act(_));
    world.pass(Duration::from_millis(999));
    assert_eq!(codes(&world.decide()), ["OperatorNotPaused"]);
    let mut acknowledging = world.clone();
    paused(&mut acknowledging);
    let Decision::Wait { blockers, .. } = acknowledging.decide() else {
        panic!("a wait")
    };
    assert_eq!(
        blockers,
        [Blocker::NotStill {
            still_ms: 999,
            needed_ms: 1000
        }]
    );
    acknowledging.pass(Duration::from_millis(1));
    acknowledging.in_step();
    assert!(acts(&mut acknowledging));
    world.pass(Duration::from_secs(9));
    assert_eq!(codes(&world.decide()), ["OperatorNotPaused"]);
    world.pass(Duration::from_millis(1));
    world.in_step();
    assert!(acts(&mut world));
}

#[test]
fn a_pause_acknowledgement_for_an_older_generation_is_ignored() {
    let mut world = Example::three("2.6.2");
    let cluster = world.cluster();
    cluster.generation = 2;
    let condition = |status: &str, reason: &str, seen| Condition {
        kind: "Available".to_owned(),
        status: status.to_owned(),
        reason: reason.to_owned(),
        message: String::new(),
        observed_generation: seen,
    };
    for (status, reason, seen, wanted) in [
        ("Unknown", "Paused", Some(2), true),
        ("Unknown", "Paused", Some(3), true),
        ("Unknown", "Paused", None, true),
        ("Unknown", "Paused", Some(1), false),
        ("True", "Paused", Some(2), false),
        ("Unknown", "Reconciling", Some(2), false),
    ] {
        cluster.operated().status.conditions = vec![condition(status, reason, seen)];
        assert_eq!(
            cluster.has_acknowledged_pause(),
            wanted,
            "{status}/{reason} {seen:?}"
        );
    }
    cluster.operated().status.conditions.clear();
    assert!(!cluster.has_acknowledged_pause());
}
