//! Tests in which all voters run the old version and none of them can become leader.

use super::*;
use crate::{
    decide::steps::no_old_leader::{self, needs_logs},
    model::{check::waiver::Waiver, run::halt::HaltReason},
};

const CAUSE: &str = "2026-11-24T10:00:00.000Z [ERROR] core: post-unseal setup failed: \
                     error=\"failed to load response wrapping policy: check-and-set parameter did \
                     not match the current version\"";

fn leaderless(seconds: u64, log: &str) -> Example {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.run.waivers.push(Waiver::AcceptOneWay);
    world.claims(0, false);
    world.observed.membership = Fact::not_read("no leader is agreed on");
    world.pass(Duration::ZERO);
    world.pass(Duration::from_secs(seconds));
    world
        .history
        .stranded
        .read_logs(&[log.to_owned()], world.now);
    world
}

#[track_caller]
fn assert_halts(mut world: Example) {
    assert!(matches!(world.behind_holds(), Decision::Wait { .. }));
    world.pass(Duration::from_secs(120));
    let decision = world.decide();
    assert!(
        matches!(&decision, Decision::Halt(halt) if halt.reason == HaltReason::NoLeader),
        "{decision:?}"
    );
}

#[test]
fn the_highest_ordinal_is_replaced_after_the_point_of_no_return_is_recorded() {
    assert_eq!(codes(&leaderless(19, CAUSE).decide()), ["NoLeader"]);
    let mut world = leaderless(20, CAUSE);
    let release = world.behind_holds();
    assert_eq!(released(&release), ("prod-2", ReleaseBy::Partition(2)));
    assert_eq!(
        world.run.newest_active,
        Some(world.run.target.version.clone())
    );
}

#[test]
fn old_voters_are_replaced_until_a_new_server_is_elected() {
    let mut world = leaderless(20, CAUSE);
    world.behind_holds();
    let replace = |world: &mut Example, ordinal| {
        world.silent(ordinal);
        world.pass(Duration::from_secs(5));
        world.replace(ordinal);
        world.voters_mut().strategy = UpdateStrategy::RollingUpdate {
            partition: ordinal,
            max_unavailable_above_one: false,
        };
        world.pass(Duration::ZERO);
        world.pass(Duration::from_secs(19));
        assert!(no_old_leader::next(&world.world()).is_none());
        world.pass(Duration::from_secs(1));
    };
    replace(&mut world, 2);
    assert_eq!(
        released(&world.behind_holds()),
        ("prod-1", ReleaseBy::Partition(1))
    );
    replace(&mut world, 1);
    assert_eq!(
        released(&world.clone().behind_holds()),
        ("prod-0", ReleaseBy::Partition(0))
    );

    let elected = world.voters().pods[2].clone();
    let log = [
        "T [ERROR] core: post-unseal setup failed: error=\"failed to create new audit device\""
            .to_owned(),
    ];
    world.history.stranded.read_failure(&elected, &log);
    assert!(no_old_leader::next(&world.world()).is_none());
}

#[test]
fn the_run_halts_without_consent_log_evidence_or_a_safe_eviction() {
    let changes: [fn(&mut Example); 5] = [
        |world| world.run.waivers.clear(),
        |world| world.run.until_no_return = true,
        |world| world.silent(1),
        |world| world.observed.disruptions_allowed = Fact::Known(Some(0)),
        |world| world.observed.disruptions_allowed = Fact::not_read("timeout"),
    ];
    for change in changes {
        let mut world = leaderless(20, CAUSE);
        change(&mut world);
        assert_halts(world);
    }
    let canceled = CAUSE.replace("check-and-set", "context canceled");
    let audit =
        r#"{"type":"response","error":"failed to load response wrapping policy: check-and-set"}"#;
    for log in ["", &canceled, audit] {
        assert_halts(leaderless(20, log));
    }
}

#[test]
fn the_logs_are_searched_every_ten_seconds() {
    let mut world = leaderless(20, "");
    assert!(!needs_logs(&world.world()));
    world.pass(Duration::from_secs(10));
    assert!(needs_logs(&world.world()));
}
