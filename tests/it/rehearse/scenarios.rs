//! Rehearses scenarios, seeds and crashes with the binary, and checks their outcomes.

use std::{
    fs,
    path::{Path, PathBuf},
    process::Output,
};

use serde_json::Value;

use crate::support::program::{self, command};

pub(crate) fn rehearse(line: &str) -> Output {
    play("rolling", line)
}

pub(crate) fn play(strategy: &str, line: &str) -> Output {
    let mut command = command(&format!("rehearse {strategy} {line}"));
    command.env("LC_ALL", "C");
    command.output().expect("the binary runs")
}

#[track_caller]
pub(crate) fn report(line: &str) -> Value {
    let output = rehearse(&format!("{line} -o json"));
    serde_json::from_slice(&output.stdout).unwrap_or_else(|error| {
        let told = String::from_utf8_lossy(&output.stderr);
        panic!("{line}: {error}: {told}")
    })
}

/// Asserts that `runs` rehearsals finish with no invariant violation, hang or unexpected result.
#[track_caller]
pub(crate) fn assert_invariants_hold(line: &str, runs: u64) -> Value {
    let report = report(line);
    assert_eq!(report["failures"], serde_json::json!([]), "{line}");
    assert_eq!(report["exitCode"], 0, "{line}");
    assert_eq!(report["runs"], runs, "{line}");
    report
}

pub(crate) fn examples() -> Vec<PathBuf> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("examples");
    let mut files: Vec<PathBuf> = fs::read_dir(folder)
        .expect("examples are there")
        .map(|entry| entry.expect("an entry").path())
        .filter(|path| fs::read_to_string(path).is_ok_and(|text| text.contains("\nexpect:")))
        .collect();
    files.sort();
    files
}

/// The first seeds cover a request lost before the run starts, which must not hang (440, 451), and
/// the release of the Lease (70), including when a run is killed at its very end (90). In 524,
/// the old voters can no longer lead, and the Raft configuration has a voter without a pod.
#[test]
#[ignore = "long"]
fn regression_seeds_keep_every_invariant() {
    for (faults, seed) in [
        ("all", 440),
        ("all", 451),
        ("all", 524),
        ("some", 70),
        ("some", 90),
    ] {
        let line = format!("--to 2.7.2 --faults {faults} --seeds {seed}..{}", seed + 1);
        assert_invariants_hold(&line, 1);
    }
    // 2446, 3144, 5861: the invariant checker must accept a step-down during a rollback, a pod
    // deleted while success is recorded, and a pod replacement that is withdrawn.
    // 5561: the operator is unpaused while baoctl is disconnected.
    // 9019: the operator is unpaused while baoctl waits for the previous run's Lease.
    // 7053: a voter without a pod joins a one-server cluster while its pod is evicted.
    // 3713: a step-down that is denied because of its token must not be counted.
    // 4243: a single server becomes leader and stops before it is observed.
    // 443: a lost server still claims leadership after a new leader is elected.
    // 6745: another user restarts a pod while the write that records it is in flight.
    // 2779: the leader hangs for 5 s while baoctl checks whether the standbys can lead, so the next
    // write would use a stale observation.
    // 103366: a pod is drained while baoctl waits for an unresponsive server.
    // 505012: the leader is killed while success is recorded.
    // 1002287: in an irreversible upgrade, an upgraded leader must not step down for ordinal 0,
    // which runs the old version.
    // 8100169: a rollback runs while a server of the abandoned version cannot lead.
    // 8100432: the write that holds the StatefulSet's rollout after an unpause is lost.
    // 165: no step-down may precede the snapshot.
    // 1632: a rollback without a leader replaces a server whose setup failed.
    // 659: a rollout restart makes baoctl take back a release that the controller has not acted on.
    // 1262: the API server is unavailable at the start, and the status names a version that no pod runs.
    for seed in [
        2446, 3144, 5861, 5561, 9019, 7053, 3713, 4243, 443, 6745, 2779, 103_366, 505_012,
        1_002_287, 8_100_169, 8_100_432, 165, 1632, 659, 1262,
    ] {
        let seeds = format!("{seed}..{}", seed + 1);
        let line = format!("--to 2.7.2 --faults all --any-cluster --seeds {seeds}");
        assert_invariants_hold(&line, 1);
    }
    // These seeds cover the invariants S1, S2 and S8 (`docs/development/invariants.md`), false alarms of the
    // invariant checker, and a halt without an explanation (1009).
    for (flags, seed) in [
        ("--to 2.7.2", 7_000_356),
        ("--to 2.7.2", 7_000_405),
        ("--to 2.7.2", 7_300_137),
        ("--to 2.7.2", 7_900_053),
        ("--to 2.7.2", 7_900_500),
        ("--to 2.7.2 --leader 0", 7_100_126),
        ("--to 2.7.2 --replicas 5 --leader 3", 7_107_026),
        ("--to 2.7.2 --replicas 5 --leader 2", 7_154_004),
        (
            "--to 2.7.2 --replicas 5 --leader 0 --order reverse-ordinal",
            7_120_069,
        ),
        ("--from 2.6.1 --to 2.6.2 --replicas 5 --leader 1", 7_153_074),
        ("--to 2.7.2 --any-cluster", 1009),
        // baoctl is suspended between its decision and the eviction.
        ("--to 2.7.2 --chart --any-cluster", 9_600_287),
    ] {
        assert_invariants_hold(
            &format!("{flags} --faults all --seeds {seed}..{}", seed + 1),
            1,
        );
    }
    // The green leader dies before the former blue leader is demoted, so blue leads again.
    for seed in [100_961, 102_558, 400_157] {
        let line = format!("--to 2.7.2 --faults all --any-cluster --seed {seed}");
        assert_eq!(play("bluegreen", &line).status.code(), Some(0), "{seed}");
    }
}

/// With this seed, the API server does not respond at first, which makes a single run log a
/// warning.
#[test]
fn a_batch_of_rehearsals_does_not_print_the_warnings_of_individual_runs() {
    let output = rehearse("--to 2.7.2 --faults all --any-cluster --seeds 120..121");
    let told = String::from_utf8_lossy(&output.stderr);
    assert!(!told.contains("WARN"), "{told}");
}

#[test]
fn an_example_that_finishes_and_one_that_halts_exit_with_their_documented_codes() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("examples");
    assert_documented_codes(&["going-back.yaml", "image-missing.yaml"].map(|it| folder.join(it)));
}

#[test]
#[ignore = "long"]
fn each_example_exits_with_its_documented_code() {
    let files = examples();
    assert!(files.len() >= 8, "{files:?}");
    assert_documented_codes(&files);
}

fn assert_documented_codes(files: &[PathBuf]) {
    // With a debug build, five seeds per example would take ten minutes.
    let seeds: u64 = if program::optimised().is_some() { 5 } else { 1 };
    for file in files {
        let text = fs::read_to_string(file).expect("an example");
        let header: String = text
            .lines()
            .take_while(|line| line.starts_with('#'))
            .collect();
        let expected = text.rsplit("exit: ").next().unwrap_or_default();
        let code: String = expected.chars().take_while(char::is_ascii_digit).collect();
        assert!(
            header.contains(&format!("Ends with exit code {code}")),
            "{}: the header does not say how it ends",
            file.display()
        );
        let line = format!("--scenario {} --seeds 1..{}", file.display(), 1 + seeds);
        let report = assert_invariants_hold(&line, seeds);
        assert_eq!(
            report["exits"],
            serde_json::json!({ code: seeds }),
            "{line}"
        );
        // Every fault must be injected, or the example tests nothing. The exception is a drain that
        // the disruption budget is expected to refuse.
        let refused = header.contains("refused by the disruption budget");
        let faults = report["faults"].as_object().expect("a tally");
        for (fault, tally) in faults {
            let to_be = if refused && fault == "drain" {
                seeds
            } else {
                0
            };
            assert_eq!(tally["never"], to_be, "{line}: {fault}");
        }
    }
}

#[test]
#[ignore = "long"]
fn the_same_seed_produces_identical_output_in_another_process() {
    let line = "--to 2.7.2 --faults all --seed";
    let run = |seed: u64| rehearse(&format!("{line} {seed} --speed max -o ndjson")).stdout;
    let one = run(3);
    assert!(one.len() > 1000, "{}", String::from_utf8_lossy(&one));
    assert!(one == run(3), "two runs of one seed differ");
    assert!(one != run(4), "two seeds give the same run");
}

/// Real disk latency must not affect simulated time.
#[test]
#[ignore = "long"]
fn a_rehearsal_that_writes_a_snapshot_is_deterministic() {
    let file = std::env::temp_dir().join(format!("baoctl-same-{}.snap", std::process::id()));
    let line = format!("--to 2.7.2 --snapshot {} -o ndjson", file.display());
    let one = rehearse(&line).stdout;
    assert!(String::from_utf8_lossy(&one).contains("snapshotVerified"));
    assert!(one == rehearse(&line).stdout, "two runs of one seed differ");
}

#[test]
fn three_seeds_with_all_faults_keep_every_invariant() {
    assert_invariants_hold("--to 2.7.2 --seeds 0..3 --faults all", 3);
}

#[test]
#[ignore = "long"]
fn forty_seeds_with_all_faults_keep_every_invariant() {
    assert_invariants_hold("--to 2.7.2 --seeds 0..40 --faults all", 40);
}

/// `line` crashes at one write. `--crashes` without a number would try every write.
#[track_caller]
fn assert_resumes_to_the_same_state(line: &str) {
    let report = assert_invariants_hold(line, 3);
    assert_eq!(report["crashes"]["points"], 3, "{line}");
    assert_eq!(report["crashes"]["same"], 3, "{line}");
    assert_eq!(report["killed"], 3, "{line}");
}

#[test]
fn a_run_resumed_after_a_crash_reaches_the_same_state_as_an_uninterrupted_run() {
    assert_resumes_to_the_same_state("--to 2.7.2 --leader 1 --crashes 11");
    // baoctl crashes after it sets the image, before the StatefulSet has a new revision.
    assert_resumes_to_the_same_state("--chart --set-image --to 2.7.2 --crashes 4");
}

#[test]
#[ignore = "long"]
fn other_kinds_of_run_reach_the_same_state_after_a_crash() {
    assert_resumes_to_the_same_state("--to 2.7.2 --leader 0 --crashes 9");
    assert_resumes_to_the_same_state("--from 2.7.1 --to 2.7.2 --crashes 20");
    // After the second-to-last write, no record of the restart remains, so it starts over.
    assert_resumes_to_the_same_state("--restart --crashes 18");
}

#[test]
fn invalid_rehearsal_arguments_exit_with_2_and_name_the_problem() {
    for (line, expected) in [
        ("--to 2.7.2 --seeds 5..5", "the range is empty"),
        ("--to 2.7.2 --speed 0", "from 1 to 1000, or max"),
        ("--to 2.7.2 --leader 9", "cluster.leader: 9"),
        ("--to 2.7.2 --replicas 4", "cluster.replicas: 4"),
        ("--to 2.7.2 --faults F5", "--faults F5"),
        ("--restart --to 2.7.2", "cannot be used with"),
        ("--to 2.7.2 --crashes 0", "from 1"),
        ("--to 2.7.2 --save /proc/no/such.yaml", "cannot be written"),
        ("--scenario no/such.yaml", "cannot be read"),
        ("--to 2.7.2 --seeds 9..3", "the range is reversed"),
        ("--to 2.7.2 --seeds 0..18446744073709551616", "each up to"),
        ("--to 2.7.2 --timeout 1m", "--seeds"),
        ("--scenario .", "not a regular file"),
        ("--scenario /dev/zero", "not a regular file"),
        ("--scenario -", "cannot be read"),
        ("--scenario Cargo.toml", "is not a valid scenario: line 1"),
    ] {
        let output = rehearse(line);
        let told = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(2), "{line}: {told}");
        assert!(output.stdout.is_empty(), "{line}");
        assert!(told.contains(expected), "{line}: {told}");
    }
}

#[test]
#[ignore = "long"]
fn an_image_fault_also_affects_the_image_when_it_is_pinned() {
    let scratch = crate::support::bao_fixtures::Scratch::new("pinned-fault");
    let file = scratch.0.join("scenario.yaml");
    for (pins, fault, reason) in [
        ("pods", "imageMissing", "ImagePullFailed"),
        ("templates", "crashLoop", "CrashLoop"),
    ] {
        let scenario = format!(
            "name: pinned\nto: 2.7.2\ncluster: {{ pinsImages: {pins} }}\nfaults: [{{ when: {{ \
             after: 0s }}, what: {{ {fault}: {{}} }} }}]\n"
        );
        fs::write(&file, scenario).expect("a file");
        let output = rehearse(&format!("--scenario {} -o json", file.display()));
        let text = String::from_utf8_lossy(&output.stdout);
        assert!(text.contains(reason), "{text}");
    }
}

#[test]
fn a_bad_scenario_is_refused_with_line_and_field() {
    let file = std::env::temp_dir().join(format!("baoctl-bad-{}.yaml", std::process::id()));
    let good =
        "name: x\nto: 2.7.2\nfaults:\n  - when: { event: podReady }\n    what: { unpause: {} }\n";
    for (from, to, expected) in [
        ("to: 2.7.2", "to: 2.7", "line 2"),
        ("what:", "waht:", "waht"),
        ("unpause", "unpuase", "line 5"),
        ("event: podReady", "event: podRaedy", "podRaedy"),
        ("event: podReady", "after: soon", "line 4"),
        (
            "event: podReady",
            "event: podReady, pod: prod-8",
            "line 4, faults[0].when.pod",
        ),
        (
            "unpause: {}",
            "answer: { status: 42 }",
            "line 5, faults[0].what.status",
        ),
        ("to: 2.7.2", "to: 2.7.2\norder: best", "line 3, order"),
        (
            "to: 2.7.2",
            "to: 2.7.2\ncluster: { leader: 4 }",
            "line 3, cluster.leader",
        ),
    ] {
        fs::write(&file, good.replacen(from, to, 1)).expect("a file");
        let output = rehearse(&format!("--scenario {}", file.display()));
        let told = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(2), "{to}: {told}");
        assert!(told.contains(expected), "{to}: {told}");
    }
    fs::remove_file(&file).expect("the file is there");
}

/// baoctl must not write without the Lease, so it stops if renewal keeps failing.
#[test]
#[ignore = "long"]
fn a_lease_that_cannot_be_renewed_ends_the_run() {
    let file = std::env::temp_dir().join(format!("baoctl-unrenewed-{}.yaml", std::process::id()));
    let scenario = "name: every write is refused once prod-2 is Ready\nto: 2.7.2\nfaults:\n- \
                    when: { event: podReady, pod: prod-2 }\n  what: { answer: { status: 403, \
                    times: 100000 } }\nexpect: { exit: 9 }\n";
    fs::write(&file, scenario).expect("a file");
    let output = rehearse(&format!("--scenario {} --speed max", file.display()));
    fs::remove_file(&file).expect("the file is there");
    let told = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(9), "{told}");
    assert!(told.contains("could not renew the Lease"), "{told}");
}

#[test]
#[ignore = "long"]
fn clients_are_not_moved_to_a_green_server_that_hangs_at_the_step_down() {
    let folder = tempfile::tempdir().expect("a directory");
    let file = folder.path().join("scenario.yaml");
    let mut has_met_the_step_down = false;
    for write in 30..35 {
        let scenario = format!(
            "name: green hangs\nto: 2.7.2\ncluster: {{ strategy: blueGreen, leader: 1 \
             }}\nfaults:\n- when: {{ write: {write} }}\n  what: {{ freezeNode: {{ on: prod-2, \
             for: 20s }} }}\n"
        );
        fs::write(&file, scenario).expect("a file");
        let line = format!("--scenario {} --speed max -v", file.display());
        let output = play("bluegreen", &line);
        let told = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(0), "{told}");
        let before = told.lines().take_while(|it| !it.contains("to step down"));
        has_met_the_step_down |= before.last().is_some_and(|it| it.contains("hangs"));
    }
    assert!(has_met_the_step_down, "move the range of writes");
}

/// A transient API error must not fail a run, even before its first write.
#[test]
#[ignore = "long"]
fn transient_api_errors_are_retried_during_login_and_lease_acquisition() {
    let file = std::env::temp_dir().join(format!("baoctl-busy-{}.yaml", std::process::id()));
    for (write, status) in [
        (1, 409),
        (1, 429),
        (1, 500),
        (1, 503),
        (2, 409),
        (2, 429),
        (2, 500),
    ] {
        let scenario = format!(
            "name: the API server is busy once\nto: 2.7.2\nfaults:\n- when: {{ write: {write} \
             }}\n  what: {{ answer: {{ status: {status} }} }}\nexpect: {{ exit: 0 }}\n"
        );
        fs::write(&file, scenario).expect("a file");
        assert_invariants_hold(&format!("--scenario {} --seeds 0..1", file.display()), 1);
    }
    fs::remove_file(&file).expect("the file is there");
}

/// Other actions and waits between retries must not reset the time limit. The halt quotes the API
/// server's error.
#[test]
#[ignore = "long"]
fn a_persistently_rejected_write_halts_the_run_within_15_minutes() {
    let file = std::env::temp_dir().join(format!("baoctl-for-ever-{}.yaml", std::process::id()));
    for (status, to, words) in [
        (429, "eviction", "too many requests"),
        (504, "status", "transport is closing"),
    ] {
        let scenario = format!(
            "name: refused for ever\nto: 2.7.2\nfaults:\n- when: {{ event: podDone, pod: prod-2 \
             }}\n  what: {{ answer: {{ status: {status}, times: 100000, to: {to} }} }}\n"
        );
        fs::write(&file, scenario).expect("a file");
        let report = report(&format!("--scenario {}", file.display()));
        let halt = report["halt"].to_string();
        assert!(halt.contains(words), "{report}");
        let minutes = report["seconds"].as_f64().map(|seconds| seconds / 60.0);
        assert!(minutes.is_some_and(|minutes| minutes < 15.0), "{report}");
    }
    fs::remove_file(&file).expect("the file is there");
}

/// An API server restart takes 17 s. baoctl must wait for it, because a pipeline runs the command
/// only once.
#[test]
#[ignore = "long"]
fn a_run_begins_and_is_resumed_while_the_api_server_restarts() {
    let file = std::env::temp_dir().join(format!("baoctl-away-{}.yaml", std::process::id()));
    for (when, what) in [
        ("after: 0s", ""),
        (
            "event: podDone, pod: prod-2",
            "- when: { event: podDone, pod: prod-2 }\n  what: { crash: {} }\n",
        ),
    ] {
        let scenario = format!(
            "name: the API server restarts\nto: 2.7.2\nfaults:\n{what}- when: {{ {when} }}\n  \
             what: {{ apiDown: {{ for: 17s }} }}\nexpect: {{ exit: 0 }}\n"
        );
        fs::write(&file, scenario).expect("a file");
        assert_invariants_hold(&format!("--scenario {} --seeds 0..3", file.display()), 3);
    }
    fs::remove_file(&file).expect("the file is there");
}

/// In the first case, a run crashes while a pod is down, and a pause is requested while the next
/// command waits for the Lease. That command must not continue or clear the pause. In the second
/// case, a run that reverts an unpause must also keep the request.
#[test]
#[ignore = "long"]
fn a_pause_request_survives_a_waiting_resume_and_an_operator_unpause() {
    let file = std::env::temp_dir().join(format!("baoctl-paused-{}.yaml", std::process::id()));
    let waits = "\
- when: { event: podReplaced, pod: prod-2 }
  what: { crash: {} }
- when: { event: podReplaced, pod: prod-2, after: 8s }
  what: { requestPause: {} }
expect: { exit: 7 }
";
    let runs = "\
- when: { event: podReplaced, pod: prod-2 }
  what: { requestPause: {} }
- when: { event: podReplaced, pod: prod-2, after: 2s }
  what: { unpause: {} }
expect: { exit: 5 }
";
    for faults in [waits, runs] {
        let scenario = format!(
            "name: a pause\nto: 2.7.2\nfaults:\n- when: {{ event: leaseAcquired }}\n  what: {{ \
             slowStart: {{ by: 60s }} }}\n{faults}"
        );
        fs::write(&file, scenario).expect("a file");
        assert_invariants_hold(&format!("--scenario {} --seeds 0..3", file.display()), 3);
    }
    fs::remove_file(&file).expect("the file is there");
}

/// The leader hangs for an hour just as baoctl revokes its token. The run may halt on the
/// unresponsive pod, but must not wait for it to recover.
#[test]
#[ignore = "long"]
fn a_leader_that_hangs_during_token_revocation_does_not_block_the_run() {
    let file = std::env::temp_dir().join(format!("baoctl-hangs-{}.yaml", std::process::id()));
    for ms in [50, 55, 60, 65, 70] {
        let scenario = format!(
            "name: the leader hangs when its token is to be revoked\ncluster: {{ leader: 0 \
             }}\nto: 2.7.2\nfaults:\n- when: {{ write: 30, after: {ms}ms }}\n  what: {{ \
             freezeNode: {{ on: leader, for: 60m }} }}\n"
        );
        fs::write(&file, scenario).expect("a file");
        let report = report(&format!("--scenario {} --speed max", file.display()));
        let seconds = report["seconds"].as_f64();
        assert!(
            seconds.is_some_and(|seconds| seconds < 1800.0),
            "{ms}: {report}"
        );
    }
    fs::remove_file(&file).expect("the file is there");
}

/// A request to this API server takes 400 ms, and some calls send four of them.
#[test]
fn the_request_timeout_applies_to_each_request_separately() {
    let far_away = "rehearse rolling --scenario examples/far-away.yaml --speed max";
    for (limit, code, told) in [
        ("500ms", 0, "finished after"),
        ("300ms", 1, "timed out after 0.3 s"),
    ] {
        let mut far_away = command(far_away);
        let output = far_away.env("BAOCTL_REQUEST_TIMEOUT", limit).output();
        let output = output.expect("the binary runs");
        let text = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(code), "{limit}: {text}");
        assert!(text.contains(told), "{limit}: {text}");
    }
}

/// Rehearses an upgrade of a chart cluster with this latency and these faults.
#[track_caller]
fn rehearse_with_latency(round_trip_ms: u32, faults: &str) -> String {
    let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("latency-{round_trip_ms}.yaml"));
    let cluster =
        format!("strategy: chart, leader: 0, budget: false, roundTrip: {round_trip_ms}ms");
    let text = format!("name: x\nto: 2.7.2\ncluster: {{ {cluster} }}\nfaults: [{faults}]\n");
    fs::write(&file, text).expect("written");
    let mut command = command("rehearse rolling --speed max --seed 1 -o ndjson --scenario");
    let output = command.arg(file).output().expect("the binary runs");
    let told = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(0), "{faults}: {told}");
    String::from_utf8(output.stdout).expect("UTF-8")
}

/// Each delay falls into another request, from the last observation to the eviction.
#[test]
#[ignore = "long"]
fn no_pod_is_evicted_on_an_observation_from_before_a_suspension() {
    let mut rejections = 0;
    for delay in (2400..=4000).step_by(200) {
        let after = |ms| format!("when: {{ event: podDone, pod: prod-2, after: {ms}ms }}");
        let faults = format!(
            "{{ {}, what: {{ suspend: {{ for: 8s }} }} }}, {{ {}, what: {{ freezeNode: {{ on: \
             prod-2, for: 20s }} }} }}",
            after(delay),
            after(delay + 1000)
        );
        let events = rehearse_with_latency(200, &faults);
        rejections += events.matches("observes the cluster again").count();
    }
    assert!(rejections >= 3, "the delays miss the gate: {rejections}");
}

/// Every observation is older than the gate's least limit when the eviction is sent.
#[test]
fn an_upgrade_finishes_over_a_slow_connection() {
    rehearse_with_latency(500, "");
}
