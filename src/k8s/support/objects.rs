//! The objects that belong to a cluster, as the API server returns them.

use std::time::Duration;

use futures::future::join_all;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::Value;

use super::Parts;
use crate::{
    k8s::{adapter::Kube, client::wire, layout::RunStore, names},
    model::cluster::Cluster,
    ports::{Clock, PortError, within},
};

pub(super) const PODS: &str = "pods";
pub(super) const STATEFULSETS: &str = "statefulsets";
/// The kinds that are listed by the cluster's labels. Each row has the API path and the resource.
const LABELLED: [(&str, &str); 5] = [
    ("apis/apps/v1", STATEFULSETS),
    ("api/v1", PODS),
    ("api/v1", "configmaps"),
    ("api/v1", "persistentvolumeclaims"),
    ("apis/batch/v1", "jobs"),
];
/// The kinds that are listed for the whole namespace, because they can affect the servers without
/// having the cluster's labels.
const WHOLE_NAMESPACE: [(&str, &str); 4] = [
    ("api/v1", "services"),
    ("apis/discovery.k8s.io/v1", "endpointslices"),
    ("apis/policy/v1", "poddisruptionbudgets"),
    ("api/v1", "events"),
];

impl<C: Clock + 'static> Kube<C> {
    pub(super) async fn related_objects(
        &self,
        cluster: &Cluster,
        limit: Duration,
    ) -> Parts<Vec<Value>> {
        let namespace = &self.reference.namespace;
        // Drop `component=server` from the selector, because the chart sets it only on the pods.
        let selector = self.selector();
        let labels = selector.split(',').filter(|it| *it != "component=server");
        let selector = labels.collect::<Vec<_>>().join(",");
        let all = |(api, resource)| {
            (
                resource,
                format!("/{api}/namespaces/{namespace}/{resource}"),
            )
        };
        let labelled = LABELLED
            .map(all)
            .map(|(resource, path)| (resource, selected(&path, &selector)));
        let mut reads = Vec::from(labelled);
        reads.extend(WHOLE_NAMESPACE.map(all));
        if let RunStore::Resource = self.layout().store {
            reads.push(("openbaoclusters", self.cluster_path()));
        }
        reads.push(("leases", self.lease_path()));
        let reads = reads.iter().map(|(resource, path)| async move {
            let mut found = self.objects_at(resource, path, limit).await;
            // If listing ConfigMaps fails, get the servers' ConfigMap by name. The Role from
            // `baoctl rbac` allows that request, but not a list.
            if *resource == "configmaps" && found.is_err() {
                let path = names::core_path(namespace, resource, &cluster.config_map());
                found = self.objects_at(resource, &path, limit).await.or(found);
            }
            if let ("events", Ok(events)) = (*resource, &mut found) {
                events.retain(|event| is_about(event, &self.reference.name));
            }
            ((*resource).to_owned(), found)
        });
        join_all(reads).await
    }

    /// The object at `path`, or the items of the list there.
    pub(super) async fn objects_at(
        &self,
        resource: &str,
        path: &str,
        limit: Duration,
    ) -> Result<Vec<Value>, PortError> {
        let read = wire::get::<Value>(&self.own, resource, path);
        let mut found = within(self.clock.as_ref(), limit, read).await?;
        Ok(match found.as_mut().and_then(|it| it.get_mut("items")) {
            Some(Value::Array(items)) => std::mem::take(items),
            Some(_) => Vec::new(),
            None => found.into_iter().collect(),
        })
    }
}

pub(super) fn selected(path: &str, selector: &str) -> String {
    let selector = utf8_percent_encode(selector, NON_ALPHANUMERIC);
    format!("{path}?labelSelector={selector}")
}

/// Whether an event is about this cluster. Events have no labels and outlive their object, so this
/// looks for the cluster's name in the object's name, as in `prod`, `prod-0` and `data-prod-0`.
fn is_about(event: &Value, cluster: &str) -> bool {
    let name = event["involvedObject"]["name"].as_str().unwrap_or_default();
    format!("-{name}-").contains(&format!("-{cluster}-"))
}
