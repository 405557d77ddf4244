//! Whether the target version can write the cluster's audit logs.

use super::{Preflight, Supplement};
use crate::model::{check_id, command::Command, finding::Finding, version_data::Feature};

/// Checks for audit formats that the target removes. A server without a working audit device cannot
/// become leader.
pub(super) fn check(preflight: &Preflight<'_>, supplement: &Supplement) -> Finding {
    const ID: &str = check_id::VERSION_REMOVED_AUDIT;
    let (from, to) = (&preflight.run.from, &preflight.run.target.version);
    let removed = supplement.versions.removed(Feature::AuditFormat, from, to);
    if removed.is_empty() {
        return Finding::pass(ID, "the target version removes no audit format");
    }
    let mut configured = supplement
        .servers
        .iter()
        .flat_map(|it| &it.next.audit_formats);
    if let Some(format) = configured.find(|it| removed.contains(&it.as_str())) {
        let message =
            format!("{to} does not include the audit format {format}, which an audit stanza uses");
        return Finding::fail(ID, message)
            .remedy("Replace that audit device with one that writes json");
    }
    Finding::warn(
        ID,
        format!(
            "{to} no longer includes these audit formats: {}",
            removed.join(", ")
        ),
    )
    .run(
        "Check the audit devices that were enabled through the API",
        Command::new("bao", "audit list -detailed"),
    )
}
