//! Clusters in both API groups, and during the migration between them.

use std::process::Output;

use baoctl::{
    model::rights::{Role, Rule},
    sim::kubernetes::{Key, Kind},
};
use serde_json::{Value, json};

use crate::support::served::Server;

fn start(name: &str, shape: &str) -> Server {
    let scenario = format!("name: x\nto: 2.7.2\ncluster: {{ {shape} }}\n");
    Server::start(&format!("groups-{name}"), &scenario)
}

fn stdout(output: &Output) -> String {
    String::from_utf8_lossy(&output.stdout).into_owned()
}

#[track_caller]
fn exits(server: &Server, line: &str, code: i32) -> Output {
    let output = server.run(line);
    assert_eq!(output.status.code(), Some(code), "{line}: {output:?}");
    output
}

fn bind(server: &Server, rules: &[(&'static str, &'static str)]) {
    let grant = |(group, resource): &(&'static str, &'static str)| Rule {
        group,
        resource,
        objects: Vec::new(),
        verbs: vec!["get", "list", "patch", "create", "update"],
        why: Vec::new(),
    };
    let role = Role {
        name: "test".to_owned(),
        namespace: Some("vault".to_owned()),
        rules: rules.iter().map(grant).collect(),
    };
    server.world().kubernetes.bind_role("least", role);
}

#[test]
fn the_api_group_that_owns_the_statefulset_is_used() {
    for (name, shape, group) in [
        ("new", "operator: '0.7'", "kubebao.org"),
        (
            "left",
            "operator: '0.7', migration: committed",
            "kubebao.org",
        ),
        (
            "old",
            "operator: '0.7', migration: notStarted",
            "openbao.org",
        ),
    ] {
        let server = start(name, shape);
        for line in ["status -A -o name", "pause -n vault -o name"] {
            let output = exits(&server, line, 0);
            assert_eq!(stdout(&output), format!("openbaocluster.{group}/prod\n"));
        }
    }
}

#[test]
fn an_explicit_api_group_is_rejected_unless_it_owns_the_cluster() {
    let server = start("override", "operator: '0.7', migration: committed");
    exits(&server, "pause prod -n vault --api-group openbao.org", 2);
    exits(&server, "pause openbaocluster.kubebao.org/prod -n vault", 0);
    exits(&server, "pause prod -n vault --api-group example.com", 2);
}

#[test]
fn pause_writes_neither_object_during_a_migration() {
    let server = start("migrating", "operator: '0.7', migration: inProgress");
    for flags in ["", " --api-group openbao.org", " --api-group kubebao.org"] {
        let output = exits(&server, &format!("pause prod -n vault{flags}"), 3);
        assert!(String::from_utf8_lossy(&output.stderr).contains("api-migration commit"));
    }
    let list: Value =
        serde_json::from_slice(&server.run("status -A -o json").stdout).expect("JSON");
    let paused = |cluster: &Value| cluster["paused"].clone();
    let clusters = list["clusters"].as_array().expect("clusters");
    assert_eq!(clusters.iter().map(paused).collect::<Vec<_>>(), [false; 2]);
}

#[test]
fn pause_is_refused_without_permission_to_check_for_an_api_migration() {
    let server = start("blind", "operator: '0.7', migration: inProgress");
    bind(&server, &[("openbao.org", "openbaoclusters")]);
    let output = exits(&server, "pause prod -n vault", 3);
    assert!(String::from_utf8_lossy(&output.stderr).contains("kubebao.org"));
}

#[test]
fn a_chart_cluster_is_not_chosen_in_place_of_a_hidden_operator_cluster() {
    let server = start("hidden", "operator: '0.7'");
    let labels = json!({ "component": "server", "app.kubernetes.io/name": "openbao" });
    let chart = json!({
        "apiVersion": "apps/v1", "kind": "StatefulSet",
        "metadata": { "namespace": "vault", "name": "chart" },
        "spec": {
            "replicas": 0, "serviceName": "chart", "selector": { "matchLabels": labels },
            "template": { "metadata": { "labels": labels },
                "spec": { "containers": [{ "name": "openbao", "image": "openbao:2.6.2" }] } },
        },
    });
    let now = server.world().now();
    server.world().kubernetes.insert(chart, "helm", now);
    let leases = ("coordination.k8s.io", "leases");
    bind(&server, &[("apps", "statefulsets"), ("", "pods"), leases]);
    exits(&server, "pause -n vault", 10);
    let lease = Key::new(Kind::Lease, "vault", "baoctl-chart");
    assert!(server.world().kubernetes.object(&lease).is_none());
    // Selecting the chart cluster by name requires no permission on OpenBaoClusters.
    let output = exits(&server, "pause chart -n vault -o name", 0);
    assert_eq!(stdout(&output), "statefulset.apps/chart\n");
}

#[test]
fn rbac_covers_the_active_api_group_and_resources_referenced_by_the_spec() {
    let server = start("role", "operator: '0.7'");
    let output = exits(
        &server,
        "rbac prod -n vault --maintenance-override -o json",
        0,
    );
    let list: Value = serde_json::from_slice(&output.stdout).expect("JSON");
    let mut grants = Vec::new();
    for role in list["items"].as_array().expect("roles") {
        for rule in role["rules"].as_array().expect("rules") {
            for verb in rule["verbs"].as_array().expect("verbs") {
                let words = [
                    &role["kind"],
                    verb,
                    &rule["resources"][0],
                    &rule["apiGroups"][0],
                ];
                grants.push(words.map(|it| it.as_str().expect("text")).join(" "));
            }
        }
    }
    for (grant, is_granted) in [
        ("Role patch openbaoclusters kubebao.org", true),
        ("Role maintenance openbaoclusters kubebao.org", true),
        ("Role get openbaoclusters openbao.org", true),
        ("Role patch openbaoclusters openbao.org", false),
        ("ClusterRole use storageclasses storage.k8s.io", true),
    ] {
        assert_eq!(grants.iter().any(|it| it == grant), is_granted, "{grant}");
    }
}
