//! Tests of reverse-ordinal order, the operator's order, which first moves leadership to ordinal 0.

use std::time::Duration;

use super::advice;
use crate::{
    decide::{Decision, example::Example},
    model::{
        fact::Fact,
        run::{action::Action, halt::HaltReason},
    },
};

/// A reverse-ordinal run that is about to move leadership to ordinal 0.
fn begun_in_reverse() -> Example {
    let mut world = Example::three("2.6.2");
    let run = world.run.clone();
    {
        let cluster = world.cluster();
        cluster.operated().spec.paused = Some(true);
        cluster.run = Fact::Known(Some(run.clone()));
        cluster.operated().status.operation_lock =
            Some(crate::model::operation_lock::OperationLock {
                operation: "Upgrade".to_owned(),
                holder: run.holder(),
                message: None,
                renewed_at: None,
            });
    }
    world.history.begun = true;
    world.history.operator_quiet = true;
    world
}

#[test]
fn reverse_ordinal_does_not_step_down_an_upgraded_leader() {
    let mut world = begun_in_reverse();
    world.lead(2);
    world.pass(Duration::from_secs(1));
    world.settle();
    assert!(matches!(
        world.decide(),
        Decision::Act(Action::StepDown { .. })
    ));
    // After the irreversible step, no old server could become leader.
    world.voters_mut().pods[2].image = Some(world.run.target.image.clone());
    let next = world.decide();
    assert!(
        matches!(&next, Decision::Act(action) if !matches!(action, Action::StepDown { .. })),
        "{next:?}"
    );
}

#[test]
fn reverse_ordinal_halts_if_four_step_downs_do_not_make_ordinal_0_leader() {
    let mut world = begun_in_reverse();
    world.lead(2);
    world.pass(Duration::from_secs(1));
    world.settle();
    let mut leaders = [1, 2].into_iter().cycle();
    for _ in 0..4 {
        let Decision::Act(step_down @ Action::StepDown { .. }) = world.decide() else {
            panic!("a step-down: {:?}", world.decide())
        };
        world.history.acted(&step_down, world.now);
        world.lead(leaders.next().expect("endless"));
        world.pass(Duration::from_millis(600));
        assert!(
            !matches!(world.decide(), Decision::Act(_)),
            "nothing before it has settled"
        );
        world.settle();
    }
    let Decision::Halt(halt) = world.decide() else {
        panic!("a halt")
    };
    assert_eq!(halt.reason, HaltReason::LeaderNotFirst);
    let line = "baoctl upgrade rolling prod -n vault --to 2.7.2 --order leader-last";
    let next = advice(&halt, &world).join("\n");
    assert!(next.contains(line), "{next}");
}
