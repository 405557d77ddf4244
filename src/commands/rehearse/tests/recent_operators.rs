//! Runs under operators from 0.6.

mod acceptance;
mod before_2_6;
mod blue_green;
mod failure_policy;
mod jobs;
mod on_delete;
mod own_work;
mod printed_role;

use std::time::Duration;

use serde_json::{Value, json};

use super::{
    blue_green::on_a_thread,
    cluster::{Cluster, DONE, REFUSED},
};
use crate::{
    model::{exit_code::ExitCode, run::halt::HaltReason},
    sim::{
        executor::Ended,
        kubernetes::{Key, Kind},
    },
};

const OPERATORS: [&str; 2] = ["0.6", "0.7"];
const TO_2_7: &str = "baoctl upgrade rolling prod -n vault --to 2.7.2 --accept-one-way \
                      --allow-no-snapshot --as-operator";
const WAIVER: &str = "--ignore-check operator.template";
const HALTED: Ended<ExitCode> = Ended::With(ExitCode::Halted);
const STOPPED: Ended<ExitCode> = Ended::With(ExitCode::Paused);

fn cluster(operator: &str, (from, to): (&str, &str), shape: &str) -> Cluster {
    let cluster = Cluster::new(&format!(
        "name: recent\nto: {to}\ncluster: {{ version: {from}, operator: '{operator}', lock: \
         since0.6, {shape} }}\n"
    ));
    cluster.wait(Duration::from_secs(1));
    cluster
}

fn crossing(operator: &str, shape: &str) -> Cluster {
    cluster(operator, ("2.6.2", "2.7.2"), shape)
}

impl Cluster {
    fn stored(&self, kind: Kind, name: &str) -> Value {
        let world = self.world.lock();
        let object = world.kubernetes.object(&Key::new(kind, "vault", name));
        object.cloned().unwrap_or_default()
    }

    fn resource(&self) -> Value {
        self.stored(self.scenario.cluster.cluster_kind(), "prod")
    }

    /// Merges a patch into the spec, and gives the operator time to react.
    fn edit_spec(&self, spec: &Value) {
        let resource = (self.scenario.cluster.cluster_kind(), "prod");
        self.patch(resource, json!({ "spec": spec }), "kubectl");
        self.wait(Duration::from_secs(5));
    }

    fn pods(&self) -> Vec<String> {
        let pods = self.world.lock().kubernetes.pods().into_iter();
        pods.map(|pod| pod.uid).collect()
    }

    #[track_caller]
    fn ends(&mut self, line: &str, expected: Ended<ExitCode>) {
        let ended = self.paste(line);
        assert_eq!(ended, expected, "{line}: {}", self.report());
    }

    /// Whether the operator replaces a pod if it runs for ten minutes.
    fn has_pending_rollout(&self) -> bool {
        let before = self.pods();
        self.world.lock().operator.set_running(true);
        self.wait(Duration::from_secs(600));
        self.pods() != before
    }

    #[track_caller]
    fn assert_at_rest(&self, version: &str) {
        let violations = self.violations();
        assert!(violations.is_empty(), "{violations:#?}");
        assert!(!self.has_pending_rollout());
        let status = &self.resource()["status"];
        assert_eq!(status["currentVersion"], version);
        assert!(status["upgrade"].is_null(), "{status}");
        let set = self.stored(Kind::StatefulSet, &self.world_voters());
        assert!(set["metadata"]["annotations"]["openbao.org/voter-retry-hold"].is_null());
    }

    fn world_voters(&self) -> String {
        match self.resource()["status"]["blueGreen"]["blueRevision"].as_str() {
            Some(revision) => format!("prod-{revision}"),
            None => "prod".to_owned(),
        }
    }

    fn expect_way_back(&self) {
        let from = self.scenario.cluster.version.to_string();
        self.world.lock().oracle.turn_back(&from);
    }
}

#[test]
#[ignore = "long"]
fn an_upgrade_to_2_7_leaves_no_rollout_pending() {
    on_a_thread(|| {
        for operator in OPERATORS {
            for shape in ["", "readReplicas: 2", "imageVerification: enforced"] {
                let mut cluster = crossing(operator, shape);
                cluster.ends(TO_2_7, DONE);
                let replaced = cluster.result().pods.len();
                assert_eq!(replaced, cluster.pods().len(), "each pod once: {shape}");
                cluster.assert_at_rest("2.7.2");
            }
        }
    });
}

#[test]
fn the_upgrade_service_account_gets_the_operators_owner_annotation() {
    on_a_thread(|| {
        let mut cluster = crossing("0.6", "");
        cluster.ends(TO_2_7, DONE);
        let account = cluster.stored(Kind::ServiceAccount, "prod-upgrade-serviceaccount");
        assert_eq!(
            account["metadata"]["annotations"]["openbao.org/owner-uid"],
            cluster.resource()["metadata"]["uid"]
        );
    });
}

#[test]
fn without_the_operator_the_run_halts_until_the_second_rollout_is_accepted() {
    on_a_thread(|| {
        let mut cluster = crossing("0.7", "");
        cluster.world.lock().operator.kill();
        let pods = cluster.pods();
        cluster.ends(TO_2_7, HALTED);
        let halt = cluster.result().halt.expect("a halt");
        assert_eq!(halt.reason, HaltReason::TemplateNotRendered);
        assert_eq!(cluster.pods(), pods);
        assert_eq!(cluster.resource()["spec"]["paused"], true);
        let command = halt.next_steps.iter().filter_map(|it| it.command.as_ref());
        let mut commands = command.map(ToString::to_string);
        let waived = commands.find(|it| it.contains(WAIVER)).expect("advice");
        cluster.ends(&format!("{waived} --as-operator"), DONE);
        let warnings = cluster.result().warnings;
        assert!(warnings.iter().any(|it| it.contains("operator.template")));
        assert!(cluster.has_pending_rollout());
    });
}

#[test]
fn resuming_a_run_that_skipped_the_operators_template_leaves_no_rollout_pending() {
    on_a_thread(|| {
        let mut cluster = crossing("0.6", "");
        let line = format!("{TO_2_7} {WAIVER} --until-point-of-no-return");
        cluster.ends(&line, STOPPED);
        let mut record = cluster.record().expect("a record");
        let waivers = record["waivers"].as_array_mut().expect("waivers");
        waivers.retain(|waiver| !waiver.to_string().contains("operator.template"));
        cluster.set_record(&record);
        cluster.ends("baoctl resume prod -n vault --as-operator", DONE);
        cluster.assert_at_rest("2.7.2");
    });
}

#[test]
fn a_rollback_just_before_the_point_of_no_return_passes_the_admission_policy() {
    on_a_thread(|| {
        for (operator, shape) in [("0.6", ""), ("0.7", "imageVerification: enforced")] {
            let mut cluster = crossing(operator, shape);
            cluster.ends(&format!("{TO_2_7} --until-point-of-no-return"), STOPPED);
            let progress = cluster.resource()["status"]["upgrade"]["completedPods"].clone();
            assert!(progress.as_array().is_some_and(|it| !it.is_empty()));
            cluster.expect_way_back();
            cluster.ends("baoctl upgrade rollback prod -n vault --as-operator", DONE);
            cluster.assert_at_rest("2.6.2");
        }
    });
}

#[test]
fn the_operator_finishes_a_patch_upgrade_that_was_handed_over() {
    on_a_thread(|| {
        for operator in OPERATORS {
            let mut cluster = Cluster::new(&format!(
                "name: hand-over\nto: 2.6.2\ncluster: {{ version: 2.6.1, operator: '{operator}', \
                 lock: since0.6 }}\nfaults: [{{ when: {{ event: podDone }}, what: {{ crash: {{}} \
                 }} }}]\n"
            ));
            let line = "baoctl upgrade rolling prod -n vault --to 2.6.2 --as-operator";
            cluster.ends(line, super::cluster::KILLED);
            assert!(cluster.resource()["status"]["upgrade"].is_object());
            cluster.ends(
                "baoctl resume prod -n vault --hand-over --as-operator",
                DONE,
            );
            cluster.wait(Duration::from_secs(300));
            let status = &cluster.resource()["status"];
            assert_eq!(status["currentVersion"], "2.6.2", "{status}");
            assert!(status["upgrade"].is_null(), "{status}");
        }
    });
}

#[test]
fn rolling_back_a_failed_operator_upgrade_leaves_the_cluster_idle() {
    on_a_thread(|| {
        let mut cluster = Cluster::new(
            "name: take-over\nto: 2.7.2\ncluster: { version: 2.6.2, operator: '0.7', lock: \
             since0.6 }\nfaults: [{ when: { after: 0s }, what: { imageMissing: {} } }]\n",
        );
        cluster.wait(Duration::from_secs(1));
        let spec = json!({ "version": "2.7.2", "image": "docker.io/openbao/openbao:2.7.2" });
        let resource = (cluster.scenario.cluster.cluster_kind(), "prod");
        cluster.patch(resource, json!({ "spec": spec }), "kubectl");
        cluster.wait(Duration::from_secs(700));
        assert!(cluster.resource()["status"]["upgrade"]["failure"].is_object());
        cluster.expect_way_back();
        let line = "baoctl upgrade rollback prod -n vault --take-over --as-operator";
        cluster.ends(line, DONE);
        cluster.assert_at_rest("2.6.2");
    });
}

#[test]
fn blue_green_needs_a_waiver_and_a_digest_if_images_are_verified() {
    on_a_thread(|| {
        let shape = "strategy: blueGreen, imageVerification: enabled";
        let mut cluster = cluster("0.7", ("2.6.1", "2.6.2"), shape);
        let line = "baoctl upgrade bluegreen prod -n vault --to 2.6.2 --as-operator";
        cluster.ends(line, REFUSED);
        assert!(cluster.finding("image.verification").verdict.stops());
        cluster.ends(
            &format!("{line} --ignore-check image.verification"),
            REFUSED,
        );
        assert!(cluster.finding("image.pinned").verdict.stops());
        assert_eq!(cluster.record(), None);
    });
}

#[test]
#[ignore = "long"]
fn blue_green_leaves_no_rollout_pending() {
    on_a_thread(|| {
        for operator in OPERATORS {
            let mut cluster = crossing(operator, "strategy: blueGreen");
            cluster.ends(&TO_2_7.replace("rolling", "bluegreen"), DONE);
            cluster.assert_at_rest("2.7.2");
        }
    });
}

#[test]
fn an_upgrade_is_refused_during_an_api_group_migration() {
    on_a_thread(|| {
        let mut cluster = crossing("0.7", "migration: inProgress");
        let before = cluster.resource();
        cluster.ends(
            &format!("{TO_2_7} --ignore-check cluster.migration"),
            REFUSED,
        );
        assert_eq!(cluster.resource(), before);
        assert!(cluster.status().problems[0].contains("two API groups"));
        let mut cluster = crossing("0.7", "migration: committed");
        cluster.ends(TO_2_7, DONE);
    });
}

#[test]
fn after_a_crash_status_lists_the_pods_that_would_restart_on_the_new_version() {
    on_a_thread(|| {
        let mut cluster = Cluster::new(
            "name: rendering\nto: 2.7.2\ncluster: { operator: '0.6', lock: since0.6, leader: 2 \
             }\nfaults: [{ when: { write: 13 }, what: { crash: { side: after } } }]\n",
        );
        cluster.ends(TO_2_7, super::cluster::KILLED);
        cluster.wait(Duration::from_secs(60));
        let problems = cluster.status().problems;
        let wanted = "restart on 2.7.2 if they are deleted or evicted: prod-0, prod-1, prod-2";
        assert!(
            problems.iter().any(|it| it.contains(wanted)),
            "{problems:?}"
        );
    });
}
