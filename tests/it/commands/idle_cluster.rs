//! What commands say of a cluster that nobody upgrades, in full.

use std::fs;

use baoctl::{
    event::{Event, EventKind},
    model::{action::Action, record::RunRecord},
    sim::kubernetes::{Key, Kind},
};
use serde_json::{Value, json};

use crate::{
    rehearse::scenarios::play,
    support::{golden, program::baoctl, served::Server},
};

const CLUSTER: &str = "name: x\nto: 2.7.2\n";

/// Edits the resource as somebody else does.
pub(crate) fn edit(server: &Server, patch: Value) {
    let key = Key::new(Kind::OpenBaoCluster, "vault", "prod");
    let mut world = server.world();
    let now = world.now();
    assert!(world.kubernetes.edit(&key, patch, "kubectl", now));
}

/// The record of a run that has begun, as a rehearsal writes it.
pub(crate) fn record() -> RunRecord {
    let output = play("rolling", "--to 2.7.2 -o ndjson");
    let lines = String::from_utf8(output.stdout).expect("UTF-8");
    let events = lines
        .lines()
        .filter_map(|line| serde_json::from_str(line).ok());
    let mut begun = events.filter_map(|event: Event| match event.event {
        EventKind::ActionStarted {
            action: Action::Begin { record },
        } => Some(*record),
        _ => None,
    });
    begun.next_back().expect("a run that began")
}

/// Both what is for people and what is for the shell, with how the command ended.
pub(crate) fn told(server: &Server, line: &str) -> String {
    let output = server.run(line);
    let text = |bytes: &[u8]| String::from_utf8(bytes.to_vec()).expect("UTF-8");
    let code = output.status.code().expect("no signal");
    format!(
        "$ baoctl {line}; echo $?\n{}{}{code}\n\n",
        text(&output.stdout),
        text(&output.stderr)
    )
}

#[test]
fn a_cluster_at_rest_is_listed_and_can_go_to_newer_versions() {
    let server = Server::start("at-rest", CLUSTER);
    let mut text = String::new();
    for line in [
        "status -A",
        "status prod -n vault",
        "preflight prod -n vault --list-targets",
        "preflight prod -n vault",
        "upgrade rolling prod -n vault --yes",
        "status prod -n vault --wait",
    ] {
        text += &told(&server, line);
    }
    golden::check("at_rest/nothing-unfinished.txt", &text);
}

#[test]
fn a_pause_is_told_with_who_asked_for_it_since_when_and_why() {
    let server = Server::start("paused", CLUSTER);
    let pause = json!({
        "by": "jane",
        "at": "2026-12-01T10:00:00Z",
        "reason": "storage maintenance",
    });
    edit(
        &server,
        json!({
            "metadata": { "annotations": { "baoctl.openbao.org/pause-requested": pause.to_string() } },
            "spec": { "paused": true },
        }),
    );
    let mut text = String::new();
    for line in [
        "status prod -n vault",
        "pause prod -n vault",
        "resume prod -n vault",
        "upgrade rolling prod -n vault --to 2.6.3 --dry-run",
    ] {
        text += &told(&server, line);
    }
    golden::check("at_rest/paused.txt", &text);
}

#[test]
fn a_foreign_lock_is_told_with_its_holder() {
    let server = Server::start("locked", CLUSTER);
    let lock = json!({
        "operation": "Restore",
        "holder": "restore-controller/nightly",
        "acquiredAt": "2026-12-01T10:00:00Z",
        "renewedAt": "2026-12-01T10:00:30Z",
    });
    edit(&server, json!({ "status": { "operationLock": lock } }));
    let mut text = told(&server, "status prod -n vault");
    text += &told(&server, "preflight prod -n vault --to 2.6.3 --only cluster");
    golden::check("at_rest/locked.txt", &text);
}

#[test]
fn a_run_that_died_is_told_with_how_to_go_on() {
    let server = Server::start("died", CLUSTER);
    let record = serde_json::to_string(&record()).expect("JSON");
    edit(
        &server,
        json!({
            "metadata": { "annotations": { "baoctl.openbao.org/run": record } },
            "spec": { "paused": true },
        }),
    );
    let mut text = String::new();
    for line in [
        "status -A",
        "status prod -n vault",
        "status prod -n vault --wait",
    ] {
        text += &told(&server, line);
    }
    golden::check("at_rest/died.txt", &text);
}

#[test]
fn a_warning_fails_preflight_where_that_was_asked_for() {
    let server = Server::start(
        "warned",
        "name: x\nto: 2.6.2\ncluster: { version: 2.6.1 }\n",
    );
    let line = "preflight prod -n vault --to 2.6.2 --only version";
    for (flags, code) in [("", 0), (" --fail-on warn", 4)] {
        let output = server.run(&format!("{line}{flags}"));
        assert_eq!(output.status.code(), Some(code), "{output:?}");
    }
}

#[test]
fn a_run_is_told_again_from_its_recording() {
    let output = play(
        "rolling",
        "--scenario examples/image-missing.yaml -o ndjson",
    );
    let folder = env!("CARGO_TARGET_TMPDIR");
    let file = format!("{folder}/recording.ndjson");
    fs::write(&file, &output.stdout).expect("written");
    let text = |bytes: Vec<u8>| String::from_utf8(bytes).expect("UTF-8");

    let again = baoctl(&format!("replay {file}"));
    assert_eq!(again.status.code(), Some(0), "{again:?}");
    let told = text(again.stderr);
    assert!(told.contains("halted, ImagePullFailed: "), "{told}");
    assert!(told.contains("replacing prod-2"), "{told}");

    let report = baoctl(&format!("report {file} -o json"));
    let report: Value = serde_json::from_slice(&report.stdout).expect("JSON");
    let lines = text(output.stdout);
    let last: Value = serde_json::from_str(lines.lines().last().expect("lines")).expect("JSON");
    assert_eq!(report, last["result"]);

    // A process that was killed has left no result, and half a line.
    fs::write(&file, &lines[..lines.len() / 2]).expect("written");
    let told = text(baoctl(&format!("report {file}")).stderr);
    assert!(told.contains("the recording ends here"), "{told}");
}
