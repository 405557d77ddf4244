//! Tests of rollbacks before and after the irreversible step of an upgrade.

use super::set_image::chosen;
use crate::{
    decide::{
        Decision,
        example::{Example, image},
        observed::history::History,
        run_choice::{Goal, RunChoice},
        safety::irreversible,
    },
    model::{
        fact::Fact,
        run::{action::Action, halt::HaltReason, intent::Order},
    },
};

/// A rollback to 2.6.2 after `prod-2` was upgraded. The spec and status name 2.6.2, and the pod
/// template still has 2.7.2.
fn going_back() -> Example {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.finish(2);
    world.run.abandoned = Some("2.7.2".parse().expect("a version"));
    world.run.target.version = "2.6.2".parse().expect("a version");
    world.run.target.image = image("2.6.2");
    let run = world.run.clone();
    let cluster = world.cluster();
    cluster.spec.version = "2.6.2".to_owned();
    cluster.spec.image = Some(image("2.6.2"));
    cluster.run = Fact::Known(Some(run));
    world.history.published = None;
    world.publish();
    world
}

fn beyond(world: &mut Example) {
    let Decision::Halt(halt) = world.decide() else {
        panic!("a halt: {:?}", world.decide())
    };
    assert_eq!(halt.reason, HaltReason::BeyondTheDoor);
}

#[test]
fn a_rollback_proceeds_before_the_irreversible_step() {
    let mut world = going_back();
    assert!(matches!(
        world.behind_holds(),
        Decision::Act(Action::SetImage { .. })
    ));
}

#[test]
fn a_new_version_leader_halts_the_rollback_before_the_template_changes() {
    let mut world = going_back();
    world.lead(2);
    // The leader's version is recorded first, because a later run might not be able to observe it.
    assert!(matches!(
        world.decide(),
        Decision::Act(Action::Record { .. })
    ));
    world.run.newest_active = Some("2.7.2".parse().expect("a version"));
    world.cluster().run = Fact::Known(Some(world.run.clone()));
    beyond(&mut world);
}

#[test]
fn a_recorded_new_version_leader_halts_the_rollback_even_if_an_old_server_leads() {
    let mut world = going_back();
    world.run.newest_active = Some("2.7.2".parse().expect("a version"));
    world.cluster().run = Fact::Known(Some(world.run.clone()));
    beyond(&mut world);
    // A rollback that has already restored the template also halts, with no eviction or step-down.
    let workload = world.voters_mut();
    workload.image = Some(image("2.6.2"));
    workload.update_revision = workload.current_revision.clone();
    beyond(&mut world);
}

/// Only the new version can lead at that point, so the command that the halt suggests must work.
#[test]
fn a_rollback_that_has_become_impossible_can_be_resumed_as_an_upgrade() {
    let mut world = going_back();
    let forward = Goal::To {
        version: Some("2.7.2".parse().expect("a version")),
        image: None,
    };
    let refused = chosen(&world, &forward);
    assert!(refused.is_err(), "it can still go back");
    world.run.newest_active = Some("2.7.2".parse().expect("a version"));
    world.cluster().run = Fact::Known(Some(world.run.clone()));
    beyond(&mut world);
    let Ok(RunChoice::Run { run, resumed: true }) = chosen(&world, &forward) else {
        panic!("{:?}", chosen(&world, &forward))
    };
    assert_eq!(run.abandoned, None);
    assert_eq!(run.target.version.to_string(), "2.7.2");
    assert_eq!(run.target.image, image("2.7.2"));
    world.run = *run;
    world.history = History::default();
    let decision = world.decide();
    assert!(
        matches!(decision, Decision::Act(Action::Begin { .. })),
        "{decision:?}"
    );
}

#[test]
fn a_disputed_leadership_claim_counts_as_having_led() {
    let mut world = going_back();
    world.claims(2, true);
    let newest = irreversible::newest_led(&world.run, &world.observed);
    assert_eq!(newest.map(ToString::to_string).as_deref(), Some("2.7.2"));
}

#[test]
fn a_reversible_upgrade_can_be_rolled_back_after_the_new_version_has_led() {
    let mut world = going_back();
    world.run.newest_active = Some("2.6.3".parse().expect("a version"));
    world.cluster().run = Fact::Known(Some(world.run.clone()));
    assert!(!matches!(world.behind_holds(), Decision::Halt(_)));
}

/// An upgraded server can make the upgrade irreversible without ever reporting itself as leader.
#[test]
fn a_rollback_waits_while_there_is_no_leader() {
    let mut world = going_back();
    for ordinal in 0..3 {
        world.claims(ordinal, false);
    }
    assert_eq!(super::codes(&world.decide()), ["NoLeader"]);
}

/// A single voter elects itself once it is unsealed, and can exit before it is observed as leader.
#[test]
fn a_single_voter_counts_as_having_led_as_soon_as_it_is_unsealed() {
    let newest = |world: &Example| {
        let newest = irreversible::newest_led(&world.run, &world.observed);
        newest.map(ToString::to_string)
    };
    let mut world = Example::of("2.6.2", 1);
    world.finish(0);
    world.claims(0, false);
    world.run.newest_active = None;
    assert_eq!(newest(&world).as_deref(), Some("2.7.2"));
    world.silent(0);
    assert_eq!(newest(&world), None);
    let mut three = Example::of("2.6.2", 3);
    three.finish(0);
    three.claims(0, false);
    three.run.newest_active = None;
    assert_ne!(newest(&three).as_deref(), Some("2.7.2"));
}

/// A leaderless cluster whose template has the target and whose voters all run the old version.
fn all_old() -> Example {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.claims(0, false);
    world
}

fn stranded(world: &Example) -> Option<&str> {
    let pod = irreversible::pod_to_end_outage(&world.run, &world.observed)?;
    Some(pod.pod.name.as_str())
}

#[test]
fn a_pod_is_chosen_to_end_the_outage_only_if_all_voters_are_old_and_responding() {
    assert_eq!(stranded(&all_old()), Some("prod-2"));
    // An upgraded server exists and could become leader.
    let mut world = all_old();
    world.finish(1);
    assert_eq!(stranded(&world), None);
    // An unresponsive voter could be the reason that there is no leader.
    let mut world = all_old();
    world.silent(1);
    assert_eq!(stranded(&world), None);
    // The upgrade has not started, so no new pod was ever created.
    assert_eq!(stranded(&Example::three("2.6.2")), None);
}

#[test]
fn no_pod_is_chosen_to_end_the_outage_if_the_upgrade_is_reversible() {
    let mut world = all_old();
    world.run.target.version = "2.6.3".parse().expect("a version");
    assert_eq!(stranded(&world), None);
}
