//! The findings of a run without a token, which report each limitation once.

use super::Preflight;
use crate::{
    decide::safety::idle,
    model::{check_id, finding::Finding, waiver::Waiver},
};

/// The checks that require a token.
const NEEDS_ONE: [&str; 8] = [
    check_id::AUTH_NOT_ROOT,
    check_id::AUTH_LIFETIME,
    check_id::AUTH_CAPABILITIES,
    check_id::BAO_STANDBY_FORWARDS,
    check_id::RAFT_VOTERS_ARE_PODS,
    check_id::RAFT_NO_STRANGERS,
    check_id::RAFT_AUTOPILOT,
    check_id::RAFT_NON_VOTER_LIST,
];

pub(super) fn finding(preflight: &Preflight<'_>, id: &str) -> Option<Finding> {
    let run = preflight.run;
    // A run that started without a token may be resumed with one.
    if !run.waivers.contains(&Waiver::NoToken) || preflight.survey.login.known().is_some() {
        return None;
    }
    let wants_snapshot = run.pending_snapshot().is_some();
    Some(match id {
        check_id::AUTH_LOGIN => Finding::warn(
            id,
            "without a token, baoctl assumes that every pod is a voter and does not ask the \
             leader to step down",
        ),
        check_id::AUTH_IDLE_ENTRY => Finding::warn(
            id,
            "only client writes show that a restarted server replicates; on an idle cluster, the \
             run waits at each pod",
        )
        .steps([idle::remedy()]),
        check_id::AUTH_CAPABILITIES if wants_snapshot => {
            Finding::fail(id, "the requested snapshot requires a token")
                .remedy("Pass a token with --token-file, or omit --snapshot")
                .needs("--token-file FILE")
        }
        id if NEEDS_ONE.contains(&id) => Finding::skipped(id, "this check requires a token"),
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::decide::preflight::CHECKS;

    #[test]
    fn every_check_that_needs_a_token_is_a_known_check() {
        for id in NEEDS_ONE {
            assert!(CHECKS.iter().any(|(known, _)| *known == id), "{id}");
        }
    }
}
