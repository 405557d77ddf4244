//! Compares a pod template with a running server's pod.

use std::collections::BTreeSet;

use k8s_openapi::api::core::v1::{Container, EnvVar, Pod, PodSpec, Probe};
use serde_json::{Value, json};

use crate::{
    k8s::{client::errors::clean, names::CONTAINER},
    model::{
        server_details::{ConfigDetails, ServerDetails},
        trial::Unchanged,
    },
};

/// The parts of a pod that a trial leaves out, by name. Only fields without a default are compared,
/// because a proposed template has no defaults yet.
fn left_out(spec: &PodSpec) -> Vec<(String, Value)> {
    let probe = |it: &Option<Probe>| {
        json!(it.as_ref().map(|it| json!([
            it.exec,
            it.http_get.as_ref().map(|it| json!([it.path, it.port]))
        ])))
    };
    let apart = spec
        .affinity
        .as_ref()
        .and_then(|it| it.pod_anti_affinity.as_ref());
    let apart = apart.and_then(|it| {
        it.required_during_scheduling_ignored_during_execution
            .as_ref()
    });
    let mut parts = vec![
        ("the anti-affinity".to_owned(), json!(apart)),
        (
            "the topology spread constraints".to_owned(),
            json!(spec.topology_spread_constraints),
        ),
        (
            "hostNetwork".to_owned(),
            json!(spec.host_network.filter(|it| *it)),
        ),
    ];
    for it in spec
        .init_containers
        .iter()
        .flatten()
        .chain(&spec.containers)
    {
        if it.name != CONTAINER {
            parts.push((
                format!("container {}", clean(&it.name)),
                json!([it.image, it.command, it.args]),
            ));
            continue;
        }
        let own = [
            (
                "the resource requests",
                json!(it.resources.as_ref().and_then(|it| it.requests.as_ref())),
            ),
            (
                "the postStart hook",
                json!(it.lifecycle.as_ref().and_then(|it| it.post_start.as_ref())),
            ),
            ("the readiness probe", probe(&it.readiness_probe)),
            ("the liveness probe", probe(&it.liveness_probe)),
            ("the startup probe", probe(&it.startup_probe)),
        ];
        parts.extend(own.map(|(name, value)| (name.to_owned(), value)));
    }
    parts
}

/// Names what the template adds or changes, but the trial leaves out. `tried` are its init containers.
pub(super) fn untried(
    running: &Pod,
    next: &PodSpec,
    details: &ServerDetails,
    tried: &[String],
) -> Vec<String> {
    let before = running.spec.as_ref().map(left_out).unwrap_or_default();
    let is_tried = |name: &str| {
        tried
            .iter()
            .any(|it| name.strip_prefix("container ") == Some(it))
    };
    let changed = left_out(next)
        .into_iter()
        .filter(|it| !it.1.is_null() && !before.contains(it) && !is_tried(&it.0));
    // Such a listener requests its certificate through ACME, which a trial must not do.
    let uses_acme = |it: &ConfigDetails| {
        it.listeners
            .iter()
            .any(|it| !it.is_plain && it.certificate_file.is_none())
    };
    let starts_acme = uses_acme(&details.next) && !details.running.as_ref().is_some_and(uses_acme);
    let listener = starts_acme.then(|| "a listener with TLS but without a certificate".to_owned());
    changed.map(|it| it.0).chain(listener).collect()
}

pub(super) fn unchanged(
    running: &Pod,
    next: &PodSpec,
    image: &str,
    details: &ServerDetails,
) -> Unchanged {
    let Some(now) = &running.spec else {
        return Unchanged::default();
    };
    let server = |spec: &PodSpec| {
        spec.containers
            .iter()
            .find(|it| it.name == CONTAINER)
            .cloned()
            .unwrap_or_default()
    };
    let (old, new) = (server(now), server(next));
    // Admission adds variables for a cloud identity, but none of these.
    let routing = |it: &Container| -> Vec<EnvVar> {
        let selects_service = |name: &str| {
            [
                "PROXY",
                "ENDPOINT_URL",
                "_ENDPOINT",
                "VAULT_ADDR",
                "BAO_ADDR",
                "TRANSIT_ADDR",
            ]
            .iter()
            .any(|it| name.to_uppercase().contains(it))
        };
        it.env
            .iter()
            .flatten()
            .filter(|it| selects_service(&it.name))
            .cloned()
            .collect()
    };
    let resolution = |it: &PodSpec| {
        json!([
            it.dns_policy.as_deref().unwrap_or("ClusterFirst"),
            it.dns_config,
            it.host_aliases
        ])
    };
    let nodes = |it: &PodSpec| {
        json!([
            it.node_selector,
            it.affinity
                .as_ref()
                .map(|it| json!([it.node_affinity, it.pod_affinity]))
                .filter(|it| *it != json!([null, null]))
        ])
    };
    Unchanged {
        image: old.image.as_deref() == Some(image),
        seal: details
            .running
            .as_ref()
            .is_some_and(|it| it.seal == details.next.seal)
            && (routing(&old), &old.env_from) == (routing(&new), &new.env_from)
            && resolution(now) == resolution(next),
        placement: nodes(now) == nodes(next),
    }
}

/// Finds a sidecar that admission has added to a server's pod, such as the proxy of a service mesh.
pub(super) fn injected_sidecar(running: &Pod, template: &PodSpec) -> Option<String> {
    let names = |spec: &PodSpec| -> BTreeSet<String> {
        let init = spec
            .init_containers
            .iter()
            .flatten()
            .filter(|it| it.restart_policy.is_some());
        spec.containers
            .iter()
            .chain(init)
            .map(|it| clean(&it.name))
            .collect()
    };
    let name = names(running.spec.as_ref()?)
        .difference(&names(template))
        .next()?
        .clone();
    Some(format!("it lacks sidecar {name}"))
}

#[cfg(test)]
mod tests {
    use serde_json::from_value;

    use super::*;
    use crate::model::names::PodName;

    #[test]
    fn a_part_that_the_trial_leaves_out_is_named_only_if_it_is_new_or_changed() {
        let spec = |memory: &str, image: &str| {
            json!({
                "initContainers": [{ "name": "plugins", "image": image }, { "name": "chown", "image": image }],
                "containers": [
                    { "name": CONTAINER, "image": image, "resources": { "requests": { "memory": memory } } },
                    { "name": "agent", "image": "agent" },
                ],
            })
        };
        let running: Pod = from_value(json!({ "spec": spec("1Gi", "old") })).expect("a pod");
        let details = ServerDetails {
            pod: PodName::of("prod", 0),
            running: None,
            next: ConfigDetails::default(),
            uses_host_network: false,
        };
        let named = |next| {
            untried(
                &running,
                &from_value(next).expect("a spec"),
                &details,
                &["plugins".to_owned()],
            )
        };
        assert!(named(spec("1Gi", "old")).is_empty());
        assert_eq!(
            named(spec("512Gi", "new")),
            ["container chown", "the resource requests"]
        );
    }
}
