//! Which `OpenBaoCluster`s there are.

use k8s_openapi::api::apps::v1::StatefulSet;
use kube::{Api, Client, ResourceExt, api::ListParams, core::DynamicObject};

use crate::{
    model::{cluster::Cluster, fact::Fact, names::ClusterRef, sanitize::sanitized},
    ports::PortError,
};

use super::names;
use crate::k8s::{chart::cluster as chart, client::errors::port_error, operator::cluster::parse};

/// Of any name in Kubernetes.
const LONGEST: usize = 253;

/// Names of those in a namespace, for when none was given.
///
/// # Errors
///
/// No answer, no permission, or no such kind.
pub async fn clusters(client: &Client, namespace: &str) -> Result<Vec<String>, PortError> {
    let api = Api::namespaced_with(client.clone(), namespace, &names::resource());
    let mut found: Vec<String> = list(api).await?.iter().map(name).collect();
    found.sort();
    Ok(found)
}

/// Names of the plain Helm chart's StatefulSets in a namespace.
///
/// # Errors
///
/// No answer, or no permission.
pub async fn chart_clusters(client: &Client, namespace: &str) -> Result<Vec<String>, PortError> {
    let sets = Api::<StatefulSet>::namespaced(client.clone(), namespace);
    let sets = sets.list(&ListParams::default()).await;
    let sets = sets.map_err(|error| port_error("statefulsets", error))?;
    let of_chart = sets.items.iter().filter(|set| chart::chart(set).is_some());
    let mut found: Vec<String> = of_chart
        .map(|set| sanitized(&set.name_any(), LONGEST))
        .collect();
    found.sort();
    Ok(found)
}

/// Those of every namespace, by namespace and name; one that cannot be understood is
/// there with the reason.
///
/// # Errors
///
/// No answer, no permission, or no such kind.
pub async fn all_clusters(client: &Client) -> Result<Vec<(ClusterRef, Fact<Cluster>)>, PortError> {
    let found = list(Api::all_with(client.clone(), &names::resource())).await?;
    let mut found: Vec<_> = found
        .iter()
        .map(|object| {
            let reference = ClusterRef {
                namespace: sanitized(&object.namespace().unwrap_or_default(), LONGEST),
                name: name(object),
            };
            (reference, parse(object).into())
        })
        .collect();
    found.sort_by(|(a, _), (b, _)| (&a.namespace, &a.name).cmp(&(&b.namespace, &b.name)));
    Ok(found)
}

async fn list(api: Api<DynamicObject>) -> Result<Vec<DynamicObject>, PortError> {
    let list = api.list(&ListParams::default()).await;
    list.map(|list| list.items)
        .map_err(|error| port_error("openbaoclusters", error))
}

fn name(object: &DynamicObject) -> String {
    sanitized(&object.name_any(), LONGEST)
}
