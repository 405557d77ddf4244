//! The changes to the spec that the operator applies after the run, without a trial or a safety gate.

use crate::{
    decide::{
        facts::downtime,
        preflight::{Preflight, doubt, is_irreversible},
    },
    model::check::{CheckId, finding::Finding},
};

const SEPARATELY: &str =
    "Revert that change for now, and apply it separately, before or after this upgrade";

pub(crate) fn check(preflight: &Preflight<'_>) -> Finding {
    const ID: CheckId = CheckId::OperatorSpec;
    let pending = &preflight.survey.pending_spec;
    match pending.warning() {
        // An unfinished run must be able to end.
        Some(message) if preflight.resuming => Finding::warn(ID, message).remedy(SEPARATELY),
        Some(message) => {
            let warning = Finding::warn(ID, message).remedy(SEPARATELY);
            doubt::raise(preflight, warning)
        }
        None if pending.is_partial && !preflight.resuming => Finding::warn(
            ID,
            "the operator may not have applied the current spec. It applies any change besides \
             the version later, without baoctl's checks",
        ),
        None => Finding::pass(ID, "no other change to the spec is known to be pending"),
    }
}

/// The result of a check that the same change would fail on a chart cluster. It is `usual` if that
/// stops the run, or if the run is unfinished, because that must be able to end.
pub(crate) fn refuse_fatal_change(preflight: &Preflight<'_>, usual: Finding) -> Finding {
    let pending = &preflight.survey.pending_spec;
    let is_fatal = is_irreversible(preflight) || downtime::is_unavoidable(preflight.run);
    let message = match usual.id {
        _ if usual.verdict.stops() || preflight.resuming => return usual,
        CheckId::ConfigSeal if pending.changes_seal => "spec.unseal names another seal or key, \
                                                        with which the servers would not unseal"
            .to_owned(),
        CheckId::ConfigAudit if !pending.changed_devices.is_empty() => format!(
            "spec.audit changes audit device {}, which OpenBao rejects, so no server could lead",
            pending.changed_devices.join(", ")
        ),
        CheckId::ConfigAudit if !pending.new_devices.is_empty() && is_fatal => format!(
            "spec.audit adds audit device {}, which no trial can try before the operator applies \
             it; if a leader cannot create it, no server can lead",
            pending.new_devices.join(", ")
        ),
        _ => return usual,
    };
    Finding::fail(usual.id, message).remedy(SEPARATELY)
}
