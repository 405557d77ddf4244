//! `baoctl rbac` prints valid manifests that grant enough permissions for each command.

use std::{process::Output, time::Duration};

use baoctl::{
    model::{
        names::ClusterRef,
        rights::{ClusterKind, Purpose, Role},
    },
    sim::kubernetes::{Key, Kind},
};
use k8s_openapi::api::rbac::v1::{Role as KubernetesRole, RoleBinding};
use serde_json::{Value, json};

use crate::support::{program::baoctl, served::Server};

#[track_caller]
fn printed(line: &str) -> String {
    let output = baoctl(line);
    let told = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(0), "{line}: {told}");
    String::from_utf8(output.stdout).expect("UTF-8")
}

/// Selects a missing kubeconfig, so that the command cannot contact a cluster.
const OFFLINE: &str = "--kubeconfig no-such-file";

#[test]
fn rbac_prints_a_valid_role_and_binding_without_a_cluster() {
    for purpose in Purpose::BASIC {
        let line = format!(
            "rbac prod -n vault --for {} --subject group:ops --subject serviceaccount:ci {OFFLINE}",
            purpose.name()
        );
        let lines = printed(&line);
        let documents = serde_yaml::from_multiple::<Value>(&lines).expect("YAML documents");
        let [role, binding] = documents.as_slice() else {
            panic!("{lines}")
        };
        let read: KubernetesRole = serde_json::from_value(role.clone()).expect("a Role");
        assert_eq!(&serde_json::to_value(read).expect("JSON"), role);
        let read: RoleBinding = serde_json::from_value(binding.clone()).expect("a RoleBinding");
        assert_eq!(&serde_json::to_value(read).expect("JSON"), binding);
        assert_eq!(binding["roleRef"]["name"], role["metadata"]["name"]);
        assert_eq!(binding["subjects"][1]["namespace"], "vault");

        let list: Value = serde_json::from_str(&printed(&format!("{line} -o json"))).expect("JSON");
        assert_eq!(list["items"], Value::from(documents));
        assert_eq!(printed(&format!("{line} -o yaml")), lines);
    }
}

fn items(flags: &str) -> Vec<Value> {
    let line = format!("rbac prod -n vault {flags} -o json {OFFLINE}");
    let list: Value = serde_json::from_str(&printed(&line)).expect("JSON");
    list["items"].as_array().expect("items").clone()
}

#[test]
fn the_objects_for_other_subjects_replace_none_of_the_earlier_ones() {
    let names = |flags: &str| -> Vec<Value> {
        let items = items(&format!("--as-operator=system/operator {flags}"));
        items
            .iter()
            .map(|it| it["metadata"]["name"].clone())
            .collect()
    };
    let team = names("--subject group:ops --subject serviceaccount:ci");
    assert_eq!(team.len(), 6);
    assert_eq!(team, names("--subject sa:vault:ci --subject group:ops"));
    for other in ["--subject group:ops", "--subject user:ops", ""] {
        assert!(names(other).iter().all(|it| !team.contains(it)), "{other}");
    }
}

#[test]
fn the_read_only_role_has_its_own_name_and_no_credential() {
    let status = &items("--for status")[0];
    let read_only = &items("--for read-only")[0];
    assert_ne!(status["metadata"], read_only["metadata"]);
    for resource in ["\"secrets\"", "\"serviceaccounts/token\""] {
        assert!(status.to_string().contains(resource), "{resource}");
        assert!(!read_only.to_string().contains(resource), "{resource}");
    }
}

#[test]
fn an_openbao_policy_is_printed_as_hcl_or_json() {
    let text = printed(&format!("rbac --for bluegreen --openbao-policy {OFFLINE}"));
    let step_down = "path \"sys/step-down\" {\n  capabilities = [\"update\", \"sudo\"]\n}\n";
    assert!(text.contains(step_down), "{text}");
    let text_of_json = printed("rbac --for bluegreen --openbao-policy -o json");
    let policy: Value = serde_json::from_str(&text_of_json).expect("JSON");
    let paths = policy["path"].as_object().expect("paths");
    assert_eq!(text.matches("path \"").count(), paths.len());
    assert!(!printed("rbac --for rolling --openbao-policy").contains("remove-peer"));
}

#[test]
fn unsupported_formats_and_invalid_arguments_are_usage_errors() {
    for (line, expected) in [
        ("rbac prod -n vault -o ndjson", "only as YAML or JSON"),
        ("rbac --openbao-policy -o yaml", "HCL or JSON"),
        (
            "rbac --openbao-policy --for pause",
            "does not need an OpenBao policy",
        ),
        ("rbac Prod -n vault", "not a valid name"),
        ("rbac prod -n vault --subject jane", "user:NAME"),
    ] {
        let output = baoctl(line);
        let told = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(2), "{line}: {told}");
        assert!(told.contains(expected), "{line}: {told}");
    }
}

/// Runs a command with the least-privilege Role for `purpose`. Returns the output and the denied
/// permissions.
fn run_as(
    server: &Server,
    (kind, purpose): (ClusterKind, Purpose),
    line: &str,
) -> (Output, Vec<String>) {
    let cluster = ClusterRef {
        namespace: "vault".to_owned(),
        name: "prod".to_owned(),
    };
    let role = Role::least(purpose, kind, &cluster, false);
    server.world().kubernetes.bind_role("least", role);
    let output = server.run(line);
    let world = server.world();
    let asked = world.kubernetes.asked_for().iter();
    let refused = asked.filter(|(_, granted)| !**granted);
    (output, refused.map(|(right, _)| right.clone()).collect())
}

#[test]
fn each_command_works_with_its_least_privilege_role() {
    const ROLLING: &str = "name: x\nto: 2.6.2\ncluster: { version: 2.6.1 }\n";
    const BLUE_GREEN: &str =
        "name: x\nto: 2.6.2\ncluster: { version: 2.6.1, strategy: blueGreen }\n";
    const CHART: &str = "name: x\nto: 2.6.2\ncluster: { version: 2.6.1, strategy: chart }\n";
    // A Role cannot grant access to Nodes, which are cluster-scoped. `status` and preflight tolerate
    // the denial.
    let nodes = ["get nodes".to_owned()];
    for (name, scenario, upgrade) in [
        ("rolling", ROLLING, Purpose::Rolling),
        ("coloured", BLUE_GREEN, Purpose::BlueGreen),
        ("chart", CHART, Purpose::Rolling),
    ] {
        let kind = match name {
            "chart" => ClusterKind::StatefulSet,
            _ => ClusterKind::OpenBaoCluster,
        };
        let server = Server::start(name, scenario);
        // Advance the simulation so that the controllers observe the latest change.
        let soon = server.world().now() + Duration::from_secs(1);
        server.world().go_on_alone(soon);
        let (output, mut refused) =
            run_as(&server, (kind, Purpose::Status), "status prod -n vault");
        // These reads are optional, and the library's Role lacks them.
        let optional = [
            "get controllerrevisions",
            "get pods/exec",
            "list validatingadmissionpolicies",
        ];
        refused.retain(|it| !optional.contains(&it.as_str()));
        let told = String::from_utf8_lossy(&output.stdout);
        assert!(told.contains("2.6.1"), "{output:?}");
        assert_eq!(refused, nodes, "{name}: status");

        let (output, refused) = run_as(&server, (kind, Purpose::Pause), "pause prod -n vault");
        assert_eq!(output.status.code(), Some(0), "{output:?}");
        assert_eq!(refused, [""; 0], "{name}: pause");

        let (output, refused) = run_as(&server, (kind, Purpose::Pause), "resume prod -n vault");
        assert_eq!(output.status.code(), Some(0), "{output:?}");
        assert_eq!(refused, [""; 0], "{name}: resume");

        let preflight = "preflight prod -n vault --to 2.6.2 -o json";
        let (output, refused) = run_as(&server, (kind, upgrade), preflight);
        let report: Value = serde_json::from_slice(&output.stdout).expect("a report");
        let findings = report["findings"].as_array().expect("findings");
        let verdict = |id: &str| findings.iter().find(|finding| finding["id"] == id);
        let permissions = verdict("kube.permissions").expect("judged");
        assert_eq!(permissions["verdict"], "pass", "{permissions}");
        // These check the new pods. `baoctl rbac` adds them to this Role.
        let optional = [
            "create pods",
            "get controllerrevisions",
            "get pods/exec",
            "list resourcequotas",
        ];
        let refused: Vec<_> = refused
            .into_iter()
            .filter(|it| !optional.contains(&it.as_str()))
            .collect();
        assert_eq!(refused, nodes, "{name}: preflight");
    }
}

#[test]
fn self_init_requests_bind_each_policy_to_one_service_account() {
    let line = format!("rbac prod -n vault --self-init {OFFLINE}");
    let text = printed(&line);
    assert!(text.contains("--service-account baoctl-prod-repair --auth-role baoctl-repair"));
    let requests: Value = serde_yaml::from_str(&text).expect("YAML");
    assert_eq!(
        requests[0]["policy"]["policy"],
        printed("rbac --for repair --openbao-policy")
    );
    assert_eq!(requests[1]["path"], "auth/jwt-operator/role/baoctl-repair");
    assert_eq!(
        requests[1]["data"]["bound_audiences"][0],
        "openbao-internal"
    );

    assert_eq!(
        requests[2]["policy"]["policy"],
        printed("rbac --openbao-policy")
    );
    assert_eq!(requests[3]["path"], "auth/jwt-operator/role/baoctl-upgrade");
    assert_eq!(
        requests[3]["data"]["bound_subject"],
        "system:serviceaccount:vault:prod-upgrade-serviceaccount"
    );

    let text = printed(&format!(
        "{line} --for repair --service-account sre -o json"
    ));
    let requests: Value = serde_json::from_str(&text).expect("JSON");
    assert_eq!(
        requests[1]["data"]["bound_subject"],
        "system:serviceaccount:vault:sre"
    );
    assert!(requests[2].is_null());
    for flags in [
        "--for bluegreen",
        "--kind statefulset",
        "--openbao-policy",
        "--service-account a:b",
    ] {
        assert_eq!(
            baoctl(&format!("{line} {flags}")).status.code(),
            Some(2),
            "{flags}"
        );
    }
}

/// The names that the printed Roles limit a verb to. `None` if they do not grant the verb.
fn granted(list: &[u8], verb: &str, resource: &str) -> Option<Vec<String>> {
    let list: Value = serde_json::from_slice(list).expect("JSON");
    let items = list["items"].as_array().expect("items").iter();
    let mut rules = items.flat_map(|it| it["rules"].as_array().expect("rules"));
    let verb = Value::from(verb);
    let rule = rules.find(|it| {
        it["resources"][0] == resource && it["verbs"].as_array().expect("verbs").contains(&verb)
    })?;
    Some(serde_json::from_value(rule["resourceNames"].clone()).unwrap_or_default())
}

#[test]
fn the_new_volume_roles_change_only_the_clusters_own_storage() {
    const LINE: &str = "rbac prod -n vault --for new-volume --kind statefulset -o json";
    let scenario = "name: x\nto: 2.7.2\ncluster: { strategy: chart }\n";
    let roles = Server::start("new-volume", scenario).run(LINE).stdout;
    let claims = granted(&roles, "delete", "persistentvolumeclaims").expect("a rule");
    assert_eq!(claims, ["data-prod-0", "data-prod-1", "data-prod-2"]);
    let volumes = granted(&roles, "patch", "persistentvolumes").expect("a rule");
    assert_eq!(volumes.len(), 3, "{volumes:?}");
    // Claims beyond the replica count are read too.
    for verb in ["get", "list"] {
        let claims = granted(&roles, verb, "persistentvolumeclaims");
        assert_eq!(claims, Some(Vec::new()), "{verb}");
    }

    let offline = baoctl(&format!("{LINE} {OFFLINE}"));
    assert_eq!(offline.status.code(), Some(10), "{offline:?}");
    let text = String::from_utf8_lossy(&offline.stdout);
    assert!(
        text.contains("no Role was printed") && !text.contains("rules"),
        "{text}"
    );
    let piped = baoctl(&format!("{} {OFFLINE}", LINE.replace(" -o json", "")));
    assert!(
        piped.stdout.is_empty() && !piped.status.success(),
        "{piped:?}"
    );
}

#[test]
fn a_migration_may_hold_the_rollout_and_only_reads_from_openbao() {
    let line = format!("rbac prod -n vault --for migrate --rolling-update -o json {OFFLINE}");
    let sets = granted(printed(&line).as_bytes(), "patch", "statefulsets");
    assert_eq!(sets, Some(vec!["prod".to_owned()]));
    let policy = printed("rbac --for migrate --openbao-policy");
    assert!(policy.contains("sys/mounts"), "{policy}");
    assert!(
        !policy.contains("snapshot") && !policy.contains("remove-peer"),
        "{policy}"
    );
}

#[test]
fn pause_fails_if_the_role_cannot_hold_the_rollout() {
    let scenario = "name: x\nto: 2.6.2\ncluster: { version: 2.6.2, strategy: chart }\n";
    let server = Server::start("hold", scenario);
    let key = Key::new(Kind::StatefulSet, "vault", "prod");
    let now = server.world().now();
    let patch = json!({ "spec": { "updateStrategy": { "type": "RollingUpdate" } } });
    assert!(server.world().kubernetes.edit(&key, patch, "helm", now));
    for (flags, code) in [("", 3), ("--wait", 3)] {
        let account = (ClusterKind::StatefulSet, Purpose::Pause);
        let (output, _) = run_as(&server, account, &format!("pause prod -n vault {flags}"));
        assert_eq!(output.status.code(), Some(code), "{flags}: {output:?}");
    }
    let account = (ClusterKind::WrittenStatefulSet, Purpose::Rolling);
    let (output, _) = run_as(&server, account, "pause prod -n vault");
    assert_eq!(output.status.code(), Some(0), "{output:?}");
}
