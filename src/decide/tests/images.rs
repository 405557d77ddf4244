//! Tests with an image that an admission webhook rewrites.

use crate::decide::{Decision, example::Example};
use crate::model::{
    fact::Fact,
    names::Pool,
    run::{action::Action, halt::HaltReason, intent::Order},
};

const PINNED: &str = "mirror.example/openbao:2.7.2@sha256:0123";

/// A run whose image was rewritten to `PINNED` by admission.
fn pinned() -> Example {
    let mut world = Example::under_way("2.6.2", Order::ReverseOrdinal);
    world.history.image_set = vec![Pool::Voters];
    world.voters_mut().image = Some(PINNED.to_owned());
    world.run.target.admitted_image = Some(PINNED.to_owned());
    world
}

#[test]
fn the_rewritten_image_is_recorded_before_any_pod_is_replaced() {
    let mut world = pinned();
    match world.decide() {
        Decision::Act(Action::Record { record }) => assert_eq!(*record, world.run),
        other => panic!("not recorded: {other:?}"),
    }
    let run = world.run.clone();
    world.cluster().run = Fact::Known(Some(run));
    assert!(matches!(
        world.behind_holds(),
        Decision::Act(Action::Release { .. })
    ));
}

#[test]
fn an_image_that_differs_from_the_rewritten_one_halts_the_run() {
    let mut world = pinned();
    let run = world.run.clone();
    world.cluster().run = Fact::Known(Some(run));
    world.voters_mut().image = Some(PINNED.replace("0123", "4567"));
    match world.decide() {
        Decision::Halt(halt) => assert_eq!(halt.reason, HaltReason::WorkloadChanged),
        other => panic!("not a halt: {other:?}"),
    }
}
