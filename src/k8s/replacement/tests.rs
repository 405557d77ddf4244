//! Tests the comparison of templates, and the rules for quotas, nodes and probes.

use std::rc::Rc;

use k8s_openapi::api::core::v1::{Node, Pod};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::{
    Comparison,
    changes::{self, Baseline},
    node_rules, probes, quota,
    scheduling::Pair,
};
use crate::model::{
    config::{
        change::{Aspect, Change, Code, Shown},
        server_config::ServerConfig,
        setting::{ApiListener, Interface},
    },
    kubernetes::{probe::Target, replacement::Rejection},
};

fn typed<T: DeserializeOwned>(value: Value) -> T {
    serde_json::from_value(value).expect("a valid object")
}

fn with_server<T: DeserializeOwned>(mut spec: Value, mut server: Value) -> T {
    server["name"] = json!("openbao");
    spec["containers"] = json!([server]);
    typed(json!({ "metadata": { "name": "prod-0", "uid": "0" }, "spec": spec }))
}

fn requesting(cpu: &str) -> Pod {
    with_server(
        json!({ "nodeName": "a" }),
        json!({ "resources": { "requests": { "cpu": cpu } } }),
    )
}

fn node(spec: &Value) -> Node {
    typed(json!({
        "metadata": { "name": "a", "labels": { "kubernetes.io/hostname": "a", "zone": "east" } },
        "spec": spec,
        "status": { "allocatable": { "cpu": "4" } },
    }))
}

fn server_changes(old: Value, new: Value, baseline: Baseline) -> Vec<Change> {
    let server = |mut it: Value| {
        it["name"] = json!("openbao");
        it
    };
    changes::of_template(
        &json!({ "spec": { "containers": [server(old)] } }),
        baseline,
        &json!({ "spec": { "containers": [server(new)] } }),
        &[],
    )
}

#[test]
fn a_change_shows_its_values_unless_they_can_hold_a_credential() {
    let server = |secret: &str, cpu: &str| {
        json!({
            "image": secret,
            "args": [secret],
            "env": [{ "name": "PIN", "value": secret }],
            "livenessProbe": { "exec": { "command": [secret] } },
            "resources": { "requests": { "cpu": cpu } },
        })
    };
    let found = server_changes(
        server("hunter1", "100m"),
        server("hunter2", "100"),
        Baseline::Template,
    );
    let names: Vec<_> = found
        .iter()
        .map(|it| (it.name.as_str(), it.aspect.clone()))
        .collect();
    assert_eq!(
        names,
        [
            ("args", Aspect::Server),
            ("variable PIN", Aspect::Server),
            ("livenessProbe.exec.command", Aspect::Liveness),
            ("requests.cpu", Aspect::Placement),
        ]
    );
    assert_eq!(found[3].to, Shown::Value("100".to_owned()));
    assert!(!format!("{found:?}").contains("hunter"));
}

#[test]
fn defaults_and_additions_by_admission_are_not_changes() {
    let proposed = json!({ "ports": [{ "containerPort": 8200 }], "resources": { "limits": { "memory": "1024Mi" } } });
    let mut stored = json!({
        "ports": [{ "containerPort": 8200, "protocol": "TCP" }],
        "resources": { "limits": { "memory": "1Gi" } },
        "terminationMessagePolicy": "File",
    });
    assert_eq!(
        server_changes(stored.clone(), proposed.clone(), Baseline::Template),
        []
    );
    stored["resources"]["requests"] = json!({ "memory": "1Gi" });
    stored["env"] = json!([{ "name": "AWS_STS_REGIONAL_ENDPOINTS", "value": "regional" }]);
    assert_eq!(
        server_changes(stored.clone(), proposed.clone(), Baseline::Pod),
        []
    );
    assert_eq!(
        server_changes(stored, proposed, Baseline::Template).len(),
        2
    );
}

#[test]
fn a_quota_does_not_count_the_pod_that_is_replaced() {
    let old = requesting("500m");
    for (cpu, is_exceeded) in [("500m", false), ("600m", false), ("601m", true)] {
        let error = format!(
            "exceeded quota: team, requested: pods=1,requests.cpu={cpu}, used: \
             pods=3,requests.cpu=1500m, limited: pods=3,requests.cpu=1600m"
        );
        let listed = typed(
            json!({ "status": { "hard": { "cpu": "1600m", "pods": "3" }, "used": { "cpu": "1500m", "pods": "3" } } }),
        );
        let listed = [crate::k8s::workload::quotas::quota(&listed).expect("a quota")];
        for (error, listed) in [(Some(&*error), &[][..]), (None, &listed)] {
            let found = quota::exceeded(&old, &old, &requesting(cpu), error, listed);
            assert_eq!(
                found.expect("valid amounts").is_some(),
                is_exceeded,
                "{cpu} {error:?}"
            );
        }
    }
}

#[test]
fn a_node_rejects_a_pod_only_by_a_hard_rule() {
    let tainted =
        |effect| json!({ "taints": [{ "key": "gpu", "value": "yes", "effect": effect }] });
    let tolerating = |value| json!({ "tolerations": [{ "key": "gpu", "value": value }] });
    let cordoned = json!({ "unschedulable": true });
    for (spec, of_node, expected) in [
        (json!({}), cordoned.clone(), Some(Rejection::Cordoned)),
        (
            json!({ "tolerations": [{ "operator": "Exists" }] }),
            cordoned,
            None,
        ),
        (json!({}), tainted("PreferNoSchedule"), None),
        (tolerating("yes"), tainted("NoSchedule"), None),
        (
            tolerating("no"),
            tainted("NoSchedule"),
            Some(Rejection::Taint("gpu".to_owned())),
        ),
        (
            json!({ "nodeSelector": { "zone": "east" } }),
            json!({}),
            None,
        ),
        (
            json!({ "nodeSelector": { "zone": "west" } }),
            json!({}),
            Some(Rejection::Labels("nodeSelector")),
        ),
    ] {
        assert_eq!(
            node_rules::rejection(&typed(spec.clone()), &node(&of_node)),
            expected,
            "{spec} {of_node}"
        );
    }
}

#[test]
fn a_zonal_volume_confines_only_a_pod_that_must_leave_the_zone() {
    for (key, value, selector, expected) in [
        ("kubernetes.io/hostname", "a", json!({}), true),
        ("zone", "east", json!({ "pool": "new" }), false),
        ("zone", "east", json!({ "zone": "west" }), true),
    ] {
        let volume = typed(
            json!({ "nodeSelectorTerms": [{ "matchExpressions": [{ "key": key, "operator": "In", "values": [value] }] }] }),
        );
        let pod = typed(json!({ "nodeSelector": selector }));
        assert_eq!(
            node_rules::confines(&volume, &node(&json!({})), &pod),
            expected,
            "{key} {selector}"
        );
    }
}

#[test]
fn a_larger_pod_must_fit_beside_the_other_pods_of_its_node() {
    let old = requesting("1");
    let mut other = requesting("2");
    let node = node(&json!({}));
    other.metadata.uid = None;
    let cpu = || "cpu".to_owned();
    for (request, expected) in [
        ("2", None),
        ("3", Some(Rejection::Full(cpu()))),
        ("100", Some(Rejection::TooSmall(cpu()))),
    ] {
        let pair = Pair::new(&old, &old, &requesting(request), None, &[]).expect("valid amounts");
        let full = pair
            .is_full(&node, &[old.clone(), other.clone()])
            .expect("valid amounts");
        assert_eq!(pair.rejection(&node, &[]).or(full), expected);
    }
}

#[test]
fn anti_affinity_ignores_the_pod_that_is_replaced() {
    let term = json!({ "labelSelector": {}, "topologyKey": "zone" });
    let rules =
        json!({ "podAntiAffinity": { "requiredDuringSchedulingIgnoredDuringExecution": [term] } });
    let new: Pod = with_server(json!({ "affinity": rules }), json!({}));
    let old = requesting("1");
    let mut other = requesting("1");
    let nodes = [node(&json!({}))];
    other.metadata.uid = None;
    for (pod, is_rejected) in [(old.clone(), false), (other, true)] {
        let pods = [Rc::new(pod)];
        let pair = Pair::new(&old, &old, &new, None, &pods).expect("valid amounts");
        assert_eq!(pair.rejection(&nodes[0], &nodes).is_some(), is_rejected);
    }
}

#[test]
fn only_a_required_anti_affinity_that_selects_the_servers_excludes_their_nodes() {
    for (kind, app, expected) in [
        ("required", "bao", true),
        ("required", "database", false),
        ("preferred", "bao", false),
    ] {
        let selector = json!({ "matchLabels": { "app": app } });
        let mut term =
            json!({ "labelSelector": selector, "topologyKey": "kubernetes.io/hostname" });
        if kind == "preferred" {
            term = json!({ "weight": 1, "podAffinityTerm": term });
        }
        let rules = json!({ format!("{kind}DuringSchedulingIgnoredDuringExecution"): [term] });
        let set = json!({ "spec": { "selector": {}, "template": {
            "metadata": { "labels": { "app": "bao" } },
            "spec": { "containers": [], "affinity": { "podAntiAffinity": rules } },
        } } });
        let compared = Comparison {
            running: Rc::new(requesting("1")),
            before: typed(json!({})),
            after: typed(set),
            changes: Vec::new(),
            old_template: Value::Null,
            new_template: Value::Null,
            probes: Vec::new(),
        };
        assert_eq!(compared.repels_own_kind(), expected, "{kind} {app}");
    }
}

#[test]
fn a_volume_is_tried_only_if_the_server_mounts_it() {
    let template = |source: &str| {
        let volumes =
            ["shared", "own"].map(|it| json!({ "name": it, "configMap": { "name": source } }));
        let mounts = ["shared", "own"].map(|it| json!({ "name": it, "mountPath": it }));
        let server = json!({ "name": "openbao", "volumeMounts": [mounts[0]] });
        json!({ "spec": { "volumes": volumes, "containers": [server, { "name": "shipper", "volumeMounts": mounts }] } })
    };
    let changes = changes::of_template(&template("a"), Baseline::Template, &template("b"), &[]);
    let aspects: Vec<Aspect> = changes.into_iter().map(|it| it.aspect).collect();
    assert_eq!(
        aspects,
        [
            Aspect::Container("shipper".to_owned(), Code::Untried),
            Aspect::Files
        ]
    );
}

#[test]
fn a_probe_needs_a_listener_with_its_port_and_scheme() {
    let config = ServerConfig {
        ports: [8200, 8443].into(),
        mutual_tls_ports: [8443].into(),
        api_listeners: vec![ApiListener {
            demands: Vec::new(),
            interface: Interface::All,
            port: 8200,
            is_plain: true,
            certificate_file: None,
        }],
        ..ServerConfig::default()
    };
    let target = |get: Value| {
        let server = json!({ "ports": [{ "name": "api", "containerPort": 8200 }], "livenessProbe": { "httpGet": get } });
        let spec = with_server::<Pod>(json!({}), server).spec.expect("a spec");
        probes::of(&spec, Some(&config), 8200)
            .pop()
            .map(|it| it.target)
    };
    assert_eq!(
        target(json!({ "port": "api", "path": "v1/x" })),
        Some(Target::Path("/v1/x".to_owned()))
    );
    assert_eq!(target(json!({ "port": 80, "host": "elsewhere" })), None);
    for get in [
        json!({ "port": 8300 }),
        json!({ "port": 8443, "scheme": "HTTPS" }),
        json!({ "port": 8200, "scheme": "HTTPS" }),
    ] {
        assert!(matches!(target(get), Some(Target::Unserved(_))));
    }
}

#[test]
fn only_a_real_server_tests_a_lower_memory_limit() {
    let limited = |memory| json!({ "resources": { "limits": { "memory": memory } } });
    for (memory, expected) in [("24Mi", Aspect::Memory), ("2Gi", Aspect::Server)] {
        assert_eq!(
            server_changes(limited("1Gi"), limited(memory), Baseline::Template)[0].aspect,
            expected
        );
    }
}
