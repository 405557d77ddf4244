//! Whether Kubernetes auth survives the replacement of the servers' pods.

use crate::model::{check_id, fact::Fact, finding::Finding};

/// `mounts` are the auth methods that store a reviewer token. OpenBao does not show that token, so
/// this cannot tell which pod it is bound to.
pub(super) fn check(mounts: Option<&Fact<Vec<String>>>) -> Finding {
    const ID: &str = check_id::BAO_REVIEWER_TOKEN;
    match mounts {
        None => Finding::skipped(ID, "there is no leader that baoctl can ask with its token"),
        Some(Fact::Unknown(why)) => {
            Finding::skipped(ID, format!("Kubernetes auth could not be read: {why}"))
        }
        Some(Fact::Known(mounts)) if mounts.is_empty() => {
            Finding::pass(ID, "no Kubernetes auth method stores a reviewer token")
        }
        Some(Fact::Known(mounts)) => {
            let message = format!(
                "{} stores a token_reviewer_jwt; if that token came from a server's pod, every \
                 login fails once the pod is replaced",
                mounts.join(", ")
            );
            Finding::warn(ID, message).remedy(
                "If it did, write the method's config again without token_reviewer_jwt, so that \
                 each server uses its own token",
            )
        }
    }
}
