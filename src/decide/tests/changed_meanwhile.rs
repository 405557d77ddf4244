//! Tests with changes that others make between two baoctl processes or during the prompt.

use super::set_image::chosen;
use crate::{
    decide::{
        Decision,
        example::Example,
        facts::control::{is_driven_by, is_under_way},
        observed::history::History,
        run_choice::{Goal, RunChoice},
    },
    model::{
        fact::Fact,
        kubernetes::workload::UpdateStrategy,
        names::Pool,
        run::{
            action::{Action, Hold},
            halt::HaltReason,
            intent::{DriverChange, Order},
            pause::PauseRequest,
        },
    },
};

const RESUME: Goal = Goal::Resume {
    driver_change: DriverChange::None,
    end_pause: false,
};

/// An unpaused operator has reset the partition, and Kubernetes is replacing the highest ordinal.
fn rolled_out() -> Example {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    let voters = world.voters_mut();
    voters.strategy = UpdateStrategy::RollingUpdate {
        partition: 0,
        max_unavailable_above_one: false,
    };
    voters.pods[2].terminating = true;
    world
}

fn held(partition: u32) -> Decision {
    Decision::Act(Action::Hold {
        pool: Pool::Voters,
        hold: Hold::Partition(partition),
    })
}

#[test]
fn an_external_rollout_is_stopped_by_the_partition_before_the_next_pod() {
    assert_eq!(rolled_out().decide(), held(2));
}

/// Confirming that the operator is idle takes seconds, during which the rollout would continue.
#[test]
fn a_resumed_run_sets_the_partition_right_after_pausing_the_operator() {
    let mut world = rolled_out();
    world.operator().spec.paused = None;
    world.history = History::default();
    let Decision::Act(begin @ Action::Begin { .. }) = world.decide() else {
        panic!("the operator is at work")
    };
    world.history.acted(&begin, world.now);
    world.operator().spec.paused = Some(true);
    assert_eq!(world.decide(), held(2));
}

/// Another upgrade finished while the confirmation prompt was open.
#[test]
fn a_target_that_changes_during_the_prompt_halts_the_run_before_any_write() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.history = History::default();
    let cluster = world.cluster();
    cluster.run = Fact::Known(None);
    cluster.operated().status.operation_lock = None;
    cluster.operated().status.upgrade = None;
    "2.7.9".clone_into(&mut cluster.spec.version);
    let decision = world.decide();
    assert!(
        matches!(&decision, Decision::Halt(halt) if halt.reason == HaltReason::TargetChanged),
        "{decision:?}"
    );
}

/// Another user's run continued or finished while the prompt was open, so the confirmation is
/// outdated and nothing may be written.
#[test]
fn a_run_record_that_changes_during_the_prompt_halts_the_run() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    let asked_on = world.cluster().run.clone();
    world.history = History {
        record_before: Some(asked_on),
        ..History::default()
    };
    world.run.abandoned = Some(world.run.target.version.clone());
    world.run.target.version = "2.6.2".parse().expect("a version");
    let is_by_another = |mut world: Example| {
        let decision = world.decide();
        matches!(&decision, Decision::Halt(halt) if halt.reason == HaltReason::LockLost)
    };
    assert!(!is_by_another(world.clone()), "nothing has changed");
    let mut went_on = world.clone();
    if let Fact::Known(Some(run)) = &mut went_on.cluster().run {
        run.newest_active = Some("2.7.2".parse().expect("a version"));
    }
    assert!(is_by_another(went_on));
    // The other run has finished: its record and lock are gone, and the new version is current.
    let cluster = world.cluster();
    cluster.run = Fact::Known(None);
    cluster.operated().status.operation_lock = None;
    cluster.operated().status.upgrade = None;
    cluster.current_version = Some("2.7.2".to_owned());
    "2.7.2".clone_into(&mut cluster.spec.version);
    assert!(is_by_another(world));
}

#[test]
fn resume_reports_an_operation_lock_that_has_no_run_record() {
    let mut under_way = Example::under_way("2.6.2", Order::LeaderLast);
    let mut world = Example::three("2.6.2");
    world.operator().status.operation_lock = under_way.operator().status.operation_lock.take();
    let refusal = chosen(&world, &RESUME).expect_err("a lock is left");
    assert!(
        refusal.hints[0].contains("holds the operation lock"),
        "{refusal:?}"
    );
    world.operator().status.operation_lock = None;
    assert!(matches!(chosen(&world, &RESUME), Ok(RunChoice::Nothing(_))));
}

/// The run must still be able to hold back the remaining pods before it stops.
#[test]
fn a_run_still_owns_the_cluster_after_a_pause_request() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    let run = world.run.clone();
    world.cluster().pause_requested = Some(PauseRequest {
        by: "jane".to_owned(),
        at: world.observed.at,
        reason: None,
        paused_before: None,
    });
    assert!(!is_under_way(&run, world.cluster()));
    assert!(is_driven_by(&run, world.cluster()));
}
