//! Finds the programs in a server's pod that could initialize an empty server.

use k8s_openapi::api::core::v1::{Container, PodSpec};

use crate::{
    k8s::{client::errors::clean, names::CONTAINER},
    model::config::setting::PodScript,
};

/// Returns the sidecars and `postStart` hooks, and any other container that visibly initializes.
pub(super) fn of(spec: &PodSpec) -> Vec<PodScript> {
    let is_sidecar = |it: &&Container| it.restart_policy.as_deref() == Some("Always");
    let sidecars = spec.init_containers.iter().flatten().filter(is_sidecar);
    let mut scripts = Vec::new();
    for container in spec.containers.iter().chain(sidecars) {
        let place = format!("container {}", clean(&container.name));
        if let Some(hook) = container
            .lifecycle
            .as_ref()
            .and_then(|it| it.post_start.as_ref())
        {
            scripts.push(PodScript {
                place: format!("the postStart hook of {place}"),
                initializes: initializes(hook.exec.iter().flat_map(|it| &it.command)),
            });
        }
        let initializes = initializes(container.command.iter().chain(&container.args));
        if initializes || container.name != CONTAINER {
            scripts.push(PodScript { place, initializes });
        }
    }
    scripts
}

fn initializes<'a>(lists: impl Iterator<Item = &'a Vec<String>>) -> bool {
    let text = lists
        .flatten()
        .map(String::as_str)
        .collect::<Vec<_>>()
        .join(" ");
    let calls_api = text.contains("sys/init") && text.contains("_shares");
    calls_api
        || text
            .split(['\n', ';', '|', '&', ')', '`', '>'])
            .any(|command| {
                let words: Vec<&str> = command.split_whitespace().collect();
                let only_reads = words
                    .iter()
                    .any(|it| it.trim_start_matches('-') == "status");
                words.windows(2).any(|it| it == ["operator", "init"]) && !only_reads
                    || words.contains(&"unseal") && words.contains(&"--init")
            })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_a_command_that_initializes_is_flagged() {
        for (script, expected) in [
            (
                "bao operator init -status || bao  operator init > keys",
                true,
            ),
            ("keys=$(vault operator init)", true),
            (r#"curl -d '{"secret_shares":1}' $ADDR/v1/sys/init"#, true),
            ("bank-vaults unseal --init", true),
            ("until bao operator init -status; do sleep 1; done", false),
            ("curl $ADDR/v1/sys/init", false),
        ] {
            let command = json!(["sh", "-c", script]);
            let spec = json!({ "containers": [
                { "name": CONTAINER, "lifecycle": { "postStart": { "exec": { "command": command } } } },
                { "name": "sidecar", "args": command },
            ] });
            let found = of(&serde_json::from_value(spec).expect("a pod spec"));
            let flags: Vec<bool> = found.iter().map(|it| it.initializes).collect();
            assert_eq!(flags, [expected; 2], "{script}");
        }
    }
}
