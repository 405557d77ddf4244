//! Tests that standbys must be able to lead before a step-down, which can be irreversible.

use std::time::Duration;

use super::*;
use crate::model::{
    names::PodName,
    run::halt::{Halt, HaltReason},
    version::Version,
};

const SECOND: Duration = Duration::from_secs(1);

/// Every pod except the leader is upgraded, so the step-down is next.
fn before_the_step_down() -> Example {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.finish(2);
    world.finish(1);
    world
}

fn answers(world: &mut Example, ordinal: u32, answer: Fact<bool>) {
    let name = PodName::of("prod", ordinal);
    world.observed.candidates.insert(name, answer);
}

/// The halt after the limit of three step-downs that leave the same leader. If `lets_go` is set,
/// the server gives up leadership each time and is then reelected.
fn led_on(lets_go: bool) -> Halt {
    let mut world = before_the_step_down();
    for _ in 0..3 {
        let Decision::Act(step_down @ Action::StepDown { .. }) = world.behind_holds() else {
            panic!("a step-down")
        };
        world.history.acted(&step_down, world.now);
        world.claims(0, !lets_go);
        world.pass(SECOND);
        world.claims(0, true);
        world.commit();
        world.pass(SECOND * 16);
        world.settle();
    }
    match world.decide() {
        Decision::Halt(halt) => halt,
        other => panic!("{other:?}"),
    }
}

#[test]
fn a_failed_step_down_names_a_standby_and_an_ignored_one_names_the_leader() {
    let of = |halt: Halt| (halt.reason, halt.pod);
    let pod = |ordinal| Some(PodName::of("prod", ordinal));
    assert_eq!(of(led_on(true)), (HaltReason::StepDownFailed, pod(1)));
    assert_eq!(of(led_on(false)), (HaltReason::StepDownIgnored, pod(0)));
}

#[test]
fn a_step_down_waits_until_every_standby_is_confirmed_able_to_lead() {
    let mut world = before_the_step_down();
    world.observed.candidates.clear();
    let decision = world.decide();
    assert_eq!(codes(&decision), ["NotAsked", "NotAsked"]);
    let asked = crate::decide::safety::leader_candidates::to_be_asked(&decision);
    assert_eq!(asked, [PodName::of("prod", 1), PodName::of("prod", 2)]);
    answers(&mut world, 1, Fact::Known(true));
    answers(&mut world, 2, Fact::not_read("no answer"));
    assert_eq!(codes(&world.decide()), ["Unseen"]);
    answers(&mut world, 2, Fact::Known(true));
    assert!(matches!(
        world.behind_holds(),
        Decision::Act(Action::StepDown { .. })
    ));
}

#[test]
fn a_standby_that_cannot_lead_halts_the_run_before_the_irreversible_step() {
    let mut world = before_the_step_down();
    answers(&mut world, 2, Fact::Known(false));
    assert_eq!(codes(&world.decide()), ["CannotLead"]);
    world.now += 14 * SECOND;
    assert_eq!(
        codes(&world.decide()),
        ["CannotLead"],
        "it may still be at it"
    );
    world.now += SECOND;
    let Decision::Halt(halt) = world.decide() else {
        panic!("a halt")
    };
    assert_eq!(halt.reason, HaltReason::CannotLead);
    assert_eq!(halt.pod, Some(PodName::of("prod", 2)));
    assert_eq!(world.run.newest_active, "2.6.2".parse::<Version>().ok());
}

#[test]
fn an_old_standby_is_replaced_only_once_an_upgraded_server_is_able_to_lead() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.finish(2);
    let answer = world.observed.candidates.remove(&PodName::of("prod", 2));
    assert_eq!(codes(&world.decide()), ["NotAsked"], "only the new one");
    answers(&mut world, 2, Fact::Known(false));
    assert_eq!(codes(&world.decide()), ["CannotLead"]);
    answers(&mut world, 2, answer.expect("asked"));
    assert_eq!(released(&world.behind_holds()).0, "prod-1");
    // The result is remembered, so the server is not probed again until the step-down.
    crate::decide::safety::leader_candidates::remember(&mut world.history, &world.observed);
    world.observed.candidates.clear();
    assert_eq!(released(&world.decide()).0, "prod-1");
    world.history.could_lead.clear();
    // The same applies under `OnDelete`: a pending probe does not change the update strategy.
    world.voters_mut().strategy = UpdateStrategy::OnDelete;
    world.observed.candidates.clear();
    assert_eq!(codes(&world.decide()), ["NotAsked"]);
    // Once an upgraded server leads, old servers cannot, so they are replaced regardless of probes.
    world.lead(2);
    world.run.newest_active = Some("2.7.2".parse().expect("a version"));
    world.settle();
    world.finish(1);
    answers(&mut world, 1, Fact::Known(false));
    assert_eq!(released(&world.behind_holds()).0, "prod-0");
}

#[test]
fn the_leader_that_steps_down_does_not_have_to_be_able_to_lead_again() {
    let mut world = before_the_step_down();
    answers(&mut world, 0, Fact::Known(false));
    assert!(matches!(
        world.behind_holds(),
        Decision::Act(Action::StepDown { .. })
    ));
}

#[test]
fn moving_leadership_to_ordinal_0_also_requires_standbys_that_can_lead() {
    let mut asked = Example::under_way("2.6.2", Order::ReverseOrdinal);
    asked.lead(1);
    asked.pass(SECOND);
    asked.settle();
    asked.cluster().spec.version = "2.6.2".to_owned();
    asked.cluster().spec.image = Some(crate::decide::example::image("2.6.2"));
    asked.voters_mut().image = Some(crate::decide::example::image("2.6.2"));
    asked.operator().status.upgrade = None;
    assert!(matches!(
        asked.decide(),
        Decision::Act(Action::StepDown { .. })
    ));
    answers(&mut asked, 0, Fact::Known(false));
    assert_eq!(codes(&asked.decide()), ["CannotLead"]);
}

#[test]
fn standbys_before_2_5_are_not_probed_for_their_ability_to_lead() {
    let mut world = Example::under_way("2.4.4", Order::ReverseOrdinal);
    world.run.target.version = "2.4.5".parse().expect("a version");
    world.run.target.image = crate::decide::example::image("2.4.5");
    let image = world.run.target.image.clone();
    world.cluster().spec.version = "2.4.5".to_owned();
    world.cluster().spec.image = Some(image.clone());
    if let Some(upgrade) = &mut world.operator().status.upgrade {
        upgrade.target_version = "2.4.5".to_owned();
    }
    world.voters_mut().image = Some(image);
    world.finish(2);
    world.finish(1);
    world.observed.candidates.clear();
    assert!(matches!(
        world.behind_holds(),
        Decision::Act(Action::StepDown { .. })
    ));
}

#[test]
fn the_new_version_is_recorded_as_having_led_before_the_step_down_is_sent() {
    let mut world = before_the_step_down();
    let Decision::Act(Action::Record { record }) = world.decide() else {
        panic!("a record")
    };
    assert_eq!(record.newest_active, "2.7.2".parse::<Version>().ok());
    assert!(crate::decide::facts::versions::has_point_of_no_return_ahead(&world.run));
    assert!(!crate::decide::facts::versions::has_point_of_no_return_ahead(&record));
    world.run = *record;
    assert!(matches!(
        world.decide(),
        Decision::Act(Action::StepDown { .. })
    ));
}

#[test]
fn no_leader_after_a_step_down_halts_the_run_and_names_an_upgraded_pod() {
    let mut world = before_the_step_down();
    let Decision::Act(step_down) = world.behind_holds() else {
        panic!("a step-down")
    };
    world.history.acted(&step_down, world.now);
    for ordinal in 0..3 {
        world.claims(ordinal, false);
    }
    world.observed.membership = Fact::not_read("no leader is agreed on");
    world.pass(SECOND);
    assert!(codes(&world.decide()).contains(&"NoLeader"));
    world.pass(121 * SECOND);
    let Decision::Halt(halt) = world.decide() else {
        panic!("a halt")
    };
    assert_eq!(halt.reason, HaltReason::NoLeader);
    assert_eq!(halt.pod, Some(PodName::of("prod", 1)));
}

#[test]
fn a_server_that_an_earlier_template_has_left_unable_to_lead_is_replaced_first() {
    for (can_lead, first) in [(true, "prod-2"), (false, "prod-1")] {
        let mut world = before_the_step_down();
        for pod in &mut world.voters_mut().pods[1..] {
            "earlier".clone_into(&mut pod.revision);
        }
        world.history.could_lead.clear();
        world.observed.candidates.clear();
        assert_eq!(codes(&world.behind_holds()), ["NotAsked", "NotAsked"]);
        answers(&mut world, 2, Fact::Known(true));
        answers(&mut world, 1, Fact::Known(can_lead));
        crate::decide::safety::leader_candidates::remember(&mut world.history, &world.observed);
        assert_eq!(released(&world.behind_holds()).0, first);
    }
}
