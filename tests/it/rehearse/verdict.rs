//! Rehearsal options and reports: planned faults, injected faults and checked invariants.

use std::{
    fs,
    process::{Command, Output},
};

use serde_json::Value;

use crate::rehearse::scenarios::{assert_invariants_hold, play, rehearse, report};

/// Rehearses a rolling upgrade with the given YAML list of faults.
fn faulty(name: &str, faults: &str, flags: &str) -> Output {
    let file = std::env::temp_dir().join(format!("baoctl-{name}-{}.yaml", std::process::id()));
    fs::write(&file, format!("name: {name}\nto: 2.7.2\nfaults:\n{faults}")).expect("written");
    let line = format!("--scenario {} --speed max {flags}", file.display());
    let output = rehearse(&line);
    fs::remove_file(&file).expect("the file is there");
    output
}

/// Three faults: the first is injected, the second is never triggered, and the third has no effect.
const FAULTS: &str = "\
- when: { event: podReady, pod: prod-2, after: 500ms }
  what: { killNode: { on: leader } }
- when: { write: 4000 }
  what: { crash: {} }
- when: { event: podReplaced, pod: prod-2 }
  what: { secondDriver: {} }
";

#[test]
fn the_output_reports_injected_and_skipped_faults() {
    let output = faulty("told", FAULTS, "--progress plain");
    let told = String::from_utf8_lossy(&output.stderr);
    assert!(
        told.contains("fault: the server of prod-1 is killed"),
        "{told}"
    );
    assert!(
        told.contains("another baoctl run takes the lease; it had no effect: the lease was held"),
        "{told}"
    );
    let result = String::from_utf8_lossy(&output.stdout);
    assert!(
        result.contains("1 of 3 planned faults injected"),
        "{result}"
    );
    assert!(
        result
            .contains("not injected: baoctl is killed before its next request (planned for write"),
        "{result}"
    );
    assert!(result.contains(" not exercised"), "{result}");
}

#[test]
fn ndjson_output_reports_faults_as_events_and_in_the_result() {
    let output = faulty("streamed", FAULTS, "-o ndjson");
    let lines = String::from_utf8(output.stdout).expect("UTF-8");
    let lines: Vec<Value> = lines
        .lines()
        .map(|line| serde_json::from_str(line).expect("JSON"))
        .collect();
    let events: Vec<&Value> = lines.iter().filter(|line| line["seq"].is_u64()).collect();
    for (number, event) in (1..).zip(&events) {
        assert_eq!(event["seq"], number, "{event}");
    }
    let struck: Vec<&&Value> = events
        .iter()
        .filter(|event| event["event"]["type"] == "faultStruck")
        .collect();
    assert_eq!(struck.len(), 2, "{struck:?}");
    assert_eq!(struck[0]["event"]["fault"], "secondDriver");
    assert_eq!(struck[0]["event"]["missed"], "the lease was held");
    assert_eq!(struck[1]["event"]["fault"], "killNode");
    assert_eq!(struck[1]["event"]["pod"], "prod-1");
    let faults = &lines.last().expect("a result")["result"]["rehearsal"]["faults"];
    assert_eq!(faults["struck"].as_array().map(Vec::len), Some(1));
    assert_eq!(faults["never"].as_array().map(Vec::len), Some(2));
}

fn outcome<'a>(invariants: &'a Value, id: &str) -> &'a Value {
    let all = invariants.as_array().expect("invariants");
    let found = all.iter().find(|one| one["id"] == id);
    &found.unwrap_or_else(|| panic!("{id} is not told of"))["outcome"]
}

#[test]
fn the_result_lists_checked_and_unchecked_invariants() {
    let output = rehearse("--to 2.7.2 --speed max -o json");
    let result: Value = serde_json::from_slice(&output.stdout).expect("a result");
    let invariants = &result["rehearsal"]["invariants"];
    for (id, expected) in [
        ("S2", "held"),
        ("S14", "held"),
        ("S15", "noOccasion"),
        ("R3", "held"),
        ("R4", "held"),
        ("R7", "held"),
        ("L1", "held"),
        ("L2", "noOccasion"),
        ("L3", "notJudged"),
        ("L4", "held"),
        ("L6", "noOccasion"),
    ] {
        assert_eq!(outcome(invariants, id), expected, "{id}");
    }
    let others = invariants.as_array().expect("a list").iter();
    let others = others.filter(|one| one["id"].as_str().is_some_and(|id| id.starts_with('G')));
    assert_eq!(others.count(), 0, "a rolling upgrade has no colours");
}

/// The scenario rolls back before a server of the target version becomes leader.
#[test]
#[ignore = "long"]
fn a_rollback_satisfies_the_invariant_for_its_final_state() {
    let output = rehearse("--scenario examples/going-back.yaml --speed max -o json");
    let result: Value = serde_json::from_slice(&output.stdout).expect("a result");
    assert_eq!(outcome(&result["rehearsal"]["invariants"], "L6"), "held");
}

#[test]
#[ignore = "long"]
fn invariants_are_summarized_by_default_and_listed_in_verbose_output() {
    let brief = rehearse("--to 2.7.2 --speed max");
    let brief = String::from_utf8_lossy(&brief.stdout).into_owned();
    assert!(brief.contains(" invariants held, "), "{brief}");
    assert!(brief.contains(", 1 not checked"), "{brief}");
    assert!(!brief.contains("L3"), "{brief}");
    assert!(!brief.contains("nothing is written without holding the lease"));
    let wordy = rehearse("--to 2.7.2 --speed max -v");
    let wordy = String::from_utf8_lossy(&wordy.stdout).into_owned();
    assert!(
        wordy.contains("nothing is written without holding the lease ("),
        "{wordy}"
    );
}

/// An invariant that does not apply to one run may apply to another run in the batch.
#[test]
#[ignore = "long"]
fn a_batch_of_rehearsals_aggregates_invariant_results() {
    let report = report("--to 2.7.2 --seeds 0..6 --faults F1");
    assert_eq!(outcome(&report["invariants"], "L2"), "held");
    assert!(
        report["faults"]["crash"]["struck"].as_u64() > Some(0),
        "{report}"
    );
    let coloured = play("bluegreen", "--to 2.7.2 --speed max -o json");
    let result: Value = serde_json::from_slice(&coloured.stdout).expect("a result");
    let invariants = &result["rehearsal"]["invariants"];
    for id in ["S12", "G1", "G2", "G3", "G4", "G5", "G8"] {
        assert_eq!(outcome(invariants, id), "held", "{id}");
    }
}

#[test]
#[ignore = "long"]
fn a_huge_seed_range_stops_at_the_timeout_and_reports_the_completed_runs() {
    let line = "--to 2.7.2 --seeds 0..18446744073709551615 --timeout 1s";
    let output = rehearse(&format!("{line} -o json"));
    assert_eq!(output.status.code(), Some(124), "{output:?}");
    let report: Value = serde_json::from_slice(&output.stdout).expect("a report");
    assert_eq!(report["outcome"], "timedOut");
    assert_eq!(report["planned"], u64::MAX);
    assert!(report["runs"].as_u64().is_some_and(|runs| runs > 0));
    let output = rehearse(line);
    let told = String::from_utf8_lossy(&output.stdout);
    assert!(
        told.contains(" of 18446744073709551615 rehearsals"),
        "{told}"
    );
}

/// Opening a named pipe blocks until it has a writer.
#[test]
fn a_named_pipe_as_scenario_file_is_rejected_without_blocking() {
    let pipe = std::env::temp_dir().join(format!("baoctl-pipe-{}", std::process::id()));
    let made = Command::new("mkfifo").arg(&pipe).status();
    assert!(made.expect("mkfifo runs").success());
    let output = rehearse(&format!("--scenario {}", pipe.display()));
    fs::remove_file(&pipe).expect("the pipe is there");
    let told = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(2), "{told}");
    assert!(told.contains("not a regular file"), "{told}");
}

#[test]
fn upgrading_a_single_replica_requires_allow_downtime() {
    let line = "--from 2.6.1 --to 2.6.2 --replicas 1 --speed max";
    let refused = rehearse(line);
    let told = String::from_utf8_lossy(&refused.stderr);
    assert_eq!(refused.status.code(), Some(3), "{told}");
    assert!(told.contains("--allow-downtime"), "{told}");
    let done = rehearse(&format!("{line} --allow-downtime"));
    assert_eq!(done.status.code(), Some(0));
}

#[test]
fn an_irreversible_upgrade_requires_accept_one_way_even_with_allow_no_snapshot() {
    let output = rehearse("--to 2.7.2 --allow-no-snapshot --speed max");
    let told = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(3), "{told}");
    assert!(told.contains("--accept-one-way"), "{told}");
}

#[test]
fn a_rehearsal_takes_a_snapshot_and_deletes_the_file_afterwards() {
    let file = std::env::temp_dir().join(format!("baoctl-snap-{}", std::process::id()));
    let line = format!(
        "--to 2.7.2 --speed max -o json --snapshot {}",
        file.display()
    );
    let output = rehearse(&line);
    let told = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(0), "{told}");
    let result: Value = serde_json::from_slice(&output.stdout).expect("a result");
    assert!(result["snapshot"]["index"].as_u64() > Some(0), "{result}");
    assert_eq!(outcome(&result["rehearsal"]["invariants"], "S14"), "held");
    assert!(!file.exists());
    // An existing file must not be overwritten or deleted.
    fs::write(&file, "mine").expect("written");
    let output = rehearse(&line);
    assert_eq!(output.status.code(), Some(3));
    assert_eq!(fs::read_to_string(&file).expect("there"), "mine");
    fs::remove_file(&file).expect("the file is there");
}

/// One of writes 4 to 6 records the snapshot. A run killed before that write leaves a file behind.
#[test]
#[ignore = "long"]
fn a_rehearsal_with_a_crash_during_the_snapshot_finishes_and_leaves_no_file() {
    let folder = std::env::temp_dir().join(format!("baoctl-snaps-{}", std::process::id()));
    fs::create_dir(&folder).expect("a folder");
    let flags = format!("--to 2.7.2 --snapshot {}/prod.snap", folder.display());
    for write in 4..=6 {
        let report = assert_invariants_hold(&format!("{flags} --crashes {write}"), 3);
        assert_eq!(outcome(&report["invariants"], "S14"), "held");
    }
    fs::remove_dir(&folder).expect("it is empty");
}

#[test]
#[ignore = "long"]
fn a_blue_green_rehearsal_stops_at_the_until_phase_and_then_continues() {
    for gate in ["ready", "cutover"] {
        let line = format!("--to 2.7.2 --until {gate} --speed max -o ndjson");
        let output = play("bluegreen", &line);
        let told = String::from_utf8_lossy(&output.stdout);
        assert_eq!(output.status.code(), Some(0), "{gate}: {told}");
        // `runStarted` is emitted when the run starts, and again when it continues.
        let begun = told.matches("\"type\":\"runStarted\"").count();
        assert_eq!(begun, 2, "{gate}: {told}");
        assert_eq!(told.matches("\"type\":\"finished\"").count(), 1, "{gate}");
    }
    let rolling = rehearse("--to 2.7.2 --until ready");
    assert_eq!(rolling.status.code(), Some(2));
}

#[test]
fn a_run_stops_before_the_new_version_leads_and_is_resumed() {
    let output = rehearse("--scenario examples/point-of-no-return.yaml --progress plain");
    let told = String::from_utf8_lossy(&output.stderr);
    let at = |text: &str| told.find(text).unwrap_or_else(|| panic!("{text}: {told}"));
    assert!(at("command: baoctl resume prod") < at("point of no return: prod-"));
    assert_eq!(output.status.code(), Some(0), "{told}");
}

/// With this seed, two pods crash and the disruption budget never allows their eviction.
#[test]
#[ignore = "long"]
fn a_permanently_blocked_eviction_halts_with_a_suggested_fix() {
    let result = report("--to 2.7.2 --any-cluster --faults all --seed 3986 --speed max");
    assert_eq!(result["halt"]["reason"], "EvictionBlocked");
    let next = result["halt"]["next"].to_string();
    assert!(next.contains("unhealthyPodEvictionPolicy"), "{next}");
}

/// With this seed, another user deletes a new pod and later changes the template.
#[test]
#[ignore = "long"]
fn the_halt_for_a_repeatedly_replaced_pod_reports_its_current_state() {
    let result = report("--to 2.7.2 --any-cluster --faults all --seed 1786 --speed max");
    let message = result["halt"]["message"].as_str().expect("a halt");
    assert!(message.contains("it is Ready, with revision"), "{message}");
}

/// With this seed, another user sets the version before baoctl has read the template.
#[test]
#[ignore = "long"]
fn a_chart_rehearsal_keeps_its_target_until_the_run_is_recorded() {
    let result = report("--chart --to 2.7.2 --any-cluster --faults all --seed 1130 --speed max");
    assert_eq!(result["to"], "2.7.2");
    assert_eq!(result["rehearsal"]["violations"], serde_json::json!([]));
}

#[test]
#[ignore = "long"]
fn a_soak_extends_a_blue_green_upgrade_by_its_duration() {
    let seconds = |flags: &str| {
        let line = format!("--to 2.7.2 --speed max -o json {flags}");
        let output = play("bluegreen", &line);
        let result: Value = serde_json::from_slice(&output.stdout).expect("a result");
        result["seconds"].as_u64().expect("seconds")
    };
    assert!(seconds("--soak 5m") >= seconds("") + 290);
}
