//! Which `OpenBaoCluster`s there are.

use std::collections::BTreeSet;

use k8s_openapi::api::apps::v1::StatefulSet;
use kube::{Api, Client, ResourceExt, api::ListParams, core::DynamicObject};

use crate::{
    model::{
        cluster::Cluster, fact::Fact, names::ClusterRef, platform::ApiGroup, sanitize::sanitized,
    },
    ports::PortError,
};

use super::listing::{ClusterFilter, each_resource, reference};
use crate::k8s::{
    chart::cluster as chart,
    client::errors::port_error,
    operator::{cluster::parse, profile},
};

/// Of any name in Kubernetes.
const LONGEST: usize = 253;

/// Names of those in a namespace, for when none was given.
///
/// # Errors
///
/// No answer, no permission, or no such kind.
pub async fn clusters(client: &Client, namespace: &str) -> Result<Vec<String>, PortError> {
    clusters_in(client, namespace, None).await
}

/// The same, in one group or in all. Each name appears once.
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
    /// Names of the OpenBaoClusters that own one.
    pub(crate) operator: BTreeSet<String>,
    /// Names of those that the Helm chart installed.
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

/// Names of the plain Helm chart's StatefulSets in a namespace.
///
/// # Errors
///
/// No answer, or no permission.
pub async fn chart_clusters(client: &Client, namespace: &str) -> Result<Vec<String>, PortError> {
    Ok(by_statefulset(client, namespace).await?.chart)
}

/// Those of every namespace, by namespace and name; one that cannot be understood is
/// there with the reason.
///
/// # Errors
///
/// No answer, no permission, or no such kind.
pub async fn all_clusters(client: &Client) -> Result<Vec<(ClusterRef, Fact<Cluster>)>, PortError> {
    let mut found: Vec<(ClusterRef, Fact<Cluster>)> = Vec::new();
    let keep = |object: &DynamicObject| {
        found.push((
            reference(object),
            parse(object, profile::of_object(object)).into(),
        ));
    };
    list(client, None, None, keep).await?;
    found.sort_by(|(a, _), (b, _)| a.cmp(b));
    Ok(found)
}

/// Fails if any served group cannot be listed, because the result would look complete.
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
