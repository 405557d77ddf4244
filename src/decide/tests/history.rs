//! Tests of the facts that `History` derives from consecutive observations.

use std::time::Duration;

use crate::{
    decide::{
        example::{Example, start},
        facts::leadership,
        observed::history::StepDown,
        safety::gates,
    },
    model::{
        fact::Fact,
        kubernetes::workload::Workload,
        names::{PodName, PodRef},
        operation_lock::OperationLock,
        run::{action::Action, blocker::Blocker},
    },
};

const SECOND: Duration = Duration::from_secs(1);
const INSTANT: Duration = Duration::from_millis(1);

fn pod(world: &Example, ordinal: usize) -> PodRef {
    world.voters().pods[ordinal].pod.clone()
}

/// Sets the time, by the server's own clock, at which it became leader.
fn leads_since(world: &mut Example, ordinal: u32, since: Duration) {
    if let Fact::Known(answer) = &mut world.node(ordinal).leader {
        answer.active_time = Some(start() + since);
    }
}

fn leader_since(world: &Example) -> (PodRef, Duration, bool) {
    let leader_since = world.history.leader.as_ref().expect("a leader was seen");
    (
        leader_since.pod.clone(),
        leader_since.since,
        leader_since.witnessed,
    )
}

/// Three voters that have been observed long enough to count as caught up.
fn observed() -> Example {
    let mut world = Example::three("2.6.2");
    world.pass(Duration::ZERO);
    world.settle();
    world
}

#[test]
fn leader_changes_are_counted_but_the_first_observed_leader_is_not() {
    let mut world = observed();
    assert_eq!(world.history.leader_moves, 0);
    assert!(!leader_since(&world).2);
    world.lead(1);
    world.pass(SECOND);
    let seen = world.now;
    world.pass(SECOND);
    assert_eq!(world.history.leader_moves, 1);
    assert_eq!(leader_since(&world), (pod(&world, 1), seen, true));
    world.lead(2);
    world.pass(SECOND);
    assert_eq!(world.history.leader_moves, 2);
    assert_eq!(
        world.history.last_led,
        Some((PodName::of("prod", 2), world.now))
    );
}

#[test]
fn a_reelection_between_two_observations_is_detected_from_the_active_time() {
    let world = observed();
    // The server reports whole seconds, so a difference of one second proves nothing.
    for (later, moves) in [(0, 0), (1, 0), (2, 1), (9, 1)] {
        let mut world = world.clone();
        let began = world.now + later * SECOND;
        leads_since(&mut world, 0, began);
        // Detection must also work if an unresponsive server delays the observation.
        world.pass(10 * SECOND);
        assert_eq!(
            world.history.leader_moves, moves,
            "{later} s after the last look"
        );
    }
}

/// The leader's node booted with a clock that was hours ahead.
#[test]
fn a_leader_clock_that_is_set_back_counts_as_at_most_one_leader_change() {
    let mut world = observed();
    leads_since(&mut world, 0, 3600 * SECOND);
    for _ in 0..15 {
        world.pass(SECOND);
    }
    assert!(world.history.leader_moves <= 1);
    let leader = gates::settled_leader(&world.observed, &world.history, world.now);
    assert!(leader.is_ok(), "{leader:?}");
}

#[test]
fn the_time_as_leader_uses_the_local_clock_if_the_election_was_observed() {
    let led = |world: &Example| {
        let leader = leadership::leader(&world.observed).expect("a leader");
        world.history.active_for(&leader, world.now)
    };
    let mut world = observed();
    assert!(led(&world) > 86_400 * SECOND, "it led before we looked");
    world.lead(1);
    world.pass(SECOND);
    world.pass(3 * SECOND);
    assert_eq!(led(&world), 3 * SECOND);
    leads_since(&mut world, 1, Duration::ZERO);
    assert_eq!(led(&world), 3 * SECOND, "whatever it says of itself");
    world.lead(2);
    assert_eq!(led(&world), Duration::ZERO, "not yet taken in");
}

#[test]
fn a_step_down_is_pending_until_leadership_moves_or_it_is_ignored_for_15_seconds() {
    let mut world = observed();
    let node = pod(&world, 0);
    let asked = Action::StepDown { node: node.clone() };
    world.history.acted(&asked, world.now);
    let open = |world: &Example| {
        world
            .history
            .pending_step_down()
            .map(|open| open.node.clone())
    };
    world.pass(15 * SECOND);
    assert_eq!(open(&world), Some(node.clone()));
    let mut moved = world.clone();
    moved.lead(1);
    moved.pass(INSTANT);
    assert_eq!(open(&moved), None);
    let mut silent = world.clone();
    silent.silent(0);
    silent.pass(60 * SECOND);
    assert_eq!(open(&silent), Some(node), "it is still at it, or hangs");
    world.pass(INSTANT);
    assert_eq!(open(&world), None);
}

#[test]
fn a_pending_step_down_does_not_expire_while_a_different_server_leads() {
    let mut world = observed();
    world.lead(1);
    world.pass(SECOND);
    world
        .history
        .step_downs
        .push(StepDown::accepted(pod(&world, 0), world.now));
    world.pass(16 * SECOND);
    assert!(world.history.pending_step_down().is_some());
}

#[test]
fn a_step_down_without_a_response_counts_as_pending() {
    let mut world = observed();
    let node = pod(&world, 0);
    let asked = Action::StepDown { node };
    world.history.unanswered(&asked, world.now);
    assert!(world.history.pending_step_down().is_some());
    world.history.unanswered(&Action::Complete, world.now);
    assert_eq!(world.history.step_downs.len(), 1);
}

#[test]
fn a_server_that_lags_for_over_10_seconds_is_no_longer_caught_up() {
    let mut world = observed();
    let standby = pod(&world, 2);
    let readings = |world: &Example| world.history.readings(&standby).0;
    let mark = world.history.readings(&standby).1;
    assert_eq!(readings(&world), 2);
    assert!(mark.is_some());
    if let Fact::Known(answer) = &mut world.node(0).leader {
        answer.committed_index = answer.committed_index.map(|index| index + 50);
    }
    world.pass(2 * SECOND);
    world.pass(10 * SECOND);
    assert_eq!(readings(&world), 2, "an append may take its time");
    world.pass(INSTANT);
    assert_eq!(readings(&world), 0);
}

#[test]
fn an_unresponsive_or_sealed_server_restarts_its_catch_up_check() {
    let mut world = observed();
    let standby = pod(&world, 2);
    let mut silent = world.clone();
    silent.silent(2);
    silent.pass(INSTANT);
    assert_eq!(silent.history.readings(&standby), (0, None));
    if let Fact::Known(health) = &mut world.node(2).health {
        health.sealed = true;
    }
    world.pass(INSTANT);
    assert_eq!(world.history.readings(&standby), (0, None));
}

#[test]
fn the_two_catch_up_readings_must_be_two_seconds_apart() {
    let mut world = Example::three("2.6.2");
    let standby = pod(&world, 2);
    let reads = |world: &mut Example, later: Duration| {
        world.commit();
        world.pass(later);
        world.history.readings(&standby).0
    };
    assert_eq!(reads(&mut world, SECOND), 0, "what is to be reached is new");
    assert_eq!(reads(&mut world, SECOND), 1);
    assert_eq!(reads(&mut world, Duration::from_millis(1999)), 1);
    assert_eq!(reads(&mut world, INSTANT), 2);
    assert_eq!(reads(&mut world, 5 * SECOND), 2);
}

#[test]
fn a_cluster_or_statefulset_write_or_a_running_job_resets_the_operator_idle_time() {
    let mut world = observed();
    let mut replicas: Workload = world.voters().clone();
    replicas.name = "prod-read".to_owned();
    world.observed.read_replicas = Fact::Known(Some(replicas));
    world.pass(SECOND);
    world.pass(7 * SECOND);
    assert_eq!(world.history.still_for(world.now), 7 * SECOND);
    let mutations: [fn(&mut Example); 4] = [
        |world| world.cluster().resource_version.0.push('0'),
        |world| world.voters_mut().resource_version.0.push('0'),
        |world| {
            if let Fact::Known(Some(replicas)) = &mut world.observed.read_replicas {
                replicas.resource_version.0.push('0');
            }
        },
        |world| world.observed.active_jobs = Fact::Known(vec!["upgrade-prod-x".to_owned()]),
    ];
    for mutate in mutations {
        let mut world = world.clone();
        mutate(&mut world);
        world.pass(SECOND);
        assert_eq!(world.history.still_for(world.now), Duration::ZERO);
    }
    // Pod changes are not operator activity, and writes are detected only by resourceVersion.
    world.voters_mut().pods[1].ready = false;
    world.operator().status.operation_lock = Some(OperationLock {
        operation: "Upgrade".to_owned(),
        holder: "baoctl/alice/x".to_owned(),
        message: None,
        renewed_at: None,
    });
    world.pass(SECOND);
    assert_eq!(world.history.still_for(world.now), 8 * SECOND);
}

#[test]
fn each_blocker_has_its_own_timer_from_when_it_was_first_observed() {
    let mut world = observed();
    let silent = |ordinal: u32, why: &str| Blocker::NodeSilent {
        pod: PodName::of("prod", ordinal),
        why: why.into(),
    };
    world.history.wait(&[silent(1, "timed out")], world.now);
    world.now += 5 * SECOND;
    let both = [silent(1, "connection refused"), silent(2, "timed out")];
    world.history.wait(&both, world.now);
    world.now += SECOND;
    let ages: Vec<Duration> = world.history.waits(world.now).map(|(_, age)| age).collect();
    assert_eq!(ages, [6 * SECOND, SECOND]);
    assert_eq!(
        world
            .history
            .waited(&silent(1, "another reason"), world.now),
        6 * SECOND
    );
    assert_eq!(
        world.history.waited(&silent(0, "timed out"), world.now),
        Duration::ZERO
    );
    world.history.wait(&[silent(2, "timed out")], world.now);
    world.history.wait(&both, world.now);
    assert_eq!(
        world.history.waited(&both[0], world.now),
        Duration::ZERO,
        "it was over in between"
    );
}
