//! Lists `OpenBaoCluster`s and Helm chart clusters.

use std::collections::BTreeSet;

use k8s_openapi::api::apps::v1::StatefulSet;
use kube::{Api, Client, ResourceExt, api::ListParams, core::DynamicObject};

use crate::{
    model::{platform::ApiGroup, text::sanitize::sanitized},
    ports::PortError,
};

use super::listing::{ClusterFilter, each_resource, reference};
use crate::k8s::{chart::cluster as chart, client::errors::port_error, operator::profile};

/// The maximum length of a Kubernetes name.
const LONGEST: usize = 253;

/// Returns the names of the OpenBaoClusters in a namespace, for when the user names no cluster.
///
/// # Errors
///
/// The request fails or is forbidden, or the kind is not installed.
pub async fn clusters(client: &Client, namespace: &str) -> Result<Vec<String>, PortError> {
    clusters_in(client, namespace, None).await
}

/// Returns the names of the OpenBaoClusters in one API group, or in all if `group` is `None`. Each
/// name appears once.
pub(crate) async fn clusters_in(
    client: &Client,
    namespace: &str,
    group: Option<ApiGroup>,
) -> Result<Vec<String>, PortError> {
    let mut names = BTreeSet::new();
    list(client, Some(namespace), group, |object| {
        names.extend([reference(object).name]);
    })
    .await?;
    Ok(names.into_iter().collect())
}

/// The clusters that the StatefulSets of a namespace belong to.
#[derive(Debug, Default)]
pub(crate) struct ByStatefulSet {
    /// Names of the OpenBaoClusters that own a StatefulSet.
    pub(crate) operator: BTreeSet<String>,
    /// Names of the StatefulSets that the Helm chart installed.
    pub(crate) chart: Vec<String>,
}

pub(crate) async fn by_statefulset(
    client: &Client,
    namespace: &str,
) -> Result<ByStatefulSet, PortError> {
    let sets = Api::<StatefulSet>::namespaced(client.clone(), namespace);
    let sets = sets.list(&ListParams::default()).await;
    let mut found = ByStatefulSet::default();
    for set in sets.map_err(|error| port_error("statefulsets", error))? {
        if let Some(owner) = profile::owner(&set) {
            found.operator.insert(sanitized(&owner.name, LONGEST));
        } else if chart::chart(&set).is_some() {
            found.chart.push(sanitized(&set.name_any(), LONGEST));
        }
    }
    found.chart.sort();
    Ok(found)
}

/// Returns the names of the StatefulSets in a namespace that the OpenBao Helm chart installed.
///
/// # Errors
///
/// The request fails or is forbidden.
pub async fn chart_clusters(client: &Client, namespace: &str) -> Result<Vec<String>, PortError> {
    Ok(by_statefulset(client, namespace).await?.chart)
}

/// Calls `found` for each OpenBaoCluster. Fails if any served group cannot be listed, because a
/// partial result would look complete.
async fn list(
    client: &Client,
    namespace: Option<&str>,
    group: Option<ApiGroup>,
    mut found: impl FnMut(&DynamicObject),
) -> Result<(), PortError> {
    let groups = match group {
        Some(group) => vec![group],
        None => profile::served_groups(client).await?,
    };
    if groups.is_empty() {
        return Err(PortError::NotFound("openbaoclusters".to_owned()));
    }
    let filter = ClusterFilter {
        namespace,
        ..ClusterFilter::default()
    };
    for group in groups {
        each_resource(client, &filter, group, &mut found).await?;
    }
    Ok(())
}
