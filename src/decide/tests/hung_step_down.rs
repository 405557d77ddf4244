//! Tests of evicting a leader whose step-down hangs.

use super::*;
use crate::decide::steps::hung_step_down::warning;

/// Only the leader, prod-0, is old. It has accepted a step-down and stopped responding.
fn hanging(seconds: u64) -> Example {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.finish(2);
    world.finish(1);
    world.in_step();
    let step_down = world.behind_holds();
    let Decision::Act(action @ Action::StepDown { .. }) = &step_down else {
        panic!("not a step-down: {step_down:?}");
    };
    world.history.acted(action, world.now);
    world.silent(0);
    for _ in 0..seconds {
        world.pass(Duration::from_secs(1));
    }
    world
}

#[test]
fn the_leader_is_evicted_after_the_timeout_and_returns_on_the_target() {
    assert_eq!(codes(&hanging(29).decide()), ["SteppingDown"]);
    let mut world = hanging(30);
    let eviction = world.behind_holds();
    assert_eq!(released(&eviction), ("prod-0", ReleaseBy::Eviction));
    assert_eq!(world.voters().strategy, UpdateStrategy::OnDelete);
    let Decision::Act(action) = eviction else {
        panic!("not an action");
    };
    world.history.acted(&action, world.now);
    assert!(matches!(world.decide(), Decision::Wait { .. }), "only once");
}

#[test]
fn the_timeout_is_configurable() {
    let mut world = hanging(60);
    world.history.step_down_watch.timeout = Some(Duration::from_secs(61));
    assert_eq!(codes(&world.decide()), ["SteppingDown"]);
}

#[test]
fn an_unready_leader_is_evicted_even_if_the_disruption_budget_is_exhausted() {
    let mut world = hanging(30);
    world.observed.disruptions_allowed = Fact::Known(Some(0));
    world.voters_mut().pods[0].ready = false;
    assert_eq!(released(&world.behind_holds()).0, "prod-0");
}

#[test]
fn each_failed_safety_check_prevents_the_eviction_and_is_reported() {
    type Change = fn(&mut Example);
    let cases: [(&str, Change); 9] = [
        ("quorum", |world| world.silent(1)),
        ("quorum", |world| {
            world.voters_mut().pods[1].pod.uid.push_str("-again");
        }),
        ("quorum", |world| {
            world.voters_mut().pods[1].terminating = true;
        }),
        ("quorum", |world| {
            if let Fact::Known(answer) = &mut world.node(2).leader {
                answer.applied_index = answer.applied_index.map(|index| index - 1);
            }
        }),
        ("is unknown", |world| world.history.members = None),
        ("did not confirm", |world| {
            world.history.step_downs[0].accepted = false;
        }),
        ("allows no eviction", |world| {
            world.observed.disruptions_allowed = Fact::Known(Some(0));
        }),
        ("cannot be read", |world| {
            world.observed.disruptions_allowed = Fact::not_read("timeout");
        }),
        ("not due", |world| {
            world.voters_mut().pods[0].revision = world.voters().update_revision.clone();
        }),
    ];
    for (reason, change) in cases {
        let mut world = hanging(30);
        change(&mut world);
        let decision = world.behind_holds();
        assert!(
            matches!(decision, Decision::Wait { .. }),
            "{reason}: {decision:?}"
        );
        let warning = warning(&world.world(), &decision).expect(reason);
        assert!(warning.contains(reason), "{warning}");
    }
}

#[test]
fn no_pod_is_evicted_if_another_server_leads_or_after_one_failed_request() {
    let mut world = hanging(30);
    world.claims(1, true);
    assert!(matches!(world.behind_holds(), Decision::Wait { .. }));
    let mut suspended = hanging(0);
    suspended.pass(Duration::from_secs(300));
    assert_eq!(codes(&suspended.decide()), ["SteppingDown"]);
}
