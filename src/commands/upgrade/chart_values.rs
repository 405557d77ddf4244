//! Translates advice for a user of the chart in `examples/chart`, who passes no flags.

use crate::model::advice::next_step::NextStep;

/// The flags, and the values that stand for them.
const VALUES: [(&str, &str); 13] = [
    ("--accept-one-way", "maxVersion"),
    ("--allow-downtime", "allowDowntime"),
    ("--auth-mount", "auth.mount"),
    ("--auth-role", "auth.role"),
    ("--ca-cert", "ca"),
    (
        "--client-cert",
        "extraArgs, with extraVolumes and extraVolumeMounts,",
    ),
    ("--connect direct", "extraArgs"),
    ("--connect port-forward", "networkPolicy.enabled"),
    ("--ignore-check", "extraArgs"),
    ("--jwt-audience", "auth.audience"),
    ("--no-trial", "extraArgs"),
    ("--tls-server-name", "ca.serverName"),
    ("--wait-for-unseal", "hasUnsealer"),
];

/// Names the value of each flag that one of the `texts` has.
pub(super) fn for_flags<'a>(texts: &(impl Iterator<Item = &'a str> + Clone)) -> Option<NextStep> {
    let values: Vec<String> = VALUES
        .iter()
        .filter(|(flag, _)| texts.clone().any(|it| it.contains(flag)))
        .map(|(flag, value)| format!("the value {value} sets {flag}"))
        .collect();
    (!values.is_empty())
        .then(|| NextStep::note(format!("In baoctl's chart, {}", values.join(", and "))))
}

pub(super) fn for_silent_api_server() -> NextStep {
    NextStep::note(
        "If a NetworkPolicy blocks this pod, set networkPolicy.enabled in baoctl's chart, and \
         check that networkPolicy.egress has the API server's port",
    )
}
