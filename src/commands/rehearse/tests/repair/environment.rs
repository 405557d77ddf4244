//! Tests that the simulated environment has the dangers and remedies of a real one, without baoctl.

use super::{
    case,
    terminal::{Terminal, words},
};
use crate::sim::{
    kubernetes::{Key, Kind},
    repair::PODS,
};

const TAINT: &str =
    "kubectl taint nodes node-1 node-2 node.kubernetes.io/out-of-service=nodeshutdown:NoExecute";

fn run(terminal: &Terminal, command: &str, then_wait: u64) {
    assert_eq!(terminal.other(&words(command)), Ok(()));
    terminal.wait(then_wait);
}

fn field(terminal: &Terminal, kind: Kind, name: &str, pointer: &str) -> String {
    let world = terminal.world.lock();
    let object = world.kubernetes.object(&Key::new(kind, "vault", name));
    let value = object.and_then(|it| it.pointer(pointer)?.as_str());
    value.expect(pointer).to_owned()
}

fn is_healthy(terminal: &Terminal) -> bool {
    terminal.world.lock().check_health().is_ok()
}

#[test]
fn former_voters_that_return_with_their_data_depose_a_recovered_server() {
    let terminal = case::begin("scaled-down").0;
    let live = || {
        let world = terminal.world.lock();
        let (leader, data) = world.servers.live_data().next().expect("a leader");
        (leader.to_owned(), data.writes.last().copied())
    };
    let recover = r#"kubectl exec prod-0 -- sh -c 'echo "$1" >"$2"' sh
        '[{"id":"prod-0","non_voter":false}]' /bao/data/raft/peers.json"#;
    run(&terminal, recover, 0);
    run(&terminal, "kubectl delete pod prod-0", 30);
    let (survivor, write) = live();
    run(&terminal, "kubectl scale statefulset prod --replicas=3", 45);
    assert_ne!(live().0, survivor);
    let world = terminal.world.lock();
    let (_, data) = world.servers.live_data().next().expect("a leader");
    assert!(!data.writes.contains(&write.expect("a write")));
}

#[test]
fn the_out_of_service_taint_moves_a_pod_only_if_its_volume_can_move() {
    let mut terminal = case::begin("network-volumes").0;
    run(&terminal, TAINT, 45);
    assert!(is_healthy(&terminal));
    assert_eq!(terminal.check_data(), Ok(()));

    let terminal = case::begin("dead-nodes").0;
    run(&terminal, TAINT, 45);
    let why = field(
        &terminal,
        Kind::Pod,
        "prod-1",
        "/status/conditions/0/message",
    );
    assert!(why.contains("volume node affinity conflict"), "{why}");
}

#[test]
fn a_disk_stays_attached_to_a_dead_node_for_six_minutes_after_a_forced_deletion() {
    let terminal = case::begin("network-volumes").0;
    run(&terminal, "kubectl delete pod prod-1 prod-2 --force", 350);
    assert!(!is_healthy(&terminal));
    terminal.wait(60);
    assert!(is_healthy(&terminal));
}

#[test]
fn a_terminating_claim_loses_its_data_with_its_pod_unless_the_volume_is_reserved() {
    let mut terminal = case::begin("claims-deleted").0;
    run(&terminal, "kubectl delete pod prod-2", 30);
    assert!(terminal.check_data().is_err());

    let mut terminal = case::begin("claims-deleted").0;
    for pod in PODS {
        let claim = format!("data-{pod}");
        let volume = || {
            field(
                &terminal,
                Kind::PersistentVolumeClaim,
                &claim,
                "/spec/volumeName",
            )
        };
        let patch =
            r#"{"spec":{"persistentVolumeReclaimPolicy":"Retain","claimRef":{"uid":null}}}"#;
        let before = volume();
        run(
            &terminal,
            &format!("kubectl patch persistentvolume {before} -p '{patch}'"),
            0,
        );
        run(&terminal, &format!("kubectl delete pod {pod}"), 45);
        assert_eq!(volume(), before);
    }
    assert!(is_healthy(&terminal));
    assert_eq!(terminal.check_data(), Ok(()));
}
