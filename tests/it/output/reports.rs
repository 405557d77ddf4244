//! The JUnit and Markdown reports that commands write for CI pipelines.

use std::{
    fs,
    path::{Path, PathBuf},
    process::{Command, Output, Stdio},
};

use baoctl::{
    event::Event,
    ui::{
        document::Document,
        junit,
        report::{Case, Report},
        summary,
    },
};
use serde_json::Value;

fn baoctl(folder: &Path, line: &str) -> Output {
    Command::new(env!("CARGO_BIN_EXE_baoctl"))
        .args(line.split_whitespace())
        .current_dir(folder)
        .env_remove("BAOCTL_OUTPUT")
        .stdin(Stdio::null())
        .output()
        .expect("the binary runs")
}

/// Creates a temporary directory for one test.
fn folder(name: &str) -> PathBuf {
    let folder = std::env::temp_dir().join(format!("baoctl-{name}-{}", std::process::id()));
    fs::create_dir_all(&folder).expect("a folder");
    folder
}

/// Rehearses an upgrade, and returns the report cases and the result from its event stream.
fn rehearsed(flags: &str) -> (Vec<Case>, Document) {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let line = format!("rehearse rolling {flags} --speed max -o ndjson");
    let output = baoctl(root, &line);
    let stdout = String::from_utf8(output.stdout).expect("UTF-8");
    let mut report = Report::default();
    for line in stdout.lines().skip(1) {
        let mut line: Value = serde_json::from_str(line).expect("JSON");
        if let Some(result) = line.get_mut("result") {
            let document = serde_json::from_value(result.take()).expect("a document");
            return (report.cases(&document), document);
        }
        let event: Event = serde_json::from_value(line).expect("an event");
        report.record(&event);
    }
    panic!("{line}: no result");
}

#[test]
fn a_successful_upgrade_reports_checks_and_pods_as_passed_junit_cases() {
    let (cases, document) = rehearsed("--to 2.7.2");
    let xml = junit::text(&cases).expect("XML");
    assert!(xml.contains(r#"failures="0" errors="0""#), "{xml}");
    for (suite, name) in [
        ("raft", "raft.in-sync"),
        ("pods", "prod-2"),
        ("baoctl", "upgrade"),
    ] {
        assert!(
            xml.contains(&format!(r#"<testsuite name="{suite}""#)),
            "{xml}"
        );
        let case = format!(r#"<testcase name="{name}" classname="baoctl.{suite}""#);
        assert!(xml.contains(&case), "{case}: {xml}");
    }
    let text = summary::text(&cases, &document);
    assert!(
        text.starts_with("### baoctl: ok, vault/prod, 2.6.2 to 2.7.2\n"),
        "{text}"
    );
    assert!(text.contains("\n| prod-0 | done | "), "{text}");
}

#[test]
fn a_halt_fails_the_junit_case_of_its_pod_and_skips_the_remaining_pods() {
    let (cases, document) = rehearsed("--scenario examples/image-missing.yaml");
    let bad: Vec<&Case> = cases.iter().filter(|case| case.end.is_bad()).collect();
    assert_eq!(bad.len(), 1, "{bad:?}");
    assert_eq!(
        (bad[0].suite.as_str(), bad[0].name.as_str()),
        ("pods", "prod-2")
    );
    let xml = junit::text(&cases).expect("XML");
    assert!(xml.contains(r#"type="ImagePullFailed""#), "{xml}");
    assert!(xml.contains(r#"<skipped message="not reached"/>"#), "{xml}");
    let text = summary::text(&cases, &document);
    assert!(text.contains("| prod-2 | **failed** | "), "{text}");
    assert!(text.contains("\nNext:\n\n    "), "{text}");
}

#[test]
fn a_token_in_a_servers_log_reaches_no_report() {
    const TOKEN: &str = "s.Ab3dEf6hIj9lMn2pQr5tUv8x";
    let scenario = format!(
        r#"
name: the last log line of the new server contains a token
to: 2.7.2
faults:
  - when: {{ after: 0s }}
    what: {{ crashLoop: {{ log: 'Error configuring seal "transit": token={TOKEN} was rejected' }} }}
expect: {{ exit: 5 }}
"#
    );
    let file = crate::commands::input_files::file("token-in-log.yaml", scenario);
    let (cases, document) = rehearsed(&format!("--scenario {file}"));
    let xml = junit::text(&cases).expect("XML");
    assert!(xml.contains("token=REDACTED was rejected"), "{xml}");
    for report in [xml, summary::text(&cases, &document)] {
        assert!(!report.contains(TOKEN), "{report}");
    }
}

#[test]
fn a_failed_command_writes_junit_and_appends_to_the_summary() {
    let folder = folder("reports");
    fs::write(folder.join("summary.md"), "# Before\n").expect("written");
    for command in ["preflight prod", "upgrade rolling prod", "resume prod"] {
        let to = if command.starts_with("resume") {
            ""
        } else {
            "--to 2.7.2"
        };
        let output = baoctl(
            &folder,
            &format!("{command} {to} --kubeconfig gone --junit junit.xml --summary summary.md"),
        );
        assert_eq!(output.status.code(), Some(10), "{command}");
        let xml = fs::read_to_string(folder.join("junit.xml")).expect("JUnit");
        assert!(xml.contains(r#"failures="1""#), "{xml}");
        assert!(xml.contains(r#"type="unreachable""#), "{xml}");
        assert!(xml.contains("gone"), "{xml}");
        #[cfg(unix)]
        {
            use std::os::unix::fs::PermissionsExt as _;
            let mode = fs::metadata(folder.join("junit.xml"))
                .expect("there")
                .permissions();
            assert_eq!(mode.mode() & 0o777, 0o644);
        }
        fs::remove_file(folder.join("junit.xml")).expect("removed");
    }
    let summary = fs::read_to_string(folder.join("summary.md")).expect("a summary");
    assert!(
        summary.starts_with("# Before\n### baoctl: unreachable\n"),
        "{summary}"
    );
    assert_eq!(summary.matches("### baoctl").count(), 3, "{summary}");
    let left: Vec<_> = fs::read_dir(&folder).expect("a folder").collect();
    assert_eq!(left.len(), 1, "{left:?}");
    fs::remove_dir_all(&folder).expect("removed");
}

#[test]
fn an_unwritable_report_path_is_rejected_before_any_change() {
    let folder = folder("unwritable");
    for flag in [
        "--junit no/such/folder/x.xml",
        "--summary no/such/folder/x.md",
        "--junit .",
    ] {
        let line = format!("upgrade rolling prod --to 2.7.2 --kubeconfig gone {flag}");
        let output = baoctl(&folder, &line);
        let stderr = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(2), "{flag}: {stderr}");
        assert!(stderr.contains("cannot write --"), "{flag}: {stderr}");
        assert!(stderr.contains("Nothing was changed"), "{flag}: {stderr}");
    }
    fs::remove_dir_all(&folder).expect("removed");
}
