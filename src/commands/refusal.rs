//! What a preflight that does not pass ends with.

use crate::{
    error::Error,
    model::{
        exit_code::ExitCode,
        finding::{Finding, Verdict},
    },
};

/// The first check that asks every server.
const SERVERS_ANSWER: &str = "bao.unsealed";

/// The error of a preflight that stops the upgrade.
pub(super) fn refusal(findings: &[Finding]) -> Option<Error> {
    let stopping: Vec<&Finding> = findings
        .iter()
        .filter(|finding| finding.verdict.stops())
        .collect();
    // What failed says more than what is unknown, and servers that do not answer are
    // why a login at the leader is unknown.
    let first = stopping
        .iter()
        .find(|finding| finding.verdict == Verdict::Fail)
        .or_else(|| stopping.iter().find(|finding| finding.id == SERVERS_ANSWER))
        .or(stopping.first())?;
    let ids: Vec<&str> = stopping.iter().map(|finding| finding.id.as_str()).collect();
    let alone = stopping.len() == 1;
    let of = if alone {
        String::new()
    } else {
        format!(" ({})", ids.join(", "))
    };
    let mut error = Error::new(
        ExitCode::PreflightFailed,
        format!("preflight failed{of}: {}: {}", first.id, first.message),
    );
    for finding in &stopping {
        let mut steps = finding.next_steps.clone();
        if let Some(step) = steps.first_mut().filter(|_| !alone) {
            step.description = format!("{}: {}", finding.id, step.description);
        }
        error = error.steps(steps);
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
        let hindered = Finding::unknown("auth.login", "no pod says that it is the leader");
        let cause = Finding::unknown(SERVERS_ANSWER, "prod-0: give --client-cert FILE");
        let found = [hindered, cause];
        let error = refusal(&found).expect("unknown stops").to_string();
        assert!(
            error.ends_with("bao.unsealed: prod-0: give --client-cert FILE"),
            "{error}"
        );
    }
}
