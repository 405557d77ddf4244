//! Tests of the health checks that must pass before a run disrupts a pod.

use crate::{
    decide::{
        Decision,
        example::{Example, image},
        safety::gates::{missing, on_target, settled_leader, trouble, version_trouble},
    },
    model::{
        fact::Fact,
        kubernetes::warning::Warning,
        names::{PodName, Pool},
        run::{action::Action, blocker::Blocker, intent::Order},
    },
};
use std::time::Duration;

fn blockers(pool: Pool, ordinal: usize, world: &Example) -> Vec<Blocker> {
    let pod = &world.voters().pods[ordinal];
    trouble(pool, pod, &world.run, &world.observed, &world.history)
}

fn codes(pool: Pool, ordinal: usize, world: &Example) -> Vec<&'static str> {
    blockers(pool, ordinal, world)
        .iter()
        .map(Blocker::code)
        .collect()
}

#[test]
fn an_uninitialized_or_partly_responding_server_is_unhealthy() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    if let Fact::Known(health) = &mut world.node(1).health {
        health.initialized = false;
    }
    assert_eq!(codes(Pool::Voters, 1, &world), ["NodeEmpty"]);
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.node(1).leader = Fact::not_read("timed out");
    assert_eq!(codes(Pool::Voters, 1, &world), ["NodeSilent"]);
}

#[test]
fn a_missing_cluster_id_is_not_a_mismatch() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    if let Fact::Known(health) = &mut world.node(1).health {
        health.cluster_id = None;
    }
    assert!(codes(Pool::Voters, 1, &world).is_empty());
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.run.target.cluster_id = None;
    assert!(codes(Pool::Voters, 1, &world).is_empty());
}

#[test]
fn a_missing_leader_is_reported_instead_of_the_unreadable_raft_configuration() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.observed.membership = Fact::not_read("no active node");
    assert_eq!(codes(Pool::Voters, 1, &world), ["Unseen"]);
    world.claims(0, false);
    assert_eq!(codes(Pool::Voters, 1, &world), ["NoLeader"]);
}

#[test]
fn a_read_replica_does_not_have_to_be_a_voter() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    if let Fact::Known(membership) = &mut world.observed.membership {
        membership.peers[1].voter = false;
    }
    assert_eq!(codes(Pool::Voters, 1, &world), ["NotVoter"]);
    assert!(codes(Pool::ReadReplicas, 1, &world).is_empty());
}

#[test]
fn a_lagging_server_is_reported_with_its_applied_and_required_index() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.replace(2);
    world.pass(Duration::from_secs(1));
    let applied = world.node(2).applied_index().expect("an index");
    assert_eq!(
        blockers(Pool::Voters, 2, &world),
        [Blocker::NotCaughtUp {
            pod: world.voters().pods[2].pod.name.clone(),
            applied,
            wanted: applied + 1,
            readings: 0,
            left_s: None,
        }]
    );
}

#[test]
fn a_leader_counts_as_stable_after_12_seconds() {
    let mut world = Example::three("2.6.2");
    world.pass(Duration::ZERO);
    world.lead(1);
    world.pass(Duration::ZERO);
    world.now += Duration::from_millis(11_999);
    let blocker = settled_leader(&world.observed, &world.history, world.now).expect_err("early");
    assert_eq!(
        blocker,
        Blocker::LeaderUnsettled {
            leader: world.voters().pods[1].pod.name.clone(),
            active_ms: 11_999,
            needed_ms: 12_000,
        }
    );
    world.now += Duration::from_millis(1);
    assert!(settled_leader(&world.observed, &world.history, world.now).is_ok());
}

#[test]
fn a_pod_is_upgraded_only_if_revision_template_image_and_server_version_match() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.replace(2);
    let is = |world: &Example| {
        let pod = &world.voters().pods[2];
        on_target(pod, world.voters(), &world.run, &world.observed)
    };
    assert!(is(&world));
    let mutations: [fn(&mut Example); 3] = [
        |world| world.voters_mut().pods[2].revision = "prod-2.6.2".to_owned(),
        |world| world.voters_mut().image = Some(image("2.7.1")),
        |world| {
            if let Fact::Known(health) = &mut world.node(2).health {
                health.version = Some("2.7.1".parse().expect("a version"));
            }
        },
    ];
    for mutate in mutations {
        let mut world = world.clone();
        mutate(&mut world);
        assert!(!is(&world));
    }
    world.silent(2);
    assert!(is(&world), "whether it answers is another question");
}

#[test]
fn a_server_version_that_differs_from_the_target_is_reported() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.replace(2);
    let found = |world: &Example| {
        let pod = &world.voters().pods[2];
        version_trouble(pod, &world.run, &world.observed).map(|blocker| blocker.code())
    };
    assert_eq!(found(&world), None);
    if let Fact::Known(health) = &mut world.node(2).health {
        health.version = Some("2.7.1".parse().expect("a version"));
    }
    assert_eq!(found(&world), Some("WrongVersion"));
}

/// StatefulSet warnings about another pod, or of another kind, do not apply to this pod.
#[test]
fn a_missing_pod_is_explained_by_the_failed_create_event_of_its_statefulset() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    let quota = |pod: &str| Warning {
        reason: "FailedCreate".to_owned(),
        message: format!(
            "Create Pod {pod} in StatefulSet prod failed error: pods \"{pod}\" is forbidden: \
             exceeded quota: vault"
        ),
        last_seen: None,
    };
    let name = PodName::of("prod", 1);
    let why = |world: &Example| match missing(&name, Some(world.voters())) {
        Blocker::PodMissing { why, .. } => why,
        other => panic!("{other:?}"),
    };
    world.voters_mut().warnings = vec![quota("prod-2"), quota("prod-11")];
    assert_eq!(why(&world), None);
    world.voters_mut().warnings.push(quota("prod-1"));
    assert!(why(&world).is_some_and(|why| why.contains("exceeded quota")));
}

/// Until then Kubernetes does not count the pod as available, and does not replace the next pod.
#[test]
fn the_run_waits_for_min_ready_seconds() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.in_step();
    let at = world.observed.at;
    world.voters_mut().min_ready_seconds = 30;
    for pod in &mut world.voters_mut().pods {
        pod.ready_since = Some(at - Duration::from_secs(60));
    }
    assert!(matches!(
        world.decide(),
        Decision::Act(Action::Release { .. })
    ));
    world.voters_mut().pods[1].ready_since = Some(at - Duration::from_secs(10));
    let Decision::Wait { blockers } = world.decide() else {
        panic!("a wait")
    };
    assert!(
        matches!(&blockers[..], [Blocker::NotAvailable { pod, ready_ms: 10_000, needed_ms: 30_000 }]
            if pod.as_str() == "prod-1"),
        "{blockers:?}"
    );
}

/// A partitioned standby keeps reporting its last index. If it still counted as caught up,
/// replacing another pod would lose quorum.
#[test]
fn a_standby_that_stops_applying_entries_no_longer_counts_as_caught_up() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.in_step();
    assert!(matches!(
        world.decide(),
        Decision::Act(Action::Release { .. })
    ));
    let before = world.node(1).applied_index();
    for _ in 0..4 {
        world.commit();
        if let Fact::Known(answer) = &mut world.node(1).leader {
            answer.applied_index = before;
        }
        world.pass(Duration::from_millis(500));
    }
    let Decision::Wait { blockers } = world.decide() else {
        panic!("a wait")
    };
    assert!(
        matches!(&blockers[..], [Blocker::NotCaughtUp { pod, applied, wanted, readings: 2, .. }]
            if pod.as_str() == "prod-1" && applied < wanted),
        "{blockers:?}"
    );
}

/// Observations from before the process was suspended are outdated.
#[test]
fn replication_is_verified_again_after_a_gap_between_observations() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.in_step();
    world.commit();
    world.pass(Duration::from_secs(40));
    assert!(matches!(world.decide(), Decision::Wait { .. }));
    world.in_step();
    assert!(matches!(
        world.decide(),
        Decision::Act(Action::Release { .. })
    ));
}
