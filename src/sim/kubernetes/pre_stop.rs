//! How long a container's `preStop` hook delays its SIGTERM.

use std::time::Duration;

use serde_json::Value;

/// The duration of the `sleep` at the start of a container's `preStop` command.
pub(super) fn sleeps(container: &Value) -> Duration {
    let command = &container["lifecycle"]["preStop"]["exec"]["command"];
    let words = command.as_array().into_iter().flatten();
    let text = words
        .filter_map(Value::as_str)
        .next_back()
        .unwrap_or_default();
    let slept = text
        .strip_prefix("sleep ")
        .and_then(|rest| rest.split(' ').next());
    Duration::from_secs(slept.and_then(|seconds| seconds.parse().ok()).unwrap_or(0))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_sleep_duration_is_parsed_from_the_helm_chart_pre_stop_hook() {
        // The Helm chart's `preStop` command. The test parses it and never runs it.
        let text = "sleep 5 && kill -SIGTERM $(pidof bao)";
        let hook = json!({ "exec": { "command": ["/bin/sh", "-c", text] } });
        let server = json!({ "name": "openbao", "lifecycle": { "preStop": hook } });
        assert_eq!(sleeps(&server), Duration::from_secs(5));
        assert_eq!(sleeps(&json!({ "name": "openbao" })), Duration::ZERO);
    }
}
