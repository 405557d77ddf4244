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
        Some(Fact::Known(tokens)) => match warning(tokens) {
            Some(warning) => doubt::raise(preflight, warning),
            None => Finding::pass(
                ID,
                "no Kubernetes auth method stores a reviewer token for this cluster",
            ),
        },
    }
}

/// A token of another cluster cannot come from a server's pod.
fn warning(tokens: &[ReviewerToken]) -> Option<Finding> {
    let own = || tokens.iter().filter(|it| it.authority != Authority::Other);
    own().next()?;
    let mounts: Vec<&str> = own().map(|it| it.mount.as_str()).collect();
    let message = format!(
        "{} stores a token_reviewer_jwt; if that token came from a server's pod, every login \
         fails once the pod is replaced",
        mounts.join(", ")
    );
    Some(Finding::warn(ID, message).steps(own().map(removal)))
}

/// A write replaces all settings of the method.
fn removal(token: &ReviewerToken) -> NextStep {
    let path = format!("{}config", token.mount);
    if token.has_pem_keys {
        return NextStep::note(format!(
            "Write {path} again with its pem_keys and without that token, so that each server \
             uses its own"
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
        "To remove that token, so that each server uses its own",
        command,
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_token_that_can_be_of_this_cluster_is_reported() {
        let pem = |it| format!("-----BEGIN CERTIFICATE-----\n{it}\n-----END CERTIFICATE-----\n");
        let compared = |stored: String| {
            let mut authority = Authority::Stored(stored);
            authority.compare_with(&(pem("old") + &pem("own")));
            authority
        };
        for (authority, is_reported) in [
            (Authority::Own, true),
            (Authority::Stored(pem("unread")), true),
            (compared(pem("own").replace('\n', "\r\n")), true),
            (compared(pem("other")), false),
        ] {
            let token = ReviewerToken {
                mount: "auth/kubernetes/".to_owned(),
                host: "https://kubernetes.default".to_owned(),
                authority,
                issuer: None,
                has_pem_keys: false,
            };
            let command = warning(&[token]).map(|it| it.next_steps[0].command.clone());
            assert_eq!(
                command.flatten().map(|it| it.to_string()).as_deref(),
                is_reported.then_some(
                    "bao write auth/kubernetes/config kubernetes_host=https://kubernetes.default"
                )
            );
        }
    }
}
