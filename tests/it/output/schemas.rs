//! Machine-readable output conforms to the schemas in `docs/schema/`.

use std::{fs, path::Path};

use baoctl::{
    event::{Event, EventKind},
    model::{
        exit_code::ExitCode,
        names::PodName,
        run::{action::Action, record::RunRecord},
    },
    ui::document::{Document, PodRole, PodStatus, UpgradePlan, UpgradeStatus},
};
use jsonschema::Validator;
use serde_json::{Value, json};

use crate::support::program::baoctl;

pub(crate) fn schema(name: &str) -> Validator {
    let file = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("docs/schema")
        .join(name);
    let text = fs::read_to_string(file).expect("a schema");
    let schema = serde_json::from_str(&text).expect("JSON");
    jsonschema::validator_for(&schema).expect("a schema")
}

#[track_caller]
pub(crate) fn fits(schema: &Validator, value: &Value, what: &str) {
    let wrong: Vec<String> = schema
        .iter_errors(value)
        .map(|error| format!("{}: {error}", error.instance_path()))
        .collect();
    assert!(wrong.is_empty(), "{what}\n{}", wrong.join("\n"));
}

fn stdout(line: &str) -> String {
    let output = baoctl(line);
    String::from_utf8(output.stdout).expect("UTF-8")
}

#[test]
#[ignore = "long"]
fn each_json_document_matches_its_schema() {
    let schema = schema("document.json");
    for (line, kind) in [
        ("version", "VersionInfo"),
        ("preflight prod", "PreflightReport"),
        (
            "preflight prod --to 2.7.2 --kubeconfig gone",
            "PreflightReport",
        ),
        ("status prod --kubeconfig gone", "UpgradeStatus"),
        ("upgrade rolling --dry-run", "UpgradePlan"),
        ("upgrade rolling prod", "UpgradeResult"),
        ("rehearse rolling --to 2.7.2 --speed max", "UpgradeResult"),
        (
            "rehearse rolling --scenario examples/image-missing.yaml --speed max",
            "UpgradeResult",
        ),
        (
            "rehearse rolling --to 2.7.2 --seeds 0..3 --faults all",
            "RehearsalReport",
        ),
    ] {
        let text = stdout(&format!("{line} -o json"));
        let document: Value = serde_json::from_str(&text).expect("one JSON document");
        assert_eq!(document["kind"], kind, "{line}");
        fits(&schema, &document, line);
    }
}

#[test]
fn the_events_plan_and_status_of_a_run_match_their_schemas() {
    let lines = schema("event.json");
    let documents = schema("document.json");
    for run in [
        "rehearse rolling --to 2.7.2 --faults all --seed 3",
        "rehearse bluegreen --to 2.7.2",
        "rehearse rolling --scenario examples/image-missing.yaml",
    ] {
        let text = stdout(&format!("{run} --speed max -o ndjson"));
        let mut told = 0;
        for line in text.lines() {
            let line: Value = serde_json::from_str(line).expect("JSON");
            fits(&lines, &line, run);
            let Ok(event) = serde_json::from_value::<Event>(line) else {
                continue;
            };
            let document =
                match event.event {
                    EventKind::Planned { plan } => Document::UpgradePlan(Box::new(
                        UpgradePlan::new(ExitCode::Ok, Some(*plan), Vec::new()),
                    )),
                    EventKind::ActionStarted {
                        action: Action::Begin { record },
                    } => Document::UpgradeStatus(Box::new(status(*record))),
                    _ => continue,
                };
            told += 1;
            fits(
                &documents,
                &serde_json::to_value(document).expect("a value"),
                run,
            );
        }
        assert!(told >= 2, "{run}: no plan or no record among the events");
    }
}

fn status(record: RunRecord) -> UpgradeStatus {
    UpgradeStatus {
        run: Some(record),
        pods: vec![PodStatus {
            pod: PodName("prod-0".to_owned()),
            role: PodRole::Leader,
            version: None,
            image: None,
            updated: false,
            ready: true,
            state: "Ready".to_owned(),
            lag: Some(0),
            colour: None,
        }],
        ..UpgradeStatus::new(ExitCode::Ok)
    }
}

#[test]
fn the_document_schema_rejects_invalid_field_values() {
    let schema = schema("document.json");
    let good: Value = serde_json::from_str(&stdout("version -o json")).expect("JSON");
    for (field, value) in [
        ("apiVersion", json!("baoctl.openbao.org/v0")),
        ("exitCode", json!(11)),
        ("outcome", json!("fine")),
        ("kind", json!("VersionReport")),
        ("tested", Value::Null),
    ] {
        let mut bad = good.clone();
        bad[field] = value;
        assert!(!schema.is_valid(&bad), "{field}");
    }
}
