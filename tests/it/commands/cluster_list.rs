//! `baoctl status --all-namespaces`.

use serde_json::{Value, json};

use crate::support::{
    mock_api::{MockApi, Reply},
    program::command,
    served::Server,
};

#[test]
fn a_chart_cluster_is_listed_with_its_pending_upgrade_and_vulnerabilities() {
    let server = Server::start(
        "list-chart",
        "name: x\nto: 2.7.2\ncluster: { strategy: chart }\n",
    );
    let output = server.run("status -A -o json");
    let list: Value = serde_json::from_slice(&output.stdout).expect("JSON");
    let cluster = &list["clusters"][0];
    assert_eq!(cluster["resource"], "statefulset.apps", "{output:?}");
    assert_eq!(
        (&cluster["currentVersion"], &cluster["specVersion"]),
        (&json!("2.6.2"), &json!("2.7.2"))
    );
    let ids = cluster["vulnerabilities"].as_array().expect("advisories");
    assert!(ids.contains(&json!("GHSA-j6wc-jpvg-xfxq")), "{ids:?}");
    assert!(String::from_utf8_lossy(&server.run("status -A").stdout).contains("to 2.7.2, pending"));
    assert!(
        server
            .run("status -A -l tier=none -o name")
            .stdout
            .is_empty()
    );
}

#[test]
fn an_unreachable_context_is_listed_along_with_the_reachable_ones() {
    let server = Server::start("list-contexts", "name: x\nto: 2.7.2\n");
    let output = server.run("status -A --contexts c,gone");
    assert_eq!(output.status.code(), Some(10), "{output:?}");
    let text = String::from_utf8_lossy(&output.stdout);
    let has_row = |first: &str, word: &str| {
        text.lines()
            .any(|it| it.trim().starts_with(first) && it.contains(word))
    };
    assert!(
        has_row("c ", "prod") && has_row("gone ", "unreachable"),
        "{text}"
    );
    assert_eq!(
        server.run("status -A --all-contexts").status.code(),
        Some(0)
    );
}

#[test]
fn every_page_is_requested_and_a_forbidden_kind_is_a_warning() {
    let api = MockApi::start("list-pages", |request| {
        let page = |name: &str, next: &str| {
            let item = json!({ "apiVersion": "openbao.org/v1alpha1", "kind": "OpenBaoCluster",
                "metadata": { "namespace": "a", "name": name } });
            Reply::Json(
                json!({ "apiVersion": "v1", "kind": "List", "metadata": { "continue": next }, "items": [item] }),
            )
        };
        match request.line.as_str() {
            line if line.contains("kubebao.org") => Reply::Status(404),
            line if !line.contains("/openbaoclusters") => Reply::Status(403),
            line if line.contains("continue=more") => page("two", ""),
            line if line.contains("limit=") => page("one", "more"),
            _ => Reply::Status(400),
        }
    });
    let mut status = command("status -A -o json");
    let output = status
        .env("KUBECONFIG", api.kubeconfig("{token: t}"))
        .output()
        .expect("it runs");
    let list: Value = serde_json::from_slice(&output.stdout).expect("JSON");
    let clusters = list["clusters"]
        .as_array()
        .unwrap_or_else(|| panic!("{output:?}"));
    let names: Vec<&Value> = clusters.iter().map(|it| &it["cluster"]["name"]).collect();
    assert_eq!(names, ["one", "two"]);
    assert_eq!(
        (&list["exitCode"], list["warnings"].as_array().map(Vec::len)),
        (&json!(0), Some(1))
    );
}

#[test]
fn an_unfinished_run_is_listed_when_every_pod_of_a_chart_cluster_is_up_to_date() {
    let api = MockApi::start("list-current", |request| {
        let labels = json!({ "component": "server" });
        let set = json!({ "apiVersion": "apps/v1", "kind": "StatefulSet",
            "metadata": { "namespace": "a", "name": "prod", "uid": "u", "resourceVersion": "1", "generation": 2 },
            "spec": { "replicas": 3, "serviceName": "prod-internal", "selector": { "matchLabels": labels },
                "template": { "spec": { "containers": [{ "name": "openbao", "image": "openbao/openbao:2.7.2" }] } } },
            "status": { "observedGeneration": 2, "replicas": 3, "updatedReplicas": 3 } });
        let released = include_str!("../fixtures/released/a8f8254/records/chart.yaml");
        let released: Value = serde_yaml::from_str(released).expect("YAML");
        let run = &released["record"];
        match request.line.as_str() {
            line if line.contains("/statefulsets") => Reply::Json(
                json!({ "apiVersion": "v1", "kind": "List", "metadata": {}, "items": [set] }),
            ),
            line if line.contains("/leases/") => Reply::Json(
                json!({ "apiVersion": "coordination.k8s.io/v1", "kind": "Lease",
                    "metadata": { "annotations": { "baoctl.openbao.org/run": run } } }),
            ),
            _ => Reply::Status(404),
        }
    });
    let output = command("status -A -o json")
        .env("KUBECONFIG", api.kubeconfig("{token: t}"))
        .output()
        .expect("it runs");
    let list: Value = serde_json::from_slice(&output.stdout).expect("JSON");
    let cluster = &list["clusters"][0];
    assert_eq!(cluster["currentVersion"], "2.7.2", "{output:?}");
    assert_eq!(cluster["unfinished"]["by"], "baoctl", "{cluster}");
}
