//! What a preflight that does not pass ends with.

use crate::{
    error::Error,
    model::{
        exit_code::ExitCode,
        finding::{Finding, Verdict, reported},
    },
};

/// The error of a preflight that stops the upgrade: each cause once, with its remedy.
///
/// It is complete on its own, because a dry run and `--quiet` print no findings.
pub(super) fn refusal(findings: &[Finding]) -> Option<Error> {
    let mut causes = reported(findings);
    causes.retain(|(finding, _)| finding.verdict.stops());
    // A failure says more than a check that could not be evaluated.
    causes.sort_by_key(|(finding, _)| finding.verdict != Verdict::Fail);
    let ((first, blocked), others) = causes.split_first()?;
    let message = first.message_blocking(*blocked);
    let mut error = Error::new(
        ExitCode::PreflightFailed,
        format!("preflight failed: {}: {message}", first.id),
    )
    .steps(first.next_steps.clone());
    for (finding, blocked) in others {
        let message = finding.message_blocking(*blocked);
        error = error
            .hint(format!("Also fix {}: {message}", finding.id))
            .steps(finding.next_steps.clone());
    }
    Some(error.hint("This command changed nothing"))
}

/// Whether any check warns.
pub(super) fn warns(findings: &[Finding]) -> bool {
    findings
        .iter()
        .any(|finding| finding.verdict == Verdict::Warn)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// As recorded of servers that demand a client's certificate.
    #[test]
    fn servers_that_do_not_answer_are_the_reason_not_the_login_they_hinder() {
        let hindered = Finding {
            blocked_by: Some("bao.unsealed".to_owned()),
            ..Finding::unknown("auth.login", "no leader")
        };
        let cause = Finding::unknown("bao.unsealed", "prod-0: pass --client-cert FILE");
        let body = refusal(&[hindered, cause]).expect("unknown stops").body();
        assert_eq!(
            body.message,
            "preflight failed: bao.unsealed: prod-0: pass --client-cert FILE (blocks 1 other check)"
        );
        assert!(!body.hint.unwrap_or_default().contains("auth.login"));
    }

    #[test]
    fn a_failure_comes_first_and_every_other_cause_follows_with_its_remedy() {
        let unknown = Finding::unknown("auth.login", "denied").remedy("Use another token");
        let failed = Finding::fail("cluster.paused-by", "paused").remedy("Pass --end-pause");
        let body = refusal(&[unknown, failed]).expect("both stop").body();
        assert!(body.message.contains("cluster.paused-by"), "{body:?}");
        let hint = body.hint.unwrap_or_default();
        let positions = ["--end-pause", "auth.login: denied", "another token"]
            .map(|text| hint.find(text).expect(text));
        assert!(positions.is_sorted(), "{hint}");
    }
}
