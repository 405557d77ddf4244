//! `preflight` with a Role that allows only reads, as in the job of a pull request. It passes what it can
//! check, and says what it did not check.

use super::{Preflight, Subject};
use crate::model::{
    check::{
        CheckId, Need,
        finding::{Finding, Verdict},
    },
    server::login_failure::{LoginFailure, NoJwt},
    survey::{Permission, Survey},
};

/// A port-forward and a token are created, but change nothing.
fn is_write(permission: &Permission) -> bool {
    !["get", "list", "watch"].contains(&permission.verb.as_str())
        && !["pods/portforward", "serviceaccounts/token"].contains(&permission.resource.as_str())
}

/// Whether the account is denied every write of the run.
pub(crate) fn is_read_only(survey: &Survey) -> bool {
    let mut writes = survey
        .permissions
        .iter()
        .filter(|it| is_write(&it.0))
        .peekable();
    writes.peek().is_some() && writes.all(|it| it.1.known() == Some(&false))
}

/// Whether these checks precede no run, and the account could start none.
pub(crate) fn applies(preflight: &Preflight<'_>) -> bool {
    !matches!(preflight.intent.subject, Subject::Run) && is_read_only(preflight.survey)
}

/// Skips the checks that the account cannot run, and names them in the result of `kube.permissions`.
pub(super) fn adapt(preflight: &Preflight<'_>, has_trial: bool, findings: &mut [Finding]) {
    let survey = preflight.survey;
    let mut unchecked = vec!["the permissions of the upgrade".to_owned()];
    if survey.config.known().is_none() {
        unchecked.push("the configuration".to_owned());
    }
    let lacks_login = survey.login.unknown().is_some()
        && matches!(
            survey.login_failure,
            Some(LoginFailure::NoJwt {
                cause: NoJwt::Forbidden,
                ..
            })
        );
    if survey.login_deferred || lacks_login {
        unchecked.push("the login, Raft".to_owned());
    }
    for finding in &mut *findings {
        let id = finding.id;
        if lacks_login && [Some(id), finding.blocked_by].contains(&Some(CheckId::AuthLogin)) {
            *finding = Finding::skipped(id, "this account may not log in");
            continue;
        }
        let is_unchecked = match id {
            CheckId::TrialServer => has_trial,
            _ if id.needs(Need::BlueGreenReads) => finding.verdict == Verdict::Unknown,
            _ => id.needs(Need::Writes) && finding.verdict.stops(),
        };
        if is_unchecked {
            unchecked.push(id.to_string());
            *finding = Finding::skipped(id, "this account may only read");
        }
    }
    let message = format!(
        "this account may only read, so baoctl did not check {}",
        unchecked.join(", ")
    );
    for finding in findings {
        if finding.id == CheckId::KubePermissions && finding.verdict != Verdict::Ignored {
            *finding = Finding::warn(CheckId::KubePermissions, &message);
        }
    }
}
