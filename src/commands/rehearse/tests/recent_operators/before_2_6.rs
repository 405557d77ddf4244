//! Upgrades from before OpenBao 2.6, for which operator 0.7 renders no pod template.

use std::time::Duration;

use serde_json::{Value, json};

use super::{Cluster, DONE, HALTED, REFUSED, STOPPED, TO_2_7, WAIVER, cluster, on_a_thread};
use crate::{commands::rehearse::tests::cluster::KILLED, sim::kubernetes::pinned};

const TO_2_6: &str = "baoctl upgrade rolling prod -n vault --to 2.6.3 --as-operator";
const VERIFIED: &str = "imageVerification: enforced";

fn from_2_5(to: &str, shape: &str) -> Cluster {
    cluster("0.7", ("2.5.5", to), shape)
}

/// A run to 2.7.2 that the previous release started, and that halted with `TemplateNotRendered`.
/// Preflight refuses such a run, so this helper halts a run to 2.5.6 and rewrites its target.
fn halted() -> Cluster {
    let mut cluster = from_2_5("2.5.6", "");
    cluster.world.lock().operator.kill();
    cluster.edit_spec(&json!({ "imageVerification": { "enabled": true } }));
    cluster.ends(&TO_2_7.replace("2.7.2", "2.5.6"), HALTED);
    let text = cluster.resource().to_string().replace("2.5.6", "2.7.2");
    let mut resource: Value = serde_json::from_str(&text).expect("JSON");
    resource["spec"]["imageVerification"] = Value::Null;
    let annotations = &resource["metadata"]["annotations"];
    for patch in [
        json!({ "metadata": { "annotations": annotations }, "spec": resource["spec"] }),
        json!({ "status": { "upgrade": resource["status"]["upgrade"] } }),
    ] {
        let kind = cluster.scenario.cluster.cluster_kind();
        cluster.patch((kind, "prod"), patch, "baoctl");
    }
    cluster.expect_target("2.7.2");
    cluster.world.lock().operator.set_running(true);
    cluster
}

impl Cluster {
    /// Runs a command that `operator.template` refuses. Returns the first commands that it
    /// prints, with the image filled in.
    #[track_caller]
    fn refused_template<const N: usize>(&mut self, line: &str) -> [String; N] {
        let state = |it: &Self| (it.resource()["spec"].clone(), it.record(), it.pods());
        let before = state(self);
        self.ends(line, REFUSED);
        assert_eq!(state(self), before);
        let finding = self.finding("operator.template");
        assert!(finding.verdict.stops(), "{finding:?}");
        let image = pinned("docker.io/openbao/openbao:2.6.3");
        let commands = finding.next_steps.into_iter().filter_map(|it| it.command);
        // Unlike a real run, a rehearsal does not add its access flags to printed commands.
        let lines = commands.map(|it| format!("{it} --as-operator").replace("IMAGE", &image));
        let lines: Vec<String> = lines.take(N).collect();
        lines.try_into().expect("the commands")
    }

    fn expect_target(&self, version: &str) {
        self.world.lock().oracle.turn_forward(version, version);
    }

    /// Runs a printed command, which must replace each pod once and leave no rollout pending.
    #[track_caller]
    fn upgrades_cleanly(&mut self, line: &str, version: &str) {
        self.expect_target(version);
        self.ends(line, DONE);
        assert_eq!(self.result().pods.len(), self.pods().len(), "{line}");
        assert!(!self.has_pending_rollout(), "{line}");
        assert_eq!(self.resource()["status"]["currentVersion"], version);
    }
}

#[test]
#[ignore = "long"]
fn an_upgrade_from_2_5_to_2_7_is_refused_and_the_suggested_path_via_2_6_works() {
    on_a_thread(|| {
        for shape in ["", "readReplicas: 1"] {
            let mut cluster = from_2_5("2.7.2", shape);
            let [first, second] = cluster.refused_template(TO_2_7);
            cluster.upgrades_cleanly(&first, "2.6.3");
            cluster.upgrades_cleanly(&second, "2.7.2");
        }
    });
}

#[test]
fn the_suggested_waiver_upgrades_directly_to_2_7_but_leaves_a_rollout_pending() {
    on_a_thread(|| {
        let mut cluster = from_2_5("2.7.2", "");
        let [_, _, waived] = cluster.refused_template(TO_2_7);
        cluster.ends(&waived, DONE);
        assert_eq!(cluster.resource()["status"]["currentVersion"], "2.7.2");
        assert!(cluster.has_pending_rollout());
    });
}

#[test]
#[ignore = "long"]
fn a_cluster_that_verifies_images_reaches_2_6_with_a_digest() {
    on_a_thread(|| {
        let mut cluster = from_2_5("2.6.3", VERIFIED);
        let [only] = cluster.refused_template(TO_2_6);
        assert!(cluster.finding("image.verification").verdict.stops());
        cluster.upgrades_cleanly(&only, "2.6.3");

        let mut cluster = from_2_5("2.7.2", VERIFIED);
        let [first, second] = cluster.refused_template(TO_2_7);
        cluster.upgrades_cleanly(&first, "2.6.3");
        cluster.upgrades_cleanly(&second, "2.7.2");
    });
}

#[test]
#[ignore = "long"]
fn the_suggested_path_via_2_6_works_if_the_spec_already_declares_2_7() {
    on_a_thread(|| {
        for line in [
            TO_2_7.replace("--to 2.7.2", ""),
            format!("{TO_2_7} --take-over"),
        ] {
            let mut cluster = from_2_5("2.7.2", "");
            let image = "docker.io/openbao/openbao:2.7.2";
            cluster.edit_spec(&json!({ "version": "2.7.2", "image": image }));
            assert!(!cluster.has_pending_rollout());
            let [first, second] = cluster.refused_template(&line);
            cluster.upgrades_cleanly(&first, "2.6.3");
            cluster.upgrades_cleanly(&second, "2.7.2");
        }
    });
}

#[test]
#[ignore = "long"]
fn a_halted_run_can_be_redirected_finished_or_rolled_back() {
    on_a_thread(|| {
        let resume = "baoctl resume prod -n vault --as-operator";
        let mut cluster = halted();
        let [first, second, waived, rollback] = cluster.refused_template(resume);
        cluster.upgrades_cleanly(&first, "2.6.3");
        cluster.upgrades_cleanly(&second, "2.7.2");

        for line in [waived, format!("{resume} {WAIVER}")] {
            let mut cluster = halted();
            cluster.ends(&line, DONE);
            assert_eq!(cluster.resource()["status"]["currentVersion"], "2.7.2");
        }

        let mut cluster = halted();
        let pods = cluster.pods();
        cluster.expect_way_back();
        cluster.ends(&rollback, DONE);
        assert!(!cluster.has_pending_rollout());
        assert_eq!(cluster.pods(), pods);
        assert_eq!(cluster.resource()["spec"]["version"], "2.5.5");
    });
}

#[test]
#[ignore = "long"]
fn a_run_that_waived_the_template_check_can_roll_back_before_the_point_of_no_return() {
    on_a_thread(|| {
        let image = pinned("docker.io/openbao/openbao:2.7.2");
        let digest = format!("--image {image} --ignore-check image.verification");
        for (shape, flags) in [("", ""), (VERIFIED, digest.as_str())] {
            let mut cluster = from_2_5("2.7.2", shape);
            let line = format!("{TO_2_7} {WAIVER} {flags} --until-point-of-no-return");
            cluster.ends(&line, STOPPED);
            cluster.expect_way_back();
            cluster.ends("baoctl upgrade rollback prod -n vault --as-operator", DONE);
            cluster.assert_at_rest("2.5.5");
        }
    });
}

#[test]
fn a_run_past_the_point_of_no_return_can_finish_without_a_recorded_template_waiver() {
    on_a_thread(|| {
        for is_rolling_back in [true, false] {
            let mut cluster = from_2_5("2.7.2", "");
            let line = format!("{TO_2_7} {WAIVER} --until-point-of-no-return");
            cluster.ends(&line, STOPPED);
            let mut record = cluster.record().expect("a record");
            record["waivers"] = json!(["acceptOneWay", "allowNoSnapshot"]);
            record["newestActive"] = json!("2.7.2");
            if is_rolling_back {
                record["abandoned"] = json!("2.7.2");
                record["target"]["version"] = json!("2.5.5");
                record["target"]["image"] = record["fromImage"].clone();
            }
            cluster.set_record(&record);
            let mut line = TO_2_7.to_owned();
            if !is_rolling_back {
                [line] = cluster.refused_template(TO_2_7);
            }
            cluster.ends(&line, DONE);
            assert_eq!(cluster.resource()["status"]["currentVersion"], "2.7.2");
        }
    });
}

#[test]
#[ignore = "long"]
fn a_run_that_needs_no_template_from_operator_0_7_is_not_refused() {
    on_a_thread(|| {
        let blue_green = TO_2_7.replace("rolling", "bluegreen");
        for (operator, to, shape, line) in [
            ("0.7", "2.6.3", "", TO_2_6),
            ("0.7", "2.7.2", "strategy: blueGreen", &blue_green),
            ("0.6", "2.7.2", "", TO_2_7),
            ("0.6", "2.6.3", VERIFIED, TO_2_6),
        ] {
            let mut cluster = cluster(operator, ("2.5.5", to), shape);
            cluster.ends(line, DONE);
            cluster.assert_at_rest(to);
        }
    });
}

#[test]
fn handing_over_an_upgrade_from_2_5_is_refused_only_with_operator_0_7() {
    on_a_thread(|| {
        for (operator, ended, version) in [("0.6", DONE, "2.6.3"), ("0.7", REFUSED, "2.5.5")] {
            let mut cluster = Cluster::new(&format!(
                "name: hand-over\nto: 2.6.3\ncluster: {{ version: 2.5.5, operator: '{operator}', \
                 lock: since0.6 }}\nfaults: [{{ when: {{ event: podDone }}, what: {{ crash: {{}} \
                 }} }}]\n"
            ));
            cluster.ends(TO_2_6, KILLED);
            let line = "baoctl resume prod -n vault --hand-over --as-operator";
            cluster.ends(line, ended);
            cluster.wait(Duration::from_secs(300));
            assert_eq!(cluster.resource()["status"]["currentVersion"], version);
        }
    });
}
