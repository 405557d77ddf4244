//! Commands beside an operator whose protocol baoctl does not know.

use serde_json::json;

use super::idle_cluster::{edit, transcript};
use crate::support::served::Server;

fn serve(name: &str) -> Server {
    let server = Server::start(name, "name: x\nto: 2.7.2\n");
    let condition = json!({ "type": "VoterTemplateCurrent", "status": "True", "reason": "Current",
        "message": "", "lastTransitionTime": "2026-11-18T11:00:00Z", "observedGeneration": 1 });
    edit(&server, json!({ "status": { "conditions": [condition] } }));
    server
}

#[test]
fn upgrades_and_repairs_exit_with_3_and_write_nothing() {
    let server = serve("later-refused");
    let before = server.world().kubernetes.revision();
    for line in [
        "upgrade rolling prod -n vault --to 2.6.4 --yes",
        "upgrade rolling prod -n vault --restart --yes",
        "upgrade bluegreen prod -n vault --to 2.6.4 --yes",
        "upgrade rollback prod -n vault --take-over --yes",
        "resume prod -n vault --take-over --yes",
        "preflight prod -n vault --to 2.6.4 --trial",
        "repair member prod prod-1 -n vault --yes",
        "repair quorum prod -n vault --survivor prod-0 --yes",
    ] {
        let text = transcript(&server, line);
        assert!(text.ends_with("\n3\n\n"), "{text}");
        assert!(text.contains("baoctl snapshot save prod"), "{text}");
    }
    assert_eq!(server.world().kubernetes.revision(), before);
}

#[test]
fn a_pause_begins_and_ends_and_status_suggests_no_refused_command() {
    let server = serve("later-paused");
    for line in [
        "pause prod -n vault",
        "resume prod -n vault",
        "pause prod -n vault",
    ] {
        let text = transcript(&server, line);
        assert!(text.ends_with("\n0\n\n"), "{text}");
    }
    edit(&server, json!({ "spec": { "version": "2.7.2" } }));
    for line in ["status prod -n vault", "resume prod -n vault"] {
        let text = transcript(&server, line);
        assert!(text.contains(r#"{"spec":{"paused":false}}"#), "{text}");
        assert!(!text.contains("baoctl upgrade"), "{text}");
    }
}
