//! Whether Kubernetes auth survives the replacement of the servers' pods.

use super::{Preflight, doubt};
use crate::model::{
    advice::{command::Command, next_step::NextStep},
    check::{CheckId, finding::Finding},
    fact::Fact,
    server::reviewer_token::{Authority, ReviewerToken},
};

const ID: CheckId = CheckId::BaoReviewerToken;

pub(super) fn check(preflight: &Preflight<'_>) -> Finding {
    match &preflight.survey.reviewer_tokens {
        None => Finding::skipped(ID, "there is no leader that baoctl can ask with its token"),
        Some(Fact::Unknown(why)) => {
            Finding::skipped(ID, format!("Kubernetes auth could not be read: {why}"))
        }
        Some(Fact::Known(tokens)) => {
            match warning(tokens, preflight.intent.subject.has_manifests()) {
                Some(warning) => doubt::raise(preflight, warning),
                None => Finding::pass(
                    ID,
                    if tokens.iter().any(ReviewerToken::may_end_with_pod) {
                        "an earlier run has accepted the stored reviewer token"
                    } else {
                        "no Kubernetes auth method stores a reviewer token that can end with a \
                         server's pod"
                    },
                ),
            }
        }
    }
}

fn warning(tokens: &[ReviewerToken], is_proposal: bool) -> Option<Finding> {
    let own = || {
        tokens
            .iter()
            .filter(|it| it.may_end_with_pod() && !it.is_accepted)
    };
    own().next()?;
    let mounts: Vec<&str> = own().map(|it| it.mount.as_str()).collect();
    let message = format!(
        "{} stores a token_reviewer_jwt; if that token came from a server's pod, every login \
         fails once the pod is replaced",
        mounts.join(", ")
    );
    let lasting =
        NextStep::note("If it is a long-lived token, accept it. Later runs do not ask again");
    Some(
        Finding::warn(ID, message).steps(own().map(|it| removal(it, is_proposal)).chain([lasting])),
    )
}

/// A write replaces all settings of the method, so it is printed only if logins are known to work afterwards.
fn removal(token: &ReviewerToken, is_proposal: bool) -> NextStep {
    let path = format!("{}config", token.mount);
    // The manifests can remove the servers' permission.
    if is_proposal {
        return NextStep::note(format!(
            "Keep that token in {path} for now. Without it, logins need server.authDelegator, \
             which a commit can disable"
        ));
    }
    if token.may_servers_review.is_none() {
        return NextStep::note(format!(
            "Do not remove that token from {path} unless the servers' ServiceAccount may create \
             TokenReviews. baoctl checks that with the Role that `baoctl rbac` prints"
        ));
    }
    if token.has_pem_keys || token.authority != Authority::Own {
        return NextStep::note(format!(
            "So that each server uses its own token, write {path} again with all its other \
             settings. That deletes the stored token, which cannot be read back"
        ));
    }
    let issuer = token.issuer.iter().flat_map(|it| {
        [
            "disable_iss_validation=false".to_owned(),
            format!("issuer={it}"),
        ]
    });
    let command = Command::new("bao", "write")
        .arg(path)
        .arg(format!("kubernetes_host={}", token.host))
        .args(issuer);
    NextStep::run(
        "To delete that token, which cannot be read back, so that each server uses its own",
        command,
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_removal_is_printed_only_if_logins_work_without_the_token() {
        let pem = |it| format!("-----BEGIN CERTIFICATE-----\n{it}\n-----END CERTIFICATE-----\n");
        let compared = |stored: String| {
            let mut authority = Authority::Stored(stored);
            authority.compare_with(&(pem("old") + &pem("own")));
            authority
        };
        let removal = "bao write auth/kubernetes/config kubernetes_host=https://kubernetes.default";
        for (authority, may_servers_review, is_accepted, expected) in [
            (Authority::Own, Some(true), false, Some(Some(removal))),
            (
                compared(pem("own").replace('\n', "\r\n")),
                Some(true),
                false,
                Some(Some(removal)),
            ),
            (
                compared(pem("own") + &pem("other")),
                Some(true),
                false,
                Some(None),
            ),
            (
                Authority::Stored(pem("unread")),
                Some(true),
                false,
                Some(None),
            ),
            (Authority::Own, None, false, Some(None)),
            (Authority::Own, Some(false), false, None),
            (Authority::Own, Some(true), true, None),
            (compared(pem("other")), Some(true), false, None),
        ] {
            let tokens = [ReviewerToken {
                mount: "auth/kubernetes/".to_owned(),
                host: "https://kubernetes.default".to_owned(),
                authority,
                issuer: None,
                has_pem_keys: false,
                settings: String::new(),
                may_servers_review,
                is_accepted,
            }];
            let command = warning(&tokens, false)
                .map(|it| it.next_steps[0].command.as_ref().map(ToString::to_string));
            assert_eq!(
                command.as_ref().map(Option::as_deref),
                expected,
                "{tokens:?}"
            );
            let mut steps = warning(&tokens, true)
                .into_iter()
                .flat_map(|it| it.next_steps);
            assert!(steps.all(|it| it.command.is_none()));
        }
    }
}
