//! Tests the objects that operators 0.6 and 0.7 render, and the schema that they serve.

use serde_json::{Value, json};

use super::bench::{Bench, NEW, OLD};

#[test]
fn an_idle_cluster_already_matches_the_operators_rendering() {
    for fields in [
        "operator: 0.6",
        "operator: 0.7, lock: since0.6, readReplicas: 1, imageVerification: enforced",
        "operator: 0.7, version: 2.7.0, replicas: 1, leader: 0, startupFailureThreshold: 120",
        "operator: 0.7, strategy: blueGreen, lock: since0.6, imageVerification: enforced",
    ] {
        let bench = Bench::of(fields);
        let kubernetes = &bench.0.kubernetes;
        assert!(
            kubernetes.audit().iter().all(|write| write.code == 200),
            "{fields}"
        );
        assert!(kubernetes.pods().iter().all(|pod| pod.ready), "{fields}");
        for set in kubernetes.sets() {
            assert_eq!(set.current_revision, set.update_revision, "{fields}");
            let spec = &kubernetes.object(&set.key).expect("stored")["spec"];
            assert_eq!(
                spec["persistentVolumeClaimRetentionPolicy"]["whenScaled"],
                "Delete"
            );
        }
        assert!(
            bench.0.operator.outdated_pods(kubernetes).is_empty(),
            "{fields}"
        );
    }
}

#[test]
fn the_configuration_changes_at_2_7_unless_tls_is_off_or_uses_acme() {
    for (version, tls, changes) in [
        ("2.6.3", json!({}), false),
        ("2.7.0", json!({}), true),
        ("2.7.0", json!({ "enabled": false }), false),
        ("2.7.0", json!({ "mode": "ACME" }), false),
    ] {
        let mut bench = Bench::of("operator: 0.7");
        let hash =
            |bench: &mut Bench| bench.set()["spec"]["template"]["metadata"]["annotations"].take();
        let before = hash(&mut bench);
        let image = format!("docker.io/openbao/openbao:{version}");
        bench.spec(&json!({ "version": version, "image": image, "tls": tls }));
        bench.wait(2);
        assert_eq!(bench.annotation("cluster-generation"), "2");
        assert_eq!(hash(&mut bench) != before, changes, "{version} {tls}");
        assert_eq!(bench.reloads_certificates(), changes, "{version} {tls}");
    }
}

#[test]
fn from_operator_0_6_the_schema_has_execution_id_instead_of_last_error() {
    for (operator, path, is_recent) in [
        ("since0.4", OLD, false),
        ("0.6", OLD, true),
        ("0.7", NEW, true),
    ] {
        let mut bench = Bench::of(&format!("operator: {operator}, paused: true"));
        let status = json!({ "status": { "upgrade": {
            "fromVersion": "2.6.2", "targetVersion": "2.7.2", "currentPartition": 3,
            "executionID": "1", "lastErrorReason": "Failed",
        } } });
        bench
            .patch(&format!("{path}/status"), &status)
            .expect("admitted");
        let upgrade: Value = bench.get(path).1["status"]["upgrade"].take();
        assert_eq!(upgrade["executionID"].is_string(), is_recent);
        assert_eq!(upgrade["lastErrorReason"].is_null(), is_recent);
    }
}
