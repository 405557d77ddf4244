//! The parts of an OpenBaoCluster's spec that the operator has not applied yet.

use std::collections::BTreeSet;

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct PendingSpec {
    /// The changed fields, such as `spec.audit`, without those that a run applies itself.
    pub(crate) fields: BTreeSet<String>,
    /// Whether more fields may have changed, because baoctl did not see what the operator last applied.
    pub(crate) is_partial: bool,
    /// The paths of the audit devices that the servers' configuration lacks.
    pub(crate) new_devices: Vec<String>,
    /// The paths of those that it has with other settings.
    pub(crate) changed_devices: Vec<String>,
    /// Whether the spec names another type of seal, or another key.
    pub(crate) changes_seal: bool,
}

impl PendingSpec {
    pub(crate) fn warning(&self) -> Option<String> {
        let fields: Vec<&str> = self.fields.iter().map(String::as_str).collect();
        (!fields.is_empty()).then(|| {
            format!(
                "the operator applies the change to {} when it is unpaused, and can then restart \
                 the pods without baoctl's checks",
                fields.join(", ")
            )
        })
    }
}
