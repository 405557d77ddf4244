//! What others have done to the cluster while nobody here drove, or while somebody was asked.

use super::set_image::chosen;
use crate::{
    decide::{
        Decision,
        example::Example,
        observed::history::History,
        operator::operation_lock::{is_driven_by, is_under_way},
        run_choice::{Goal, RunChoice},
    },
    model::{
        action::{Action, Hold},
        fact::Fact,
        halt::HaltReason,
        intent::{DriverChange, Order},
        names::Pool,
        pause::PauseRequest,
        workload::UpdateStrategy,
    },
};

const RESUME: Goal = Goal::Resume {
    driver_change: DriverChange::None,
    end_pause: false,
};

/// An un-paused operator has taken the hold away, and Kubernetes has begun at the top.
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
fn a_rollout_of_somebody_elses_is_held_before_the_next_pod_goes() {
    assert_eq!(rolled_out().decide(), held(2));
}

/// That an operator has stopped takes seconds to see, and the pods go on.
#[test]
fn whoever_resumes_holds_the_pods_right_after_the_pause() {
    let mut world = rolled_out();
    world.cluster().spec.paused = None;
    world.history = History::default();
    let Decision::Act(begin @ Action::Begin { .. }) = world.decide() else {
        panic!("the operator is at work")
    };
    world.history.acted(&begin, world.now);
    world.cluster().spec.paused = Some(true);
    assert_eq!(world.decide(), held(2));
}

/// Another upgrade has passed while the question stood on the screen.
#[test]
fn nothing_is_written_for_a_target_that_changed_before_the_answer() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.history = History::default();
    let cluster = world.cluster();
    cluster.run = Fact::Known(None);
    cluster.status.operation_lock = None;
    cluster.status.upgrade = None;
    "2.7.9".clone_into(&mut cluster.spec.version);
    let decision = world.decide();
    assert!(
        matches!(&decision, Decision::Halt(halt) if halt.reason == HaltReason::TargetChanged),
        "{decision:?}"
    );
}

/// A colleague's run went on, or ended, while the question stood on the screen: an answer to
/// what is over writes nothing.
#[test]
fn an_old_answer_is_not_written_over_what_has_happened_since() {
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
    // Finished: nothing is left of it, and the new version leads.
    let cluster = world.cluster();
    cluster.run = Fact::Known(None);
    cluster.status.operation_lock = None;
    cluster.status.upgrade = None;
    cluster.status.current_version = Some("2.7.2".to_owned());
    "2.7.2".clone_into(&mut cluster.spec.version);
    assert!(is_by_another(world));
}

#[test]
fn a_lock_without_its_run_is_told_to_whoever_resumes() {
    let mut under_way = Example::under_way("2.6.2", Order::LeaderLast);
    let mut world = Example::three("2.6.2");
    world.cluster().status.operation_lock = under_way.cluster().status.operation_lock.take();
    let refusal = chosen(&world, &RESUME).expect_err("a lock is left");
    assert!(
        refusal.hints[0].contains("holds the operation lock"),
        "{refusal:?}"
    );
    world.cluster().status.operation_lock = None;
    assert!(matches!(chosen(&world, &RESUME), Ok(RunChoice::Nothing(_))));
}

/// What it leaves behind is held although somebody asks it to stop.
#[test]
fn a_run_is_its_own_whoever_asks_for_a_pause() {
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
