//! Runs beside operator 0.8, with the printed Role.

use std::time::Duration;

use serde_json::json;

use super::{Cluster, DONE, HALTED, REFUSED, STOPPED, WAIVER, cluster, crossing, on_a_thread};
use crate::{
    commands::rehearse::tests::cluster::KILLED, model::run::halt::HaltReason, sim::kubernetes::Kind,
};

const TO_2_7: &str =
    "baoctl upgrade rolling prod -n vault --to 2.7.2 --accept-one-way --allow-no-snapshot";
const RESUME: &str = "baoctl resume prod -n vault";

fn with_role(shape: &str) -> Cluster {
    let mut cluster = crossing("0.8", shape);
    cluster.bind_rolling_role();
    cluster
}

/// A run that was killed after its first pod, with the operator paused.
fn interrupted() -> Cluster {
    let mut cluster = Cluster::new(
        "name: killed\nto: 2.7.2\ncluster: { operator: '0.8', lock: since0.6 }\nfaults: [{ when: \
         { event: podDone }, what: { crash: {} } }]\n",
    );
    cluster.bind_rolling_role();
    cluster.ends(TO_2_7, KILLED);
    cluster
}

#[track_caller]
fn assert_managed(cluster: &Cluster, version: &str) {
    cluster.assert_at_rest(version);
    let conditions = cluster.resource()["status"]["conditions"].clone();
    let mut conditions = conditions.as_array().into_iter().flatten();
    assert!(conditions.any(|it| it["type"] == "Degraded" && it["status"] == "False"));
    cluster.edit_spec(&json!({ "probes": { "startup": { "failureThreshold": 50 } } }));
    assert!(cluster.has_pending_rollout(), "the next change is ignored");
}

#[test]
fn each_pod_is_replaced_once_and_the_operator_completes_its_record() {
    on_a_thread(|| {
        for shape in ["", "readReplicas: 1, imageVerification: enforced"] {
            let mut cluster = with_role(shape);
            cluster.ends(TO_2_7, DONE);
            assert_eq!(cluster.result().pods.len(), cluster.pods().len(), "{shape}");
            let set = cluster.stored(Kind::StatefulSet, "prod");
            assert!(!set["metadata"].to_string().contains("baoctl"), "{set}");
            let outcome = &cluster.resource()["status"]["lastUpgrade"]["outcome"];
            assert_eq!(outcome, "Succeeded");
            assert_managed(&cluster, "2.7.2");
        }
    });
}

#[test]
fn a_run_that_outlasts_the_operators_deadline_requests_a_retry() {
    on_a_thread(|| {
        let mut cluster = interrupted();
        cluster.wait(Duration::from_mins(11));
        cluster.ends(RESUME, DONE);
        let request = cluster.resource()["spec"]["upgrade"]["requests"]["retry"].clone();
        assert!(request.as_str().is_some_and(|it| it.starts_with("baoctl-")));
        assert_managed(&cluster, "2.7.2");
    });
}

#[test]
fn a_rollback_and_a_resume_need_no_operator() {
    on_a_thread(|| {
        for (line, version) in [
            ("baoctl upgrade rollback prod -n vault", "2.6.2"),
            (RESUME, "2.7.2"),
        ] {
            let mut cluster = interrupted();
            cluster.world.lock().operator.kill();
            if version == "2.6.2" {
                cluster.expect_way_back();
            }
            cluster.ends(line, DONE);
            cluster.world.lock().operator.set_running(true);
            assert_managed(&cluster, version);
        }
    });
}

#[test]
fn another_version_in_the_spec_halts_the_run_and_replaces_no_pod() {
    on_a_thread(|| {
        let mut cluster = cluster("0.8", ("2.6.1", "2.6.2"), "");
        cluster.meanwhile = Some(Box::new(|world| {
            let pods = world.kubernetes.pods();
            let has_begun = pods.iter().any(|it| it.terminating);
            if has_begun {
                world.edit(
                    Kind::OpenBaoCluster,
                    json!({ "spec": { "version": "2.7.2" } }),
                );
            }
            has_begun
        }));
        cluster.ends("baoctl upgrade rolling prod -n vault --to 2.6.2", HALTED);
        let halt = cluster.result().halt.expect("a halt");
        assert_eq!(halt.reason, HaltReason::TargetChanged);
        cluster.wait(Duration::from_mins(1));
        assert!(!cluster.has_pending_rollout());
    });
}

#[test]
fn an_early_stop_is_refused_unless_baoctl_sets_the_image() {
    on_a_thread(|| {
        let mut cluster = with_role("");
        let line = format!("{TO_2_7} --until-point-of-no-return");
        cluster.ends(&line, REFUSED);
        let message = cluster.finding("operator.template").message;
        assert!(message.contains("cannot guarantee a stop"), "{message}");
        cluster.ends(&format!("{line} {WAIVER}"), STOPPED);
        assert!(!cluster.has_pending_rollout());
    });
}

#[test]
fn a_blue_green_upgrade_is_refused() {
    on_a_thread(|| {
        let mut cluster = with_role("");
        cluster.ends("baoctl upgrade bluegreen prod -n vault --to 2.7.2", REFUSED);
        assert!(cluster.report().contains("this operator has no blue/green"));
    });
}
