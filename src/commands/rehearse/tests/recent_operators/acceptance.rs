//! An upgrade leaves a cluster that the operator still manages, and `status` shows one that it does not.

use std::{ffi::OsString, time::Duration};

use serde_json::json;

use super::{Cluster, DONE, HALTED, REFUSED, cluster, on_a_thread};
use crate::{
    cli::{Cli, output::Format},
    commands::{
        output::screen::machine,
        rehearse::{
            process::{open_session, request},
            tests::cluster::KILLED,
        },
    },
    model::{assessment::ProblemId, exit_code::ExitCode},
    sim::{
        executor::Ended,
        kubernetes::{Key, Kind},
    },
};

const UPGRADE: &str = "baoctl upgrade rolling prod -n vault --to 2.6.2 --as-operator";
const VENDORS: &str = "docker.io/openbao/openbao:2.6.2-acme-1.0.0";

fn patch_release() -> Cluster {
    cluster("0.7", ("2.6.1", "2.6.2"), "")
}

fn with_fault(fault: &str) -> Cluster {
    let cluster = Cluster::new(&format!(
        "name: x\nto: 2.6.2\ncluster: {{ version: 2.6.1, operator: '0.7', lock: since0.6 \
         }}\nfaults: [{fault}]"
    ));
    cluster.wait(Duration::from_secs(1));
    cluster
}

impl Cluster {
    fn check(&mut self) -> (ExitCode, Vec<ProblemId>) {
        let mut report = self.status_report(&mut None);
        report.check();
        let problems = report.assessment.problems.iter().map(|it| it.id);
        (report.status.exit_code, problems.collect())
    }

    /// Logs in as `snapshot save` does, without a flag for the admission lock.
    fn log_in(&mut self) {
        let cli =
            Cli::of(&["baoctl", "resume", "prod"].map(OsString::from)).expect("a command line");
        let log_in = async {
            let request = request(&cli, machine(Format::Json)).expect("a request");
            let session = open_session(&self.world, &self.scenario, &request).await;
            let kube = session.expect("the cluster").kubernetes.kube;
            kube.allow_account_creation();
            kube.login_token("openbao-internal").await.map(drop)
        };
        assert_eq!(self.executor.play(Box::pin(log_in)), Ended::With(Ok(())));
    }

    fn edit_status(&self, status: &serde_json::Value) {
        let resource = (self.scenario.cluster.cluster_kind(), "prod");
        self.patch(resource, json!({ "status": status }), "kubectl");
    }
}

#[test]
fn a_tag_with_a_suffix_needs_the_printed_digest() {
    on_a_thread(|| {
        let mut cluster = patch_release();
        let suffixed = UPGRADE.replace("2.6.2", "2.6.2-ubi");
        cluster.ends(&suffixed, REFUSED);
        assert!(
            cluster
                .finding("version.image-tag")
                .message
                .contains("downgrade")
        );
        cluster.ends(&format!("{UPGRADE} --image {VENDORS}"), REFUSED);
        let mut steps = cluster.finding("version.image-tag").next_steps.into_iter();
        let printed = steps.find_map(|it| it.command).expect("a command");
        let pinned = format!("{VENDORS}@sha256:{}", "a".repeat(64));
        let line = printed.to_string().replace("IMAGE", &pinned);
        cluster.ends(&format!("{line} --as-operator"), DONE);
        assert!(cluster.resource()["status"]["workload"]["lastError"].is_null());
    });
}

#[test]
fn a_result_that_stops_the_operator_fails_the_command_and_the_check() {
    on_a_thread(|| {
        let mut cluster = patch_release();
        let waived = format!("{UPGRADE} --image {VENDORS} --ignore-check version.image-tag");
        cluster.ends(&waived, HALTED);
        let error = cluster.result().error.expect("an error");
        assert!(error.message.contains("ImageVersionMismatch"), "{error:?}");
        assert_eq!(cluster.record(), None);
        assert_eq!(
            cluster.check(),
            (ExitCode::Halted, vec![ProblemId::OperatorFailing])
        );

        cluster.edit_spec(&json!({ "image": "docker.io/openbao/openbao:2.6.2" }));
        cluster.wait(Duration::from_secs(600));
        assert_eq!(cluster.check().1, []);
    });
}

#[test]
fn an_error_that_no_run_ends_is_a_doubt() {
    on_a_thread(|| {
        let mut cluster = patch_release();
        cluster.world.lock().operator.kill();
        let error = json!({ "reason": "StorageShrinkNotSupported", "message": "it shrinks" });
        cluster.edit_status(&json!({ "workload": { "lastError": error } }));
        cluster.ends(UPGRADE, REFUSED);
        assert!(cluster.finding("operator.reconciled").is_doubt);
        cluster.ends(
            &format!("{UPGRADE} --ignore-check operator.reconciled"),
            DONE,
        );
    });
}

#[test]
fn without_a_running_operator_the_upgrade_succeeds_with_a_warning() {
    on_a_thread(|| {
        let mut cluster = patch_release();
        cluster.world.lock().operator.kill();
        cluster.ends(UPGRADE, DONE);
        let warnings = cluster.result().warnings;
        assert!(
            warnings.iter().any(|it| it.contains("has not responded")),
            "{warnings:?}"
        );
    });
}

#[test]
fn a_later_minor_version_of_the_operator_is_a_doubt() {
    on_a_thread(|| {
        let mut cluster = patch_release();
        cluster.edit_spec(&json!({ "paused": true }));
        let init = json!([{ "name": "init", "image": "mirror/openbao-init:0.9.0" }]);
        let template = json!({ "spec": { "template": { "spec": { "initContainers": init } } } });
        cluster.patch((Kind::StatefulSet, "prod"), template, "openbao-operator");
        cluster.ends(UPGRADE, REFUSED);
        assert!(cluster.finding("operator.release").is_doubt);
    });
}

#[test]
fn a_leading_v_survives_a_hand_over() {
    on_a_thread(|| {
        let mut cluster = with_fault("{ when: { event: podDone }, what: { crash: {} } }");
        cluster.edit_status(&json!({ "currentVersion": "v2.6.1" }));
        cluster.edit_spec(&json!({ "version": "v2.6.1" }));
        cluster.ends(UPGRADE, KILLED);
        cluster.ends(
            "baoctl resume prod -n vault --hand-over --as-operator",
            DONE,
        );
        let resource = cluster.resource();
        assert_eq!(resource["spec"]["version"], "v2.6.2");
        assert_eq!(resource["status"]["upgrade"]["targetVersion"], "v2.6.2");
        assert_eq!(resource["status"]["upgrade"]["fromVersion"], "v2.6.1");
    });
}

#[test]
fn status_shows_a_halt_after_the_operator_has_reset_its_condition() {
    on_a_thread(|| {
        let fault = "{ when: { event: leaseAcquired }, what: { refusePods: { for: 2m } } }";
        let mut cluster = with_fault(fault);
        cluster.ends(UPGRADE, HALTED);
        let resource = (cluster.scenario.cluster.cluster_kind(), "prod");
        cluster.patch(
            resource,
            json!({ "metadata": { "labels": { "a": "b" } } }),
            "kubectl",
        );
        cluster.wait(Duration::from_mins(10));
        assert_eq!(
            cluster.status().degraded.expect("a halt").reason,
            "PodRefused"
        );
        assert_eq!(cluster.check(), (ExitCode::Halted, Vec::new()));
    });
}

#[test]
fn a_current_version_that_no_voter_runs_is_a_problem() {
    on_a_thread(|| {
        let mut cluster = patch_release();
        cluster.world.lock().operator.kill();
        cluster.edit_status(&json!({ "currentVersion": "2.6.2" }));
        cluster.edit_spec(&json!({ "version": "2.6.2" }));
        assert_eq!(
            cluster.check(),
            (ExitCode::Halted, vec![ProblemId::VersionDiffers])
        );
    });
}

#[test]
fn the_logins_account_is_created_outside_the_lock_and_kept() {
    on_a_thread(|| {
        let mut cluster = patch_release();
        let mut report = cluster.status_report(&mut None);
        report.check();
        let printed = report
            .status
            .next_steps
            .iter()
            .filter_map(|it| it.command.as_ref());
        let printed: Vec<String> = printed.map(ToString::to_string).collect();
        assert_eq!(printed, ["baoctl preflight prod -n vault --trial"]);

        cluster.log_in();
        let key = Key::new(Kind::ServiceAccount, "vault", "prod-upgrade-serviceaccount");
        let account = cluster.world.lock().kubernetes.object(&key).cloned();
        let metadata = &account.expect("an account")["metadata"];
        assert_eq!(metadata["labels"]["app.kubernetes.io/managed-by"], "baoctl");
        assert_eq!(metadata["ownerReferences"][0]["controller"], true);
        assert!(cluster.status().next_steps.is_empty());
    });
}

#[test]
fn a_commit_without_an_upgrade_fails_if_it_stops_the_operator() {
    on_a_thread(|| {
        let mut cluster = patch_release();
        cluster.request_pause();
        cluster.edit_spec(&json!({ "storage": { "size": "1Mi" } }));
        cluster.world.lock().operator.kill();
        let error = json!({ "reason": "StorageShrinkNotSupported", "message": "it shrinks" });
        let available = json!({ "type": "Available", "status": "True" });
        cluster
            .edit_status(&json!({ "workload": { "lastError": error }, "conditions": [available] }));
        cluster.ends("baoctl upgrade rolling prod -n vault --as-operator", HALTED);
        let message = cluster.refusal.expect("an error").message;
        assert!(message.contains("StorageShrinkNotSupported"), "{message}");
    });
}

#[test]
fn the_printed_upgrade_corrects_the_version_of_a_paused_cluster_without_a_restart() {
    on_a_thread(|| {
        let mut cluster = cluster("0.7", ("2.6.2", "2.6.2"), "");
        cluster.request_pause();
        cluster.edit_status(&json!({ "currentVersion": "2.6.1" }));
        let pods = cluster.pods();
        let problem = cluster
            .status_report(&mut None)
            .assessment
            .problems
            .remove(0);
        let command = problem.next_steps.into_iter().find_map(|it| it.command);
        cluster.ends(&command.expect("a command").to_string(), DONE);
        assert_eq!(cluster.resource()["status"]["currentVersion"], "2.6.2");
        assert_eq!((cluster.check().1, cluster.pods()), (Vec::new(), pods));
    });
}

#[test]
fn a_downgrade_that_the_operator_denies_gets_no_command_that_would_be_denied_too() {
    on_a_thread(|| {
        let mut cluster = cluster("0.7", ("2.6.2", "2.6.2"), "");
        cluster.ends(&UPGRADE.replace("2.6.2", "2.6.1"), REFUSED);
        assert_eq!(cluster.finding("kube.admission").next_steps, []);
        let steps = cluster.finding("version.no-downgrade").next_steps;
        let mut commands = steps.into_iter().filter_map(|it| it.command);
        assert_eq!(commands.next().expect("a command").args[0], "snapshot");
    });
}
