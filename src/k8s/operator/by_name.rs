//! A cluster whose resource is gone, or may not be read: what is left is its name.

use serde_json::json;

use super::cluster::parse;
use crate::{
    k8s::names::NO_UID,
    model::{cluster::Cluster, names::ClusterRef, platform::OperatorProfile},
    ports::PortError,
};

/// What is assumed of a cluster whose resource cannot be read: its name, and what
/// the operator does where a resource says nothing.
pub(crate) fn cluster(
    reference: &ClusterRef,
    profile: OperatorProfile,
) -> Result<Cluster, PortError> {
    let object = json!({
        "metadata": {
            "namespace": reference.namespace, "name": reference.name,
            "uid": NO_UID, "resourceVersion": "0",
        },
        "spec": { "version": "unknown" },
    });
    let object =
        serde_json::from_value(object).map_err(|error| PortError::Other(error.to_string()))?;
    parse(&object, profile)
}
