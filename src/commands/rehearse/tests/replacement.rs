//! New pods that do not stay up, and changes that the operator applies after a run.

use serde_json::json;

use super::cluster::Cluster;
use crate::{
    commands::rehearse::command_line::Purpose,
    model::{check::finding::Verdict, exit_code::ExitCode, run::halt::HaltReason},
    sim::{executor::Ended, kubernetes::Kind},
};

const RESOURCE: (Kind, &str) = (Kind::OpenBaoCluster, "prod");

#[test]
fn a_new_server_that_restarts_halts_the_run_until_it_is_resumed() {
    let mut cluster = Cluster::new(
        r"
name: restart
to: 2.6.2
cluster: { version: 2.6.1, leader: 0, strategy: chart }
faults: [{ when: { event: podReady, pod: prod-1 }, what: { killNode: { on: prod-2 } } }]",
    );
    assert_eq!(
        cluster.start(Purpose::Upgrade),
        Ended::With(ExitCode::Halted),
        "{}",
        cluster.report()
    );
    let halt = cluster.result().halt.expect("a halt");
    assert_eq!(halt.reason, HaltReason::CrashLoop);
    assert!(halt.message.contains("prod-2 does not stay up"), "{halt:?}");
    assert_eq!(
        cluster.follow_halt(),
        Ended::With(ExitCode::Ok),
        "{}",
        cluster.report()
    );
}

#[test]
fn a_run_names_the_fields_that_changed_while_the_operator_was_paused() {
    let mut cluster = Cluster::new("name: spec\nto: 2.7.2");
    cluster.request_pause();
    let audit = json!([{ "type": "file", "path": "log", "fileOptions": { "filePath": "/log" } }]);
    let spec =
        json!({ "audit": audit, "version": "2.7.2", "image": "docker.io/openbao/openbao:2.7.2" });
    cluster.patch(RESOURCE, json!({ "spec": spec }), "argocd");
    assert_eq!(cluster.checked("config.audit").verdict, Verdict::Fail);
    cluster.patch(
        RESOURCE,
        json!({ "spec": { "audit": null, "configuration": { "logLevel": "debug" } } }),
        "argocd",
    );
    assert_eq!(
        cluster.start(Purpose::Upgrade),
        Ended::With(ExitCode::PreflightFailed)
    );
    let waived = "baoctl upgrade rolling prod -n vault --accept-one-way --allow-no-snapshot \
                  --ignore-check operator.spec";
    assert_eq!(
        cluster.paste(waived),
        Ended::With(ExitCode::Ok),
        "{}",
        cluster.report()
    );
    let warnings = cluster.result().warnings;
    assert!(
        warnings
            .iter()
            .any(|it| it.contains("change to spec.configuration when")),
        "{warnings:?}"
    );
}
