//! Claims that become unsafe during an upgrade, after preflight has checked them.

use std::time::Duration;

use super::cluster::{Cluster, KILLED};
use crate::{
    commands::rehearse::{command_line::Purpose, process::USER},
    model::{exit_code::ExitCode, run::halt::HaltReason},
    sim::{
        executor::Ended,
        kubernetes::{Key, Kind},
        world::World,
    },
};

const POD: &str = "prod-1";
const CLAIM: &str = "data-prod-1";

fn upgrade(shape: &str, rest: &str) -> Cluster {
    Cluster::new(&format!(
        "name: gate\nto: 2.6.2\ncluster: {{ version: 2.6.1, leader: 0, {shape} }}\n{rest}"
    ))
}

fn uid(world: &World, pod: &str) -> Option<String> {
    let mut pods = world.kubernetes.pods().into_iter();
    pods.find(|it| it.key.name == pod).map(|it| it.uid)
}

fn claim() -> Key {
    Key::new(Kind::PersistentVolumeClaim, "vault", CLAIM)
}

fn delete_claim(world: &mut World) {
    let now = world.now();
    world.kubernetes.delete_claim_in_use("vault", CLAIM, now);
}

/// Deletes the claim while the next command replaces its first pod.
fn delete_claim_after_first_pod(cluster: &mut Cluster) {
    let first = uid(&cluster.world.lock(), "prod-2");
    cluster.meanwhile = Some(Box::new(move |world| {
        let is_replaced = uid(world, "prod-2") != first;
        if is_replaced {
            delete_claim(world);
        }
        is_replaced
    }));
}

#[track_caller]
fn assert_keeps_pod(cluster: &mut Cluster, run: impl FnOnce(&mut Cluster) -> Ended<ExitCode>) {
    let before = uid(&cluster.world.lock(), POD);
    let halted = Ended::With(ExitCode::HaltedAtRisk);
    assert_eq!(run(cluster), halted, "{}", cluster.report());
    let halt = cluster.result().halt.expect("a halt");
    assert_eq!(halt.reason, HaltReason::VolumesOwned, "{halt:?}");
    assert!(halt.message.contains(CLAIM), "{halt:?}");
    cluster.wait(Duration::from_secs(120));
    let world = cluster.world.lock();
    assert_eq!(uid(&world, POD), before);
    assert!(world.kubernetes.object(&claim()).is_some());
}

#[test]
fn a_claim_that_is_deleted_during_an_upgrade_keeps_its_pod() {
    // The chart's pods are evicted. In the other two clusters, a partition releases them.
    for (shape, is_held) in [
        ("strategy: chart", false),
        ("strategy: chart", true),
        ("strategy: rollingUpdate", false),
    ] {
        let mut cluster = upgrade(shape, "");
        if is_held {
            cluster.world.lock().use_rolling_update(Some(USER));
        }
        delete_claim_after_first_pod(&mut cluster);
        assert_keeps_pod(&mut cluster, |it| it.start(Purpose::Upgrade));
        let steps = cluster.result().halt.expect("a halt").next_steps;
        let commands = steps.iter().filter_map(|it| it.command.as_ref());
        let commands: Vec<String> = commands.map(ToString::to_string).collect();
        assert!(commands[0].starts_with("kubectl patch persistentvolume"));
        assert_keeps_pod(&mut cluster, |it| it.paste(&commands[2]));
    }
}

#[test]
fn an_upgrade_is_not_handed_to_the_operator_while_a_claim_is_terminating() {
    let crash = "faults: [{ when: { event: nodeCaughtUp, pod: prod-2 }, what: { crash: {} } }]";
    let mut cluster = upgrade("operator: \"0.6\"", crash);
    assert_eq!(cluster.start(Purpose::Upgrade), KILLED);
    delete_claim(&mut cluster.world.lock());
    assert_keeps_pod(&mut cluster, |it| it.resume("--hand-over"));
}

#[test]
fn an_account_that_may_only_get_claims_still_checks_them() {
    let mut cluster = upgrade("strategy: chart", "");
    let mut world = cluster.world.lock();
    world
        .kubernetes
        .deny(USER, "list", "persistentvolumeclaims");
    drop(world);
    delete_claim_after_first_pod(&mut cluster);
    assert_keeps_pod(&mut cluster, |it| it.start(Purpose::Upgrade));
}
