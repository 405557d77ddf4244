//! `support-bundle` against a simulated API server. No OpenBao server is reachable through it.

use std::{
    collections::BTreeMap,
    fs::{self, File},
    io::Read as _,
    os::unix::fs::PermissionsExt as _,
    path::PathBuf,
    process::Output,
    time::Duration,
};

use baoctl::sim::kubernetes::{Key, Kind};
use flate2::read::GzDecoder;
use serde_json::{Value, json};

use crate::{
    rehearse::scenarios::play,
    support::{program::baoctl, served::Server},
};

const OPERATOR: &str = "name: x\nto: 2.7.2\n";
const CHART: &str = "name: x\nto: 2.7.2\ncluster: { strategy: chart }\n";

struct Case {
    server: Server,
    directory: PathBuf,
}

impl Case {
    fn new(name: &str, scenario: &str) -> Self {
        let name = format!("bundle-{name}");
        let directory = PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join(&name);
        let _ = fs::remove_dir_all(&directory);
        fs::create_dir_all(directory.join("baoctl/runs")).expect("a directory");
        let server = Server::start(&name, scenario);
        Self { server, directory }
    }

    fn edit(&self, kind: Kind, name: &str, patch: Value) {
        let mut world = self.server.world();
        let key = Key::new(kind, "vault", name);
        let now = world.now();
        assert!(world.kubernetes.edit(&key, patch, "kubectl", now), "{name}");
    }

    fn run(&self, arguments: &str) -> Output {
        let line = format!("support-bundle -n vault {arguments}");
        let mut command = self.server.command(&line);
        command.current_dir(&self.directory);
        command.env("XDG_STATE_HOME", &self.directory);
        command.output().expect("the binary runs")
    }

    /// The result document, and the archive's files by name.
    fn bundle(&self) -> (Value, BTreeMap<String, String>) {
        self.bundle_with("")
    }

    fn bundle_with(&self, flags: &str) -> (Value, BTreeMap<String, String>) {
        let output = self.run(&format!("prod -o json {flags}"));
        assert_eq!(output.status.code(), Some(0), "{output:?}");
        let result: Value = serde_json::from_slice(&output.stdout).expect("JSON");
        let path = result["archive"].as_str().expect("a path");
        let file = File::open(self.directory.join(path)).expect("the archive");
        let mode = file.metadata().expect("metadata").permissions().mode();
        assert_eq!(mode & 0o777, 0o600);
        let mut files = BTreeMap::new();
        let mut archive = tar::Archive::new(GzDecoder::new(file));
        for entry in archive.entries().expect("a tar archive") {
            let mut entry = entry.expect("an entry");
            let mut text = String::new();
            entry.read_to_string(&mut text).expect("text");
            let path = entry.path().expect("a path");
            let name = path.strip_prefix("baoctl-support").expect("one directory");
            files.insert(name.display().to_string(), text);
        }
        let mut listed: Vec<String> =
            serde_json::from_value(result["files"].clone()).expect("names");
        listed.sort();
        assert!(files.keys().eq(&listed), "{listed:?}");
        (result, files)
    }
}

fn reason<'a>(result: &'a Value, part: &str) -> &'a str {
    let mut missing = result["missing"].as_array().expect("a list").iter();
    let found = missing.find(|missing| missing["part"] == part);
    found.and_then(|it| it["reason"].as_str()).expect(part)
}

#[test]
fn planted_credentials_do_not_reach_the_archive() {
    for (name, scenario) in [("operator", OPERATOR), ("chart", CHART)] {
        let case = Case::new(name, scenario);
        let config = "seal \"transit\" {\ntoken = \"PLANTED-in-config\"\n}\n";
        let data = json!({ "data": { "extra.hcl": config, "init.sh": "unseal PLANTED" } });
        case.edit(Kind::ConfigMap, "prod-config", data);
        let container = json!({
            "name": "init", "image": "busybox", "args": ["PLANTED"],
            "env": [{ "name": "DB_PASSWORD", "value": "PLANTED-in-env" }],
        });
        let template = json!({ "spec": { "initContainers": [container] } });
        let patch = json!({ "spec": { "template": template } });
        case.edit(Kind::StatefulSet, "prod", patch);
        let metadata = json!({ "metadata": {
            "annotations": { "example.com/note": "PLANTED" },
            "labels": { "echo": "PLANTED-in-env" },
        } });
        case.edit(Kind::Pod, "prod-0", metadata);
        if scenario == OPERATOR {
            let spec = json!({ "spec": { "unseal": { "transit": { "token": "PLANTED" } } } });
            case.edit(Kind::OpenBaoCluster, "prod", spec);
        }
        // Preflight waits until the controller has seen the new template.
        let mut world = case.server.world();
        let soon = world.now() + Duration::from_secs(1);
        world.go_on_alone(soon);
        drop(world);

        let (result, files) = case.bundle();
        for (name, text) in &files {
            assert!(!text.contains("PLANTED"), "{name}: {text}");
            assert!(!text.contains("BEGIN CERTIFICATE"), "{name}: {text}");
        }
        for (name, expected) in [
            ("objects/statefulsets.json", "DB_PASSWORD"),
            ("objects/configmaps.json", "transit"),
            ("objects/pods.json", "example.com/note"),
            ("objects/persistentvolumeclaims.json", "data-prod-2"),
            ("status.txt", "prod-1"),
            ("preflight.json", "raft."),
            ("logs/servers/prod-0/openbao.log", ""),
        ] {
            let text = files
                .get(name)
                .unwrap_or_else(|| panic!("{name}: {result:#}"));
            assert!(text.contains(expected), "{name}: {text}");
        }
        assert!(!reason(&result, "raft/prod-0.json").is_empty());
    }
}

#[test]
fn forbidden_resources_are_listed_as_missing_from_the_bundle() {
    let case = Case::new("denied", OPERATOR);
    for resource in ["openbaoclusters", "statefulsets", "events", "pods/log"] {
        case.server.world().kubernetes.deny("least", "*", resource);
    }
    let mut world = case.server.world();
    world.kubernetes.deny("least", "list", "configmaps");
    drop(world);
    let (result, files) = case.bundle();
    for part in [
        "preflight",
        "objects/openbaoclusters.json",
        "objects/events.json",
        "logs/servers/prod-1/openbao.log",
    ] {
        assert!(reason(&result, part).contains("forbidden"), "{result:#}");
    }
    assert!(files["objects/pods.json"].contains("prod-2"));
    assert!(files["objects/configmaps.json"].contains("prod-config"));
    assert!(files["manifest.json"].contains("objects/events.json"));
}

#[test]
#[ignore = "long"]
fn the_newest_recording_of_this_cluster_is_included_and_replays() {
    let case = Case::new("recording", OPERATOR);
    let recording = String::from_utf8(play("rolling", "--to 2.7.2 -o ndjson").stdout);
    let recording = recording.expect("UTF-8");
    let foreign = recording.replace("\"clusterUid\":\"", "\"clusterUid\":\"other-");
    let runs = case.directory.join("baoctl/runs");
    fs::write(runs.join("1.ndjson"), &recording).expect("written");
    fs::write(runs.join("2.ndjson"), foreign).expect("written");
    let (result, files) = case.bundle();
    let included = files.get("recording.ndjson");
    let included = included.unwrap_or_else(|| panic!("{result:#}"));
    assert!(!included.contains("\"other-"));
    let copy = runs.join("copy");
    fs::write(&copy, included).expect("written");
    let replay = |file: PathBuf| baoctl(&format!("replay {}", file.display()));
    assert_eq!(replay(copy), replay(runs.join("1.ndjson")));
}

#[test]
#[ignore = "long"]
fn zero_log_lines_also_removes_the_log_lines_of_the_recording() {
    let case = Case::new("no-logs", OPERATOR);
    let scenario = case.directory.join("scenario.yaml");
    let fault = "{ when: { after: 0s }, what: { crashLoop: { log: QUOTED-LINE } } }";
    fs::write(&scenario, format!("{OPERATOR}faults: [{fault}]\n")).expect("written");
    let run = play(
        "rolling",
        &format!("--scenario {} -o ndjson", scenario.display()),
    );
    fs::write(case.directory.join("baoctl/runs/1.ndjson"), run.stdout).expect("written");
    let (_, files) = case.bundle();
    assert!(files["recording.ndjson"].contains("QUOTED-LINE"));
    let (_, files) = case.bundle_with("--log-lines 0 --file without.tar.gz");
    assert!(files["recording.ndjson"].contains("event: BackOff"));
    for (name, text) in &files {
        assert!(!text.contains("QUOTED-LINE"), "{name}: {text}");
    }
}

#[test]
fn a_failure_creates_no_file_and_overwrites_none() {
    let case = Case::new("failures", OPERATOR);
    let file = case.directory.join("a.tar.gz");
    assert_eq!(case.run("other --file a.tar.gz").status.code(), Some(10));
    assert!(!file.exists());
    fs::write(&file, "kept").expect("written");
    assert_eq!(case.run("prod --file a.tar.gz").status.code(), Some(2));
    assert_eq!(fs::read_to_string(&file).expect("the file"), "kept");
}
