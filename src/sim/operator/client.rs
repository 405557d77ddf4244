//! The operator's requests to the API server, sent with its controllers' field managers.

use http::{Method, Request};
use hyper::body::Bytes;
use serde_json::{Map, Value, json};

use crate::sim::{
    kubernetes::{Caller, Handled, Key, Kubernetes},
    sim_time::SimTime,
};

/// The results of the operator's requests, for the invariant checker and for tests.
#[derive(Debug, Default)]
pub(super) struct Told {
    /// How many applies failed because another manager owns a field.
    pub(super) conflicts: u64,
    /// The operator's actions on servers and pods that have not been reported yet.
    pub(super) effects: Vec<String>,
    /// The names and UIDs of the pods that the operator's template rollout began to replace.
    pub(super) released: Vec<(String, String)>,
}

/// The operator's Kubernetes API client.
pub(super) struct Client<'a> {
    pub(super) kubernetes: &'a mut Kubernetes,
    pub(super) key: &'a Key,
    pub(super) now: SimTime,
    pub(super) told: &'a mut Told,
}

/// Why a write was refused.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Refused {
    pub(super) code: u16,
    pub(super) message: String,
}

/// How the status is applied.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Manner {
    /// Without `force`: the apply fails if it changes a field that another manager owns.
    Asking,
    /// With `force`: the apply takes ownership of conflicting fields.
    Forcing,
    /// As a dry run, without `force`.
    Trying,
}

/// The field manager of writes that do not name one.
pub(super) const PLAIN: &str = "manager";

const APPLY: &str = "application/apply-patch+yaml";
const MERGE: &str = "application/merge-patch+json";

impl Client<'_> {
    /// The stored OpenBaoCluster.
    pub(super) fn resource(&self) -> Option<&Value> {
        self.kubernetes.object(self.key)
    }

    /// Applies a part of the OpenBaoCluster's status.
    pub(super) fn apply_status(
        &mut self,
        manager: &str,
        status: &Map<String, Value>,
        manner: Manner,
    ) -> Result<(), Refused> {
        let query = match manner {
            Manner::Asking => "",
            Manner::Forcing => "&force=true",
            Manner::Trying => "&dryRun=All",
        };
        let path = self.resource_path("/status");
        let body = json!({
            "apiVersion": self.key.kind.api_version(),
            "kind": "OpenBaoCluster",
            "metadata": { "name": self.key.name, "namespace": self.key.namespace },
            "status": status,
        });
        let path = format!("{path}?fieldManager={manager}{query}");
        let done = self.send(Method::PATCH, &path, APPLY, &body);
        if let Err(refused) = &done
            && manner == Manner::Asking
            && refused.code == 409
            && refused.message.contains("conflict")
        {
            self.told.conflicts += 1;
        }
        done
    }

    /// Merge-patches the OpenBaoCluster's status with the operator's default field manager.
    pub(super) fn merge_status(&mut self, status: &Value) -> Result<(), Refused> {
        let path = format!("{}?fieldManager=manager", self.resource_path("/status"));
        self.send(Method::PATCH, &path, MERGE, &json!({ "status": status }))
    }

    /// Force-applies one of the operator's objects, taking ownership of conflicting fields.
    pub(super) fn apply(&mut self, path: &str, object: &Value) -> Result<(), Refused> {
        let path = format!("{path}?fieldManager=openbao-operator&force=true");
        self.send(Method::PATCH, &path, APPLY, object)
    }

    /// Merge-patches an object with the operator's default field manager.
    pub(super) fn merge(&mut self, path: &str, body: &Value) -> Result<(), Refused> {
        self.merge_as(PLAIN, path, body)
    }

    /// Merge-patches an object with the given field manager.
    pub(super) fn merge_as(
        &mut self,
        manager: &str,
        path: &str,
        body: &Value,
    ) -> Result<(), Refused> {
        let path = format!("{path}?fieldManager={manager}");
        self.send(Method::PATCH, &path, MERGE, body)
    }

    /// Creates an object.
    pub(super) fn create(&mut self, path: &str, object: &Value) -> Result<(), Refused> {
        let path = format!("{path}?fieldManager=manager");
        self.send(Method::POST, &path, "application/json", object)
    }

    /// Deletes an object.
    pub(super) fn delete(&mut self, path: &str) -> Result<(), Refused> {
        self.send(Method::DELETE, path, "application/json", &json!({}))
    }

    pub(super) fn delete_pod(&mut self, name: &str) -> Result<(), Refused> {
        self.delete(&format!(
            "/api/v1/namespaces/{}/pods/{name}",
            self.key.namespace
        ))
    }

    /// The API path of a StatefulSet.
    pub(super) fn set_path(&self, name: &str) -> String {
        format!(
            "/apis/apps/v1/namespaces/{}/statefulsets/{name}",
            self.key.namespace
        )
    }

    fn resource_path(&self, sub: &str) -> String {
        let namespace = &self.key.namespace;
        let name = &self.key.name;
        let api = self.key.kind.api_version();
        format!("/apis/{api}/namespaces/{namespace}/openbaoclusters/{name}{sub}")
    }

    fn send(
        &mut self,
        method: Method,
        path: &str,
        kind: &str,
        body: &Value,
    ) -> Result<(), Refused> {
        let request = Request::builder()
            .method(method)
            .uri(path)
            .header("content-type", kind)
            .body(Bytes::from(body.to_string()))
            .map_err(|error| Refused {
                code: 400,
                message: error.to_string(),
            })?;
        match self
            .kubernetes
            .handle(&request, &Caller::operator(), self.now)
        {
            Handled::Whole(response) if !response.status().is_success() => {
                let status: Value = serde_json::from_slice(response.body()).unwrap_or_default();
                Err(Refused {
                    code: response.status().as_u16(),
                    message: status["message"].as_str().unwrap_or_default().to_owned(),
                })
            }
            _ => Ok(()),
        }
    }
}
