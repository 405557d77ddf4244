//! The findings of a run without a token, which report each limitation once.

use super::Preflight;
use crate::{
    decide::safety::idle,
    model::check::{CheckId, finding::Finding, missing_flag::MissingFlag, waiver::Waiver},
};

pub(super) fn finding(preflight: &Preflight<'_>, id: CheckId) -> Option<Finding> {
    let run = preflight.run;
    // A run that started without a token may be resumed with one.
    if !run.waives(&Waiver::NoToken) || preflight.survey.login.known().is_some() {
        return None;
    }
    let wants_snapshot = run.pending_snapshot().is_some();
    Some(match id {
        CheckId::AuthLogin => Finding::warn(
            id,
            "without a token, baoctl assumes that every pod is a voter and does not ask the \
             leader to step down",
        ),
        CheckId::AuthIdleEntry => Finding::warn(
            id,
            "only client writes show that a restarted server replicates; on an idle cluster, the \
             run waits at each pod",
        )
        .steps([idle::remedy()]),
        CheckId::AuthCapabilities if wants_snapshot => {
            Finding::fail(id, "the requested snapshot requires a token")
                .remedy("Pass a token with --token-file, or omit --snapshot")
                .needs(MissingFlag::TokenFile)
        }
        _ => Finding::skipped(id, "this check requires a token"),
    })
}
