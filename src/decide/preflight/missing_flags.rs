//! A command that lacks the flags for a restart leaves a new configuration unapplied, and succeeds.

use crate::model::{
    check_id,
    finding::{Finding, Verdict, reported},
};

/// Whether only a flag or a login keeps the restart from starting, if anything does. A credential that
/// does not work is a failure, because the user expects it to apply changes.
pub(crate) fn lacks_only_flags(findings: &[Finding], has_credential: bool) -> bool {
    reported(findings).into_iter().all(|(it, _)| {
        !it.verdict.stops()
            || !it.missing_flags.is_empty()
            || !has_credential && check_id::OF_TOKEN.contains(&it.id.as_str())
    })
}

/// Preflight must not fail where the upgrade only warns.
pub(crate) fn warn_about_flags(findings: &mut [Finding], has_credential: bool) {
    if lacks_only_flags(findings, has_credential) {
        for finding in findings.iter_mut().filter(|it| it.verdict.stops()) {
            finding.verdict = Verdict::Warn;
        }
    }
}
