//! Runs the binary once for each documented exit code.

use std::{collections::BTreeSet, fs, thread};

use baoctl::model::exit_code::ExitCode;
use serde_json::json;

use crate::{
    commands::{
        idle_cluster::{edit, record},
        signals::signalled,
    },
    support::{
        program::{baoctl, command},
        served::Server,
    },
};

/// Rehearses a scenario and returns the exit code.
fn rehearsed(name: &str, scenario: &str) -> Option<i32> {
    let file = format!("{}/exit-{name}.yaml", env!("CARGO_TARGET_TMPDIR"));
    fs::write(&file, format!("name: {name}\nto: 2.7.2\n{scenario}")).expect("written");
    let line = format!("rehearse rolling --scenario {file} --speed max");
    baoctl(&line).status.code()
}

/// Returns the exit code of an upgrade that needs confirmation but has no terminal. The simulated
/// pods do not respond, so each check that cannot be evaluated is ignored.
fn undecided() -> Option<i32> {
    let server = Server::start(
        "undecided",
        "name: x\nto: 2.6.2\ncluster: { version: 2.6.1 }\n",
    );
    let line = "upgrade rolling prod -n vault --to 2.6.2";
    let refused = server.run(&format!(
        "{line} --dry-run -o jsonpath={{.findings[?(@.verdict==\"unknown\")].id}}"
    ));
    assert_eq!(refused.status.code(), Some(10), "{refused:?}");
    let unknown = String::from_utf8(refused.stdout).expect("UTF-8");
    let waivers: Vec<String> = unknown
        .split_whitespace()
        .map(|id| format!("--ignore-check {id}"))
        .collect();
    server
        .run(&format!("{line} {}", waivers.join(" ")))
        .status
        .code()
}

/// Returns the exit code of `status --wait` for a paused upgrade.
fn paused() -> Option<i32> {
    let server = Server::start("stopped", "name: x\nto: 2.7.2\n");
    let pause = json!({ "by": "jane", "at": "2026-12-01T10:00:00Z" }).to_string();
    let run = serde_json::to_string(&record()).expect("JSON");
    let annotations = json!({
        "baoctl.openbao.org/pause-requested": pause,
        "baoctl.openbao.org/run": run,
    });
    let spec = json!({ "paused": true });
    edit(
        &server,
        json!({ "metadata": { "annotations": annotations }, "spec": spec }),
    );
    server.run("status prod -n vault --wait").status.code()
}

type Ended<'a> = Box<dyn FnOnce() -> Option<i32> + Send + 'a>;

#[test]
#[ignore = "long"]
fn the_binary_can_exit_with_every_documented_code() {
    let server = Server::start("codes", "name: x\nto: 2.6.2\ncluster: { version: 2.6.1 }\n");
    let asked = |line: &str| server.run(line).status.code();
    let alone = |line: &str| baoctl(line).status.code();
    let full = fs::OpenOptions::new()
        .write(true)
        .open("/dev/full")
        .expect("the device");
    let unwritten = || command("version").stdout(full).status().expect("it runs");
    let refused = "faults:\n  - when: { event: podReady, pod: prod-2 }\n    what: { answer: { \
                   status: 403, times: 100000 } }\nexpect: { exit: 9 }\n";
    let warned = "preflight prod -n vault --to 2.6.2 --only version --fail-on warn";
    let halted = "rehearse rolling --scenario examples/image-missing.yaml";
    let no_quorum = "faults:\n- when: { event: podDone }\n  what: { freezeNode: { on: prod-0, \
                     for: 1h } }\n- when: { event: podDone }\n  what: { freezeNode: { on: prod-1, \
                     for: 1h } }\n";
    let too_long = "rehearse rolling --to 2.7.2 --seeds 0..1000000 --timeout 1s";
    let ends: Vec<(ExitCode, Ended<'_>)> = vec![
        (ExitCode::Ok, Box::new(|| alone("version"))),
        (ExitCode::Unexpected, Box::new(|| unwritten().code())),
        (ExitCode::Usage, Box::new(|| alone("upgrade sideways"))),
        (
            ExitCode::PreflightFailed,
            Box::new(|| asked("preflight prod -n vault --to 2.6.0")),
        ),
        (ExitCode::PreflightWarned, Box::new(|| asked(warned))),
        (ExitCode::Halted, Box::new(|| alone(halted))),
        (
            ExitCode::HaltedAtRisk,
            Box::new(|| rehearsed("at-risk", no_quorum)),
        ),
        (ExitCode::Paused, Box::new(paused)),
        (ExitCode::Declined, Box::new(undecided)),
        (ExitCode::Locked, Box::new(|| rehearsed("locked", refused))),
        (
            ExitCode::Unreachable,
            Box::new(|| alone("status prod --kubeconfig /nowhere")),
        ),
        (ExitCode::TimedOut, Box::new(|| alone(too_long))),
        (ExitCode::Interrupted, Box::new(|| signalled("INT", "").0)),
        (ExitCode::Terminated, Box::new(|| signalled("TERM", "").0)),
    ];
    let told: BTreeSet<u8> = ends.iter().map(|(code, _)| code.number()).collect();
    assert_eq!(told.len(), ExitCode::ALL.len());
    // Run the cases in parallel, because most of them wait for unresponsive servers.
    thread::scope(|scope| {
        let ends: Vec<_> = ends
            .into_iter()
            .map(|(code, ended)| (code, scope.spawn(ended)))
            .collect();
        for (code, ended) in ends {
            let ended = ended.join().expect("it ends");
            assert_eq!(ended, Some(i32::from(code.number())), "{code:?}");
        }
    });
}
