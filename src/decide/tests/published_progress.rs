//! The progress on the resource: what it says, and when it is written.

use std::time::Duration;

use super::{codes, released};
use crate::{
    decide::{
        Decision,
        example::{Example, image},
        operator::published_progress::{progress, publish},
    },
    model::{action::Action, blocker::Blocker, fact::Fact, intent::Order},
};

/// One voter replaced, and nothing published about it.
fn one_done() -> Example {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.replace(2);
    world.settle();
    world
}

fn seen(world: &Example) -> (u32, Vec<u32>) {
    progress(&world.world()).expect("the voters are seen")
}

fn publishes(world: &mut Example) -> Option<(u32, Vec<u32>)> {
    let cluster = world.cluster().clone();
    match publish(&world.world(), &cluster) {
        Some(Decision::Act(Action::Publish {
            current_partition,
            completed_pods,
        })) => Some((current_partition, completed_pods)),
        _ => None,
    }
}

#[test]
fn the_next_pod_goes_before_the_last_one_is_published() {
    let mut world = one_done();
    assert_eq!(released(&world.behind_holds()).0, "prod-1");
    world.voters_mut().pods[1].terminating = true;
    assert!(matches!(
        world.decide(),
        Decision::Act(Action::Publish { current_partition: 2, completed_pods }) if completed_pods == [2]
    ));
    world.publish();
    assert_eq!(codes(&world.decide()), ["PodTerminating"]);
}

#[test]
fn a_disruption_budget_that_is_not_counted_yet_holds_up_no_pod_for_it() {
    let mut world = one_done();
    world.observed.disruptions_allowed = Fact::Known(Some(0));
    assert_eq!(codes(&world.behind_holds()), ["BudgetExhausted"]);
    world.history.wait(&[Blocker::BudgetExhausted], world.now);
    world.pass(Duration::from_secs(2));
    assert!(matches!(
        world.decide(),
        Decision::Act(Action::Publish { .. })
    ));
}

#[test]
fn a_pod_between_two_incarnations_takes_nothing_back() {
    let mut world = one_done();
    world.publish();
    let upgrade = &mut world.cluster().status.upgrade;
    let upgrade = upgrade.as_mut().expect("an upgrade");
    (upgrade.current_partition, upgrade.completed_pods) = (2, vec![2]);
    world.voters_mut().pods.truncate(2);
    let Decision::Wait { blockers } = world.decide() else {
        panic!("a wait")
    };
    assert_eq!(blockers[0].code(), "PodMissing");
    world.history.wait(&blockers, world.now);
    world.pass(Duration::from_secs(2));
    assert!(matches!(
        world.decide(),
        Decision::Act(Action::Publish { current_partition: 3, completed_pods }) if completed_pods.is_empty()
    ));
}

#[test]
fn while_clients_wait_for_a_leader_nothing_is_published() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    for ordinal in [2, 1] {
        world.finish(ordinal);
    }
    world.run.newest_active = Some("2.7.2".parse().expect("a version"));
    world.cluster().run = Fact::Known(Some(world.run.clone()));
    world.history.published = Some((3, vec![]));
    let Decision::Act(step_down @ Action::StepDown { .. }) = world.decide() else {
        panic!("a step-down")
    };
    world.history.acted(&step_down, world.now);
    assert_eq!(codes(&world.decide()), ["SteppingDown"]);
    world.lead(2);
    world.pass(Duration::from_millis(1));
    assert!(matches!(
        world.decide(),
        Decision::Act(Action::Publish { .. })
    ));
}

#[test]
fn progress_is_the_lowest_ordinal_from_which_on_every_voter_is_done() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    assert_eq!(seen(&world), (3, vec![]));
    world.replace(1);
    world.settle();
    assert_eq!(seen(&world), (3, vec![1]), "the one above it is old");
    world.replace(2);
    assert_eq!(seen(&world), (3, vec![1]), "it has not caught up yet");
    world.settle();
    assert_eq!(seen(&world), (1, vec![1, 2]));
    world.lead(1);
    world.replace(0);
    world.settle();
    assert_eq!(seen(&world), (0, vec![0, 1, 2]));
    world.voters_mut().image = Some(image("2.7.1"));
    assert_eq!(seen(&world), (3, vec![]), "the template is another's");
}

#[test]
fn a_voter_that_was_done_stays_done_for_as_long_as_it_is_on_the_target() {
    let mut world = one_done();
    world.history.published = Some((2, vec![2]));
    world.voters_mut().pods[2].ready = false;
    assert_eq!(seen(&world), (2, vec![2]));
    world.voters_mut().pods[2].revision = "prod-2.6.2".to_owned();
    assert_eq!(seen(&world), (3, vec![]));
    let mut world = one_done();
    world.voters_mut().pods[2].ready = false;
    assert_eq!(seen(&world), (3, vec![]), "it never was");
}

#[test]
fn pods_are_published_in_the_order_in_which_they_were_done() {
    let mut world = one_done();
    assert_eq!(publishes(&mut world), Some((2, vec![2])));
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    if let Some(upgrade) = &mut world.cluster().status.upgrade {
        upgrade.completed_pods = vec![1];
    }
    for ordinal in [2, 1] {
        world.replace(ordinal);
    }
    world.settle();
    assert_eq!(publishes(&mut world), Some((1, vec![1, 2])));
    // What stands there and is not so is taken out.
    if let Some(upgrade) = &mut world.cluster().status.upgrade {
        upgrade.completed_pods = vec![0, 2];
    }
    assert_eq!(publishes(&mut world), Some((1, vec![2, 1])));
}

#[test]
fn progress_that_stands_on_the_resource_is_not_written_again() {
    let stands = |world: &mut Example, partition, completed: &[u32]| {
        if let Some(upgrade) = &mut world.cluster().status.upgrade {
            upgrade.current_partition = partition;
            upgrade.completed_pods = completed.to_vec();
        }
    };
    let mut world = one_done();
    stands(&mut world, 2, &[2]);
    assert_eq!(publishes(&mut world), None);
    for (partition, completed) in [(3, vec![2]), (2, vec![]), (2, vec![1])] {
        stands(&mut world, partition, &completed);
        assert!(publishes(&mut world).is_some(), "{partition} {completed:?}");
    }
    stands(&mut world, 2, &[2]);
    if let Some(upgrade) = &mut world.cluster().status.upgrade {
        upgrade.failure_reason = Some("StepDownFailed".to_owned());
    }
    assert!(publishes(&mut world).is_some(), "a failure that is over");
    let mut world = one_done();
    stands(&mut world, 2, &[2]);
    world.history.published = None;
    assert!(
        publishes(&mut world).is_some(),
        "a process that has said nothing yet says it, and the conditions with it"
    );
}

#[test]
fn what_somebody_else_makes_of_the_published_progress_is_not_fought_with() {
    let mut world = one_done();
    world.history.published = Some((2, vec![2]));
    if let Some(upgrade) = &mut world.cluster().status.upgrade {
        upgrade.current_partition = 0;
    }
    assert_eq!(publishes(&mut world), None);
    world.history.published = Some((2, vec![1]));
    assert!(publishes(&mut world).is_some());
    world.history.published = Some((2, vec![2, 1]));
    assert!(publishes(&mut world).is_some());
    world.history.published = Some((3, vec![2]));
    assert!(publishes(&mut world).is_some());
}

#[test]
fn nothing_is_published_once_the_resource_is_at_rest_on_the_target() {
    let mut world = one_done();
    world.history.published = Some((3, vec![]));
    assert!(publishes(&mut world).is_some());
    world.cluster().status.current_version = Some("2.7.2".to_owned());
    world.cluster().status.upgrade = None;
    assert_eq!(publishes(&mut world), None);
}
