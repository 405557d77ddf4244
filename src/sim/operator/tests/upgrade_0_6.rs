//! Tests the upgrades that operators 0.6 and 0.7 perform themselves.

use serde_json::{Value, json};

use super::bench::{Bench, OLD, image};

#[test]
fn the_operators_rolling_upgrade_replaces_each_pod_once() {
    let mut bench = Bench::of("operator: 0.7, leader: 0");
    bench.request_version("2.7.2");
    bench.wait(7);
    assert!(bench.cluster()["status"]["upgrade"]["executionID"].is_string());
    assert_eq!(bench.replacements(300), ["prod-2", "prod-1", "prod-0"]);
    assert_eq!(bench.cluster()["status"]["currentVersion"], "2.7.2");
    assert!(
        bench
            .0
            .operator
            .outdated_pods(&bench.0.kubernetes)
            .is_empty()
    );
}

#[test]
fn an_upgrade_fails_after_ten_minutes_unless_the_startup_probe_allows_more() {
    for (threshold, limit) in [(60, 600), (62, 3 * 610)] {
        let mut bench = Bench::of(&format!(
            "operator: 0.7, paused: true, startupFailureThreshold: {threshold}"
        ));
        bench.request_version("2.7.2");
        // The operator postpones the template of an upgrade that another client recorded, so this
        // upgrade stalls.
        bench.record_upgrade(false);
        bench.spec(&json!({ "paused": false }));
        bench.wait(limit - 10);
        assert_eq!(bench.cluster()["status"]["upgrade"]["failure"], Value::Null);
        bench.wait(20);
        assert!(bench.cluster()["status"]["upgrade"]["failure"].is_object());
    }
}

#[test]
fn only_operator_0_7_refuses_an_upgrade_from_2_5_to_2_6() {
    for strategy in ["rollingUpdate", "blueGreen"] {
        let mut bench = Bench::of(&format!(
            "operator: 0.7, version: 2.5.4, strategy: {strategy}"
        ));
        let before = bench.0.kubernetes.sets();
        bench.request_version("2.6.3");
        bench.wait(30);
        assert_eq!(bench.0.kubernetes.sets(), before);
        let error = bench.cluster()["status"]["workload"]["lastError"].take();
        assert_eq!(error["reason"], "UpgradeVersionIncompatible");
    }
    let mut bench = Bench::of("operator: 0.6, version: 2.5.4");
    let spec = json!({ "spec": { "version": "2.6.3", "image": image("2.6.3") } });
    bench.patch(OLD, &spec).expect("admitted");
    bench.wait(10);
    assert_eq!(
        bench.get(OLD).1["status"]["upgrade"]["targetVersion"],
        "2.6.3"
    );
}
