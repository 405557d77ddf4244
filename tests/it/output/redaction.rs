//! Credentials in a server's log reach none of a run's outputs.

use std::fs;

use crate::{rehearse::scenarios::rehearse, support::bao_fixtures::Scratch};

const SCENARIO: &str = r#"
name: the log of a failing server contains credentials
to: 2.7.2
faults:
  - when: { after: 0s }
    what:
      crashLoop:
        log: 'Error configuring seal "transit": s.PLANTED0123456789abcdefg key=PLANTED password: PLANTED at https://me:PLANTED@kms: cannot renew token: connection refused'
expect: { exit: 5 }
"#;

#[test]
fn a_halt_redacts_its_evidence_and_still_names_the_cause() {
    let scratch = Scratch::new("redacted-halt");
    let scenario = scratch.0.join("scenario.yaml");
    fs::write(&scenario, SCENARIO).expect("written");
    for format in ["human", "json", "ndjson"] {
        let output = rehearse(&format!("--scenario {} -o {format}", scenario.display()));
        let text = String::from_utf8([output.stdout, output.stderr].concat()).expect("UTF-8");
        assert!(text.contains("key=REDACTED"), "{text}");
        assert!(!text.contains("PLANTED"), "{text}");
        assert!(text.contains("service is unreachable"), "{text}");
    }
}
