//! Tests of the checks that a replaced pod must pass before the run continues or finishes.

use std::{collections::BTreeMap, time::Duration};

use crate::{
    decide::{
        Decision,
        example::Example,
        safety::{cluster_health::cluster_health, node_id, services},
    },
    model::{
        check::waiver::Waiver,
        fact::Fact,
        kubernetes::service::{ACTIVE_LABEL, Service},
        names::PodName,
        run::{action::Action, halt::HaltReason, intent::Order},
        server::raft::Membership,
    },
};

/// The reason for which a run halts if nothing changes for three minutes.
fn halts_with(world: &mut Example) -> Option<HaltReason> {
    world.decide();
    world.pass(Duration::from_secs(180));
    world.settle();
    match world.decide() {
        Decision::Halt(halt) => Some(halt.reason),
        _ => None,
    }
}

fn label(world: &mut Example, ordinal: usize, labels: &[(&str, &str)]) {
    let labels = labels
        .iter()
        .map(|(key, value)| ((*key).to_owned(), (*value).to_owned()));
    world.voters_mut().pods[ordinal].labels = labels.collect::<BTreeMap<_, _>>().into();
}

fn active_service(world: &Example, leader: usize) -> Service {
    Service {
        name: "prod-active".to_owned(),
        selector: BTreeMap::from([(ACTIVE_LABEL.to_owned(), "true".to_owned())]),
        headless: false,
        publishes_not_ready: false,
        target_ports: [8200].into(),
        endpoints: vec![world.voters().pods[leader].pod.clone()],
    }
}

/// A run that tracks the `-active` Service and has replaced its first pod.
fn with_active_service() -> Example {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    let mut per_pod = active_service(&world, 0);
    per_pod.selector =
        BTreeMap::from([("apps.kubernetes.io/pod-index".to_owned(), "0".to_owned())]);
    let all = vec![
        active_service(&world, 0),
        per_pod,
        active_service(&world, 1),
    ];
    world.run.services = services::to_track(&all, &world.observed);
    assert_eq!(
        world.run.services.len(),
        1,
        "only the first one follows the leader"
    );
    world.history.services = Some(Fact::Known(vec![active_service(&world, 0)]));
    world.cluster().run = Fact::Known(Some(world.run.clone()));
    world.finish(2);
    world
}

#[test]
fn a_run_halts_at_the_first_pod_that_a_service_cannot_select() {
    let mut world = with_active_service();
    assert_eq!(halts_with(&mut world), Some(HaltReason::ServiceMismatch));

    let mut world = with_active_service();
    label(&mut world, 2, &[(ACTIVE_LABEL, "false")]);
    assert_eq!(halts_with(&mut world), None);

    let mut world = with_active_service();
    world.run.waivers.push(Waiver::IgnoreCheck(services::CHECK));
    world.cluster().run = Fact::Known(Some(world.run.clone()));
    assert_eq!(halts_with(&mut world), None);
}

#[test]
fn a_run_ends_only_if_its_services_reach_the_new_leader() {
    let mut world = with_active_service();
    world.finish(1);
    world.lead(1);
    world.finish(0);
    world.run.newest_active = Some(world.run.target.version.clone());
    world.cluster().run = Fact::Known(Some(world.run.clone()));
    for ordinal in 0..3 {
        label(&mut world, ordinal, &[(ACTIVE_LABEL, "false")]);
    }
    world.publish();
    assert_eq!(halts_with(&mut world), Some(HaltReason::ServiceMismatch));
    world.history.services = Some(Fact::Known(vec![active_service(&world, 1)]));
    assert_eq!(world.decide(), Decision::Act(Action::Complete));
}

/// Shortened startup log lines from a real 2.7.2 server.
const STARTUP: [&str; 2] = [
    r#"2026-12-25T18:36:20.101Z [INFO]  storage.raft: creating Raft: config="&raft.Config{ProtocolVersion:3, LeaderLeaseTimeout:2500000000, LocalID:\"prod-2\", NotifyCh:(chan<- bool)(0xc0)}""#,
    r#"2026-12-25T18:36:20.102Z [INFO]  storage.raft: initial configuration: index=61 servers="[{Suffrage:Voter ID:5e0f Address:prod-0.prod-internal:8201} {Suffrage:Voter ID:77c1 Address:prod-2.prod-internal:8201}]""#,
];

#[test]
fn a_run_halts_if_a_node_id_differs_from_the_raft_configuration() {
    let halts = |id: &str, has_token: bool| {
        let mut world = Example::under_way("2.6.2", Order::LeaderLast);
        world.finish(2);
        let pods: Vec<PodName> = world.voters().pod_names().collect();
        if !has_token {
            world.observed.membership = Fact::Known(Membership::assumed(&pods));
        }
        let log = [STARTUP[0].replace("prod-2", id), STARTUP[1].to_owned()];
        let uid = world.voters().pods[2].pod.uid.clone();
        world
            .history
            .identities
            .insert(uid, node_id::from_log(&pods[2], &log));
        halts_with(&mut world)
    };
    assert_eq!(halts("prod-2", true), None);
    assert_eq!(halts("77c1", true), Some(HaltReason::NodeIdChanged));
    assert_eq!(halts("77c1", false), None);
    assert_eq!(halts("prod-2", false), Some(HaltReason::NodeIdChanged));
}

#[test]
fn a_server_that_comes_back_without_data_is_reported_as_empty() {
    let mut world = Example::under_way("2.6.2", Order::LeaderLast);
    world.finish(2);
    if let Fact::Known(health) = &mut world.node(2).health {
        (health.initialized, health.sealed) = (false, true);
    }
    assert_eq!(halts_with(&mut world), Some(HaltReason::NotInitialized));
    let health = cluster_health(&world.observed, None);
    assert!(health.sealed.is_empty() && health.empty.len() == 1 && health.at_risk());
}

#[test]
fn the_waiver_for_standby_reads_lets_the_run_pass_its_first_pod() {
    for (waivers, reason) in [
        (vec![], Some(HaltReason::CannotLead)),
        (vec![Waiver::IgnoreCheck("bao.standby-reads".into())], None),
    ] {
        let mut world = Example::under_way("2.6.2", Order::LeaderLast);
        world.run.waivers = waivers;
        world.cluster().run = Fact::Known(Some(world.run.clone()));
        world.finish(2);
        world
            .observed
            .candidates
            .insert(PodName::of("prod", 2), Fact::Known(false));
        assert_eq!(halts_with(&mut world), reason);
    }
}
