//! Tests how an unpaused operator handles the blue/green states that another client may leave
//! behind.

use serde_json::{Value, json};

use super::{at, edit, resource, wait, world};
use crate::sim::{
    kubernetes::{Key, Kind, status_field_owners},
    operator::client::{Client, Manner, Told},
    scenario::OperatorState,
    strategy::Strategy,
    world::World,
};

fn blue_green_world() -> World {
    world(OperatorState::Before0_4, |scenario| {
        scenario.cluster.strategy = Strategy::BlueGreen;
    })
}

fn object(world: &World, kind: Kind, name: &str) -> Value {
    let key = Key::new(kind, "vault", name);
    world.kubernetes.object(&key).cloned().unwrap_or_default()
}

/// Sets up an upgrade in this phase, with a green StatefulSet that has no pods. Returns that
/// StatefulSet's name.
fn under_way(world: &mut World, phase: &str, lock: Option<&str>) -> String {
    let [blue, green] = [world.sets[0].clone(), world.sets[1].clone()];
    let revision = green.trim_start_matches("prod-").to_owned();
    let text = object(world, Kind::StatefulSet, &blue).to_string();
    let mut set: Value = serde_json::from_str(&text.replace(&blue, &green)).expect("a set");
    set["metadata"] = json!({ "name": green, "namespace": "vault" });
    set["spec"]["replicas"] = json!(0);
    let now = world.now();
    world.kubernetes.insert(set, "openbao-operator", now);
    if let Some(holder) = lock {
        let lock = json!({ "operation": "Upgrade", "holder": holder });
        edit(world, json!({ "status": { "operationLock": lock } }));
    }
    // Use the operator's field manager, or the operator could not change these fields later.
    let mut mine = status_field_owners::admin_ops(false).of(&status_field_owners::status(&object(
        world,
        Kind::OpenBaoCluster,
        "prod",
    )));
    mine["blueGreen"]["phase"] = json!(phase);
    mine["blueGreen"]["greenRevision"] = json!(revision);
    let mut client = Client {
        kubernetes: &mut world.kubernetes,
        key: &resource(),
        now,
        told: &mut Told::default(),
    };
    let manager = status_field_owners::admin_ops(false).manager;
    let stored = client.apply_status(manager, &mine, Manner::Forcing);
    assert_eq!(stored, Ok(()));
    green
}

fn serves(world: &World) -> String {
    let public_service = object(world, Kind::Service, "prod-public");
    let revision = &public_service["spec"]["selector"]["openbao.org/revision"];
    format!("prod-{}", revision.as_str().unwrap_or_default())
}

fn kick(world: &mut World) {
    edit(
        world,
        json!({ "metadata": { "annotations": { "test/kick": "1" } } }),
    );
}

#[test]
fn reconciling_an_idle_cluster_changes_nothing() {
    let mut world = blue_green_world();
    let revision = world.kubernetes.revision();
    kick(&mut world);
    wait(&mut world, 60);
    assert_eq!(world.kubernetes.revision(), revision + 1);
}

#[test]
fn the_operator_deletes_green_if_the_requested_version_is_already_current() {
    let mut world = blue_green_world();
    let green = under_way(&mut world, "Syncing", None);
    kick(&mut world);
    wait(&mut world, 10);
    assert!(object(&world, Kind::StatefulSet, &green).is_null());
    assert_eq!(at(&world, "/status/blueGreen/phase"), "Idle");
    assert!(at(&world, "/status/blueGreen/greenRevision").is_null());
    let holder = at(&world, "/status/operationLock/holder");
    assert_eq!(holder, "openbaocluster/upgrade", "nothing releases it");
}

#[test]
fn if_baoctl_holds_the_lock_the_operator_keeps_green_but_applies_service_and_config() {
    let mut world = blue_green_world();
    let blue = world.sets[0].clone();
    let green = under_way(&mut world, "DemotingBlue", Some("baoctl/somebody/other"));
    let now = world.now();
    let init = Key::new(Kind::ConfigMap, "vault", "prod-config-init");
    let emptied = json!({ "data": { "config.hcl": "" } });
    assert!(world.kubernetes.edit(&init, emptied, "somebody", now));
    assert_eq!(serves(&world), blue);
    kick(&mut world);
    wait(&mut world, 60);
    assert!(!object(&world, Kind::StatefulSet, &green).is_null());
    assert_eq!(at(&world, "/status/blueGreen/phase"), "DemotingBlue");
    assert_eq!(serves(&world), green, "before anybody of it leads");
    let init = object(&world, Kind::ConfigMap, "prod-config-init");
    assert_ne!(
        init["data"]["config.hcl"], "",
        "what founds a cluster is back"
    );
}
