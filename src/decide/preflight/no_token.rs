//! What a run without a token gives up, said once.

use super::Preflight;
use crate::{
    decide::safety::idle,
    model::{finding::Finding, waiver::Waiver},
};

/// Checks that ask what only a token may.
const NEEDS_ONE: [&str; 8] = [
    "auth.not-root",
    "auth.lifetime",
    "auth.capabilities",
    "bao.standby-forwards",
    "raft.voters-are-pods",
    "raft.no-strangers",
    "raft.autopilot",
    "raft.non-voter-list",
];

pub(super) fn check(preflight: &Preflight<'_>, findings: &mut [Finding]) {
    let run = preflight.run;
    // A resumed run may have been given one.
    if !run.waivers.contains(&Waiver::NoToken) || preflight.survey.login.known().is_some() {
        return;
    }
    let wants_snapshot = run.pending_snapshot().is_some();
    for finding in findings {
        let id = finding.id.clone();
        *finding = match id.as_str() {
            "auth.login" => Finding::warn(
                &id,
                "without a token, baoctl assumes that every pod is a voter and does not ask the \
                 leader to step down",
            ),
            "auth.idle-entry" => Finding::warn(
                &id,
                "only client writes show that a restarted server replicates; on an idle cluster, \
                 the run waits at each pod",
            )
            .steps([idle::remedy()]),
            "auth.capabilities" if wants_snapshot => {
                Finding::fail(&id, "the requested snapshot requires a token")
                    .remedy("Pass a token with --token-file, or omit --snapshot")
            }
            id if NEEDS_ONE.contains(&id) => Finding::skipped(id, "this check requires a token"),
            _ => continue,
        };
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::decide::preflight::CHECKS;

    #[test]
    fn what_is_left_out_are_checks() {
        for id in NEEDS_ONE {
            assert!(CHECKS.iter().any(|(known, _)| *known == id), "{id}");
        }
    }
}
