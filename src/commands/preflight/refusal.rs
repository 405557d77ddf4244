//! Builds the error for a failed preflight.

use crate::{
    error::Error,
    model::{
        advice::next_step::NextStep,
        check::{
            CheckId,
            finding::{Finding, Verdict, reported},
            missing_flag::MissingFlag,
        },
        exit_code::ExitCode,
    },
};

/// Returns an error if any finding stops the upgrade. It lists each cause once, with its remedy.
///
/// The error must make sense on its own, because a dry run and `--quiet` print no findings.
pub(crate) fn refusal(findings: &[Finding]) -> Option<Error> {
    refusal_with(findings, vec![NextStep::unchanged("")])
}

/// Like `refusal`, with the steps in `last` after the remedies.
pub(crate) fn refusal_with(findings: &[Finding], mut last: Vec<NextStep>) -> Option<Error> {
    let causes = stopping_findings(findings);
    let ((first, blocked), others) = causes.split_first()?;
    let message = first.message_blocking(*blocked);
    let message = format!("preflight failed: {}: {message}", first.id);
    let code = if causes.iter().all(|it| it.0.is_unanswered) {
        last.insert(
            0,
            NextStep::note("A request got no response in time. Run this command again"),
        );
        ExitCode::Unreachable
    } else {
        ExitCode::PreflightFailed
    };
    let error = Error::new(code, message)
        .steps(first.next_steps.clone())
        .needs(flags_for(findings));
    Some(add_other_failures(error, others, last))
}

/// Extends `error`, which reports that the servers' CA is missing, with the other checks that
/// failed.
pub(crate) fn extend_ca_error(error: Error, findings: &[Finding], last: Vec<NextStep>) -> Error {
    let mut others = stopping_findings(findings);
    others.retain(|(finding, _)| finding.verdict == Verdict::Fail && finding.id != CheckId::BaoTls);
    add_other_failures(error.needs(flags_for(findings)), &others, last)
}

/// The names of the flags that these findings lack, or whose values they can come from.
fn flags_for(findings: &[Finding]) -> Vec<&str> {
    let stops = |id| findings.iter().any(|it| it.id == id && it.verdict.stops());
    let mut flags = Vec::new();
    let causes = stopping_findings(findings);
    for (finding, _) in causes {
        flags.extend(finding.missing_flags.iter().map(MissingFlag::name));
        flags.extend((finding.id == CheckId::AuthLogin).then_some("--auth-role"));
    }
    if stops(CheckId::BaoTls) && !stops(CheckId::WorkloadReplicasReady) {
        flags.extend(["--ca-cert", "--tls-server-name"]);
    }
    flags
}

fn stopping_findings(findings: &[Finding]) -> Vec<(&Finding, usize)> {
    let mut causes = reported(findings);
    causes.retain(|(finding, _)| finding.verdict.stops());
    // List failures first: they are more informative than checks that could not be evaluated.
    causes.sort_by_key(|(finding, _)| finding.verdict != Verdict::Fail);
    causes
}

fn add_other_failures(
    mut error: Error,
    causes: &[(&Finding, usize)],
    last: Vec<NextStep>,
) -> Error {
    for (finding, blocked) in causes {
        let message = finding.message_blocking(*blocked);
        error = error
            .hint(format!("Also fix {}: {message}", finding.id))
            .steps(finding.next_steps.clone());
    }
    error.steps(last)
}

/// Whether any check warns.
pub(crate) fn has_warning(findings: &[Finding]) -> bool {
    findings
        .iter()
        .any(|finding| finding.verdict == Verdict::Warn)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// These findings were recorded from servers that require a client certificate.
    #[test]
    fn the_error_reports_unreachable_servers_instead_of_the_login_check_they_block() {
        let hindered = Finding {
            blocked_by: Some("bao.unsealed".into()),
            ..Finding::unknown("auth.login".into(), "no leader")
        };
        let cause = Finding::unknown("bao.unsealed".into(), "prod-0: pass --client-cert FILE");
        let body = refusal(&[hindered, cause]).expect("unknown stops").body();
        assert_eq!(
            body.message,
            "preflight failed: bao.unsealed: prod-0: pass --client-cert FILE (blocks 1 other \
             check)"
        );
        assert!(!body.hint.unwrap_or_default().contains("auth.login"));
    }

    #[test]
    fn the_error_lists_failed_checks_before_inconclusive_ones_with_each_remedy() {
        let unknown = Finding::unknown("auth.login".into(), "denied").remedy("Use another token");
        let failed = Finding::fail("cluster.paused-by".into(), "paused").remedy("Pass --end-pause");
        let body = refusal(&[unknown, failed]).expect("both stop").body();
        assert!(body.message.contains("cluster.paused-by"), "{body:?}");
        let hint = body.hint.unwrap_or_default();
        let positions = ["--end-pause", "auth.login: denied", "another token"]
            .map(|text| hint.find(text).expect(text));
        assert!(positions.is_sorted(), "{hint}");
    }
}
