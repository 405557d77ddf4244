//! Tests the connection of the printed unseal command, while the server still runs.

use crate::{
    commands::connect::session::Session,
    model::{
        check::{CheckId, finding::Finding},
        observation::Observation,
        text::sanitize::sanitized,
    },
    ports::Clock,
};

/// Returns a warning if `bao status` fails with the same flags. Without `pods/exec`, nothing is tested.
pub(crate) async fn check_connection<T, C: Clock + 'static>(
    session: &Session<T, C>,
    observed: &Observation,
) -> Option<Finding> {
    // Exit code 2 means that the server is sealed.
    const SCRIPT: &str =
        r#"said=$(BAO_MAX_RETRIES=0 bao status "$@" 2>&1); [ $? != 1 ] || echo $said"#;
    let (pod, _) = observed.nodes.iter().find(|it| it.1.is_unsealed())?;
    let flags = Some(session.clients.flags(pod.as_str()))
        .filter(|it| !it.is_empty() && session.nodes.has_shamir_seal())?;
    let words: Vec<&str> = ["sh", "-c", SCRIPT, "sh"]
        .into_iter()
        .chain(flags.iter().map(String::as_str))
        .collect();
    let error = session
        .kubernetes
        .kube
        .exec(pod.as_str(), &words)
        .await
        .ok()?;
    let error = Some(sanitized(error.trim(), 300)).filter(|it| !it.is_empty())?;
    let message = format!(
        "the unseal command that baoctl prints may not work, because `bao status` fails in {pod}: \
         {error}"
    );
    Some(
        Finding::warn(CheckId::BaoAutoUnseal, message).remedy(
            "Before you continue, make sure that you can unseal a server in your usual way",
        ),
    )
}
