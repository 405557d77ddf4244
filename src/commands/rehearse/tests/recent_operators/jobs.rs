//! The Jobs that baoctl runs in the operator's place: the pre-promotion hook and the step-down.

use std::{cell::RefCell, rc::Rc};

use serde_json::{Value, json};

use super::{Cluster, DONE, HALTED, REFUSED, STOPPED, cluster, on_a_thread};
use crate::{
    model::{check::finding::Verdict, run::halt::HaltReason},
    sim::kubernetes::{Key, Kind},
};

const BLUE_GREEN: &str = "baoctl upgrade bluegreen prod -n vault --to 2.6.2 --as-operator";
const ROLLING: &str =
    "baoctl upgrade rolling prod -n vault --to 2.6.2 --as-operator --step-down-via job";
const HOOKED: &str = "strategy: blueGreen, prePromotionHook: true";

fn with_spec(shape: &str, spec: &Value) -> Cluster {
    let cluster = cluster("0.7", ("2.6.1", "2.6.2"), shape);
    cluster.edit_spec(spec);
    cluster
}

/// Runs the command to its end, and returns the pod template of its Job.
#[track_caller]
fn capture_job_template(cluster: &mut Cluster, line: &str) -> Value {
    let template = Rc::new(RefCell::new(Value::Null));
    let seen = Rc::clone(&template);
    cluster.meanwhile = Some(Box::new(move |world| {
        let job = world.kubernetes.objects(Kind::Job, "vault").next();
        job.map(|(_, it)| seen.replace(it["spec"]["template"].clone()))
            .is_some()
    }));
    cluster.ends(line, DONE);
    template.take()
}

#[test]
fn the_pod_of_each_job_has_the_operators_labels_and_pull_secrets() {
    on_a_thread(|| {
        let secrets = json!([{ "name": "registry" }]);
        for (shape, line, component) in [
            (HOOKED, BLUE_GREEN, "validation-hook"),
            ("", ROLLING, "upgrade"),
        ] {
            let mut cluster = with_spec(shape, &json!({ "imagePullSecrets": secrets }));
            let template = capture_job_template(&mut cluster, line);
            let labels = &template["metadata"]["labels"];
            assert_eq!(labels["openbao.org/cluster"], "prod");
            assert_eq!(labels["openbao.org/component"], component);
            let pod = &template["spec"];
            assert_eq!(pod["imagePullSecrets"], secrets);
            assert_eq!(pod["automountServiceAccountToken"], false);
            assert_eq!(
                pod["containers"][0]["securityContext"]["readOnlyRootFilesystem"],
                true
            );
        }
    });
}

#[test]
fn the_step_down_job_of_a_rollback_looks_for_the_leader_in_green_and_for_its_successor_in_blue() {
    on_a_thread(|| {
        let mut cluster = with_spec("strategy: blueGreen", &json!({}));
        cluster.ends(&format!("{BLUE_GREEN} --until cutover"), STOPPED);
        let status = cluster.resource()["status"]["blueGreen"].take();
        cluster.world.lock().turn_back(&cluster.scenario);
        let line = "baoctl upgrade rollback prod -n vault --as-operator --step-down-via job";
        let template = capture_job_template(&mut cluster, line);
        let variables = template["spec"]["containers"][0]["env"].as_array();
        for (name, field) in [
            ("UPGRADE_BLUE_REVISION", "greenRevision"),
            ("UPGRADE_GREEN_REVISION", "blueRevision"),
        ] {
            let expected = json!({ "name": name, "value": status[field] });
            assert!(variables.expect("env").contains(&expected), "{variables:?}");
        }
    });
}

const WAIVER: &str = "--ignore-check image.jobs";

fn verify_jobs(policy: &str) -> Value {
    json!({ "operatorImageVerification": { "enabled": true, "failurePolicy": policy } })
}

#[test]
fn a_job_whose_image_must_be_verified_needs_its_own_waiver_and_a_digest() {
    on_a_thread(|| {
        let image = json!({ "image": format!("registry.example/job@sha256:{}", "a".repeat(64)) });
        let hook = json!({ "blueGreen": { "verification": { "prePromotionHook": image } } });
        for (shape, line, pinned) in [(HOOKED, BLUE_GREEN, &hook), ("", ROLLING, &image)] {
            let mut cluster = with_spec(shape, &verify_jobs("Block"));
            cluster.ends(&format!("{line} {WAIVER}"), REFUSED);
            assert_eq!(cluster.finding("image.pinned").verdict, Verdict::Fail);
            cluster.edit_spec(&json!({ "upgrade": pinned }));
            cluster.ends(
                &format!("{line} --ignore-check image.verification"),
                REFUSED,
            );
            assert_eq!(cluster.finding("image.jobs").verdict, Verdict::Fail);
            let template = capture_job_template(&mut cluster, &format!("{line} {WAIVER}"));
            assert_eq!(template["spec"]["containers"][0]["image"], image["image"]);
        }
    });
}

#[test]
fn verification_of_jobs_stops_no_run_that_has_no_job_or_whose_policy_only_warns() {
    on_a_thread(|| {
        let direct = ROLLING.replace("via job", "via direct");
        with_spec("", &verify_jobs("Block")).ends(&direct, DONE);
        let mut cluster = with_spec("", &verify_jobs("Warn"));
        cluster.ends(ROLLING, DONE);
        assert_eq!(cluster.finding("image.jobs").verdict, Verdict::Warn);
    });
}

#[test]
fn a_hook_does_not_run_if_verification_is_turned_on_during_the_run() {
    on_a_thread(|| {
        let mut cluster = with_spec(HOOKED, &json!({}));
        cluster.meanwhile = Some(Box::new(|world| {
            let now = world.now();
            let key = Key::new(Kind::KubebaoCluster, "vault", "prod");
            let patch = json!({ "spec": verify_jobs("Block") });
            world.kubernetes.pods().len() > 3 && world.kubernetes.edit(&key, patch, "kubectl", now)
        }));
        cluster.ends(BLUE_GREEN, HALTED);
        let halt = cluster.result().halt.expect("a halt");
        assert_eq!(halt.reason, HaltReason::HookFailed);
        assert!(cluster.stored(Kind::Job, "prod-validation-hook").is_null());
    });
}
