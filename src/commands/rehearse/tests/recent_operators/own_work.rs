//! Upgrades that meet the operator's own backups and restarts.

use std::time::Duration;

use serde_json::{Value, json};

use super::{Cluster, DONE, REFUSED, TO_2_7, cluster, crossing, on_a_thread};
use crate::sim::kubernetes::{Key, Kind};

const UPGRADE: &str = "baoctl upgrade rolling prod -n vault --to 2.6.2 --as-operator";
const LOCK_MANAGER: &str = "openbao-operationlock-controller";

fn patch_release() -> Cluster {
    cluster("0.7", ("2.6.1", "2.6.2"), "")
}

fn lock(operation: &str) -> Value {
    let holder = format!("openbaocluster/{}", operation.to_lowercase());
    json!({ "status": { "operationLock": { "operation": operation, "holder": holder } } })
}

#[test]
fn a_run_takes_only_the_backups_lock_from_a_paused_operator() {
    on_a_thread(|| {
        for (operation, expected) in [("Backup", DONE), ("Restore", REFUSED)] {
            let mut cluster = patch_release();
            let resource = (cluster.scenario.cluster.cluster_kind(), "prod");
            cluster.request_pause();
            cluster.patch(resource, lock(operation), LOCK_MANAGER);
            cluster.ends(UPGRADE, expected);
            let is_free = cluster.resource()["status"]["operationLock"].is_null();
            assert_eq!(is_free, expected == DONE, "{operation}");
        }
    });
}

#[test]
fn an_upgrade_waits_for_the_backup_of_a_running_operator() {
    on_a_thread(|| {
        let mut cluster = patch_release();
        let kind = cluster.scenario.cluster.cluster_kind();
        cluster.patch((kind, "prod"), lock("Backup"), LOCK_MANAGER);
        let ends_at = cluster.world.lock().now() + Duration::from_secs(30);
        cluster.meanwhile = Some(Box::new(move |world| {
            let now = world.now();
            let release = json!({ "status": { "operationLock": null } });
            let key = Key::new(kind, "vault", "prod");
            now >= ends_at && world.kubernetes.edit(&key, release, LOCK_MANAGER, now)
        }));
        cluster.ends(UPGRADE, DONE);
    });
}

#[test]
fn an_upgrade_replaces_the_pods_of_a_restart_that_the_pause_has_stopped() {
    on_a_thread(|| {
        let mut cluster = patch_release();
        cluster.request_pause();
        let restart = json!({ "spec": {
            "updateStrategy": { "rollingUpdate": { "partition": 2 } },
            "template": { "metadata": { "annotations": { "openbao.org/restart-at": "now" } } },
        } });
        cluster.patch((Kind::StatefulSet, "prod"), restart, "openbao-operator");
        cluster.wait(Duration::from_secs(1));
        cluster.ends(UPGRADE, DONE);
        assert_eq!(cluster.result().pods.len(), 3);
    });
}

#[test]
fn a_run_sets_the_image_again_after_one_late_write_of_the_operator() {
    on_a_thread(|| {
        let mut cluster = patch_release();
        let key = Key::new(Kind::StatefulSet, "vault", "prod");
        let old = cluster.stored(Kind::StatefulSet, "prod")["spec"]["template"].clone();
        cluster.meanwhile = Some(Box::new(move |world| {
            let now = world.now();
            let set = world.kubernetes.object(&key).expect("a StatefulSet");
            let revert = json!({ "spec": { "template": old } });
            set["spec"]["template"] != old
                && world.kubernetes.edit(&key, revert, "openbao-operator", now)
        }));
        cluster.ends(UPGRADE, DONE);
    });
}

#[test]
fn a_commit_that_also_scales_is_upgraded_after_the_printed_patch() {
    on_a_thread(|| {
        let mut cluster = patch_release();
        cluster.request_pause();
        let image = "docker.io/openbao/openbao:2.6.2";
        cluster.edit_spec(&json!({ "version": "2.6.2", "image": image, "replicas": 5 }));
        cluster.ends(UPGRADE, REFUSED);
        let steps = cluster.finding("workload.statefulset").next_steps;
        let command = steps.into_iter().find_map(|it| it.command);
        let patch = command.expect("a command").args.pop().expect("a patch");
        cluster.edit_spec(&serde_json::from_str::<Value>(&patch).expect("JSON")["spec"]);
        cluster.ends(UPGRADE, DONE);
    });
}

#[test]
fn a_commit_that_only_scales_ends_the_pause() {
    on_a_thread(|| {
        for flag in ["", "--unattended"] {
            let mut cluster = patch_release();
            cluster.request_pause();
            cluster.edit_spec(&json!({ "replicas": 5 }));
            let line = format!("baoctl upgrade rolling prod -n vault --as-operator {flag}");
            cluster.ends(&line, DONE);
            assert_ne!(cluster.resource()["spec"]["paused"], true, "{flag}");
        }
    });
}

#[test]
fn a_pause_for_maintenance_is_lifted_only_with_consent_and_then_returns() {
    on_a_thread(|| {
        let mut cluster = crossing("0.7", "");
        cluster.edit_spec(&json!({ "paused": true }));
        cluster.ends(TO_2_7, REFUSED);
        let flag = &cluster.finding("operator.template").missing_flags[0];
        cluster.ends(&format!("{TO_2_7} {flag}"), DONE);
        assert_eq!(cluster.resource()["spec"]["paused"], true);
        cluster.edit_spec(&json!({ "paused": false }));
        assert!(!cluster.has_pending_rollout());
    });
}

#[test]
fn a_template_that_the_operator_defers_stops_neither_an_upgrade_nor_a_restart() {
    on_a_thread(|| {
        let restart = "baoctl upgrade rolling prod -n vault --restart --as-operator";
        for line in [UPGRADE, restart] {
            let mut cluster = patch_release();
            cluster.world.lock().operator.kill();
            let deferred = json!({
                "metadata": { "annotations": { "openbao.org/voter-rollout-template": "deferred:1" } },
                "spec": {
                    "updateStrategy": { "rollingUpdate": { "partition": 3 } },
                    "template": { "metadata": { "annotations": { "changed": "true" } } },
                },
            });
            cluster.patch((Kind::StatefulSet, "prod"), deferred, "openbao-operator");
            cluster.wait(Duration::from_secs(1));
            cluster.ends(line, DONE);
            assert_eq!(cluster.result().pods.len(), 3, "{line}");
        }
    });
}

#[test]
fn an_upgrade_waits_for_the_operator_to_retry_after_a_conflict() {
    on_a_thread(|| {
        let mut cluster = patch_release();
        let kind = cluster.scenario.cluster.cluster_kind();
        cluster.world.lock().operator.set_running(false);
        cluster.edit_spec(&json!({ "paused": false }));
        let error = json!({ "reason": "Error", "message": "the StatefulSet has changed" });
        let status = json!({ "status": { "workload": { "lastError": error } } });
        cluster.patch((kind, "prod"), status, "openbao-workload-controller");
        let retries_at = cluster.world.lock().now() + Duration::from_secs(3);
        cluster.meanwhile = Some(Box::new(move |world| {
            let is_due = world.now() >= retries_at;
            world.operator.set_running(is_due);
            is_due
        }));
        cluster.ends(UPGRADE, DONE);
    });
}
