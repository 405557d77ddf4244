//! Finds clusters in every namespace that the user may list.

use std::{fmt::Write as _, time::Duration};

use futures::{StreamExt as _, stream};

use super::first_reads::FirstReads;
use crate::{
    error::Error,
    k8s::{self, ClusterFilter},
    model::{advice::command::Command, exit_code::ExitCode, names::ClusterRef, platform::Platform},
    ports::{Clock, PortError, within},
};

/// How many namespaces are listed at a time.
const PARALLEL: usize = 8;
/// How long the search may delay an error.
const SEARCH: Duration = Duration::from_secs(10);
/// How many clusters an error names.
const NAMED: usize = 5;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Found {
    pub(crate) cluster: ClusterRef,
    pub(crate) is_statefulset: bool,
}

/// Lists the clusters that match. If that is forbidden across namespaces, tries each namespace, or
/// only `own` if the namespaces cannot be listed either.
pub(crate) async fn clusters(
    client: &k8s::Client,
    filter: ClusterFilter<'_>,
    own: &str,
) -> Result<Vec<Found>, PortError> {
    let list = async |namespace: Option<&str>| {
        let mut found = Vec::new();
        let filter = ClusterFilter {
            namespace,
            ..filter
        };
        let listed = k8s::each_cluster(client, &filter, |cluster, platform, _| {
            found.push(Found {
                cluster,
                is_statefulset: platform == Platform::Chart,
            });
        });
        match listed.await {
            Ok(forbidden) => Ok((found, forbidden.is_empty())),
            Err(PortError::Forbidden(_)) => Ok((found, false)),
            Err(error) => Err(error),
        }
    };
    let (mut found, is_complete) = Box::pin(list(filter.namespace)).await?;
    if !is_complete && filter.namespace.is_none() {
        let namespaces = k8s::namespaces(client).await;
        let namespaces = namespaces.unwrap_or_else(|_| vec![own.to_owned()]);
        let lists = stream::iter(&namespaces).map(|it| Box::pin(list(Some(it))));
        let mut lists = lists.buffer_unordered(PARALLEL);
        while let Some(listed) = lists.next().await {
            found.extend(listed?.0);
        }
    }
    found.sort();
    found.dedup();
    Ok(found)
}

/// The error for a cluster that is not in `namespace`. `missing` says what was searched for.
pub(super) async fn not_found(
    client: &k8s::Client,
    clock: &impl Clock,
    first_reads: FirstReads,
    namespace: &str,
    missing: String,
) -> Error {
    let search = Box::pin(clusters(client, ClusterFilter::default(), namespace));
    let found = within(clock, SEARCH, search).await.unwrap_or_default();
    let Some(first) = found.first() else {
        // With neither a chart cluster nor the operator's CRD, this is probably another Kubernetes cluster.
        let served = first_reads.read(clock, || k8s::serves_clusters(client));
        let code = match served.await {
            Ok(false) => ExitCode::Unreachable,
            _ => ExitCode::Usage,
        };
        let message = format!("{missing}, and no cluster is in the namespaces that you may list");
        return Error::new(code, message).hint(
            "Specify the namespace with -n NAMESPACE, and check that --context selects the \
             intended Kubernetes cluster",
        );
    };
    let names: Vec<String> = found.iter().map(|it| it.cluster.to_string()).collect();
    let mut message = format!(
        "{missing}; found {}",
        names[..names.len().min(NAMED)].join(", ")
    );
    if names.len() > NAMED {
        // Writing to a String cannot fail.
        let _ = write!(message, " and {} more", names.len() - NAMED);
    }
    let error = Error::new(ExitCode::Usage, message);
    if found.len() == 1 {
        let ClusterRef { namespace, name } = &first.cluster;
        return error.hint(format!("To select it, pass {name} -n {namespace}"));
    }
    error.hint("To select one, pass NAME -n NAMESPACE").run(
        "To list the clusters in all namespaces",
        Command::new(Command::BAOCTL, "status -A"),
    )
}
