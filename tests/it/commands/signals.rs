//! Signal handling during a run, including SIGHUP from a closed terminal.

use std::{
    env, fs,
    io::{BufRead, BufReader, Read},
    process::{self, Child, ChildStderr, Command, Stdio},
};

use tokio::signal::unix::{SignalKind, signal};

use crate::support::served::Server;

/// Runs the shell code `before`, starts a rehearsal at 20x speed, and waits until it prints
/// `until`.
fn under_way(before: &str, flags: &str, until: &str) -> (Child, BufReader<ChildStderr>) {
    // Under nohup, the child would inherit the ignored SIGHUP. A handler is not inherited.
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_io()
        .build();
    let runtime = runtime.expect("a runtime");
    drop(
        runtime
            .block_on(async { signal(SignalKind::hangup()) })
            .expect("a handler"),
    );
    let baoctl = env!("CARGO_BIN_EXE_baoctl");
    let script = format!("{before} exec {baoctl} rehearse rolling --speed 20 {flags}");
    let mut process = Command::new("sh")
        .args(["-c", &script])
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .expect("a shell runs");
    let mut stderr = BufReader::new(process.stderr.take().expect("piped"));
    read_until(&mut stderr, until);
    (process, stderr)
}

fn read_until(stderr: &mut impl BufRead, text: &str) {
    let mut line = String::new();
    while !line.contains(text) {
        line.clear();
        assert_ne!(stderr.read_line(&mut line).expect("text"), 0, "it ended");
    }
}

/// Sends these signals, one after another.
fn send(signals: &str, process: &Child) {
    let line = format!("for s in {signals}; do kill -$s {}; done", process.id());
    let sent = Command::new("sh").args(["-c", &line]).status();
    assert!(sent.expect("a shell runs").success());
}

/// Sends one or more signals to a rehearsal while it replaces its first pod. Returns the exit code
/// and stderr.
pub(crate) fn signalled(signal: &str, before: &str) -> (Option<i32>, String) {
    ended_by(signal, under_way(before, "--to 2.7.2", "replacing prod-"))
}

fn ended_by(
    signal: &str,
    (mut process, mut stderr): (Child, BufReader<ChildStderr>),
) -> (Option<i32>, String) {
    send(signal, &process);
    let mut text = String::new();
    stderr.read_to_string(&mut text).expect("text");
    (process.wait().expect("ended").code(), text)
}

#[test]
fn sighup_stops_the_run_at_a_safe_point() {
    // The shell and the kernel each send SIGHUP, and some service managers send SIGTERM and SIGHUP.
    for signals in ["HUP", "HUP HUP HUP", "TERM HUP"] {
        let (code, text) = signalled(signals, "");
        assert_eq!(code, Some(143), "{text}");
        assert!(text.contains("baoctl resume prod -n vault"), "{text}");
        assert!(text.contains("stopped at a safe point"), "{text}");
    }
}

/// The leader hangs during the snapshot download. Without a signal, baoctl would wait ten minutes.
#[test]
fn the_first_signal_cancels_a_stalled_snapshot_download() {
    let path = |kind| env::temp_dir().join(format!("baoctl-stalled-{}.{kind}", process::id()));
    let scenario = path("yaml");
    let snapshot = path("snap");
    let text = "name: the leader hangs while a snapshot is taken\nto: 2.7.2\nfaults:\n- when: { \
                event: operatorQuiet }\n  what: { freezeNode: { on: leader, for: 30m } }\n";
    fs::write(&scenario, text).expect("a file");
    let flags = format!(
        "--scenario {} --snapshot {}",
        scenario.display(),
        snapshot.display()
    );
    let (code, text) = ended_by("TERM", under_way("", &flags, "hangs for"));
    assert_eq!(code, Some(143), "{text}");
    assert!(
        text.contains("stopped while a server needs attention"),
        "{text}"
    );
    assert!(!snapshot.exists(), "half a file was left");
    fs::remove_file(scenario).expect("the file is there");
}

#[test]
fn a_run_started_with_sighup_ignored_finishes_after_a_hangup() {
    let (code, text) = signalled("HUP", "trap '' HUP;");
    assert_eq!(code, Some(0), "{text}");
}

/// Preflight retries unreachable servers for 30 seconds. If a signal simply killed baoctl during
/// that time, its login token would not be revoked.
#[test]
fn a_signal_during_preflight_causes_a_clean_exit() {
    let server = Server::start("signalled", "name: x\nto: 2.7.2\n");
    let mut upgrade = server.command("upgrade rolling prod -n vault --to 2.6.3 --yes -v");
    let upgrade = upgrade.stdout(Stdio::null()).stderr(Stdio::piped());
    let mut process = upgrade.spawn().expect("the binary runs");
    let mut stderr = BufReader::new(process.stderr.take().expect("piped"));
    read_until(&mut stderr, "could not be evaluated; retrying");
    let (code, text) = ended_by("TERM", (process, stderr));
    assert_eq!(code, Some(143), "{text}");
    assert!(text.contains("terminated: nothing was changed"), "{text}");
}
