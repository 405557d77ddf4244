//! Tests of read replicas, which are replaced first, one at a time, and do not count toward quorum.

use std::collections::BTreeSet;

use super::{codes, released};
use crate::{
    decide::{
        Decision,
        example::{Example, image},
        example_parts::blue_green_run,
        operator::partition::safe_to_unpause::hold_before_leaving,
        steps::statefulset_step,
        strategy::safe_point::safe_point,
    },
    model::{
        blue_green::revision::Revision,
        fact::Fact,
        kubernetes::workload::{UpdateStrategy, Workload},
        names::{PodName, Pool},
        run::{
            action::{Action, Hold, ReleaseBy},
            intent::Order,
        },
    },
};

fn held_at(partition: u32) -> UpdateStrategy {
    UpdateStrategy::RollingUpdate {
        partition,
        max_unavailable_above_one: false,
    }
}

fn replicas(world: &mut Example) -> &mut Workload {
    let Fact::Known(Some(workload)) = &mut world.observed.read_replicas else {
        panic!("read replicas")
    };
    workload
}

/// A run in progress on a cluster with two read replicas, both on the old version.
fn beside(order: Order) -> Example {
    let mut world = Example::under_way("2.6.2", order);
    let mut workload = world.voters().clone();
    workload.name = "prod-read".to_owned();
    workload.uid = "sts-read-uid".to_owned();
    workload.replicas = 2;
    workload.pods.truncate(2);
    workload.image = Some(image("2.6.2"));
    workload.update_revision = "prod-read-2.6.2".to_owned();
    workload.current_revision = workload.update_revision.clone();
    workload.strategy = held_at(0);
    for pod in &mut workload.pods {
        pod.pod.name = PodName::of("prod-read", pod.ordinal);
        pod.pod.uid = format!("read-{}", pod.ordinal);
        pod.revision = "prod-read-2.6.2".to_owned();
        pod.ip = None;
        let mut node = world.observed.nodes[&PodName::of("prod", 1)].clone();
        if let Fact::Known(answer) = &mut node.leader {
            answer.is_self = false;
        }
        world.observed.nodes.insert(pod.pod.name.clone(), node);
    }
    world.observed.read_replicas = Fact::Known(Some(workload));
    world.settle();
    world
}

/// A run whose read replicas have the new template, with a partition that holds back both pods.
fn ready_to_go(order: Order) -> Example {
    let mut world = beside(order);
    let workload = replicas(&mut world);
    workload.strategy = held_at(2);
    workload.image = Some(image("2.7.2"));
    workload.update_revision = "prod-read-2.7.2".to_owned();
    world
}

/// Replaces a read replica and lets it catch up.
fn replace(world: &mut Example, ordinal: usize) {
    let version = world.run.target.version.clone();
    let workload = replicas(world);
    let revision = workload.update_revision.clone();
    let pod = &mut workload.pods[ordinal];
    pod.revision = revision;
    pod.image = Some(image("2.7.2"));
    pod.pod.uid = format!("{}-new", pod.pod.uid);
    let name = pod.pod.name.clone();
    if let Some(Fact::Known(health)) = world
        .observed
        .nodes
        .get_mut(&name)
        .map(|node| &mut node.health)
    {
        health.version = Some(version);
    }
    world.settle();
}

fn done(world: &Example) -> Vec<String> {
    let done: BTreeSet<PodName> = statefulset_step::done(&world.world());
    done.iter().map(ToString::to_string).collect()
}

#[test]
fn read_replicas_are_replaced_by_partition_before_the_voters_in_either_order() {
    for order in [Order::LeaderLast, Order::ReverseOrdinal] {
        let mut world = beside(order);
        assert_eq!(
            world.decide(),
            Decision::Act(Action::Hold {
                pool: Pool::ReadReplicas,
                hold: Hold::Partition(2)
            })
        );
        replicas(&mut world).strategy = held_at(2);
        assert!(matches!(
            world.decide(),
            Decision::Act(Action::SetImage {
                pool: Pool::ReadReplicas,
                ..
            })
        ));
        let mut world = ready_to_go(order);
        for ordinal in [1, 0] {
            let name = format!("prod-read-{ordinal}");
            let by = ReleaseBy::Partition(ordinal);
            assert_eq!(released(&world.decide()), (name.as_str(), by));
            replicas(&mut world).strategy = held_at(ordinal);
            assert_eq!(codes(&world.decide()), ["AwaitingReplacement"]);
            replace(&mut world, ordinal as usize);
        }
        assert_eq!(released(&world.decide()).0, "prod-2");
    }
}

#[test]
fn a_read_replica_is_replaced_only_if_all_other_servers_are_healthy() {
    let mut world = ready_to_go(Order::LeaderLast);
    world.voters_mut().pods[1].ready = false;
    assert_eq!(codes(&world.decide()), ["PodNotReady"]);
    let mut world = ready_to_go(Order::LeaderLast);
    replicas(&mut world).pods[0].ready = false;
    assert_eq!(codes(&world.decide()), ["PodNotReady"]);
    let mut world = ready_to_go(Order::LeaderLast);
    replicas(&mut world).pods.remove(0);
    assert_eq!(codes(&world.decide()), ["PodMissing"]);
    let mut world = ready_to_go(Order::LeaderLast);
    world.observed.read_replicas = Fact::not_read("no answer");
    assert_eq!(codes(&world.decide()), ["Unseen"]);
}

#[test]
fn a_read_replica_that_claims_leadership_is_still_replaced() {
    let mut world = ready_to_go(Order::LeaderLast);
    replicas(&mut world).strategy = held_at(1);
    let name = PodName::of("prod-read", 1);
    if let Some(Fact::Known(answer)) = world
        .observed
        .nodes
        .get_mut(&name)
        .map(|node| &mut node.leader)
    {
        answer.is_self = true;
    }
    assert_eq!(codes(&world.decide()), ["AwaitingReplacement"]);
}

#[test]
fn the_disruption_budget_of_the_voters_does_not_apply_to_read_replicas() {
    let mut world = ready_to_go(Order::LeaderLast);
    replicas(&mut world).strategy = UpdateStrategy::OnDelete;
    world.observed.disruptions_allowed = Fact::Known(Some(0));
    assert_eq!(
        released(&world.decide()),
        ("prod-read-1", ReleaseBy::Eviction)
    );
}

#[test]
fn a_read_replica_statefulset_scaled_to_zero_is_skipped() {
    let mut world = beside(Order::LeaderLast);
    let workload = replicas(&mut world);
    workload.replicas = 0;
    workload.pods.clear();
    assert_eq!(released(&world.decide()).0, "prod-2");
}

#[test]
fn a_pod_is_complete_only_if_it_is_upgraded_and_healthy() {
    let mut world = ready_to_go(Order::LeaderLast);
    assert!(done(&world).is_empty());
    replace(&mut world, 1);
    assert_eq!(done(&world), ["prod-read-1"]);
    world.replace(2);
    assert_eq!(done(&world), ["prod-read-1"], "it has not caught up yet");
    world.settle();
    assert_eq!(done(&world), ["prod-2", "prod-read-1"]);
    replicas(&mut world).image = Some(image("2.6.2"));
    assert_eq!(done(&world), ["prod-2"], "their template is another's");
    world.silent(2);
    assert!(done(&world).is_empty());
}

#[test]
fn completion_waits_until_both_update_strategies_are_restored_and_observed() {
    let mut world = ready_to_go(Order::LeaderLast);
    for ordinal in [1, 0] {
        replace(&mut world, ordinal);
    }
    world.lead(1);
    world.run.newest_active = Some("2.7.2".parse().expect("a version"));
    for ordinal in [2, 1, 0] {
        world.replace(ordinal);
        world.claims(ordinal, ordinal == 1);
    }
    world.settle();
    world.publish();
    for pool in [Pool::ReadReplicas, Pool::Voters] {
        assert_eq!(world.decide(), Decision::Act(Action::Unhold { pool }));
        let workload = match pool {
            Pool::ReadReplicas => replicas(&mut world),
            Pool::Voters => world.voters_mut(),
        };
        workload.strategy = held_at(0);
        workload.maintenance_ours = false;
    }
    assert_eq!(world.decide(), Decision::Act(Action::Complete));
    replicas(&mut world).generation = 2;
    assert_eq!(codes(&world.decide()), ["NotObserved"]);
}

#[test]
fn stopping_is_unsafe_while_a_read_replica_is_being_replaced() {
    let safe = |world: &Example| safe_point(&world.run, &world.observed, &world.history, true);
    let mut world = ready_to_go(Order::LeaderLast);
    assert!(safe(&world));
    let mutations: [fn(&mut Example); 4] = [
        |world| replicas(world).pods[1].terminating = true,
        |world| {
            replicas(world).pods.remove(1);
        },
        |world| {
            let new = replicas(world).update_revision.clone();
            let pod = &mut replicas(world).pods[1];
            pod.revision = new;
            pod.ready = false;
        },
        |world| {
            let uid = replicas(world).pods[1].pod.uid.clone();
            world.history.released.insert(uid, world.now);
        },
    ];
    for mutate in mutations {
        let mut world = world.clone();
        mutate(&mut world);
        assert!(!safe(&world));
    }
    replicas(&mut world).pods[1].ready = false;
    assert!(safe(&world), "it was down before this run touched it");
    replicas(&mut world).pods[1].ready = true;
    let new = replicas(&mut world).update_revision.clone();
    replicas(&mut world).pods[1].revision = new;
    assert!(safe(&world), "a replica takes no part in the quorum");
}

#[test]
fn a_blue_green_run_holds_only_its_read_replicas_before_it_stops() {
    let mut world = beside(Order::LeaderLast);
    let [blue, green] = ["b1", "a2"].map(|it| Revision::named(it).expect("a revision"));
    world.run.set_blue_green(blue_green_run(blue, green));
    world.voters_mut().strategy = UpdateStrategy::OnDelete;
    let hold = Action::Hold {
        pool: Pool::ReadReplicas,
        hold: Hold::Partition(2),
    };
    assert_eq!(hold_before_leaving(&world.world()), None);
    let set = replicas(&mut world);
    (set.image, set.update_revision) = (Some(image("2.7.2")), "new".to_owned());
    set.strategy = UpdateStrategy::OnDelete;
    assert_eq!(hold_before_leaving(&world.world()), Some(hold));
    replicas(&mut world).strategy = held_at(2);
    assert_eq!(hold_before_leaving(&world.world()), None);
}
