//! Tests of pod replacement while the cluster has no leader.

use super::{alone, break_pod, released};
use crate::decide::{
    Decision,
    example::{Example, image},
};
use crate::model::{
    fact::Fact,
    kubernetes::workload::ContainerState,
    run::{action::ReleaseBy, blocker::Blocker, intent::Order},
};

#[test]
fn a_pod_that_never_started_is_replaced_even_without_a_leader() {
    let mut only = alone(Order::ReverseOrdinal);
    break_pod(&mut only, 0);
    only.silent(0);
    assert_eq!(
        released(&only.behind_holds()),
        ("prod-0", ReleaseBy::Eviction)
    );
    // A second of the three voters is down, so quorum needs the broken pod.
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.lead(1);
    break_pod(&mut world, 2);
    world.silent(2);
    world.silent(1);
    world.voters_mut().pods[1].ready = false;
    world.voters_mut().pods[1].container = ContainerState::Absent;
    assert_eq!(
        released(&world.clone().behind_holds()),
        ("prod-2", ReleaseBy::Eviction)
    );
    // The same applies in a rollback, in which the other pods already have the target revision.
    let mut back = world.clone();
    let revision = back.voters().pods[0].revision.clone();
    back.voters_mut().update_revision = revision;
    back.voters_mut().pods[2].revision = "prod-given-up".to_owned();
    assert_eq!(
        released(&back.behind_holds()),
        ("prod-2", ReleaseBy::Eviction)
    );
    // A running server that does not respond could be leader, or hang for hours. The next ordinal
    // would not be recreated until that pod is Ready.
    let mut silent = world.clone();
    silent.voters_mut().pods[1].container = ContainerState::Running { since: None };
    waits_for_a_leader(silent);
    // A crash-looping server could still start and vote.
    let mut loops = world;
    loops.voters_mut().pods[2].restarts = 4;
    loops.voters_mut().pods[2].container = ContainerState::Waiting {
        reason: "CrashLoopBackOff".to_owned(),
        message: None,
    };
    waits_for_a_leader(loops);
}

#[test]
fn a_pod_that_never_started_is_replaced_even_if_the_leader_hangs() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.lead(2);
    world.silent(2);
    world.voters_mut().pods[2].ready = false;
    break_pod(&mut world, 1);
    world.silent(1);
    assert_eq!(
        released(&world.clone().behind_holds()),
        ("prod-1", ReleaseBy::Eviction)
    );
    // If the pod has run before, the hung leader might depend on its vote.
    world.voters_mut().pods[1].restarts = 1;
    waits_for_a_leader(world);
}

#[test]
fn without_a_leader_a_crash_looping_pod_is_replaced_only_in_a_safe_rollback() {
    for (to, is_replaced) in [("2.7.1", true), ("2.6.2", false)] {
        let mut world = Example::under_way("2.6.2", Order::LeaderLast);
        world.run.abandoned = Some("2.7.2".parse().expect("a version"));
        world.run.target.version = to.parse().expect("a version");
        world.run.target.image = image(to);
        let run = world.run.clone();
        let cluster = world.cluster();
        cluster.spec.version = to.to_owned();
        cluster.spec.image = Some(image(to));
        cluster.run = Fact::Known(Some(run));
        world.voters_mut().image = Some(image(to));
        world.history.published = None;
        world.publish();
        world.lead(1);
        world.silent(1);
        world.silent(2);
        world.voters_mut().pods[1].ready = false;
        world.voters_mut().pods[1].container = ContainerState::Absent;
        break_pod(&mut world, 2);
        world.voters_mut().pods[2].restarts = 4;
        world.voters_mut().pods[2].container = ContainerState::Waiting {
            reason: "CrashLoopBackOff".to_owned(),
            message: None,
        };
        if is_replaced {
            assert_eq!(
                released(&world.behind_holds()),
                ("prod-2", ReleaseBy::Eviction)
            );
        } else {
            // The pod may have been leader, after which no older server could lead.
            waits_for_a_leader(world);
        }
    }
}

fn waits_for_a_leader(mut world: Example) {
    let decision = world.behind_holds();
    let Decision::Wait { blockers } = &decision else {
        panic!("{decision:?}")
    };
    assert!(blockers.contains(&Blocker::NoLeader), "{blockers:?}");
}
