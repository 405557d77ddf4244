//! The comparison of audit stanzas. A simulated cluster has no trial.

use serde_json::json;

use super::{
    configurations::{RAFT, chart},
    everyday::with_role,
};
use crate::{
    cli::trial::TrialArgs,
    model::{check::finding::Verdict, rights::Purpose},
    sim::kubernetes::{Key, Kind},
};

const DEVICE: &str = r#"audit "file" "log" { options { file_path = "stdout" } }"#;

#[test]
fn a_new_device_is_refused_untried_only_in_an_irreversible_upgrade() {
    for (to, stanza, is_refused) in [
        ("2.7.2", "", false),
        ("2.7.2", DEVICE, true),
        ("2.6.3", DEVICE, false),
    ] {
        let mut cluster = chart(to);
        let key = Key::new(Kind::StatefulSet, "vault", "prod");
        let set = cluster
            .world
            .lock()
            .kubernetes
            .object(&key)
            .expect("the StatefulSet")
            .to_string();
        let data = json!({ "extraconfig-from-values.hcl": format!("{RAFT}{stanza}") });
        let config =
            json!({ "kind": "ConfigMap", "metadata": { "name": "prod-config" }, "data": data });
        let stopping = cluster.preflight(
            "--only config.audit",
            Some(&format!("{set}\n---\n{config}")),
        );
        assert_eq!(!stopping.is_empty(), is_refused, "{to} {stanza}");
    }
}

#[test]
fn a_device_is_not_new_only_because_the_running_configuration_is_unreadable() {
    let mut cluster = with_role(chart("2.7.2"), Purpose::Rolling, TrialArgs::WAIVED);
    cluster.configure(&format!("{RAFT}{DEVICE}"));
    let finding = cluster.checked("config.audit");
    assert_eq!(finding.verdict, Verdict::Warn, "{finding:?}");
}
