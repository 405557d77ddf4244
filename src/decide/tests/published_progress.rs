//! Tests of the progress in the OpenBaoCluster's status: its content and when it is written.

use std::time::Duration;

use super::{codes, released};
use crate::{
    decide::{
        Decision,
        example::{Example, image},
        operator::partition::published_progress::{awaits_publication, progress, publish},
    },
    model::{
        fact::Fact,
        run::{action::Action, intent::Order},
    },
};

/// A run that has replaced one voter and has not yet written that to the status.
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
fn a_completed_pod_is_published_before_the_next_is_replaced() {
    let mut world = one_done();
    assert!(awaits_publication(&world.world(), 2));
    assert!(matches!(
        world.behind_holds(),
        Decision::Act(Action::Publish { current_partition: 2, completed_pods }) if completed_pods == [2]
    ));
    world.publish();
    assert!(!awaits_publication(&world.world(), 2));
    assert_eq!(released(&world.behind_holds()).0, "prod-1");
}

#[test]
fn a_briefly_missing_pod_does_not_revert_the_published_progress() {
    let mut world = one_done();
    world.publish();
    let upgrade = &mut world.operator().status.upgrade;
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
fn progress_is_not_published_during_a_step_down() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    for ordinal in [2, 1] {
        world.finish(ordinal);
    }
    world.run.newest_active = Some("2.7.2".parse().expect("a version"));
    world.cluster().run = Fact::Known(Some(world.run.clone()));
    world.history.published = Some((1, vec![2, 1]));
    let Decision::Act(step_down @ Action::StepDown { .. }) = world.decide() else {
        panic!("a step-down")
    };
    world.history.acted(&step_down, world.now);
    world.history.published = Some((3, vec![]));
    assert_eq!(codes(&world.decide()), ["SteppingDown"]);
    world.lead(2);
    world.pass(Duration::from_millis(1));
    assert!(matches!(
        world.decide(),
        Decision::Act(Action::Publish { .. })
    ));
}

#[test]
fn the_published_partition_is_the_lowest_ordinal_from_which_all_voters_are_upgraded() {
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
fn a_completed_voter_stays_completed_while_it_has_the_target_revision() {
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
fn pods_are_published_in_order_of_completion() {
    let mut world = one_done();
    assert_eq!(publishes(&mut world), Some((2, vec![2])));
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    if let Some(upgrade) = &mut world.operator().status.upgrade {
        upgrade.completed_pods = vec![1];
    }
    for ordinal in [2, 1] {
        world.replace(ordinal);
    }
    world.settle();
    assert_eq!(publishes(&mut world), Some((1, vec![1, 2])));
    // A pod that the status wrongly lists as completed is removed from the list.
    if let Some(upgrade) = &mut world.operator().status.upgrade {
        upgrade.completed_pods = vec![0, 2];
    }
    assert_eq!(publishes(&mut world), Some((1, vec![2, 1])));
}

#[test]
fn progress_that_is_already_in_the_status_is_not_written_again() {
    let stands = |world: &mut Example, partition, completed: &[u32]| {
        if let Some(upgrade) = &mut world.operator().status.upgrade {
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
    if let Some(upgrade) = &mut world.operator().status.upgrade {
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
fn an_external_edit_of_the_status_is_not_overwritten_until_progress_changes() {
    let mut world = one_done();
    world.history.published = Some((2, vec![2]));
    if let Some(upgrade) = &mut world.operator().status.upgrade {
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
fn no_progress_is_published_once_the_status_shows_the_upgrade_as_complete() {
    let mut world = one_done();
    world.history.published = Some((3, vec![]));
    assert!(publishes(&mut world).is_some());
    world.cluster().current_version = Some("2.7.2".to_owned());
    world.operator().status.upgrade = None;
    assert_eq!(publishes(&mut world), None);
}
