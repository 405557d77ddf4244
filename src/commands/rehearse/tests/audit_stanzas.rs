//! The comparison of audit stanzas. A simulated cluster has no trial.

use super::configurations::{RAFT, chart};
use crate::model::finding::Verdict::{Fail, Pass, Warn};

#[test]
fn a_new_device_is_refused_untried_only_in_an_irreversible_upgrade() {
    let device = r#"audit "file" "log" { options { file_path = "stdout" } }"#;
    for (to, stanza, verdict) in [
        ("2.7.2", "", Pass),
        ("2.7.2", device, Fail),
        ("2.6.3", device, Warn),
    ] {
        let mut cluster = chart(to);
        cluster.configure(&format!("{RAFT}{stanza}"));
        let finding = cluster.checked("config.audit");
        assert_eq!(finding.verdict, verdict, "{to}: {finding:?}");
    }
}
