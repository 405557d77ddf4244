//! Runs `baoctl rehearse` with the operator in each of its states.

use std::{
    fs,
    process::{Command, Stdio},
};

use serde_json::Value;

/// Rehearses a scenario and returns the exit code and the JSON result.
#[track_caller]
fn rehearse(name: &str, cluster: &str, faults: &str) -> (i32, Value) {
    let folder = std::env::temp_dir().join(format!("baoctl-rehearse-{}", std::process::id()));
    fs::create_dir_all(&folder).expect("a folder");
    let file = folder.join(format!("{name}.yaml"));
    let text = format!("name: {name}\ncluster: {{ {cluster} }}\nto: 2.7.2\nfaults: {faults}\n");
    fs::write(&file, text).expect("written");
    let output = Command::new(env!("CARGO_BIN_EXE_baoctl"))
        .args([
            "rehearse",
            "rolling",
            "--speed",
            "max",
            "-o",
            "json",
            "--scenario",
        ])
        .arg(&file)
        .stdin(Stdio::null())
        .output()
        .expect("the binary runs");
    let stderr = String::from_utf8_lossy(&output.stderr);
    let result = serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{stderr}"));
    (output.status.code().expect("a code"), result)
}

#[track_caller]
fn finishes(name: &str, cluster: &str) -> Value {
    let (code, result) = rehearse(name, cluster, "[]");
    assert_eq!(code, 0, "{name}: {result:#}");
    assert_eq!(result["rehearsal"]["lost"], 0, "{name}");
    assert_eq!(
        result["rehearsal"]["violations"],
        Value::Array(Vec::new()),
        "{name}"
    );
    result
}

#[test]
fn an_upgrade_finishes_with_an_old_new_or_absent_operator() {
    for state in ["before0.4", "since0.4", "absent"] {
        finishes(state, &format!("operator: {state}"));
    }
}

#[test]
fn baoctl_finishes_a_stuck_operator_upgrade() {
    for replicas in [3, 5] {
        let name = format!("stuck-{replicas}");
        finishes(&name, &format!("operator: stuck, replicas: {replicas}"));
    }
}

#[test]
fn an_upgrade_finishes_on_an_already_paused_cluster() {
    finishes("paused", "paused: true");
}

#[test]
fn an_upgrade_finishes_with_the_operators_admission_policy_enabled() {
    for (state, lock) in [
        ("before0.4", "before0.4"),
        ("since0.4", "since0.4"),
        ("stuck", "before0.4"),
    ] {
        let name = format!("locked-{state}");
        finishes(&name, &format!("operator: {state}, lock: {lock}"));
    }
}

#[test]
fn read_replicas_are_upgraded_before_voters() {
    let result = finishes("read-replicas", "operator: since0.4, readReplicas: 1");
    let pods = result["pods"].as_array().expect("pods");
    assert_eq!(pods.len(), 4, "{result:#}");
    assert_eq!(pods[0]["pod"], "prod-read-0", "{result:#}");
}

#[test]
fn a_crash_loop_under_operator_0_4_fails_the_run_without_violating_an_invariant() {
    let (code, result) = rehearse(
        "handled",
        "operator: since0.4",
        "[{ when: { after: 1s }, what: { crashLoop: {} } }]",
    );
    assert_ne!(code, 0, "{result:#}");
    assert_eq!(
        result["rehearsal"]["violations"],
        Value::Array(Vec::new()),
        "{result:#}"
    );
}

#[test]
fn an_upgrade_halts_if_another_user_unpauses_the_operator() {
    for state in ["before0.4", "since0.4"] {
        let (code, result) = rehearse(
            &format!("unpaused-{state}"),
            &format!("operator: {state}"),
            "[{ when: { after: 10s }, what: { unpause: {} } }]",
        );
        assert!(matches!(code, 5 | 6), "{state}: {code} {result:#}");
        assert_eq!(result["halt"]["reason"], "Unpaused", "{state}: {result:#}");
    }
}

#[test]
fn persistent_server_errors_on_the_lease_exit_with_10() {
    let faults =
        "[{ when: { event: runStarted }, what: { answer: { status: 500, times: 100000 } } }]";
    let (code, result) = rehearse("no-lease", "leader: 1", faults);
    assert_eq!(code, 10, "{result:#}");
}
