//! Neither an earlier waiver nor a missing response lets an unchecked change reach a server.

use std::time::Duration;

use serde_json::json;

use super::{
    checked_input::edit_server,
    cluster::{Cluster, DONE, KILLED, REFUSED},
    cure::set_tag,
    everyday::{UPGRADE, append, object, pipeline, restarts},
};
use crate::{
    model::exit_code::ExitCode,
    sim::{executor::Ended, kubernetes::Kind},
};

const DOWNTIME: &str = "baoctl upgrade rolling prod -n vault --allow-downtime";
const LISTENER: &str = "listener \"tcp\" {";

fn set_hook(cluster: &Cluster, program: &str) {
    edit_server(cluster, |server| {
        server["lifecycle"]["postStart"] = json!({ "exec": { "command": [program] } });
    });
    cluster.wait(Duration::from_secs(2));
}

/// An only server whose run has a waiver, and was killed before it stopped the pod.
fn killed_with_waiver() -> Cluster {
    let killed = (1..10).find_map(|write| {
        let fault = format!("faults: [{{ when: {{ write: {write} }}, what: {{ crash: {{}} }} }}]");
        let mut cluster = pipeline(1, &fault);
        set_hook(&cluster, "setup");
        let ended = cluster.paste(&format!("{DOWNTIME} --ignore-check config.untested"));
        (ended == KILLED && cluster.record().is_some()).then_some(cluster)
    });
    killed.expect("a recorded run")
}

#[test]
fn a_resume_of_the_same_change_keeps_its_waiver() {
    for line in [DOWNTIME, "baoctl resume prod -n vault"] {
        assert_eq!(restarts(&mut killed_with_waiver(), line), 1);
    }
}

#[test]
fn a_waiver_does_not_cover_a_later_commit() {
    let mut cluster = killed_with_waiver();
    let before = cluster.uids();
    set_hook(&cluster, "another");
    assert_eq!(cluster.paste(DOWNTIME), REFUSED, "{}", cluster.report());
    assert!(cluster.finding("config.untested").verdict.stops());
    assert_eq!(cluster.uids(), before);
}

/// Three servers whose run was killed after one pod, when these further faults began.
fn interrupted(faults: &[&str]) -> Cluster {
    let faults = faults.iter().chain(&["crash: {}"]);
    let faults: Vec<String> = faults
        .map(|it| format!("{{ when: {{ event: podReady }}, what: {{ {it} }} }}"))
        .collect();
    let mut cluster = pipeline(3, &format!("faults: [{}]", faults.join(", ")));
    set_tag(&cluster, "2.6.3");
    assert_eq!(cluster.paste(UPGRADE), KILLED, "{}", cluster.report());
    cluster
}

#[test]
fn a_commit_is_checked_although_the_leader_is_unknown_during_the_checks() {
    for faults in [
        &[][..],
        &["freezeNode: { on: prod-0, for: 20s }"],
        &[
            "freezeNode: { on: prod-0, for: 100s }",
            "freezeNode: { on: prod-1, for: 100s }",
        ],
        &["cutConnections: { for: 100s }"],
    ] {
        let mut cluster = interrupted(faults);
        let before = cluster.uids();
        let good = append(&cluster, "");
        let lock_out = format!(
            "{LISTENER}\nx_forwarded_for_authorized_addrs = \
             \"10.0.0.0/8\"\nx_forwarded_for_reject_not_present = true\n"
        );
        cluster.configure(&good.replace(LISTENER, &lock_out));
        assert_ne!(
            cluster.paste(UPGRADE),
            DONE,
            "{faults:?}: {}",
            cluster.report()
        );
        assert_eq!(cluster.uids(), before, "{faults:?}: {}", cluster.report());
        cluster.wait(Duration::from_secs(120));
        cluster.configure(&good);
        assert_eq!(
            cluster.paste(UPGRADE),
            DONE,
            "{faults:?}: {}",
            cluster.report()
        );
    }
}

#[test]
fn checks_without_a_response_ask_for_a_retry() {
    let mut cluster = pipeline(
        3,
        "faults: [{ when: { after: 1s }, what: { cutConnections: { for: 10m } } }]",
    );
    append(&cluster, "cache_size = 1");
    assert_eq!(
        cluster.paste(UPGRADE),
        Ended::With(ExitCode::Unreachable),
        "{}",
        cluster.report()
    );
    cluster.wait(Duration::from_secs(600));
    assert_eq!(restarts(&mut cluster, UPGRADE), 3);
}

#[test]
fn preflight_judges_manifests_with_the_flag_that_it_names() {
    let mut cluster = pipeline(3, "");
    let config = append(&cluster, "");
    let (start, rest) = config.split_once("seal \"").expect("a seal");
    cluster.configure(&format!(
        "{start}{}",
        rest.split_once('}').expect("its end").1
    ));
    let set = object(&cluster, Kind::StatefulSet, "prod");
    for (path, expected) in [
        ("/v1/sys/health?sealedcode=204&standbyok=true", false),
        ("/v1/sys/health?standbyok=true", true),
    ] {
        let mut set = set.clone();
        set["spec"]["template"]["spec"]["containers"][0]["livenessProbe"] =
            json!({ "httpGet": { "path": path, "port": 8200, "scheme": "HTTPS" } });
        let findings = cluster.preflight_findings("", Some(&set.to_string()));
        let finding = findings
            .iter()
            .find(|it| it.id == "bao.auto-unseal")
            .expect("a finding");
        assert_eq!(finding.verdict.stops(), expected, "{finding:?}");
    }
}
