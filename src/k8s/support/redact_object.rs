//! Removes the fields of a Kubernetes object that can hold credentials.
//!
//! Built-in kinds have a fixed schema, so only their free-form fields are redacted. Configuration
//! files and the OpenBaoCluster's spec can gain new settings, so their strings are redacted unless
//! the setting is known to be safe.

use serde_json::Value;

use super::redact_text::Redactor;
use crate::{
    k8s::server_config::parse_config,
    model::text::redact::{REDACTED, is_sensitive},
};

/// Fields that hold arbitrary user input.
const FREE_FORM: &[&str] = &[
    "args",
    "binaryData",
    "command",
    "data",
    "httpHeaders",
    "options",
    "volumeAttributes",
];

/// Settings and environment variables whose values are not redacted. Variables are listed in lower
/// case, without the `BAO_` or `VAULT_` prefix.
const SAFE_SETTINGS: &[&str] = &[
    "addr",
    "address",
    "api_addr",
    "cluster_addr",
    "cluster_address",
    "cpu",
    "deletionPolicy",
    "disable_standby_reads",
    "disabled",
    "image",
    "leader_api_addr",
    "leader_tls_servername",
    "log_level",
    "memory",
    "mode",
    "name",
    "node_id",
    "path",
    "profile",
    "raft_node_id",
    "raft_path",
    "retry_join_as_non_voter",
    "seal_type",
    "size",
    "storageClassName",
    "strategy",
    "tls_disable",
    "type",
    "version",
];

/// Annotations in these domains are kept, because Kubernetes, Helm, the operator or baoctl
/// generates them.
const SAFE_ANNOTATIONS: &[&str] = &[
    "baoctl.openbao.org",
    "meta.helm.sh",
    "migration.kubebao.org",
    "openbao.org",
    "pv.kubernetes.io",
    "volume.kubernetes.io",
];

pub(super) fn redact(object: &mut Value, redactor: &mut Redactor) {
    let is_resource = object["kind"] == "OpenBaoCluster";
    for (key, value) in fields(object) {
        match key.as_str() {
            "spec" if is_resource => settings(key, value, redactor),
            "data" => fields(value).for_each(|(name, file)| config_file(name, file, redactor)),
            _ => built_in(key, value, redactor),
        }
    }
}

fn fields(value: &mut Value) -> impl Iterator<Item = (&String, &mut Value)> {
    value.as_object_mut().into_iter().flatten()
}

/// Calls `visit` with the name and value of each child of `value`. List items have no name, so they
/// get `key`, the name of the list.
fn descend(key: &str, value: &mut Value, mut visit: impl FnMut(&str, &mut Value)) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(|item| visit(key, item)),
        other => fields(other).for_each(|(key, value)| visit(key, value)),
    }
}

fn built_in(key: &str, value: &mut Value, redactor: &mut Redactor) {
    match key {
        "annotations" => {
            for (key, value) in fields(value) {
                let domain = key.split_once('/').map(|(domain, _)| domain);
                if !domain.is_some_and(|domain| SAFE_ANNOTATIONS.contains(&domain)) {
                    erase(key, value, redactor);
                }
            }
        }
        "env" => descend(key, value, |_, item| variable(item, redactor)),
        _ if FREE_FORM.contains(&key) => erase(key, value, redactor),
        _ => descend(key, value, |key, value| built_in(key, value, redactor)),
    }
}

fn variable(variable: &mut Value, redactor: &mut Redactor) {
    let name = variable["name"].as_str().unwrap_or_default().to_lowercase();
    let setting = name.strip_prefix("bao_").or(name.strip_prefix("vault_"));
    if let Some(value) = variable.get_mut("value")
        && !setting.is_some_and(|setting| SAFE_SETTINGS.contains(&setting))
    {
        erase(&name, value, redactor);
    }
}

/// Replaces the text of a ConfigMap entry with its parsed and redacted settings. Parsing also drops
/// the file's comments. If the entry is not a server configuration, or its name suggests a
/// credential, redacts the whole entry instead.
fn config_file(name: &str, file: &mut Value, redactor: &mut Redactor) {
    match file.as_str().map(parse_config) {
        Some(Ok(body)) if !body.is_empty() && !is_sensitive(name) => {
            *file = Value::Object(body);
            settings(name, file, redactor);
        }
        _ => erase(name, file, redactor),
    }
}

fn settings(key: &str, value: &mut Value, redactor: &mut Redactor) {
    match value {
        _ if FREE_FORM.contains(&key) || key == "annotations" => erase(key, value, redactor),
        Value::Array(_) | Value::Object(_) => {
            variable(value, redactor);
            descend(key, value, |key, value| settings(key, value, redactor));
        }
        Value::String(_) if SAFE_SETTINGS.contains(&key) => {}
        Value::Number(_) if !is_sensitive(key) => {}
        _ => erase(key, value, redactor),
    }
}

/// Redacts every string and number, and keeps the structure. Values of sensitive keys are added to
/// `redactor`.
fn erase(key: &str, value: &mut Value, redactor: &mut Redactor) {
    if let Some(text) = value
        .as_str()
        .filter(|it| is_sensitive(key) && *it != REDACTED)
    {
        redactor.track(text);
    }
    match value {
        Value::String(_) | Value::Number(_) => *value = REDACTED.into(),
        _ => descend(key, value, |key, value| erase(key, value, redactor)),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// Returns the redacted object, and a redacted log line that contained `PLANTED-token`.
    fn redacted(mut object: Value) -> (Value, String) {
        let mut redactor = Redactor::default();
        redact(&mut object, &mut redactor);
        assert!(!object.to_string().contains("PLANTED"), "{object:#}");
        (object, redactor.log("denied: PLANTED-token"))
    }

    #[test]
    fn a_pod_keeps_only_its_fixed_fields_and_known_variables() {
        let run = json!({ "exec": { "command": ["bao", "operator", "unseal", "PLANTED"] } });
        let (pod, log) = redacted(json!({
            "metadata": { "annotations": {
                "kubectl.kubernetes.io/last-applied-configuration": "PLANTED",
                "not-openbao.org/a": "PLANTED",
                "openbao.org/config-hash": "abc",
            } },
            "spec": {
                "containers": [{
                    "image": "bao:2.7.2",
                    "args": ["PLANTED"],
                    "env": [
                        { "name": "BAO_RAFT_PATH", "value": "/data" },
                        { "name": "BAO_TOKEN", "value": "PLANTED-token" },
                        { "name": "NAME", "value": "PLANTED" },
                    ],
                    "lifecycle": { "postStart": run },
                    "readinessProbe": { "httpGet": { "httpHeaders": [{ "value": "PLANTED" }] } },
                }],
                "volumes": [{ "csi": { "volumeAttributes": { "a": "PLANTED" } } }],
            },
        }));
        let container = &pod["spec"]["containers"][0];
        assert_eq!(container["image"], "bao:2.7.2");
        assert_eq!(container["env"][0]["value"], "/data");
        assert_eq!(container["env"][1]["name"], "BAO_TOKEN");
        assert_eq!(
            pod["metadata"]["annotations"]["openbao.org/config-hash"],
            "abc"
        );
        assert_eq!(log, "denied: REDACTED");
    }

    #[test]
    fn a_configuration_keeps_its_structure_and_known_settings() {
        let (map, log) = redacted(json!({
            "data": {
                "a.hcl": "# PLANTED\nstorage \"raft\" {\npath = \"/data\"\n}\n\
                    seal \"transit\" {\ntoken = \"PLANTED-token\"\npin = 1234\nnew = \"PLANTED\"\n}\n\
                    initialize \"a\" {\ndata = { name = \"PLANTED\" }\n}\n",
                "b.json": r#"{ "seal": [{ "awskms": { "secret_key": "PLANTED" } }] }"#,
                "unparsable.hcl": "seal \"a\" { token = \"PLANTED\" path = \"a\" }",
                "start.sh": "bao operator unseal PLANTED",
            },
            "binaryData": { "a": "PLANTED" },
        }));
        let file = &map["data"]["a.hcl"];
        assert_eq!(file["storage"]["raft"]["path"], "/data");
        assert_eq!(file["seal"]["transit"]["pin"], REDACTED);
        assert_eq!(log, "denied: REDACTED");
    }

    #[test]
    fn the_resource_keeps_its_status_and_known_settings() {
        let (resource, log) = redacted(json!({
            "kind": "OpenBaoCluster",
            "spec": {
                "version": "2.7.2", "replicas": 3, "paused": true,
                "unseal": { "type": "pkcs11", "pkcs11": { "pin": "PLANTED" } },
                "selfInit": { "requests": [{ "data": { "path": "PLANTED" } }] },
                "plugins": [{ "env": [{ "name": "API_TOKEN", "value": "PLANTED-token" }] }],
                "addedLater": ["PLANTED"],
            },
            "status": { "phase": "Upgrading" },
        }));
        let spec = &resource["spec"];
        assert_eq!(
            json!([
                spec["version"],
                spec["replicas"],
                spec["paused"],
                spec["unseal"]["type"]
            ]),
            json!(["2.7.2", 3, true, "pkcs11"])
        );
        assert_eq!(resource["status"]["phase"], "Upgrading");
        assert_eq!(log, "denied: REDACTED");
    }
}
