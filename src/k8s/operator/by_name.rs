//! A stand-in for an OpenBaoCluster that is deleted or cannot be read.

use serde_json::json;

use super::cluster::parse;
use crate::{
    k8s::names::NO_UID,
    model::{cluster::Cluster, names::ClusterRef, operator::profile::OperatorProfile},
    ports::PortError,
};

/// Builds a cluster from its name and the operator's defaults.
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
        serde_json::from_value(object).map_err(|error| PortError::other(error.to_string()))?;
    parse(&object, profile)
}
