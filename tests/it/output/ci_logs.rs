//! Text from a cluster cannot control a CI system or break a report.

use baoctl::ui::{
    junit,
    report::{Case, End},
};

use crate::{commands::input_files::file, support::program::baoctl};

#[test]
fn ci_logging_commands_are_escaped_in_every_output_format() {
    let recording = include_str!("../fixtures/released/d775ce9/recordings/halted.ndjson");
    let planted = "##[error]planted ##vso[task.complete]";
    let recording = file("ci-commands", recording.replace("ErrImagePull", planted));
    for format in ["", "-o json", "-o yaml", "-o ndjson", "-o jsonpath={.halt}"] {
        let output = baoctl(&format!("replay {recording} {format}"));
        let text = String::from_utf8([output.stdout, output.stderr].concat()).expect("UTF-8");
        assert!(text.contains("planted"), "{format}: {text}");
        assert!(!text.contains("##[") && !text.contains("##vso["), "{text}");
    }
    let json = baoctl(&format!("report {recording} -o json")).stdout;
    let json: serde_json::Value = serde_json::from_slice(&json).expect("JSON");
    assert!(json.to_string().contains(planted));
}

#[test]
fn a_junit_report_contains_only_characters_that_xml_allows() {
    let text = "a\0\u{1}\u{fffe}\u{ffff}z".to_owned();
    let case = Case {
        suite: text.clone(),
        name: text.clone(),
        end: End::Failed(text.clone()),
        message: text.clone(),
        advice: text,
        ms: None,
    };
    let xml = junit::text(&[case]).expect("XML");
    assert!(xml.contains("a\u{fffd}\u{fffd}z"), "{xml}");
    assert!(!xml.contains(['\0', '\u{1}', '\u{fffe}', '\u{ffff}']));
}
