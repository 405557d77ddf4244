//! Tests of the timeout of each wait, and of the halt that follows it.

use std::time::Duration;

use super::codes;
use crate::{
    decide::{
        Decision,
        example::Example,
        observed::history::StepDown,
        waiting::timeouts::{left, until_removal},
    },
    model::{
        check::waiver::Waiver,
        fact::Fact,
        kubernetes::workload::ContainerState,
        names::PodName,
        run::{
            action::Action,
            blocker::Blocker,
            halt::{Halt, HaltReason},
            intent::Order,
        },
        server::{dead_servers::Cleanup, node::NodeView},
    },
};

/// Introduces one fault into a healthy cluster.
type Mutation = fn(&mut Example);

const SECOND: Duration = Duration::from_secs(1);
const MINUTE: Duration = Duration::from_secs(60);

/// Asserts that the run waits until exactly the given timeout, and returns the resulting halt.
fn halt_after(world: &mut Example, patience: Duration) -> Halt {
    let first = world.decide();
    assert!(matches!(first, Decision::Wait { .. }), "{first:?}");
    let instant = Duration::from_millis(1);
    world.now += patience.checked_sub(instant).expect("a patience");
    let last = world.decide();
    assert!(matches!(last, Decision::Wait { .. }), "early: {last:?}");
    world.now += instant;
    match world.decide() {
        Decision::Halt(halt) => halt,
        other => panic!("not a halt after {patience:?}: {other:?}"),
    }
}

fn not_ready(world: &mut Example, container: ContainerState) {
    let pod = &mut world.voters_mut().pods[1];
    pod.ready = false;
    pod.container = container;
    world.history.observe(&world.observed, world.now);
}

#[test]
fn each_wait_has_its_own_timeout_and_halt_reason() {
    let mutations: [(Mutation, Duration, HaltReason); 12] = [
        (
            |world| world.observed.cluster = Fact::not_read("no answer"),
            2 * MINUTE,
            HaltReason::Unobservable,
        ),
        (
            |world| world.voters_mut().generation = 2,
            2 * MINUTE,
            HaltReason::Unobservable,
        ),
        (
            |world| {
                world.history.operator_quiet = false;
                world.observed.active_jobs = Fact::Known(vec!["upgrade-prod-x".to_owned()]);
            },
            12 * MINUTE,
            HaltReason::WaitedTooLong,
        ),
        (
            |world| world.claims(0, false),
            2 * MINUTE,
            HaltReason::NoLeader,
        ),
        (
            |world| {
                let node = world.voters().pods[0].pod.clone();
                world
                    .history
                    .step_downs
                    .push(StepDown::accepted(node, world.now));
            },
            30 * MINUTE,
            HaltReason::StepDownFailed,
        ),
        (
            |world| {
                world.voters_mut().pods.remove(1);
            },
            5 * MINUTE,
            HaltReason::NotReplaced,
        ),
        (
            |world| world.voters_mut().pods[1].terminating = true,
            3 * MINUTE,
            HaltReason::StuckTerminating,
        ),
        // A long grace period, for a sidecar or a hook, extends the timeout.
        (
            |world| {
                world.voters_mut().grace_seconds = 600;
                world.voters_mut().pods[1].terminating = true;
            },
            11 * MINUTE,
            HaltReason::StuckTerminating,
        ),
        (|world| world.silent(1), 5 * MINUTE, HaltReason::PodNotReady),
        (
            |world| {
                if let Fact::Known(health) = &mut world.node(1).health {
                    health.sealed = true;
                }
            },
            90 * SECOND,
            HaltReason::Sealed,
        ),
        (
            |world| {
                if let Fact::Known(health) = &mut world.node(1).health {
                    health.cluster_id = Some("another".to_owned());
                }
            },
            10 * SECOND,
            HaltReason::ForeignNode,
        ),
        (
            |world| world.observed.disruptions_allowed = Fact::Known(Some(0)),
            10 * MINUTE,
            HaltReason::WaitedTooLong,
        ),
    ];
    for (mutate, patience, reason) in mutations {
        let mut world = Example::under_way("2.6.2", Order::LeaderLast);
        mutate(&mut world);
        assert_eq!(halt_after(&mut world, patience).reason, reason);
    }
}

/// A sealed pod cannot become Ready, so only the unseal timeout applies, not the start timeout.
#[test]
fn wait_for_unseal_waits_30_minutes_for_a_sealed_server() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.replace(1);
    if let Fact::Known(health) = &mut world.node(1).health {
        health.sealed = true;
    }
    not_ready(&mut world, ContainerState::Running { since: None });
    world.run.waivers.push(Waiver::WaitForUnseal);
    assert_eq!(codes(&world.decide()), ["NodeSealed"]);
    let halt = halt_after(&mut world, 30 * MINUTE);
    assert_eq!(halt.reason, HaltReason::Sealed);
    assert_eq!(
        halt.pod.as_ref().map(ToString::to_string).as_deref(),
        Some("prod-1")
    );
}

#[test]
fn the_timeout_of_an_unready_pod_depends_on_its_container_state() {
    let waiting = |reason: &str| ContainerState::Waiting {
        reason: reason.to_owned(),
        message: Some("no such manifest".to_owned()),
    };
    let fresh = || {
        let mut world = Example::under_way("2.6.2", Order::LeaderLast);
        world.replace(1);
        world
    };
    let mut world = fresh();
    not_ready(&mut world, waiting("ErrImagePull"));
    let halt = halt_after(&mut world, 30 * SECOND);
    assert_eq!(halt.reason, HaltReason::ImagePullFailed);
    assert_eq!(halt.pod, Some(PodName::of("prod", 1)));
    assert_eq!(
        halt.message,
        "prod-1 is not Ready: ErrImagePull: no such manifest; waited 30 s"
    );
    let mut world = fresh();
    not_ready(&mut world, ContainerState::Running { since: None });
    let halt = halt_after(&mut world, 12 * MINUTE);
    assert_eq!(halt.reason, HaltReason::PodNotReady);
    assert_eq!(
        halt.message,
        "prod-1 is not Ready: running, readiness probe not passed yet; waited 720 s"
    );
}

/// The container state explains only why a pod is not Ready. Other waits report their own cause.
#[test]
fn the_halt_for_an_unresponsive_server_omits_the_container_state() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.silent(1);
    world.voters_mut().pods[1].container = ContainerState::Terminated {
        exit_code: 1,
        reason: None,
    };
    assert_eq!(
        halt_after(&mut world, 5 * MINUTE).message,
        "prod-1 is not responding: connection refused; waited 300 s"
    );
}

#[test]
fn each_pod_gets_the_full_timeout() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.silent(1);
    assert_eq!(codes(&world.decide()), ["NodeSilent"]);
    world.now += 4 * MINUTE;
    assert_eq!(codes(&world.decide()), ["NodeSilent"]);
    let answers = world.observed.nodes[&PodName::of("prod", 0)].clone();
    *world.node(1) = answers;
    world.claims(1, false);
    world.silent(2);
    world.settle();
    assert_eq!(codes(&world.decide()), ["NodeSilent"]);
    halt_after(&mut world, 5 * MINUTE);
}

fn waiting(reason: &str) -> ContainerState {
    ContainerState::Waiting {
        reason: reason.to_owned(),
        message: None,
    }
}

fn step_down_asked(world: &mut Example) {
    let node = world.voters().pods[0].pod.clone();
    world.history.acted(&Action::StepDown { node }, world.now);
}

#[test]
fn the_image_pull_timeout_starts_when_the_pull_fails() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.replace(1);
    not_ready(&mut world, waiting("ContainerCreating"));
    assert_eq!(codes(&world.decide()), ["PodNotReady"]);
    world.now += MINUTE;
    not_ready(&mut world, waiting("ErrImagePull"));
    assert_eq!(
        halt_after(&mut world, 30 * SECOND).reason,
        HaltReason::ImagePullFailed
    );
}

#[test]
fn a_brief_running_state_does_not_reset_the_crash_loop_timeout() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.replace(1);
    not_ready(&mut world, waiting("CrashLoopBackOff"));
    assert_eq!(codes(&world.decide()), ["PodNotReady"]);
    world.now += 20 * SECOND;
    not_ready(&mut world, ContainerState::Running { since: None });
    assert_eq!(codes(&world.decide()), ["PodNotReady"]);
    world.now += 20 * SECOND;
    not_ready(&mut world, waiting("CrashLoopBackOff"));
    assert!(matches!(world.decide(), Decision::Halt(_)));
}

#[test]
fn only_the_start_timeout_applies_to_a_starting_pod_that_does_not_respond() {
    for asked in [12 * MINUTE, 30 * MINUTE] {
        let mut world = Example::under_way("2.6.2", Order::LeaderLast);
        world.start_timeout = asked;
        world.replace(1);
        world.silent(1);
        not_ready(&mut world, ContainerState::Running { since: None });
        assert_eq!(codes(&world.decide()), ["PodNotReady"]);
        assert_eq!(
            halt_after(&mut world, asked).reason,
            HaltReason::PodNotReady
        );
    }
}

#[test]
fn a_pending_step_down_is_awaited_for_30_minutes_even_without_a_leader() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    step_down_asked(&mut world);
    world.silent(0);
    world.claims(0, false);
    world.voters_mut().pods[0].ready = false;
    assert_eq!(codes(&world.decide()), ["SteppingDown"]);
    assert_eq!(
        halt_after(&mut world, 30 * MINUTE).reason,
        HaltReason::StepDownFailed
    );
}

/// A download can block a step-down for half an hour while the standbys respond. If they hang too,
/// no server can take over, and the user must learn early that the cluster is at risk.
#[test]
fn the_no_leader_timeout_applies_during_a_step_down_if_all_servers_are_down() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    step_down_asked(&mut world);
    for ordinal in 0..3 {
        world.silent(ordinal);
        world.claims(ordinal, false);
        world.voters_mut().pods[ordinal as usize].ready = false;
    }
    assert!(codes(&world.decide()).contains(&"NoLeader"));
    assert_eq!(
        halt_after(&mut world, 2 * MINUTE).reason,
        HaltReason::NoLeader
    );
}

#[test]
fn the_no_leader_timeout_applies_if_the_pod_that_stepped_down_was_recreated() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    step_down_asked(&mut world);
    world.silent(0);
    world.voters_mut().pods[0].pod.uid = "another".to_owned();
    world.silent(1);
    world.replace(2);
    world.observed.membership = Fact::not_read("no leader");
    assert!(codes(&world.decide()).contains(&"NoLeader"));
    assert_eq!(
        halt_after(&mut world, 2 * MINUTE).reason,
        HaltReason::NoLeader
    );
}

#[test]
fn ready_servers_that_are_all_unreachable_halt_the_run_as_unobservable() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    (0..3).for_each(|ordinal| world.silent(ordinal));
    assert_eq!(codes(&world.decide()), ["Unseen"]);
    let halt = halt_after(&mut world, 2 * MINUTE);
    assert_eq!(halt.reason, HaltReason::Unobservable);
    assert_eq!(
        halt.message,
        "the OpenBao servers could not be observed: no server responds: connection refused; \
         waited 120 s"
    );
}

#[test]
fn a_wait_reports_the_time_until_its_timeout() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.silent(1);
    let Decision::Wait { blockers } = world.decide() else {
        panic!("no wait")
    };
    world.now += MINUTE;
    assert_eq!(left(&blockers, &world.world()), Some(4 * MINUTE));
}

#[test]
fn the_time_until_autopilot_removes_an_unreachable_server_is_reported() {
    let mut world = Example::under_way_with("2.6.2", Order::LeaderLast, 5);
    world.replace(4);
    world.voters_mut().pods[4].created = Some(world.observed.at - Duration::from_secs(20));
    let blockers = [Blocker::NodeEmpty {
        pod: PodName::of("prod", 4),
    }];
    let left = |world: &Example, min_quorum| {
        let cleanup = Cleanup::On {
            threshold: Duration::from_secs(60),
            min_quorum,
        };
        until_removal(cleanup, &blockers, &world.world())
    };
    assert_eq!(left(&world, 3), None);
    *world.node(4) = NodeView::unknown("connection refused");
    assert_eq!(left(&world, 3), Some(Duration::from_secs(40)));
    assert_eq!(left(&world, 5), None);
}
