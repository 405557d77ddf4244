//! A rollback or a changed target has its own plan, checks and waivers.

use std::{env, fs, process, time::Duration};

use serde_json::json;

use super::{BLUE_GREEN, Cluster, NEW, OLD, RESOURCE, ROLLING, between, cluster, image};
use crate::{
    commands::rehearse::tests::{
        blue_green::on_a_thread,
        cluster::{DONE, REFUSED},
    },
    decide::{
        planning::permissions::{Access, permissions},
        platform::plan::list_writes,
    },
    model::run::action::Action,
    sim::kubernetes::Kind,
};

#[test]
#[ignore = "long"]
fn abort_and_rollback_take_the_requested_snapshot() {
    on_a_thread(|| {
        for (until, command) in [("ready", "abort"), ("cutover", "rollback")] {
            for has_one in [false, true] {
                let name = format!("baoctl-{command}-{has_one}-{}.snap", process::id());
                let file = env::temp_dir().join(name).display().to_string();
                let flag = format!("--snapshot {file}");
                let mut cluster = cluster(BLUE_GREEN, None);
                let first = if has_one { &flag } else { "" };
                cluster.paste(&format!(
                    "baoctl upgrade bluegreen prod -n vault --to {NEW} --until {until} {first}"
                ));
                cluster.expect_rollback();
                let line = format!("baoctl upgrade {command} prod -n vault {flag}");
                assert_eq!(cluster.paste(&line), DONE, "{}", cluster.report());
                fs::remove_file(&file).expect("a snapshot");
                if has_one {
                    fs::remove_file(format!("{file}.2")).expect("a second snapshot");
                }
                let steps = cluster.shown_plan().steps;
                assert!(steps.iter().any(|step| step.text.contains(&file)));
            }
        }
    });
}

#[test]
fn an_abort_does_not_require_permission_to_create_statefulsets() {
    on_a_thread(|| {
        let mut cluster = cluster(BLUE_GREEN, None);
        cluster.stop_operator();
        cluster.declare(NEW);
        cluster.wait(Duration::from_secs(1));
        let mut example = crate::decide::example::Example::three(OLD);
        let colours = cluster
            .plan("baoctl upgrade bluegreen prod -n vault --take-over")
            .colours;
        example.run.blue_green = colours;
        let access = Access {
            as_operator: None,
            port_forward: true,
            jwt: false,
            ca_from_secret: false,
            step_down_job: false,
            keeps_files: false,
            no_trust: None,
            has_spare_token: false,
        };
        let resource = cluster.discovered();
        for is_abort in [false, true] {
            example.run.abandoned = is_abort.then(|| NEW.parse().expect("a version"));
            let dry_runs = list_writes(&example.run, &example.observed);
            let creates = |it: &Action| matches!(it, Action::CreateStatefulSet { .. });
            assert_eq!(dry_runs.iter().any(creates), !is_abort);
            let mut needed = permissions(
                &resource,
                &access,
                &example.run,
                crate::model::run::action::ReleaseBy::Eviction,
            )
            .into_iter();
            let may_create = needed.any(|it| it.verb == "create" && it.resource == "statefulsets");
            assert_eq!(may_create, !is_abort);
        }
    });
}

#[test]
fn a_snapshot_waiver_is_dropped_if_the_target_changes_to_an_irreversible_one() {
    on_a_thread(|| {
        let mut cluster = cluster(ROLLING, Some("imageMissing"));
        let upgrade = "baoctl upgrade rolling prod -n vault --to";
        cluster.paste(&format!("{upgrade} {NEW} --allow-no-snapshot"));
        assert!(cluster.record().is_some(), "{}", cluster.report());
        let ended = cluster.paste(&format!("{upgrade} 2.7.2 --accept-one-way"));
        assert_eq!(ended, REFUSED, "{}", cluster.report());
        assert!(cluster.finding("backup.snapshot").verdict.stops());
    });
}

#[test]
fn a_take_over_is_checked_from_the_version_that_the_servers_run() {
    on_a_thread(|| {
        for (shape, named) in [(BLUE_GREEN, "2.7.2"), (ROLLING, "2.7.0")] {
            let mut cluster = between(shape, (NEW, "2.7.2"), None);
            cluster.stop_operator();
            let status = json!({ "status": { "currentVersion": named } });
            cluster.patch(RESOURCE, status, "kubectl");
            let spec = json!({ "spec": { "version": "2.7.2", "image": image("2.7.2") } });
            cluster.patch(RESOURCE, spec, "kubectl");
            assert_eq!(cluster.resume("--take-over"), REFUSED, "{shape}");
            assert!(cluster.finding("version.one-way-pair").verdict.stops());
        }
    });
}

/// The operator's upgrade has left every pod on an image that does not exist.
fn without_any_server() -> Cluster {
    let cluster = cluster(ROLLING, Some("imageMissing"));
    cluster.declare(NEW);
    cluster.wait(Duration::from_secs(60));
    cluster.stop_operator();
    let spec = json!({ "spec": { "updateStrategy": { "rollingUpdate": { "partition": 0 } } } });
    cluster.patch((Kind::StatefulSet, "prod"), spec, "kubectl");
    for pod in ["prod-0", "prod-1"] {
        cluster.delete(Kind::Pod, pod);
    }
    cluster.wait(Duration::from_secs(90));
    cluster
}

#[test]
fn neither_a_smoke_test_nor_a_snapshot_delays_the_end_of_an_outage() {
    on_a_thread(|| {
        let mut cluster = without_any_server();
        let line = format!(
            "baoctl upgrade rolling prod -n vault --to {NEW} --image mirror.example/openbao:{NEW} \
             --take-over --verify smoke-test"
        );
        assert_eq!(cluster.paste(&line), DONE, "{}", cluster.report());

        let mut cluster = without_any_server();
        let file = env::temp_dir().join(format!("baoctl-no-server-{}.snap", process::id()));
        let line = format!(
            "baoctl upgrade rollback prod -n vault --take-over --snapshot {}",
            file.display()
        );
        assert_eq!(cluster.paste(&line), DONE, "{}", cluster.report());
        fs::remove_file(file).expect("a snapshot from after the repair");
    });
}
