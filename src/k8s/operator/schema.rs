//! Finds out which optional fields the OpenBaoCluster CRD declares. The API server rejects an apply
//! with an undeclared field (`docs/facts/operator.md` P2). The schema is large, so baoctl reads it
//! only when it has to record a failure in the status.

use kube::{Client, core::DynamicObject};
use serde_json::Value;

use crate::{k8s::client::wire, model::operator::profile::OperatorProfile, ports::PortError};

/// The CRD's schema differs between operator releases. This records which optional fields it has.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts")]
pub struct Schema {
    /// Whether the schema has `status.upgrade.failure`.
    pub failure: bool,
    /// Whether the schema has `status.upgrade.lastErrorReason`, with its message and time.
    pub last_error: bool,
    /// Whether the schema has `status.observedGeneration`.
    pub observed_generation: bool,
    /// Whether the schema has `spec.upgrade.executorImage`, the older name of `image`.
    pub executor_image: bool,
}

impl Schema {
    /// Looks up the fields in the OpenAPI v3 schema of OpenBaoCluster.
    fn of(schema: &Value) -> Self {
        let has = |pointer: &str| schema.pointer(pointer).is_some();
        let upgrade = "/properties/status/properties/upgrade/properties";
        Self {
            failure: has(&format!("{upgrade}/failure")),
            last_error: has(&format!("{upgrade}/lastErrorReason")),
            observed_generation: has("/properties/status/properties/observedGeneration"),
            executor_image: has("/properties/spec/properties/upgrade/properties/executorImage"),
        }
    }

    /// Guesses from the operator's known capabilities and the fields that are set in one object.
    fn guess(object: &DynamicObject, profile: OperatorProfile) -> Self {
        let has = |pointer: &str| object.data.pointer(pointer).is_some();
        let failure = profile.has_only_failure_field() || has("/status/upgrade/failure");
        Self {
            failure,
            last_error: !failure || has("/status/upgrade/lastErrorReason"),
            observed_generation: has("/status/observedGeneration"),
            executor_image: has("/spec/upgrade/executorImage"),
        }
    }

    /// Reads the schema from the CRD. If that is forbidden or missing, tries the published OpenAPI
    /// document, and then guesses from the object.
    pub(crate) async fn discover(
        client: &Client,
        object: &DynamicObject,
        profile: OperatorProfile,
    ) -> Result<Self, PortError> {
        let group = profile.group;
        let crd = &format!(
            "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/openbaoclusters.{group}"
        );
        match wire::get::<Value>(client, "the OpenBaoCluster CRD", crd).await {
            Ok(Some(crd)) => {
                if let Some(schema) = served_schema(&crd) {
                    return Ok(Self::of(schema));
                }
            }
            Ok(None) | Err(PortError::Forbidden(_)) => {}
            Err(error) => return Err(error),
        }
        let path = &format!("/openapi/v3/apis/{}", group.api_version());
        match wire::get::<Value>(client, "the OpenAPI document", path).await {
            Ok(Some(document)) => {
                if let Some(schema) = published_schema(&document) {
                    return Ok(Self::of(schema));
                }
            }
            Ok(None) | Err(PortError::Forbidden(_)) => {}
            Err(error) => return Err(error),
        }
        Ok(Self::guess(object, profile))
    }
}

fn served_schema(crd: &Value) -> Option<&Value> {
    crd.pointer("/spec/versions")?
        .as_array()?
        .iter()
        .find(|version| version["name"] == "v1alpha1")?
        .pointer("/schema/openAPIV3Schema")
}

fn published_schema(document: &Value) -> Option<&Value> {
    document
        .pointer("/components/schemas")?
        .as_object()?
        .values()
        .find(|schema| {
            schema
                .pointer("/x-kubernetes-group-version-kind")
                .and_then(Value::as_array)
                .is_some_and(|kinds| kinds.iter().any(|kind| kind["kind"] == "OpenBaoCluster"))
        })
}
