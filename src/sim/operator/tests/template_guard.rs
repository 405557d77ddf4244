//! Tests how operator 0.6.3 handles a pod template that differs from the one it last rendered.

use std::time::Duration;

use serde_json::{Value, json};

use super::bench::{Bench, SET, image};

const IN_ORDER: [&str; 3] = ["prod-2", "prod-1", "prod-0"];

fn partition(partition: u32) -> Value {
    json!({ "type": "RollingUpdate", "rollingUpdate": { "partition": partition } })
}

fn on_delete() -> Value {
    json!({ "type": "OnDelete", "rollingUpdate": null })
}

/// A paused cluster in which another client has declared a version and set only the image.
fn edited(version: &str, strategy: &Value) -> Bench {
    let mut bench = Bench::of("operator: 0.7");
    bench.spec(&json!({ "paused": true }));
    bench.request_version(version);
    bench
        .set_image(&image(version), strategy)
        .expect("admitted");
    bench.wait(2);
    bench
}

fn unpause(bench: &mut Bench) {
    bench.spec(&json!({ "paused": false }));
    bench.wait(2);
}

/// A cluster whose pods another client has upgraded, just after the operator was unpaused.
fn upgraded(version: &str) -> Bench {
    let mut bench = edited(version, &partition(0));
    bench.wait(90);
    bench.status(&json!({ "currentVersion": version }));
    unpause(&mut bench);
    bench
}

#[test]
fn after_an_image_only_upgrade_to_2_7_every_pod_is_replaced_again() {
    let mut bench = upgraded("2.7.2");
    assert_eq!(bench.strategy(), "partition 3");
    assert!(bench.reloads_certificates());
    assert_eq!(bench.replacements(180), IN_ORDER);
    assert_eq!(bench.strategy(), "partition 0");
    assert!(
        bench.set()["metadata"]["managedFields"]
            .to_string()
            .contains("openbao-voter-rollout")
    );
    assert!(
        bench
            .0
            .kubernetes
            .audit()
            .iter()
            .all(|write| !write.name.contains("stepdown"))
    );
}

#[test]
fn after_a_patch_upgrade_the_operator_ends_at_partition_0_and_replaces_no_pod() {
    let mut bench = upgraded("2.6.3");
    assert!(bench.replacements(60).is_empty());
    assert_eq!(bench.strategy(), "partition 0");
}

#[test]
fn the_invariant_checker_reports_a_pending_rollout_only_while_there_is_one() {
    for (seconds, is_pending) in [(0, true), (180, false)] {
        let mut bench = upgraded("2.7.2");
        bench.wait(seconds);
        let verdict = bench.0.settle(Duration::from_secs(30), true);
        let mut violations = verdict.violations.iter();
        let is_reported =
            violations.any(|it| it.invariant == "S8" && it.what.contains("rollout was pending"));
        assert_eq!(is_reported, is_pending, "{:?}", verdict.violations);
    }
}

#[test]
fn during_an_upgrade_the_operator_postpones_the_template_and_reverts_on_delete() {
    let mut bench = edited("2.7.2", &on_delete());
    bench.record_upgrade(false);
    let marker = bench.annotation("voter-rollout-template");
    unpause(&mut bench);
    assert!(bench.replacements(60).is_empty());
    assert_eq!(bench.strategy(), "partition 3");
    assert_eq!(bench.annotation("voter-rollout-template"), marker);
    assert_eq!(bench.annotation("cluster-generation"), "1");
    assert!(!bench.reloads_certificates());
}

#[test]
fn a_failed_upgrade_switches_to_on_delete_and_a_retry_replaces_one_pod_at_a_time() {
    for strategy in [on_delete(), partition(3)] {
        let mut bench = edited("2.7.2", &strategy);
        bench.record_upgrade(true);
        unpause(&mut bench);
        assert!(bench.replacements(60).is_empty());
        assert_eq!(bench.strategy(), "OnDelete");
        assert_eq!(bench.annotation("voter-retry-hold"), "true");
        assert!(bench.reloads_certificates());
        bench.spec(&json!({ "upgrade": { "requests": { "retry": "again" } } }));
        assert_eq!(bench.replacements(300), IN_ORDER);
        assert_eq!(bench.cluster()["status"]["currentVersion"], "2.7.2");
        assert_eq!(bench.annotation("voter-retry-hold"), Value::Null);
    }
}

#[test]
fn an_unfinished_rollout_postpones_the_template_of_a_new_version() {
    let mut bench = edited("2.7.2", &partition(3));
    unpause(&mut bench);
    assert!(!bench.reloads_certificates());
    // The operator first finishes the rollout that it finds, and then starts its upgrade.
    assert_eq!(bench.replacements(600), IN_ORDER);
    assert!(bench.reloads_certificates());
    assert_eq!(bench.cluster()["status"]["currentVersion"], "2.7.2");
}

#[test]
fn on_delete_with_the_rendered_template_defers_the_rollout() {
    let mut bench = edited("2.6.3", &on_delete());
    bench.status(&json!({ "currentVersion": "2.6.3" }));
    unpause(&mut bench);
    assert!(bench.replacements(60).is_empty());
    assert_eq!(bench.strategy(), "partition 3");
    let marker = bench.annotation("voter-rollout-template").to_string();
    assert!(marker.contains("deferred:"), "{marker}");
    // The next template change replaces the pods whose rollout was deferred.
    bench.spec(&json!({ "probes": { "startup": { "failureThreshold": 90 } } }));
    bench.wait(2);
    assert_eq!(bench.strategy(), "OnDelete");
    assert_eq!(
        bench.annotation("voter-template-repair"),
        bench.annotation("voter-rollout-template")
    );
    assert_eq!(bench.replacements(240), IN_ORDER);
    assert_eq!(bench.strategy(), "partition 0");
    assert_eq!(bench.annotation("voter-template-repair"), Value::Null);
}

#[test]
fn on_delete_with_a_single_revision_becomes_partition_0() {
    let mut bench = Bench::of("operator: 0.7, paused: true");
    let uids = bench.uids();
    bench
        .patch(SET, &json!({ "spec": { "updateStrategy": on_delete() } }))
        .expect("admitted");
    unpause(&mut bench);
    assert_eq!(bench.strategy(), "partition 0");
    assert_eq!(bench.uids(), uids);
}
