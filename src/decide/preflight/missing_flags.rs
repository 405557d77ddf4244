//! Which findings ask only for a flag.

use crate::model::check::{
    CheckId,
    finding::{Finding, reported},
    missing_flag::MissingFlag,
};

/// Whether only a flag keeps the run from starting, if anything does.
pub(crate) fn lacks_only_flags(findings: &[Finding]) -> bool {
    reported(findings)
        .into_iter()
        .all(|(it, _)| !it.verdict.stops() || !it.missing_flags.is_empty())
}

/// Whether a finding asks only for consent to a restart.
pub(super) fn needs_consent(finding: &Finding) -> bool {
    finding
        .missing_flags
        .iter()
        .any(|it| it.allows_restart() || it.is_one_way())
}

/// Whether an irreversible upgrade would start if the user consented to it and to its restarts.
pub(crate) fn lacks_only_consent(findings: &[Finding]) -> bool {
    let mut causes = reported(findings)
        .into_iter()
        .map(|it| it.0)
        .filter(|it| it.verdict.stops())
        .peekable();
    causes.peek().is_some() && causes.all(needs_consent)
}

/// The findings of a restart that is not due, which would also stop the next change.
pub(crate) fn against_next_change(findings: &[Finding], has_raft: bool) -> Vec<Finding> {
    let counts = |it: &&Finding| {
        it.verdict.stops()
            && !needs_consent(it)
            // A drain is temporary, and only some changes need a snapshot.
            && it.id != CheckId::WorkloadNodeDrain
            && !it.missing_flags.iter().any(MissingFlag::is_snapshot)
            && (has_raft || it.id != CheckId::WorkloadStorage)
    };
    reported(findings)
        .into_iter()
        .map(|it| it.0)
        .filter(counts)
        .cloned()
        .collect()
}
