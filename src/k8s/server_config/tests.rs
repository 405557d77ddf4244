//! Tests of deriving a server's configuration from its pod spec, ConfigMaps and Secrets.

use k8s_openapi::api::core::v1::PodSpec;
use serde_json::{Value, json};

use super::{
    launch::{CHART_KEY, Description},
    sources::{Contents, Source},
    *,
};
use crate::model::config::{server_config::Gap, storage::Backing};

const RAFT: &str = "storage \"raft\" {\n  path = \"/openbao/data\"\n  node_id = \"HOSTNAME\"\n}\n";

fn at(second: i64) -> Option<Timestamp> {
    Timestamp::from_second(second).ok()
}

fn stored(source: Source, data: &[(&str, &str)]) -> (Source, Result<Option<Contents>, Gap>) {
    let data = data
        .iter()
        .map(|(key, text)| ((*key).to_owned(), (*text).to_owned()));
    let contents = Contents {
        data: data.collect(),
        changed: at(100),
        is_dated: true,
        chart: None,
    };
    (source, Ok(Some(contents)))
}

/// A pod shaped like the chart's, with the Secret `extra` mounted at `/extra`.
struct Case {
    spec: Value,
    sources: Sources,
    started: Option<Timestamp>,
    copy: Option<Result<String, String>>,
}

impl Case {
    fn new(extra_args: &str) -> Self {
        let script = format!("cp a b;\nbao server -config={CHART_COPY} {extra_args}\n");
        let spec = json!({
            "containers": [{ "name": CONTAINER, "command": ["/bin/sh", "-ec"], "args": [script],
                "volumeMounts": [
                    { "name": "data", "mountPath": "/openbao/data" },
                    { "name": "config", "mountPath": "/openbao/config" },
                    { "name": "extra", "mountPath": "/extra" },
                ] }],
            "volumes": [
                { "name": "data", "persistentVolumeClaim": { "claimName": "data-bao-1" } },
                { "name": "config", "configMap": { "name": "renamed" } },
                { "name": "extra", "secret": { "secretName": "extra" } },
            ],
        });
        let extra = [
            ("seal.hcl", "seal awskms {}"),
            ("notes.txt", "not configuration"),
            ("BAO_SEAL_TYPE", "transit"),
        ];
        Self {
            spec,
            sources: Sources::from([
                stored(
                    Source::ConfigMap("renamed".to_owned()),
                    &[(CHART_KEY, RAFT)],
                ),
                stored(Source::Secret("extra".to_owned()), &extra),
            ]),
            started: None,
            copy: None,
        }
    }

    fn describe(&self) -> Description {
        let spec: PodSpec = serde_json::from_value(self.spec.clone()).expect("a pod spec");
        let launch = Launch {
            generated: Generated::Chart,
            config_map: "bao-config",
            name: "bao-1",
            pod: None,
            container: &spec.containers[0],
            volumes: spec.volumes.as_deref().expect("volumes"),
            started: self.started,
            compared: None,
            copy: self.copy.as_ref(),
        };
        launch.describe(&self.sources)
    }
}

#[test]
fn the_charts_file_is_read_from_its_mount_with_placeholders_replaced() {
    let config = Case::new("").describe().config;
    assert_eq!((&config.gap, &config.seal), (&None, &None));
    assert_eq!(config.node_id.as_deref(), Some("bao-1"));
    let backing = config.data_location().expect("a path").backing;
    assert_eq!(backing, Backing::Claim("data-bao-1".to_owned()));
}

#[test]
fn further_files_and_directories_are_merged() {
    for args in [
        "-config=/extra/seal.hcl",
        "--config \\\n '/extra/'",
        "-config=\"/extra\";",
    ] {
        let config = Case::new(args).describe().config;
        assert_eq!(
            (config.seal.as_deref(), config.gap),
            (Some("awskms"), None),
            "{args}"
        );
    }
    let mut case = Case::new("-config=/extra");
    case.spec["volumes"][2] = json!({ "name": "extra", "projected": { "sources": [
        { "secret": { "name": "extra", "items": [{ "key": "seal.hcl", "path": "seal.txt" }] } },
    ] } });
    assert_eq!(case.describe().config.seal, None);
}

#[test]
fn variables_override_files() {
    let with = |field: &str, value: Value| {
        let mut case = Case::new("-config=/extra");
        case.spec["containers"][0][field] = value;
        case.describe().config
    };
    let from_key = json!({ "secretKeyRef": { "name": "extra", "key": "BAO_SEAL_TYPE" } });
    for config in [
        with(
            "env",
            json!([{ "name": "BAO_SEAL_TYPE", "value": "transit" }]),
        ),
        with(
            "env",
            json!([{ "name": "VAULT_SEAL_TYPE", "valueFrom": from_key }]),
        ),
        with("envFrom", json!([{ "secretRef": { "name": "extra" } }])),
    ] {
        assert_eq!(config.seal.as_deref(), Some("transit"));
    }
    let config = with(
        "env",
        json!([
            { "name": "NAME", "valueFrom": { "fieldRef": { "fieldPath": "metadata.name" } } },
            { "name": "BAO_RAFT_NODE_ID", "value": "id-$(NAME)" },
            { "name": "BAO_RAFT_PATH", "value": "data\u{1b}[2J" },
        ]),
    );
    assert_eq!(config.node_id.as_deref(), Some("id-bao-1"));
    let location = config.data_location().expect("a path");
    assert!(!location.backing.is_persistent() && !location.path.contains('\u{1b}'));
}

#[test]
fn secrets_that_configure_nothing_are_not_read() {
    let mut case = Case::new("");
    case.spec["containers"][0]["env"] = json!([{ "name": "AWS_SECRET_ACCESS_KEY",
        "valueFrom": { "secretKeyRef": { "name": "aws", "key": "key" } } }]);
    case.sources.clear();
    let unread = Vec::from_iter(case.describe().unread);
    assert_eq!(unread, [Source::ConfigMap("renamed".to_owned())]);
}

#[test]
fn an_unreadable_file_marks_the_configuration_as_incomplete() {
    let gap = |args| Case::new(args).describe().config.gap;
    assert!(matches!(
        gap("-config=/generated/a.hcl"),
        Some(Gap::Inaccessible(_))
    ));
    assert!(matches!(
        gap("-config=/extra/missing.hcl"),
        Some(Gap::Unreadable(_))
    ));
    assert!(matches!(
        gap("-config=/extra/notes.txt"),
        Some(Gap::Unreadable(_))
    ));
}

#[test]
fn a_config_map_changed_after_startup_is_not_used_as_the_running_configuration() {
    let mut case = Case::new("");
    case.started = at(100);
    assert!(case.describe().changed.is_empty());
    case.started = at(99);
    let found = case.describe();
    assert!(found.needs_copy && found.changed.len() == 1);
    assert!(found.config.path.is_none() && found.config.gap.is_some());
    case.copy = Some(Ok(
        "storage \"raft\" { path = \"/home/openbao\" }".to_owned()
    ));
    let config = case.describe().config;
    assert_eq!(
        (config.path.as_deref(), config.gap),
        (Some("/home/openbao"), None)
    );
}

#[test]
fn only_volumes_that_outlive_the_pod_are_persistent() {
    for (volume, persistent) in [
        (json!({ "emptyDir": {} }), false),
        (json!({ "ephemeral": {} }), false),
        (json!({ "csi": { "driver": "a" } }), false),
        (json!({ "hostPath": { "path": "/a" } }), true),
        (json!({ "nfs": { "server": "a", "path": "/a" } }), true),
    ] {
        let mut case = Case::new("");
        case.spec["volumes"][0] = volume.clone();
        case.spec["volumes"][0]["name"] = json!("data");
        let location = case.describe().config.data_location().expect("a path");
        assert_eq!(location.backing.is_persistent(), persistent, "{volume}");
    }
}

#[test]
fn a_pod_that_a_release_marked_counts_as_compared() {
    let released = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/it/fixtures/released");
    let marked = "2026-11-18T11:07:49Z".parse().expect("a time");
    for release in ["074166e", "6d7c0f8"] {
        let text = std::fs::read_to_string(format!("{released}/{release}/compared-pod.json"));
        let pod = serde_json::from_str(&text.expect(release)).expect("a pod");
        assert_eq!(running::last_compared(&pod), Some(marked), "{release}");
    }
}
