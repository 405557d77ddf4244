//! Lists OpenBaoClusters and Helm chart clusters page by page, so that memory does not grow with
//! their number.

use std::fmt::Debug;

use futures::{StreamExt as _, stream::FuturesOrdered};
use k8s_openapi::api::{apps::v1::StatefulSet, core::v1::Namespace};
use kube::{Api, Client, ResourceExt, api::ListParams, core::DynamicObject};
use serde::de::DeserializeOwned;

use super::{
    chart::cluster as chart,
    client::{errors::port_error, fields::LONGEST},
    names,
    operator::{cluster::parse, profile},
};
use crate::{
    model::{
        cluster::Cluster,
        fact::Fact,
        names::ClusterRef,
        platform::{ApiGroup, Platform},
        rights::ClusterKind,
        text::sanitize::sanitized,
    },
    ports::PortError,
};

/// How many chart clusters are read at once. Each needs its Lease.
const READS_AT_ONCE: usize = 16;

/// The number of objects per page. A parsed OpenBaoCluster takes about 100 KB, most of it for
/// `managedFields`.
const PAGE: u32 = 100;

/// Which clusters to list. A field that is `None` matches every cluster.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct ClusterFilter<'a> {
    pub(crate) namespace: Option<&'a str>,
    pub(crate) selector: Option<&'a str>,
    pub(crate) kind: Option<ClusterKind>,
    pub(crate) group: Option<ApiGroup>,
}

/// Calls `found` for each cluster. If the user may list only some kinds of cluster, succeeds and
/// returns the `Forbidden` errors for the others. Fails if every kind is forbidden, or if a list
/// request fails for another reason.
pub(crate) async fn each_cluster(
    client: &Client,
    filter: &ClusterFilter<'_>,
    mut found: impl FnMut(ClusterRef, Platform, Fact<Cluster>),
) -> Result<Vec<PortError>, PortError> {
    let mut results = Vec::new();
    if filter
        .kind
        .is_none_or(|kind| kind == ClusterKind::OpenBaoCluster)
    {
        let mut groups = profile::served_groups(client).await?;
        groups.retain(|group| filter.group.is_none_or(|wanted| wanted == *group));
        for group in groups {
            let listed = each_resource(client, filter, group, |object| {
                let profile = profile::of_object(object);
                found(
                    reference(object),
                    Platform::Operator(profile),
                    parse(object, profile).into(),
                );
            });
            results.push(listed.await);
        }
    }
    if filter.kind != Some(ClusterKind::OpenBaoCluster) && filter.group.is_none() {
        let api = match filter.namespace {
            Some(namespace) => Api::<StatefulSet>::namespaced(client.clone(), namespace),
            None => Api::all(client.clone()),
        };
        let mut reads = FuturesOrdered::new();
        let listed = each_object(&api, "statefulsets", filter.selector, async |set| {
            if let Some(chart) = chart::chart(&set) {
                reads.push_back(async move {
                    let name = reference(&set);
                    let cluster = chart::read_for_listing(client, &set, chart, &name).await;
                    (name, cluster)
                });
            }
            if reads.len() >= READS_AT_ONCE
                && let Some((name, cluster)) = reads.next().await
            {
                found(name, Platform::Chart, cluster.into());
            }
        });
        results.push(listed.await);
        while let Some((name, cluster)) = reads.next().await {
            found(name, Platform::Chart, cluster.into());
        }
    }
    let is_any_listed = results.iter().any(Result::is_ok);
    let errors = results.into_iter().filter_map(Result::err);
    let tolerated = |error| match error {
        PortError::Forbidden(_) if is_any_listed => Ok(error),
        other => Err(other),
    };
    errors.map(tolerated).collect()
}

pub(crate) async fn namespaces(client: &Client) -> Result<Vec<String>, PortError> {
    let api = Api::<Namespace>::all(client.clone());
    let mut names = Vec::new();
    each_object(&api, "namespaces", None, async |it| {
        names.push(it.name_any());
    })
    .await?;
    Ok(names)
}

/// Calls `found` for each OpenBaoCluster of one group.
pub(super) async fn each_resource(
    client: &Client,
    filter: &ClusterFilter<'_>,
    group: ApiGroup,
    mut found: impl FnMut(&DynamicObject),
) -> Result<(), PortError> {
    let resource = names::resource(group);
    let api: Api<DynamicObject> = match filter.namespace {
        Some(namespace) => Api::namespaced_with(client.clone(), namespace, &resource),
        None => Api::all_with(client.clone(), &resource),
    };
    each_object(&api, "openbaoclusters", filter.selector, async |it| {
        found(&it);
    })
    .await
}

async fn each_object<K: Clone + Debug + DeserializeOwned>(
    api: &Api<K>,
    what: &str,
    selector: Option<&str>,
    mut found: impl AsyncFnMut(K),
) -> Result<(), PortError> {
    let mut params = ListParams::default().limit(PAGE);
    params.label_selector = selector.map(str::to_owned);
    loop {
        let page = api
            .list(&params)
            .await
            .map_err(|error| port_error(what, error))?;
        let next = page.metadata.continue_.filter(|token| !token.is_empty());
        for object in page.items {
            found(object).await;
        }
        match next {
            None => return Ok(()),
            next if next == params.continue_token => {
                return Err(PortError::other(format!(
                    "{what}: the API server returns the same page again"
                )));
            }
            next => params.continue_token = next,
        }
    }
}

pub(super) fn reference(object: &impl ResourceExt) -> ClusterRef {
    ClusterRef {
        namespace: sanitized(&object.namespace().unwrap_or_default(), LONGEST),
        name: sanitized(&object.name_any(), LONGEST),
    }
}
