//! Tests of the steps before the first pod is replaced.

use std::time::Duration;

use super::{codes, replaced};
use crate::{
    decide::{
        Decision,
        example::{Example, image, start},
    },
    model::{
        fact::Fact,
        kubernetes::workload::UpdateStrategy,
        run::{action::Action, intent::Order, record::SnapshotRecord},
    },
};

/// A run that owns the cluster and has not yet written its target to the spec.
fn owned(order: Order) -> Example {
    let mut world = Example::under_way("2.6.2", order);
    world.history.published = None;
    let cluster = world.cluster();
    cluster.spec.version = "2.6.2".to_owned();
    cluster.spec.image = Some(image("2.6.2"));
    cluster.operated().status.upgrade = None;
    let workload = world.voters_mut();
    workload.image = Some(image("2.6.2"));
    workload.update_revision = workload.current_revision.clone();
    workload.strategy = UpdateStrategy::RollingUpdate {
        partition: 0,
        max_unavailable_above_one: false,
    };
    world
}

fn declares(world: &mut Example) -> bool {
    matches!(world.behind_holds(), Decision::Act(Action::Declare { .. }))
}

fn publishes(world: &mut Example) -> Option<(u32, Vec<u32>)> {
    match world.decide() {
        Decision::Act(Action::Publish {
            current_partition,
            completed_pods,
        }) => Some((current_partition, completed_pods)),
        _ => None,
    }
}

#[test]
fn no_initial_step_down_is_needed_if_ordinal_0_leads_or_the_template_is_already_set() {
    let mut world = owned(Order::ReverseOrdinal);
    assert!(declares(&mut world));
    world.lead(2);
    world.pass(Duration::from_millis(1));
    world.settle();
    assert!(matches!(
        world.decide(),
        Decision::Act(Action::StepDown { node }) if node.name.as_str() == "prod-2"
    ));
    // Once the template has the target, the order is fixed, whichever server is leader.
    world.voters_mut().image = Some(image("2.7.2"));
    assert!(declares(&mut world));
}

#[test]
fn leadership_moves_to_ordinal_0_only_if_the_leader_and_all_voters_are_healthy() {
    let mut world = owned(Order::ReverseOrdinal);
    world.lead(2);
    world.pass(Duration::from_millis(1));
    world.settle();
    let mut fault = world.clone();
    fault.voters_mut().pods[1].ready = false;
    assert_eq!(codes(&fault.decide()), ["PodNotReady"]);
    let mut fault = world.clone();
    fault.claims(2, false);
    assert_eq!(codes(&fault.decide()), ["NoLeader"]);
    world.observed.voters = Fact::not_read("no answer");
    assert_eq!(codes(&world.decide()), ["Unseen"]);
}

#[test]
fn the_snapshot_is_taken_once_from_a_stable_leader_before_the_spec_changes() {
    let mut world = owned(Order::LeaderLast);
    world.run.snapshot_wanted = Some("/backup/prod.snap".to_owned());
    world.cluster().run = Fact::Known(Some(world.run.clone()));
    assert!(matches!(
        world.decide(),
        Decision::Act(Action::TakeSnapshot { node, file })
            if node.name.as_str() == "prod-0" && file == "/backup/prod.snap"
    ));
    let mut moved = world.clone();
    moved.lead(1);
    moved.pass(Duration::from_secs(1));
    assert_eq!(codes(&moved.decide()), ["LeaderUnsettled"]);
    world.run.snapshot = Some(SnapshotRecord {
        file: "/backup/prod.snap".to_owned(),
        index: 100,
        bytes: 1,
        sha256: "00".to_owned(),
        at: start(),
        version: None,
    });
    assert!(declares(&mut world));
}

#[test]
fn the_spec_is_updated_if_only_its_image_is_outdated() {
    let mut world = owned(Order::LeaderLast);
    world.cluster().spec.version = "2.7.2".to_owned();
    assert!(declares(&mut world), "the image is still the old one");
    world.cluster().spec.image = None;
    assert!(
        !declares(&mut world),
        "without spec.image the version says it all"
    );
}

#[test]
fn a_run_resumed_after_its_final_status_write_does_not_publish_progress_again() {
    let mut world = replaced();
    world.pass(Duration::from_secs(1));
    world.settle();
    world.history.published = None;
    world.voters_mut().strategy = UpdateStrategy::RollingUpdate {
        partition: 0,
        max_unavailable_above_one: false,
    };
    world.cluster().current_version = Some("2.7.2".to_owned());
    assert!(publishes(&mut world).is_some(), "status.upgrade is there");
    world.operator().status.upgrade = None;
    assert_eq!(world.decide(), Decision::Act(Action::Complete));
    world.cluster().current_version = Some("2.6.2".to_owned());
    assert!(publishes(&mut world).is_some(), "nothing was completed");
}
