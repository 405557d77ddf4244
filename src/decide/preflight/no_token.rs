//! What a run without a token gives up, said once.

use crate::{
    decide::idle,
    model::{finding::Finding, waiver::Waiver},
};

use super::Preflight;

/// Checks that ask what only a token may.
const NEEDS_ONE: [&str; 7] = [
    "auth.not-root",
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
    let wants_snapshot = run.snapshot_wanted.is_some() && run.snapshot.is_none();
    for finding in findings {
        let id = finding.id.clone();
        *finding = match id.as_str() {
            "auth.login" => Finding::warn(
                &id,
                "no token is used: every pod is taken for a voter, and the leader is not asked to step down",
            ),
            "auth.idle-entry" => Finding::warn(
                &id,
                "only clients' writes show that a restarted node follows: without any the run waits at each pod",
            ).remedy(idle::remedy()),
            "auth.capabilities" if wants_snapshot => Finding::fail(
                &id,
                "a snapshot is asked for, and only a token may take one",
            )
            .remedy("give a token with --token-file, or leave out --snapshot"),
            id if NEEDS_ONE.contains(&id) => Finding::skipped(id, "it takes a token to see"),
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
