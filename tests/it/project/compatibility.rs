//! The interfaces and stored data of released versions still work.
//!
//! `BLESS` never rewrites `fixtures/released`. If a test here fails, fix the code. The tests
//! that resume run records are in `src/commands/rehearse/tests/compatibility.rs`.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::{Path, PathBuf},
    process::Output,
};

use baoctl::{
    cli::Cli,
    model::{exit_code::ExitCode, run::record::RunRecord},
};
use clap::CommandFactory as _;
use serde_json::{Value, json};

use crate::{
    commands::idle_cluster::{edit, transcript},
    output::schemas::{fits, schema},
    support::{
        program::{baoctl, command},
        served::Server,
    },
};

/// The release whose commands, check ids, exit codes and schemas are recorded. It has all earlier ones.
const INTERFACES: &str = "12fa54d";
/// The oldest and the newest release with a recorded fleet.
const FLEET_RELEASES: [&str; 2] = ["a8f8254", "6d7c0f8"];

fn path(name: &str) -> PathBuf {
    let released = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/it/fixtures/released");
    released.join(name)
}

fn read(name: &str) -> String {
    fs::read_to_string(path(name)).expect(name)
}

/// The files in this directory of every release that has it.
fn files(directory: &str) -> Vec<PathBuf> {
    let list = |path: PathBuf| {
        let entries = fs::read_dir(path).expect("a directory");
        entries.map(|entry| entry.expect("an entry").path())
    };
    let releases = list(path(""));
    releases
        .map(|release| release.join(directory))
        .filter(|it| it.is_dir())
        .flat_map(list)
        .collect()
}

fn parse(text: &str) -> Value {
    serde_json::from_str(text).expect(text)
}

#[track_caller]
fn stdout(output: Output) -> String {
    assert_eq!(output.status.code(), Some(0), "{output:?}");
    String::from_utf8(output.stdout).expect("UTF-8")
}

#[track_caller]
fn assert_kept<'a>(what: &str, released: impl Iterator<Item = &'a str>, now: &BTreeSet<String>) {
    let (kept, removed): (Vec<_>, Vec<_>) = released.partition(|item| now.contains(*item));
    assert!(removed.is_empty(), "removed from {what}: {removed:#?}");
    assert!(!kept.is_empty(), "the fixture for {what} is empty");
}

#[test]
fn commands_flags_and_variables_are_kept() {
    let released = read(&format!("{INTERFACES}/commands.yaml"));
    let released: BTreeMap<String, String> = serde_yaml::from_str(&released).expect("YAML");
    let mut root = Cli::command();
    root.build();
    for (line, flags) in released {
        let names = line.split(' ').skip(1);
        let command = names.fold(&root, |parent, name| {
            parent.find_subcommand(name).expect(&line)
        });
        let mut now = BTreeSet::new();
        for argument in command.get_arguments() {
            let aliases = argument.get_all_aliases().unwrap_or_default();
            for long in aliases.into_iter().chain(argument.get_long()) {
                now.insert(format!("--{long}"));
                now.extend(
                    argument
                        .get_short()
                        .map(|short| format!("--{long}|-{short}")),
                );
                now.extend(
                    argument
                        .get_env()
                        .map(|name| format!("--{long}|${}", name.display())),
                );
                for value in argument.get_possible_values() {
                    now.extend(
                        value
                            .get_name_and_aliases()
                            .map(|name| format!("--{long}={name}")),
                    );
                }
            }
        }
        assert_kept(&line, flags.split_whitespace(), &now);
    }
}

#[test]
fn exit_codes_are_kept() {
    let now = ExitCode::ALL.map(|code| format!("{} {}", code.number(), code.outcome()));
    let released = read(&format!("{INTERFACES}/exit-codes.txt"));
    assert_kept("exit codes", released.lines(), &now.into());
}

#[test]
fn check_ids_are_kept() {
    let now = stdout(baoctl("preflight --list-checks -o name"));
    let now = now.lines().map(str::to_owned).collect();
    let released = read(&format!("{INTERFACES}/check-ids.txt"));
    assert_kept("checks", released.lines(), &now);
}

/// Lists a schema's types, allowed values and required fields by JSON path, so that Rust type names
/// do not matter.
fn promises(root: &Value, schema: &Value, path: &str) -> BTreeSet<String> {
    let list = |key: &str| match schema.get(key) {
        Some(Value::Array(values)) => values.iter().collect(),
        value => Vec::from_iter(value),
    };
    let tag = |name: &&str| schema["properties"][name]["const"].as_str();
    let tag = ["kind", "type"].iter().find_map(tag);
    let path = tag.map_or_else(|| path.to_owned(), |tag| format!("{path}({tag})"));
    let mut found = BTreeSet::new();
    for (key, verb) in [
        ("type", "is"),
        ("const", "can be"),
        ("enum", "can be"),
        ("required", "always has"),
    ] {
        found.extend(
            list(key)
                .iter()
                .map(|value| format!("{path} {verb} {value}")),
        );
    }
    let reference = schema["$ref"].as_str();
    let reference = reference.map(|name| root.pointer(&name[1..]).expect(name));
    for part in ["oneOf", "anyOf", "allOf"]
        .into_iter()
        .flat_map(list)
        .chain(reference)
    {
        found.extend(promises(root, part, &path));
    }
    for key in ["items", "prefixItems", "additionalProperties"] {
        for (index, item) in list(key).iter().enumerate() {
            found.extend(promises(root, item, &format!("{path}[{index}]")));
        }
    }
    for key in ["properties", "patternProperties"] {
        for (name, field) in schema[key].as_object().into_iter().flatten() {
            found.extend(promises(root, field, &format!("{path}.{name}")));
        }
    }
    found
}

/// Loads a schema from `docs/schema`. The event schema includes every result document.
fn current_schema(name: &str) -> Value {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("docs/schema/{name}.json"));
    parse(&fs::read_to_string(file).expect(name))
}

/// The released and the current version of a schema.
fn schemas(name: &str) -> [Value; 2] {
    let released = parse(&read(&format!("{INTERFACES}/{name}-schema.json")));
    [released, current_schema(name)]
}

/// Asserts that the current schema keeps every guarantee of the released one. `sample` is a known
/// guarantee, which shows that the released schema was parsed.
#[track_caller]
fn assert_schema_kept(name: &str, sample: &str) {
    let [released, now] = schemas(name).map(|schema| promises(&schema, &schema, ""));
    assert!(released.contains(sample), "{sample}");
    assert_kept(name, released.iter().map(String::as_str), &now);
}

#[test]
fn json_fields_and_halt_reasons_are_kept() {
    let sample = r#".result(UpgradeResult).halt.reason can be "CrashLoop""#;
    assert_schema_kept("event", sample);
}

#[test]
fn fleet_event_fields_are_kept() {
    let sample = r#"(waveStarted) always has "wave""#;
    assert_schema_kept("fleet-event", sample);
}

/// A released baoctl ignores unknown fields of a record and resumes the run without them.
#[test]
fn a_new_record_field_is_safe_to_ignore_or_raises_the_version() {
    // List a new field (as ".name") if a release can safely ignore it, or if every
    // record that has it is written with a higher `v`.
    // Without these, a release asks about a doubt again, and applies its own checks.
    const IGNORED_BY_ALL: [&str; 3] = [".acceptedDoubts", ".lacksChecks", ".pendingSpec"];
    let [released, now] =
        schemas("event").map(|schema| promises(&schema, &schema["$defs"]["RunRecord"], ""));
    assert!(now.contains(r#".target.image is "string""#));
    let is_reviewed = |line: &&String| IGNORED_BY_ALL.iter().any(|field| line.starts_with(field));
    let added: Vec<_> = now
        .difference(&released)
        .filter(|line| !is_reviewed(line))
        .collect();
    assert!(
        added.is_empty(),
        "see \"Stored data\" in docs/development/contributing.md: {added:#?}"
    );
}

#[track_caller]
fn assert_contains(whole: &Value, part: &Value, path: &str) {
    match part {
        Value::Object(fields) if whole.is_object() => {
            for (name, field) in fields {
                assert_contains(&whole[name], field, &format!("{path}.{name}"));
            }
        }
        Value::Array(items) if whole.as_array().map(Vec::len) == Some(items.len()) => {
            for (index, item) in items.iter().enumerate() {
                assert_contains(&whole[index], item, &format!("{path}[{index}]"));
            }
        }
        _ => assert_eq!(whole, part, "{path}"),
    }
}

#[test]
fn recordings_from_released_versions_replay_without_losing_fields() {
    for file in files("recordings") {
        let replayed = stdout(
            command("replay -o ndjson")
                .arg(&file)
                .output()
                .expect("it runs"),
        );
        // Replay converts `hold` and `standing` to their current forms. These clusters have three voters.
        let recorded = fs::read_to_string(&file).expect("a recording");
        let recorded = recorded.replace(r#""hold":"partition""#, r#""hold":{"partition":3}"#);
        let recorded = recorded.replace(r#""standing":"#, r#""health":"#);
        let [replayed, recorded] =
            [replayed, recorded].map(|text| text.lines().skip(1).map(parse).collect::<Value>());
        assert_contains(&replayed, &recorded, &file.to_string_lossy());
    }
}

/// Runs `baoctl report` on a recording, and returns the exit code and stderr.
fn report(name: &str, recording: impl AsRef<[u8]>) -> (Option<i32>, String) {
    let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("{name}.ndjson"));
    fs::write(&file, recording).expect("written");
    let output = command("report").arg(file).output().expect("it runs");
    (
        output.status.code(),
        String::from_utf8(output.stderr).expect("UTF-8"),
    )
}

#[test]
fn the_report_of_an_old_halted_run_does_not_say_nothing_to_resume() {
    let (_, message) = report("halted", read("001a41e/recordings/halted.ndjson"));
    assert!(message.contains("halted, ImagePullFailed"), "{message}");
    assert!(message.contains("prod-2: not responding"), "{message}");
    assert!(!message.contains("nothing to resume"), "{message}");
}

#[test]
fn a_recording_from_a_newer_baoctl_is_reported_as_such() {
    let recording = read("d775ce9/recordings/halted.ndjson");
    for (known, unknown) in [
        ("events/v1", "events/v2"),
        ("openbao.org/v1", "openbao.org/v2"),
        ("UpgradeResult", "UpgradeResult2"),
        ("ImagePullFailed", "FutureReason"),
    ] {
        let (code, message) = report("newer", recording.replace(known, unknown));
        assert_eq!(code, Some(2), "{unknown}: {message}");
        assert!(
            message.contains("newer baoctl") && message.contains(unknown),
            "{message}"
        );
    }
}

#[test]
fn only_a_recording_without_a_result_suggests_a_killed_process() {
    let recording = read("d775ce9/recordings/halted.ndjson");
    let cut = &recording[..recording.find("actionDone").expect("an event")];
    let whole = report("cut", &recording);
    for same in [
        recording.replace("leaseAcquired", "futureEvent"),
        format!("\u{feff}{}", recording.replace('\n', "\r\n\r\n")),
    ] {
        assert_eq!(report("cut", same), whole);
    }
    let in_a_character = [cut.as_bytes(), b"\xc3"].concat();
    for killed in [cut.as_bytes(), &in_a_character] {
        let (code, message) = report("cut", killed);
        assert_eq!(code, Some(0), "{message}");
        assert!(message.contains("baoctl was killed"), "{message}");
    }
    for damaged in [
        "",
        "{}\n",
        "text\n",
        &format!("{cut}\n{recording}"),
        &format!("{},\n", recording.trim_end()),
    ] {
        let (code, message) = report("cut", damaged);
        assert_eq!(code, Some(2), "{message}");
        assert!(
            !message.contains("killed") && !message.contains("newer"),
            "{message}"
        );
    }
}

#[test]
#[ignore = "long"]
fn scenario_files_from_released_versions_still_run() {
    for file in files("scenarios") {
        let output = command("rehearse rolling --speed max --scenario")
            .arg(file)
            .output();
        stdout(output.expect("it runs"));
    }
    for (alias, value) in [("january", "before0.4"), ("today", "since0.4")] {
        let old = read(&format!("001a41e/scenarios/{alias}.yaml"));
        let cluster = |text: &str| {
            baoctl::sim::scenario::Scenario::parse(text)
                .expect(text)
                .cluster
        };
        assert_eq!(cluster(&old), cluster(&old.replace(alias, value)));
    }
}

/// Rehearses a released fleet file, and returns the event stream.
fn rehearse_fleet(name: &str) -> String {
    let output = command("rehearse fleet -o ndjson").arg(path(name)).output();
    stdout(output.expect("it runs"))
}

/// Extracts the stable fields of a fleet event stream. Omits times, messages and per-upgrade
/// events, which change with the simulation. Returns a set, because parallel upgrades can finish in
/// any order.
fn fleet_outline(stream: &str) -> BTreeSet<String> {
    let lines: Vec<Value> = stream.lines().map(parse).collect();
    let result = &lines.last().expect("a result")["result"];
    let clusters = result["clusters"].as_array().expect("clusters");
    let mut outline = BTreeSet::new();
    for object in lines.iter().chain([result]).chain(clusters) {
        let subject = format!("{} {}", object["type"], object["cluster"]);
        for (name, value) in object.as_object().expect("an object") {
            let stable = ["schema", "kind", "wave", "state", "exitCode"];
            let value = stable.contains(&name.as_str()).then(|| value.to_string());
            outline.insert(format!("{subject} {name} {}", value.unwrap_or_default()));
        }
    }
    outline
}

#[test]
fn the_latest_released_fleet_file_produces_the_released_event_stream() {
    assert_fleet_events_kept(&FLEET_RELEASES[FLEET_RELEASES.len() - 1..]);
}

#[test]
#[ignore = "long"]
fn a_released_fleet_file_produces_the_released_event_stream() {
    assert_fleet_events_kept(&FLEET_RELEASES);
}

fn assert_fleet_events_kept(commits: &[&str]) {
    let schema = schema("fleet-event.json");
    for release in commits {
        let released = read(&format!("{release}/fleet/events.ndjson"));
        for line in released.lines() {
            fits(&schema, &parse(line), line);
        }
        let now = rehearse_fleet(&format!("{release}/fleet/fleet.yaml"));
        let [released, now] = [released, now].map(|stream| fleet_outline(&stream));
        assert_kept("fleet events", released.iter().map(String::as_str), &now);
    }
}

/// Users keep resolved fleet files in a ConfigMap, and may run them with a later baoctl image.
#[test]
#[ignore = "long"]
fn a_fleet_file_from_released_manifests_upgrades_the_same_clusters() {
    for release in FLEET_RELEASES {
        let result = |stream: String| parse(stream.lines().last().expect("a result"));
        let clusters = |stream: String| {
            let result = result(stream);
            let clusters = result["result"]["clusters"].as_array().expect("clusters");
            let fields = ["wave", "cluster", "state"];
            let describe = |cluster: &Value| fields.map(|field| cluster[field].clone());
            clusters.iter().map(describe).collect::<Vec<_>>()
        };
        assert_eq!(
            clusters(rehearse_fleet(&format!("{release}/fleet/resolved.yaml"))),
            clusters(read(&format!("{release}/fleet/events.ndjson")))
        );
    }
}

#[test]
#[ignore = "long"]
fn a_released_version_data_file_is_accepted() {
    for release in ["dbdf47b", "ba97117", "6d7c0f8"] {
        let output = command("rehearse fleet -o json --version-data")
            .arg(path(&format!("{release}/version-data.yaml")))
            .arg(path("6d7c0f8/fleet/fleet.yaml"))
            .output();
        stdout(output.expect("it runs"));
    }
}

#[test]
fn a_pause_request_from_a_released_version_keeps_all_its_fields() {
    let request = read("001a41e/pause-request.json");
    let server = Server::start("released-pause", "name: x\nto: 2.7.2\n");
    let annotations = json!({ "baoctl.openbao.org/pause-requested": request });
    edit(
        &server,
        json!({ "metadata": { "annotations": annotations }, "spec": { "paused": true } }),
    );
    let status = server.run("status prod -n vault -o json").stdout;
    let status: Value = serde_json::from_slice(&status).expect("JSON");
    assert_contains(
        &status["pauseRequested"],
        &parse(&request),
        "pauseRequested",
    );
}

#[test]
fn a_record_from_a_newer_baoctl_is_refused_whatever_its_fields() {
    let server = Server::start("newer-record", "name: x\nto: 2.7.2\n");
    let annotations = json!({ RunRecord::ANNOTATION: r#"{"v":99,"order":"future"}"# });
    edit(
        &server,
        json!({ "metadata": { "annotations": annotations } }),
    );
    let message = transcript(&server, "resume prod -n vault --yes");
    assert!(
        message.contains("written by a newer baoctl (format 99"),
        "{message}"
    );
    assert!(message.ends_with("\n3\n\n"), "{message}");
}
