//! Maps errors from the API server to the engine's `PortError`.

use std::iter::successors;

use kube::core::Status;

use super::{hidden_credentials, login::LoginError, request_deadline::Overdue};
use crate::{
    model::text::{redact::redacted, sanitize::is_hostile},
    ports::PortError,
};

/// The maximum length of a message from a server. An admission message can quote a whole object.
const LONGEST: usize = 400;

/// Makes a server's message safe for a terminal or a status condition: one truncated line without
/// credentials or control characters. A hostile image or webhook must not control the terminal.
pub(crate) fn clean(text: &str) -> String {
    capped(text, LONGEST)
}

/// Like `clean`, with a different maximum length.
pub(crate) fn capped(text: &str, longest: usize) -> String {
    // A truncated credential would not be recognized, so redaction comes first.
    one_line(&redacted(text), longest)
}

/// Like [`capped`], for a text that is already redacted.
pub(crate) fn one_line(text: &str, longest: usize) -> String {
    let mut out = String::new();
    let mut space = false;
    for (taken, c) in text.trim().chars().enumerate() {
        if taken >= longest {
            out.push('…');
            break;
        }
        let blank = c.is_whitespace() || is_hostile(c);
        if !blank {
            out.push(c);
        } else if !space && !out.is_empty() {
            out.push(' ');
        }
        space = blank;
    }
    out
}

/// Converts a kube error to a `PortError`. `what` names the object, such as `statefulset prod`.
pub(crate) fn port_error(what: &str, error: kube::Error) -> PortError {
    if let kube::Error::Service(cause) = &error
        && let Some(overdue) = cause.downcast_ref::<Overdue>()
    {
        return PortError::no_answer(overdue.to_string());
    }
    if let kube::Error::Service(cause) = &error
        && let Some(login) = cause.downcast_ref::<LoginError>()
    {
        return PortError::no_answer(login.to_string());
    }
    match error {
        kube::Error::Api(status) => refusal(what, &status),
        // The connection failed or broke, so a write may have been applied.
        kube::Error::HyperError(_) | kube::Error::Service(_) | kube::Error::ReadEvents(_) => {
            PortError::no_answer(format!("{what}: {}", chain(&error)))
        }
        other => PortError::other(format!("{what}: {}", chain(&other))),
    }
}

/// Formats an error with its causes, because hyper reports the reason only in a cause.
pub(crate) fn chain(error: &(dyn std::error::Error + 'static)) -> String {
    let mut causes = successors(Some(error), |error| error.source());
    if let Some(text) = causes.find_map(hidden_credentials::safe_message) {
        return clean(&text);
    }
    let mut text = error.to_string();
    let mut cause = error.source();
    while let Some(inner) = cause {
        let inner_text = inner.to_string();
        if !text.contains(&inner_text) {
            text.push_str(": ");
            text.push_str(&inner_text);
        }
        cause = inner.source();
    }
    clean(&text)
}

fn refusal(what: &str, status: &Status) -> PortError {
    let message = text_of(status);
    if let Some(policy) = denying_policy(&status.message) {
        return PortError::Denied {
            policy: Some(policy),
            message,
        };
    }
    match status.code {
        401 => PortError::Unauthenticated(message),
        403 if is_denied_by_plugin(&status.message) => PortError::Denied {
            policy: None,
            message,
        },
        403 => PortError::Forbidden(message),
        404 => PortError::NotFound(what.to_owned()),
        409 => PortError::Conflict {
            what: what.to_owned(),
        },
        400 | 422 => PortError::Invalid(message),
        429 => PortError::TooManyRequests(message),
        // An eviction returns this 500 if several budgets select the pod. Unlike other 500s, it is
        // a definite refusal: a retry gets the same response.
        500 if status.message.contains("more than one PodDisruptionBudget") => PortError::Denied {
            policy: None,
            message,
        },
        // The write may or may not have been stored after a gateway timeout, an unavailable
        // webhook, or an etcd member that restarts or loses its leader. Match on the status code
        // alone, because each cause has a different message (kubernetes#65062, kubernetes#94155).
        500 | 502..=504 => PortError::no_answer(format!("{what}: {message}")),
        _ => PortError::other(format!("{what}: {message}")),
    }
}

/// Returns the message plus any causes that it does not already contain. A refused eviction reports
/// the disruption budget's numbers in a cause.
fn text_of(status: &Status) -> String {
    let mut text = status.message.clone();
    if let Some(details) = &status.details {
        for cause in &details.causes {
            if !cause.message.is_empty() && !text.contains(&cause.message) {
                text.push_str(" (");
                text.push_str(&cause.message);
                text.push(')');
            }
        }
    }
    if text.is_empty() {
        text.clone_from(&status.reason);
    }
    clean(&text)
}

/// Returns the policy or webhook named in an admission denial. The status code cannot identify a
/// denial, because a policy responds with 422 or 403 depending on its `reason`.
fn denying_policy(message: &str) -> Option<String> {
    let between = |open: &str, close: char| {
        let rest = &message[message.find(open)? + open.len()..];
        rest.find(close).map(|end| clean(&rest[..end]))
    };
    if message.contains("denied request") || message.contains("denied the request") {
        between("ValidatingAdmissionPolicy '", '\'')
            .or_else(|| between("admission webhook \"", '"'))
    } else {
        None
    }
}

/// Whether a 403 comes from an admission plugin (quotas, pod security) rather than from
/// authorization.
fn is_denied_by_plugin(message: &str) -> bool {
    message.contains("exceeded quota") || message.contains("violates PodSecurity")
}

#[cfg(test)]
mod tests {
    use kube::core::{
        Status,
        response::{StatusCause, StatusDetails},
    };

    use super::*;

    fn answer(code: u16, message: &str) -> PortError {
        let status = Status::failure(message, "").with_code(code);
        port_error("statefulset prod", kube::Error::Api(Box::new(status)))
    }

    #[test]
    fn an_admission_denial_names_its_policy_regardless_of_status_code() {
        for code in [403, 422] {
            let error = answer(
                code,
                "statefulsets.apps \"prod\" is forbidden: ValidatingAdmissionPolicy \
                 'lock-managed-resource-mutations' with binding 'lock' denied request: no",
            );
            assert!(
                matches!(&error, PortError::Denied { policy: Some(name), .. }
                    if name == "lock-managed-resource-mutations"),
                "{error:?}"
            );
        }
        let error = answer(
            400,
            "admission webhook \"a.example\" denied the request: no",
        );
        assert!(
            matches!(&error, PortError::Denied { policy: Some(name), .. } if name == "a.example"),
            "{error:?}"
        );
    }

    #[test]
    fn rbac_denials_are_distinguished_from_admission_denials() {
        assert!(matches!(
            answer(403, "User \"a\" cannot patch resource \"statefulsets\""),
            PortError::Forbidden(_)
        ));
        assert!(matches!(
            answer(403, "pods \"x\" is forbidden: exceeded quota: q"),
            PortError::Denied { policy: None, .. }
        ));
    }

    #[test]
    fn status_codes_map_to_error_kinds() {
        assert!(matches!(answer(404, "no"), PortError::NotFound(_)));
        assert!(matches!(answer(409, "no"), PortError::Conflict { .. }));
        assert!(matches!(answer(422, "no"), PortError::Invalid(_)));
        assert!(matches!(answer(504, "no"), PortError::NoAnswer(_)));
        let closing = "rpc error: code = Unavailable desc = transport is closing";
        for unknown in ["etcdserver: leader changed", closing] {
            assert!(matches!(answer(500, unknown), PortError::NoAnswer(_)));
        }
        let budgets = "This pod has more than one PodDisruptionBudget, which the eviction \
                       subresource does not support.";
        assert!(matches!(answer(500, budgets), PortError::Denied { .. }));
    }

    #[test]
    fn a_refused_eviction_includes_the_cause_from_the_disruption_budget() {
        let mut status = Status::failure("Cannot evict pod", "TooManyRequests").with_code(429);
        status.details = Some(StatusDetails {
            name: String::new(),
            group: String::new(),
            kind: String::new(),
            uid: String::new(),
            causes: vec![StatusCause {
                reason: "DisruptionBudget".to_owned(),
                message: "needs 2 healthy pods and has 2".to_owned(),
                field: String::new(),
            }],
            retry_after_seconds: 10,
        });
        let error = port_error("pod prod-2", kube::Error::Api(Box::new(status)));
        assert_eq!(
            error,
            PortError::TooManyRequests(
                "Cannot evict pod (needs 2 healthy pods and has 2)".to_owned()
            )
        );
    }

    #[test]
    fn error_text_is_truncated_to_one_line_without_control_characters() {
        assert_eq!(clean("a\u{1b}[31m\n\n b"), "a [31m b");
        assert_eq!(clean("a\u{202e}b\u{9b}c"), "a b c");
        assert_eq!(capped("abcdef", 3), "abc…");
    }

    #[test]
    fn a_credential_is_redacted_before_the_text_is_truncated() {
        assert_eq!(capped("a s.PLANTED0123456789abcdefg", 12), "a REDACTED");
        assert_eq!(
            answer(422, "invalid value postgres://me:PLANTED@db"),
            PortError::Invalid("invalid value postgres://REDACTED@db".to_owned())
        );
    }
}
