//! The full output of commands for a cluster on which no upgrade is running.

use std::fs;

use baoctl::{
    event::{Event, EventKind},
    model::run::{action::Action, record::RunRecord},
    sim::kubernetes::{Key, Kind},
};
use serde_json::{Value, json};

use crate::{
    rehearse::scenarios::play,
    support::{golden, program::baoctl, served::Server},
};

const CLUSTER: &str = "name: x\nto: 2.7.2\n";

/// Patches the OpenBaoCluster, as another user would with kubectl.
pub(crate) fn edit(server: &Server, patch: Value) {
    let key = Key::new(Kind::OpenBaoCluster, "vault", "prod");
    let mut world = server.world();
    let now = world.now();
    assert!(world.kubernetes.edit(&key, patch, "kubectl", now));
}

/// Returns the run record that a rehearsal writes when it starts an upgrade.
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

/// Runs a command and returns a transcript with its stdout, stderr and exit code.
pub(crate) fn transcript(server: &Server, line: &str) -> String {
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
fn an_idle_cluster_is_listed_with_its_upgrade_targets() {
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
        text += &transcript(&server, line);
    }
    golden::check("at_rest/nothing-unfinished.txt", &text);
}

#[test]
fn a_pause_is_reported_with_its_user_time_and_reason() {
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
        text += &transcript(&server, line);
    }
    golden::check("at_rest/paused.txt", &text);
}

#[test]
fn the_operation_lock_of_another_controller_is_reported_with_its_holder() {
    let server = Server::start("locked", CLUSTER);
    let lock = json!({
        "operation": "Restore",
        "holder": "restore-controller/nightly",
        "acquiredAt": "2026-12-01T10:00:00Z",
        "renewedAt": "2026-12-01T10:00:30Z",
    });
    edit(&server, json!({ "status": { "operationLock": lock } }));
    let mut text = transcript(&server, "status prod -n vault");
    text += &transcript(&server, "preflight prod -n vault --to 2.6.3 --only cluster");
    golden::check("at_rest/locked.txt", &text);
}

#[test]
fn status_shows_how_to_resume_an_interrupted_run() {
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
        text += &transcript(&server, line);
    }
    golden::check("at_rest/died.txt", &text);
}

#[test]
fn a_warning_fails_preflight_only_with_fail_on_warn() {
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
fn replay_and_report_reproduce_a_run_from_its_recording() {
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

    // The recording of a killed process stops in the middle of a line and has no result.
    fs::write(&file, &lines[..lines.len() / 2]).expect("written");
    let told = text(baoctl(&format!("report {file}")).stderr);
    assert!(told.contains("the recording ends here"), "{told}");
}
