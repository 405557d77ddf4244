//! The `--version-data` flag, which loads release and advisory data from a file.

use std::fs;

use serde_json::{Value, json};

use crate::{
    output::schemas::{fits, schema},
    support::{
        bao_fixtures::Scratch,
        program::{baoctl, command},
        served::Server,
    },
};

const DATA: &str = "\
apiVersion: baoctl.openbao.org/v1
kind: VersionData
asOf: 2099-01-31
releases: [{ versions: [2.8.0], source: test }]
irreversible: [{ since: 2.8.0, source: test }]
advisories: [{ ids: [GHSA-test], fixedIn: [2.8.0], source: test }]
";
const FLEET: &str = "\
apiVersion: baoctl.openbao.org/v1
kind: Fleet
name: all
to: 2.8.0
waves:
- name: one
  waivers: [acceptOneWay, allowNoSnapshot]
  clusters: [{ namespace: vault, name: prod }]
";

fn write(scratch: &Scratch, name: &str, text: &str) -> String {
    let path = scratch.0.join(name);
    fs::write(&path, text).expect("written");
    path.display().to_string()
}

fn json(output: &std::process::Output) -> Value {
    let document = serde_json::from_slice(&output.stdout).expect("JSON");
    fits(&schema("document.json"), &document, "the result");
    document
}

#[test]
fn status_and_list_targets_use_the_version_data_file() {
    let scratch = Scratch::new("version-data-lists");
    let file = write(&scratch, "data.yaml", DATA);
    let scenario = "name: x\nto: 2.7.9\ncluster: { version: 2.7.8 }\n";
    let server = Server::start("version-data-lists", scenario);
    let table = String::from_utf8(server.run("status -A").stdout).expect("UTF-8");
    assert!(table.contains("knows nothing about 2.7.8"), "{table}");

    let mut status = server.command("status -A -o json");
    let list = json(
        &status
            .env("BAOCTL_VERSION_DATA", &file)
            .output()
            .expect("it runs"),
    );
    assert_eq!(list["clusters"][0]["vulnerabilities"], json!(["GHSA-test"]));
    assert_eq!(
        list["versionData"],
        json!({ "asOf": "2099-01-31", "file": file, "unknownVersions": ["2.7.8"] })
    );
    let targets = json(&server.run(&format!(
        "preflight prod -n vault --list-targets -o json --version-data {file}"
    )));
    let target = &targets["targets"][0];
    assert_eq!(
        (&target["version"], &target["refused"]),
        (&json!("2.8.0"), &json!(true))
    );
}

#[test]
fn the_version_data_file_applies_to_the_clusters_and_jobs_of_a_fleet() {
    let scratch = Scratch::new("version-data-fleet");
    let data = write(&scratch, "data.yaml", DATA);
    let fleet = write(&scratch, "fleet.yaml", FLEET);
    let output = baoctl(&format!(
        "rehearse fleet {fleet} --from 2.7.3 --version-data {data}"
    ));
    assert_eq!(output.status.code(), Some(3), "{output:?}");
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(
        text.contains("version.one-way-pair") && text.contains("2099-01-31"),
        "{text}"
    );

    let server = Server::start("version-data-jobs", "name: x\nto: 2.7.2\n");
    let output = server.run(&format!(
        "fleet manifests {fleet} --image i --version-data {data}"
    ));
    let text = String::from_utf8_lossy(&output.stdout);
    let flag = "--version-data=/etc/baoctl/baoctl-version-data.yaml";
    assert!(
        text.contains(flag) && text.contains("GHSA-test"),
        "{output:?}"
    );
}

#[test]
fn an_unusable_file_is_a_usage_error_before_any_connection() {
    let scratch = Scratch::new("version-data-invalid");
    let invalid = write(&scratch, "data.yaml", &DATA.replace("since", "from"));
    let missing = format!("{invalid}.missing");
    for line in [
        "preflight",
        "status -A",
        "upgrade rolling",
        "resume",
        "fleet plan f",
    ] {
        for (file, message) in [
            (&invalid, "line 5, irreversible[0].from"),
            (&missing, "cannot read"),
        ] {
            let output = command(line)
                .env("BAOCTL_VERSION_DATA", file)
                .output()
                .expect("it runs");
            assert_eq!(output.status.code(), Some(2), "{line}: {output:?}");
            assert!(
                String::from_utf8_lossy(&output.stderr).contains(message),
                "{output:?}"
            );
        }
    }
}
