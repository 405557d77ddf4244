//! Whole upgrades with the run records and the Role of released versions. The other
//! compatibility tests are in `tests/it/project/compatibility.rs`.

use std::{collections::BTreeMap, env, fs, path::Path, time::Duration};

use serde::{Deserialize, de::DeserializeOwned};
use serde_json::{Value, json};

use super::{
    cluster::{Cluster, DONE, KILLED, REFUSED},
    cure::{crash_on, restart, set_tag},
};
use crate::{
    commands::rehearse::{command_line::Purpose, process::USER, snapshot_file::SnapshotFile},
    model::{
        blue_green::revision::Revision,
        check::finding::Verdict,
        exit_code::ExitCode,
        repair::Repair,
        rights::{Role, Rule},
        run::{history::History, record::RunRecord},
    },
    sim::{
        executor::Ended,
        kubernetes::{Key, Kind},
        scenario::Scenario,
    },
};

const RELEASED: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/it/fixtures/released");

fn released<T: DeserializeOwned>(name: &str) -> T {
    let directory = Path::new(RELEASED);
    let text = fs::read_to_string(directory.join(format!("{name}.yaml"))).expect(name);
    serde_yaml::from_str(&text).expect(name)
}

/// A scenario that kills, halts or stops baoctl, and the record that a release had written by then.
#[derive(Deserialize)]
struct Interrupted {
    scenario: String,
    record: String,
}

impl Interrupted {
    /// Parses the record, and checks that writing it again loses nothing.
    fn read_whole(&self) -> RunRecord {
        let stored: Value = serde_json::from_str(&self.record).expect("JSON");
        let record = RunRecord::deserialize(&stored).expect(&self.record);
        assert_eq!(json!(record), stored);
        record
    }
}

impl Cluster {
    /// Runs the scenario until baoctl is killed, and swaps in the released record.
    fn interrupted(case: &Interrupted) -> Self {
        Self::new(&case.scenario).interrupt(case)
    }

    fn interrupt(self, case: &Interrupted) -> Self {
        let mut cluster = self;
        let mut record: Value = serde_json::from_str(&case.record).expect("JSON");
        if record.get("snapshot").is_some() {
            let name = format!("baoctl-released-{}.snap", std::process::id());
            cluster.scenario.snapshot = Some(env::temp_dir().join(name));
        }
        let _removed_on_drop = SnapshotFile::of(&cluster.scenario);
        let ended = cluster.start(Purpose::Upgrade);
        if record.get("lastHalt").is_some() {
            assert_eq!(ended, Ended::With(ExitCode::Halted), "{}", case.scenario);
            // The fault ends, and the StatefulSet controller's backoff after it.
            cluster.wait(Duration::from_mins(10));
        } else if record.get("hasStoppedEarly").is_some() {
            assert_eq!(ended, Ended::With(ExitCode::Paused), "{}", case.scenario);
        } else {
            assert_eq!(ended, KILLED, "{}", case.scenario);
        }
        if cluster.scenario.back {
            cluster.world.lock().turn_back(&cluster.scenario);
            assert_eq!(cluster.start(Purpose::GoBack), KILLED, "{}", case.scenario);
        }
        // The simulator generates these identifiers, and may generate others in a later release.
        let live = cluster.record().expect("a record");
        for pointer in [
            "/id",
            "/restarts",
            "/target/clusterUid",
            "/target/clusterId",
            "/target/revision",
        ] {
            if let Some(identifier) = record.pointer_mut(pointer) {
                identifier.clone_from(live.pointer(pointer).expect(pointer));
            }
        }
        cluster.set_record(&record);
        cluster
    }
}

#[test]
fn run_records_from_the_latest_releases_parse_without_loss_and_resume_successfully() {
    for kind in ["blue-green", "chart", "halted", "rolling", "stopped-early"] {
        assert_record_resumes(&format!("6d7c0f8/records/{kind}"), "");
    }
    assert_record_resumes("a4db724/records/operator-halted", "");
    assert_record_resumes("12fa54d/records/config-written-at", "");
}

#[test]
#[ignore = "long"]
fn run_records_from_earlier_releases_parse_without_loss_and_resume_successfully() {
    for (name, flags) in [
        (
            "001a41e/records/reverse-ordinal",
            "--accept-one-way --allow-no-snapshot",
        ),
        ("001a41e/records/take-over", ""),
        ("d775ce9/records/blue-green", ""),
        ("d775ce9/records/blue-green-rollback", ""),
        ("d775ce9/records/chart", ""),
        ("d775ce9/records/chart-set-image", ""),
        ("d775ce9/records/cr-only", "--take-over --cr-only"),
        ("d775ce9/records/restart", ""),
        ("d775ce9/records/reverse-ordinal", ""),
        ("d775ce9/records/rollback", ""),
        ("d775ce9/records/rolling", ""),
        ("d775ce9/records/snapshot", ""),
        ("d775ce9/records/take-over", ""),
        ("d775ce9/records/until-point-of-no-return", ""),
        ("dbdf47b/records/blue-green", ""),
        ("dbdf47b/records/chart", ""),
        ("dbdf47b/records/rolling", ""),
        ("ba97117/records/failed-mounts", ""),
        ("ba97117/records/halted", ""),
        ("ba97117/records/snapshot", ""),
        ("651894f/records/halted", ""),
        ("651894f/records/step-down-job", ""),
        ("9ce86bd/records/chart", ""),
        ("9ce86bd/records/halted", ""),
        ("074166e/records/halted", ""),
    ] {
        assert_record_resumes(name, flags);
    }
}

fn assert_record_resumes(name: &str, flags: &str) {
    let case: Interrupted = released(name);
    let record = case.read_whole();
    let mut cluster = Cluster::interrupted(&case);
    if record.until_no_return {
        assert_eq!(cluster.resume(flags), Ended::With(ExitCode::Paused));
    }
    cluster.assert_resumes(flags);
}

#[test]
fn a_released_run_for_the_configuration_restarts_only_one_server_after_a_revert() {
    let case: Interrupted = released("6d7c0f8/records/configuration");
    case.read_whole();
    let cluster = Cluster::new(&case.scenario);
    let original = super::everyday::append(&cluster, "log_level = \"debug\"");
    let mut cluster = cluster.interrupt(&case);
    cluster.configure(&original);
    let before = cluster.uids();
    assert_eq!(cluster.resume(""), DONE, "{}", cluster.report());
    assert_eq!(cluster.replaced_since(&before), 1);
}

fn without_spec_image(scenario: &str) -> Cluster {
    let cluster = Cluster::new(scenario);
    cluster.world.lock().unset_spec_image(&cluster.scenario);
    cluster.wait(Duration::from_secs(10));
    cluster
}

#[test]
fn a_released_run_with_a_default_repository_leaves_spec_image_unset() {
    let case: Interrupted = released("12fa54d/records/default-repository");
    assert!(case.read_whole().default_repository.is_some());
    let mut cluster = without_spec_image(&case.scenario).interrupt(&case);
    cluster.assert_resumes("");
    assert_eq!(cluster.discovered().spec.image, None);
}

#[test]
fn a_released_history_opens_whole() {
    let text = fs::read_to_string(format!("{RELEASED}/12fa54d/history-lease.json"));
    let lease: Value = text.expect("a Lease").parse().expect("JSON");
    let stored = BTreeMap::deserialize(&lease["metadata"]["annotations"]).expect("annotations");
    let history = History::of(&stored);
    let entries = stored.values().map(|it| it.parse::<Value>().expect("JSON"));
    assert_eq!(json!(history.runs), entries.collect::<Value>());
    assert_eq!(history.runs[0].attempts.len(), 2);
}

/// A server has restarted into a tag that crashes, and the next commit has corrected that.
fn corrected(scenario: &str) -> Cluster {
    let cluster = Cluster::new(scenario);
    cluster.wait(Duration::from_secs(5));
    crash_on(&cluster, "2.6.3");
    restart(&cluster, "prod-1");
    cluster.wait(Duration::from_secs(90));
    set_tag(&cluster, "2.6.4");
    cluster
}

#[test]
fn a_released_cure_parses_without_loss_and_its_change_is_finished() {
    let case: Interrupted = released("a4db724/records/cure");
    case.read_whole();
    let cluster = corrected(&case.scenario);
    let before = cluster.uids();
    let mut cluster = cluster.interrupt(&case);
    assert_eq!(
        cluster.start(Purpose::Upgrade),
        DONE,
        "{}",
        cluster.report()
    );
    assert_eq!(cluster.replaced_since(&before), 3);
    assert_eq!(cluster.record(), None);
}

/// Whether `outer` has every value of `inner`.
fn includes(outer: &Value, inner: &Value) -> bool {
    match inner {
        Value::Object(fields) => fields.iter().all(|(name, it)| includes(&outer[name], it)),
        Value::Array(items) => {
            outer.as_array().map(Vec::len) == Some(items.len())
                && (0..items.len()).all(|at| includes(&outer[at], &items[at]))
        }
        _ => outer == inner,
    }
}

#[test]
fn repair_records_in_formats_4_and_5_parse_without_loss_and_keep_their_format() {
    let list = |release| fs::read_dir(format!("{RELEASED}/{release}/repairs")).expect(release);
    let releases = [
        "ba97117", "651894f", "9ce86bd", "074166e", "6d7c0f8", "12fa54d",
    ];
    for file in releases.into_iter().flat_map(list) {
        let path = file.expect("a file").path();
        let name = &path.display().to_string();
        let text = fs::read_to_string(&path);
        let stored: Value = serde_json::from_str(&text.expect(name)).expect(name);
        assert!(Repair::FORMATS.iter().any(|v| stored["v"] == *v), "{name}");
        let repair = Repair::deserialize(&stored["repair"]).expect(name);
        assert!(repair.is_valid(), "{name}");
        assert_eq!(stored["v"], repair.format(), "{name}");
        let written = json!(repair);
        assert!(includes(&written, &stored["repair"]), "{name}: {written}");
    }
}

#[test]
fn an_upgrade_ends_a_released_hold_and_restores_the_strategy() {
    let hold: Value = released("ba97117/hold");
    let mut cluster = Cluster::new("name: hold\nto: 2.7.2\ncluster: { strategy: chart }");
    let mut world = cluster.world.lock();
    let now = world.now();
    world.use_rolling_update(None);
    world
        .kubernetes
        .insert(hold["lease"].clone(), "baoctl", now);
    drop(world);
    let set = (Kind::StatefulSet, "prod");
    cluster.patch(set, hold["statefulSet"].clone(), "baoctl");
    assert!(cluster.discovered().pause_requested.is_some());
    assert_eq!(
        cluster.start(Purpose::Upgrade),
        DONE,
        "{}",
        cluster.report()
    );
    // The invariant checker compares the strategy with the original one.
    let violations = cluster.violations();
    assert!(violations.is_empty(), "{violations:#?}");
}

/// A cluster that was switched from rolling upgrades to blue/green.
fn switched_cluster(scenario: &str) -> Cluster {
    let mut cluster = Cluster::new(&scenario.replace("blueGreen", "rollingUpdate"));
    cluster.scenario = Scenario::parse(scenario).expect(scenario);
    let scenario = &cluster.scenario;
    cluster.world.lock().switch_to_blue_green(scenario);
    cluster
}

#[test]
fn a_run_record_in_format_2_parses_without_loss_and_resumes_successfully() {
    let case: Interrupted = released("a8f8254/records/unrevisioned-blue");
    let record = case.read_whole();
    assert_eq!(record.v, 2);
    let mut cluster = switched_cluster(&case.scenario).interrupt(&case);
    assert_eq!(cluster.resume(""), DONE, "{}", cluster.report());
    assert_eq!(cluster.record(), None);
    // The invariant checker does not model a blue without a revision, so check the result here.
    let status = cluster.status();
    assert_eq!(status.pods.len(), 3);
    let green = record.blue_green.expect("a blue/green run").green;
    for pod in status.pods {
        assert!(pod.pod.0.starts_with(&format!("prod-{green}-")), "{pod:?}");
        assert!(pod.ready, "{pod:?}");
    }
    let world = cluster.world.lock();
    let object = |kind, name| world.kubernetes.object(&Key::new(kind, "vault", name));
    assert_eq!(object(Kind::StatefulSet, "prod"), None);
    assert!(object(Kind::ConfigMap, "prod-config").is_some());
    let service = object(Kind::Service, "prod-public").expect("the Service");
    let selector = &service["spec"]["selector"];
    assert_eq!(selector[Revision::LABEL], json!(green));
    assert_eq!(selector.get(Revision::CONTROLLER_LABEL), None);
}

#[test]
fn a_record_without_waivers_names_the_missing_flag_before_the_point_of_no_return() {
    let mut cluster = Cluster::interrupted(&released("001a41e/records/rolling"));
    assert_eq!(cluster.resume(""), REFUSED);
    let remedy = cluster.finding("version.one-way-pair").remedy;
    assert!(remedy.expect("a remedy").contains("--accept-one-way"));
    cluster.assert_resumes("--accept-one-way --allow-no-snapshot");
}

#[test]
fn a_record_without_waivers_resumes_if_the_new_version_already_leads() {
    let mut case: Interrupted = released("001a41e/records/rolling");
    case.scenario = case
        .scenario
        .replace("podReplaced, pod: prod-2", "leaderChanged");
    let violations = Cluster::interrupted(&case).finish("");
    // S14 requires a snapshot or a waiver. Release 001a41e asked for neither, and it is now too
    // late for a pre-upgrade snapshot.
    assert!(
        violations.iter().all(|one| one.invariant == "S14"),
        "{violations:#?}"
    );
}

#[test]
fn the_pre_upgrade_snapshot_is_not_replaced_if_the_new_version_already_leads() {
    let mut case: Interrupted = released("d775ce9/records/rolling");
    case.scenario = case
        .scenario
        .replace("podReplaced, pod: prod-2", "leaderChanged");
    let mut cluster = Cluster::interrupted(&case);
    let file = env::temp_dir().join(format!("baoctl-kept-{}.snap", std::process::id()));
    fs::write(&file, "old").expect("written");
    let mut record = cluster.record().expect("a record");
    record["snapshot"] =
        json!({ "file": file, "index": 1, "bytes": 3, "sha256": "", "at": "2020-01-01T00:00:00Z" });
    cluster.set_record(&record);
    cluster.assert_resumes(&format!("--snapshot {} --force", file.display()));
    assert_eq!(fs::read(&file).expect("the snapshot"), b"old");
    fs::remove_file(file).expect("removed");
}

#[test]
#[ignore = "long"]
fn rewriting_a_record_preserves_unknown_fields() {
    for kind in ["rolling", "chart", "blue-green"] {
        let mut case: Interrupted = released(&format!("d775ce9/records/{kind}"));
        case.scenario += "  - { when: { event: leaderChanged, after: 2s }, what: { crash: {} } }\n";
        let mut cluster = Cluster::interrupted(&case);
        let mut before = cluster.record().expect("a record");
        before["future"] = json!({ "list": [1, null] });
        before["target"]["future"] = json!("kept");
        cluster.set_record(&before);
        assert_eq!(cluster.resume("--ignore-check kube.clock-skew"), KILLED);
        let after = cluster.record().expect("a record");
        assert_ne!(after["newestActive"], before["newestActive"], "{kind}");
        assert_eq!(after["future"], before["future"], "{kind}");
        for (field, value) in before["target"].as_object().expect("a target") {
            assert_eq!(after["target"][field], *value, "{kind}");
        }
        cluster.assert_resumes("");
    }
}

fn released_role() -> Role {
    let manifest: &'static Value = Box::leak(released("001a41e/role"));
    let texts = |list: &'static Value| {
        list.as_array()
            .into_iter()
            .flatten()
            .filter_map(Value::as_str)
    };
    let rules = manifest["rules"].as_array().expect("rules").iter();
    let rules = rules.map(|rule| Rule {
        group: rule["apiGroups"][0].as_str().expect("a group"),
        resource: rule["resources"][0].as_str().expect("a resource"),
        objects: texts(&rule["resourceNames"]).map(str::to_owned).collect(),
        verbs: texts(&rule["verbs"]).collect(),
        why: Vec::new(),
    });
    Role {
        name: "baoctl".to_owned(),
        namespace: Some("vault".to_owned()),
        rules: rules.collect(),
    }
}

#[test]
fn an_earlier_releases_role_upgrades_with_a_warning_unless_data_could_be_lost() {
    for (shape, ended, verdict) in [
        ("", DONE, Verdict::Warn),
        (
            "cluster: { replicas: 1, leader: 0 }\nwaivers: [allowDowntime]",
            REFUSED,
            Verdict::Fail,
        ),
        ("cluster: { strategy: blueGreen }", REFUSED, Verdict::Fail),
    ] {
        let mut cluster = Cluster::new(&format!("name: role\nto: 2.7.2\n{shape}"));
        cluster
            .world
            .lock()
            .kubernetes
            .bind_role(USER, released_role());
        assert_eq!(cluster.start(Purpose::Upgrade), ended, "{shape}");
        for id in ["kube.permissions", "workload.volumes"] {
            let finding = cluster.finding(id);
            assert_eq!(finding.verdict, verdict, "{shape}: {finding:?}");
            assert!(
                finding.message.contains("list persistentvolumeclaims"),
                "{finding:?}"
            );
        }
    }
}
