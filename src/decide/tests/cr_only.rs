//! Tests of `--cr-only`, in which baoctl unblocks a stuck operator so that it replaces the last
//! pod.

use super::codes;
use crate::{
    decide::{Decision, example::Example, operator::partition::cr_only::find_obstacle},
    model::{
        fact::Fact,
        operation_lock::OperationLock,
        operator::profile::{OperatorGeneration, Protocol},
        run::{
            action::Action,
            intent::{DriverChange, Order},
            upgrade_line::UpgradeLine,
        },
    },
};

/// Two of three pods are upgraded, the old pod is leader, and the operator holds the lock.
fn stuck() -> Example {
    let mut world = Example::under_way("2.6.2", Order::ReverseOrdinal);
    for ordinal in [2, 1] {
        world.finish(ordinal);
    }
    world.run.cr_only = true;
    world.run.newest_active = Some("2.7.2".parse().expect("a version"));
    world.driver_change = DriverChange::FromOperatorLater;
    world.history.begun = false;
    let cluster = world.cluster();
    cluster.run = Fact::Known(None);
    cluster.operated().spec.paused = None;
    cluster.operated().status.operation_lock = Some(OperationLock {
        operation: "Upgrade".to_owned(),
        holder: "openbaocluster/upgrade".to_owned(),
        message: None,
        renewed_at: None,
    });
    world
}

/// Like [`stuck`], after the run's first write, which stores its record on the OpenBaoCluster.
fn recorded() -> Example {
    let mut world = stuck();
    let Decision::Act(Action::Record { record }) = world.decide() else {
        panic!("the record: {:?}", world.decide())
    };
    world.cluster().run = Fact::Known(Some(*record));
    world
}

#[test]
fn the_snapshot_is_taken_before_the_irreversible_step() {
    let mut world = recorded();
    world.run.snapshot_wanted = Some("/backup/prod.snap".to_owned());
    assert!(matches!(
        world.decide(),
        Decision::Act(Action::TakeSnapshot { .. })
    ));
}

#[test]
fn a_paused_operator_halts_the_run() {
    let mut world = recorded();
    world.operator().spec.paused = Some(true);
    assert!(matches!(world.decide(), Decision::Halt(_)));
}

#[test]
fn the_leader_steps_down_before_the_operator_is_unblocked_and_paused() {
    let mut world = recorded();
    let Decision::Act(step_down @ Action::StepDown { .. }) = world.decide() else {
        panic!("a step-down: {:?}", world.decide())
    };
    world.history.acted(&step_down, world.now);
    world.lead(1);
    world.pass(std::time::Duration::from_millis(1));
    assert_eq!(codes(&world.decide()), ["LeaderUnsettled"]);
    world.settle();
    let Decision::Act(clear @ Action::ClearFailure { .. }) = world.decide() else {
        panic!("the failure: {:?}", world.decide())
    };
    world.history.acted(&clear, world.now);
    assert_eq!(codes(&world.decide()), ["AwaitingReplacement"]);
    world.replace(0);
    world.settle();
    assert!(matches!(
        world.decide(),
        Decision::Act(Action::Begin { .. })
    ));
}

#[test]
fn cr_only_is_refused_unless_the_operator_would_replace_exactly_one_pod() {
    let mut world = stuck();
    let refused = |world: &mut Example| {
        let cluster = world.cluster().clone();
        find_obstacle(&cluster, &world.observed)
    };
    assert_eq!(refused(&mut world), None);
    world.operator().spec.paused = Some(true);
    assert!(refused(&mut world).is_some_and(|why| why.contains("paused")));
    world.operator().spec.paused = None;
    world.voters_mut().replicas = 1;
    assert!(refused(&mut world).is_some_and(|why| why.contains("more than one server")));
    world.voters_mut().replicas = 3;
    world.voters_mut().pods[1].revision = "prod-2.6.2".to_owned();
    assert!(refused(&mut world).is_some_and(|why| why.contains("only one old pod")));
    world.operator().profile.protocol = Protocol::Partition(OperatorGeneration::AcceptsStrategy);
    assert!(refused(&mut world).is_some_and(|why| why.contains("acceptedUpgradeStrategy")));
}

#[test]
fn the_suggested_resume_command_includes_the_required_flags() {
    let mut world = stuck();
    let cluster = world.cluster().reference.clone();
    let line = "baoctl resume prod -n vault --take-over";
    world.run.took_over = true;
    assert_eq!(
        world.run.resume_command(&cluster).to_string(),
        format!("{line} --cr-only")
    );
    world.run.cr_only = false;
    assert_eq!(
        world.run.resume_command(&cluster).to_string(),
        "baoctl resume prod -n vault"
    );
    // Without a run record the operator owns the upgrade again, so `--take-over` is required.
    assert_eq!(
        UpgradeLine::to_start(&world.run, &cluster).to_string(),
        line
    );
}
