//! The operator's names, labels and URL paths for one cluster
//! (`docs/facts/operator.md` P1).

use kube::core::{ApiResource, GroupVersionKind};

pub(super) use crate::model::names::is_name;
use crate::model::{cluster::Cluster, names::ClusterRef, platform::ApiGroup};

/// The name of the OpenBao container in a server pod.
pub(super) const CONTAINER: &str = "openbao";
/// The label selector of the operator's own pods.
pub(super) const OPERATOR_LABEL: &str = "app.kubernetes.io/name=openbao-operator";
/// The annotation that lets authorized users write an object that the operator manages. Without it,
/// the operator's admission policy denies the write.
pub(super) const MAINTENANCE: &str = "openbao.org/maintenance";
/// An annotation that records that baoctl set the `MAINTENANCE` annotation. baoctl removes both
/// together.
pub(super) const MAINTENANCE_OURS: &str = "baoctl.openbao.org/maintenance";
/// The UID of the OpenBaoCluster that owns an object. Only the operator may set it.
pub(super) const OWNER_UID: &str = "openbao.org/owner-uid";
/// On a StatefulSet: the generation of the OpenBaoCluster from which the operator last built it.
pub(super) const RENDERED_GENERATION: &str = "openbao.org/cluster-generation";
/// On a StatefulSet: the server image that the operator last set.
pub(super) const RENDERED_IMAGE: &str = "openbao.org/resolved-main-image";
/// On the voters' StatefulSet: a hash of the pod template that the operator last built.
pub(super) const TEMPLATE_HASH: &str = "openbao.org/voter-rollout-template";
/// On the voters' StatefulSet: the `spec.version` from which the operator last built it.
pub(super) const RENDERED_VERSION: &str = "openbao.org/voter-template-version";
/// On the voters' StatefulSet: the image that the spec asked for at that time.
pub(super) const REQUESTED_IMAGE: &str = "openbao.org/voter-template-source";
/// On a StatefulSet: the upgrade for which the operator has published the template.
pub(super) const UPGRADE_ATTEMPT: &str = "openbao.org/pool-attempt";
/// On the voters' StatefulSet: the annotations that the operator sets while it retries an upgrade
/// or repairs the pod template.
pub(super) const OPERATOR_HOLDS: [&str; 3] = [
    "openbao.org/voter-retry-hold",
    "openbao.org/voter-retry-reset",
    "openbao.org/voter-template-repair",
];
/// The annotation that asks a run to stop.
pub(super) const PAUSE_REQUESTED: &str = "baoctl.openbao.org/pause-requested";
/// A digest of each field of an OpenBaoCluster's spec, from the moment when baoctl paused the operator.
pub(super) const APPLIED_SPEC: &str = "baoctl.openbao.org/applied-spec";

/// The kind `OpenBaoCluster`.
pub(super) fn resource(group: ApiGroup) -> ApiResource {
    ApiResource::from_gvk_with_plural(
        &GroupVersionKind::gvk(group.name(), "v1alpha1", "OpenBaoCluster"),
        "openbaoclusters",
    )
}

/// The label selector of everything that belongs to a cluster.
pub(super) fn selector(cluster: &ClusterRef) -> String {
    format!("openbao.org/cluster={}", cluster.name)
}

/// The label selector of the operator's Jobs for a cluster.
pub(super) fn job_selector(cluster: &ClusterRef) -> String {
    format!(
        "{},openbao.org/component in (backup,restore,upgrade,upgrade-snapshot,validation-hook)",
        selector(cluster)
    )
}

/// The labels that the operator puts on every object that it creates.
pub(super) fn base_labels(cluster: &ClusterRef) -> serde_json::Value {
    serde_json::json!({
        "app.kubernetes.io/instance": cluster.name,
        "app.kubernetes.io/managed-by": "openbao-operator",
        "app.kubernetes.io/name": "openbao",
        "openbao.org/cluster": cluster.name,
    })
}

/// The labels of the objects that belong to an upgrade.
pub(super) fn labels(cluster: &ClusterRef) -> serde_json::Value {
    let mut labels = base_labels(cluster);
    labels["openbao.org/component"] = serde_json::json!("upgrade");
    labels
}

/// An owner reference to the OpenBaoCluster, for the objects that baoctl creates for it.
pub(super) fn owner(cluster: &Cluster) -> serde_json::Value {
    serde_json::json!({
        "apiVersion": cluster.api_group().unwrap_or_default().api_version(),
        "kind": "OpenBaoCluster",
        "name": cluster.reference.name,
        "uid": cluster.uid,
        "controller": true,
        "blockOwnerDeletion": true,
    })
}

/// The name of the ServiceAccount whose token is used to log in to OpenBao for an upgrade.
pub(super) fn upgrade_account(cluster: &ClusterRef) -> String {
    format!("{}-upgrade-serviceaccount", cluster.name)
}

/// URL path of the OpenBaoCluster.
pub(super) fn cluster_path(group: ApiGroup, cluster: &ClusterRef) -> String {
    format!(
        "/apis/{group}/v1alpha1/namespaces/{}/openbaoclusters/{}",
        cluster.namespace, cluster.name
    )
}

/// URL path of a StatefulSet.
pub(super) fn statefulset_path(namespace: &str, name: &str) -> String {
    format!("/apis/apps/v1/namespaces/{namespace}/statefulsets/{name}")
}

/// URL path of a core object.
pub(super) fn core_path(namespace: &str, plural: &str, name: &str) -> String {
    format!("/api/v1/namespaces/{namespace}/{plural}/{name}")
}

/// The placeholder UID of a cluster whose OpenBaoCluster could not be read.
pub(crate) const NO_UID: &str = "unknown";

/// On a chart cluster's StatefulSet: the update strategy to restore when baoctl's hold ends.
pub(super) const SAVED_STRATEGY: &str = "baoctl.openbao.org/update-strategy";
