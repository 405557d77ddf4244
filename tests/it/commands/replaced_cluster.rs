//! A cluster that is deleted and recreated while a command runs.

use std::sync::atomic::{AtomicBool, Ordering};

use serde_json::{Value, json};

use crate::support::{
    mock_api::{MockApi, Reply},
    program::baoctl,
};

/// Serves a chart cluster. Once baoctl has read its claims, only the `kept` kind keeps its UIDs.
fn recreated_chart(kept: &'static str) -> MockApi {
    let set: Value =
        serde_yaml::from_str(include_str!("../fixtures/chart/statefulset.yaml")).expect("YAML");
    let is_recreated = AtomicBool::new(false);
    MockApi::start(&format!("recreated-{kept}"), move |request| {
        let path = request.line.split('?').next().unwrap_or_default();
        let uid = |kind| {
            let is_new = is_recreated.load(Ordering::Relaxed) && kind != kept;
            format!("{kind}-{is_new}")
        };
        if path.ends_with("/statefulsets/bao-openbao") {
            let mut set = set.clone();
            set["metadata"]["uid"] = json!(uid("set"));
            set["metadata"]["resourceVersion"] = json!("1");
            return Reply::Json(set);
        }
        let item = if path.ends_with("/pods") {
            json!({
                "metadata": { "name": "bao-openbao-0", "uid": uid("pod"),
                    "ownerReferences": [{ "apiVersion": "apps/v1", "kind": "StatefulSet",
                        "name": "bao-openbao", "uid": uid("set"), "controller": true }] },
                "spec": set["spec"]["template"]["spec"],
                "status": { "containerStatuses": [{ "name": "openbao", "state": { "running": {} } }] },
            })
        } else if path.ends_with("/persistentvolumeclaims") {
            let uid = uid("claim");
            is_recreated.store(true, Ordering::Relaxed);
            let labels = &set["spec"]["selector"]["matchLabels"];
            json!({ "metadata": { "name": "data-bao-openbao-0", "uid": uid, "labels": labels } })
        } else {
            return Reply::Status(404);
        };
        Reply::Json(json!({ "metadata": {}, "items": [item] }))
    })
}

#[test]
fn a_new_statefulset_is_the_same_cluster_only_if_it_has_kept_a_pod_or_a_claim() {
    for (kept, is_same) in [("pod", true), ("claim", true), ("nothing", false)] {
        let api = recreated_chart(kept);
        let file = api.kubeconfig("{}");
        let output = baoctl(&format!(
            "status bao-openbao -n vault --kind statefulset --kubeconfig {file} --wait"
        ));
        // The scripted servers are down.
        let code = if is_same { 6 } else { 10 };
        assert_eq!(output.status.code(), Some(code), "{kept}: {output:?}");
        let is_contacted = api
            .requests()
            .iter()
            .any(|it| it.line.contains("/portforward"));
        assert_eq!(is_contacted, is_same, "{kept}: {output:?}");
        assert_eq!(
            format!("{output:?}").contains("new UID"),
            !is_same,
            "{output:?}"
        );
    }
}
