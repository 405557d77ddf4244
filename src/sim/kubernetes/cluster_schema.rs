//! The `OpenBaoCluster` schema of each operator generation, with its validation and pruning
//! (`docs/facts/operator.md` P2).

use serde_json::{Map, Value, json};

use super::{Kubernetes, generation::Generation, kind::Kind, status_body::Refusal};

const ERRORS: [&str; 3] = ["lastErrorReason", "lastErrorMessage", "lastErrorAt"];

impl Kubernetes {
    /// Drops the fields of an OpenBaoCluster that the schema of its API group lacks.
    pub(super) fn prune(&self, kind: Kind, object: &mut Value) {
        if kind.is_cluster()
            && let Some(generation) = self.defined_by(kind)
        {
            generation.prune(object);
        }
    }
}

impl Generation {
    /// The fields that this schema lacks, grouped by the JSON pointer of their parent.
    fn unknown(self) -> &'static [(&'static str, &'static [&'static str])] {
        match self {
            Self::Before0_4 => &[
                ("/status/upgrade", &["failure", "executionID"]),
                (
                    "/status",
                    &[
                        "observedGeneration",
                        "acceptedUpgradeStrategy",
                        "upgradeRequests",
                        "restore",
                        "readReplicas",
                    ],
                ),
                ("/spec", &["readReplicas", "probes"]),
                ("/spec/upgrade", &["executorImage", "requests"]),
            ],
            Self::Since0_4 => &[
                ("/status/upgrade", &["executionID"]),
                ("/spec", &["probes"]),
                ("/spec/upgrade", &["executorImage"]),
            ],
            Self::V0_6 | Self::V0_7 | Self::V0_8 => &[
                ("/status/upgrade", &ERRORS),
                ("/spec/upgrade", &["executorImage"]),
            ],
        }
    }

    /// Silently drops the fields that the schema does not define.
    fn prune(self, object: &mut Value) {
        for (parent, fields) in self.unknown() {
            if let Some(Value::Object(map)) = object.pointer_mut(parent) {
                for field in *fields {
                    map.remove(*field);
                }
            }
        }
        // Nulls of fields that are not nullable are dropped, too.
        if let Some(Value::Object(status)) = object.get_mut("status") {
            for (key, value) in status.iter_mut() {
                if key != "adminOps" {
                    drop_nulls(value);
                }
            }
            status.retain(|key, value| !value.is_null() || key == "workload" || key == "adminOps");
        }
    }

    /// Validates an OpenBaoCluster against the schema.
    pub(super) fn check(kind: Kind, object: &Value) -> Result<(), Refusal> {
        let name = object["metadata"]["name"].as_str().unwrap_or_default();
        let invalid =
            |field: &str, problem: &str| Err(Refusal::invalid(kind, name, field, problem));
        let spec = &object["spec"];
        if spec["version"].as_str().is_none_or(str::is_empty) {
            return invalid("spec.version", "Required value");
        }
        let Some(status) = object.get("status").and_then(Value::as_object) else {
            return Ok(());
        };
        if status.get("adminOps").is_some_and(|ops| !ops.is_object()) {
            return invalid(
                "status.adminOps",
                "Invalid value: null: adminOps in body must be of type object: \"null\"",
            );
        }
        if let Some(upgrade) = status.get("upgrade") {
            for field in ["targetVersion", "fromVersion", "currentPartition"] {
                if upgrade.get(field).is_none() {
                    return invalid(&format!("status.upgrade.{field}"), "Required value");
                }
            }
        }
        let one_of = |pointer: &str, allowed: &[&str]| {
            object
                .pointer(&format!("/status{pointer}"))
                .is_none_or(|value| allowed.iter().any(|one| value == one))
        };
        if !one_of(
            "/operationLock/operation",
            &["Upgrade", "Backup", "Restore"],
        ) {
            return invalid("status.operationLock.operation", "Unsupported value");
        }
        let phases = [
            "Initializing",
            "Running",
            "Upgrading",
            "BackingUp",
            "Failed",
        ];
        if !one_of("/phase", &phases) {
            return invalid("status.phase", "Unsupported value");
        }
        let phases = [
            "Idle",
            "DeployingGreen",
            "JoiningMesh",
            "Syncing",
            "Promoting",
            "DemotingBlue",
            "Cleanup",
            "RollingBack",
            "RollbackCleanup",
        ];
        if !one_of("/blueGreen/phase", &phases) {
            return invalid("status.blueGreen.phase", "Unsupported value");
        }
        Ok(())
    }

    /// A minimal OpenAPI schema, with the fields that distinguish the operator generations.
    fn schema(self) -> Value {
        let text = || json!({ "type": "string" });
        let mut upgrade = Map::new();
        for field in ["targetVersion", "fromVersion", "startedAt"] {
            upgrade.insert(field.to_owned(), text());
        }
        upgrade.insert("currentPartition".to_owned(), json!({ "type": "integer" }));
        let profile = self.profile();
        let texts: &[&str] = if profile.schema_0_6 {
            &["executionID"]
        } else {
            &ERRORS
        };
        for field in texts {
            upgrade.insert((*field).to_owned(), text());
        }
        let mut status = json!({ "phase": text(), "currentVersion": text() });
        if profile.since_0_4 {
            upgrade.insert("failure".to_owned(), json!({ "type": "object" }));
            status["observedGeneration"] = json!({ "type": "integer" });
            status["acceptedUpgradeStrategy"] = text();
            status["upgradeRequests"] = json!({ "type": "object" });
        }
        status["upgrade"] = json!({ "type": "object", "properties": upgrade });
        let upgrade = json!({ "image": text(), "strategy": text() });
        let object = |properties: Value| json!({ "type": "object", "properties": properties });
        let mut spec = json!({ "version": text(), "image": text(), "upgrade": object(upgrade) });
        if profile.schema_0_6 {
            let startup = object(json!({ "failureThreshold": { "type": "integer" } }));
            spec["probes"] = object(json!({ "startup": startup }));
        }
        object(json!({ "spec": object(spec), "status": object(status) }))
    }

    /// This generation's CustomResourceDefinition of OpenBaoCluster.
    pub(super) fn definition(self) -> Value {
        json!({
            "apiVersion": "apiextensions.k8s.io/v1",
            "kind": "CustomResourceDefinition",
            "metadata": { "name": self.profile().cluster.resource() },
            "spec": {
                "group": self.group(),
                "scope": "Namespaced",
                "names": {
                    "kind": "OpenBaoCluster", "listKind": "OpenBaoClusterList",
                    "plural": "openbaoclusters", "singular": "openbaocluster",
                    "shortNames": ["bao", "baoc"],
                },
                "versions": [{
                    "name": "v1alpha1", "served": true, "storage": true,
                    "subresources": { "status": {} },
                    "schema": { "openAPIV3Schema": self.schema() },
                }],
            },
        })
    }

    /// The published OpenAPI document of the group.
    pub(super) fn document(self) -> Value {
        let mut schema = self.schema();
        schema["x-kubernetes-group-version-kind"] =
            json!([{ "group": self.group(), "kind": "OpenBaoCluster", "version": "v1alpha1" }]);
        let reversed: Vec<&str> = self.group().rsplit('.').collect();
        let name = format!("{}.v1alpha1.OpenBaoCluster", reversed.join("."));
        json!({
            "openapi": "3.0.0",
            "components": { "schemas": { name: schema } },
        })
    }
}

fn drop_nulls(value: &mut Value) {
    match value {
        Value::Object(map) => {
            map.retain(|_, inner| !inner.is_null());
            map.values_mut().for_each(drop_nulls);
        }
        Value::Array(items) => items.iter_mut().for_each(drop_nulls),
        _ => {}
    }
}
