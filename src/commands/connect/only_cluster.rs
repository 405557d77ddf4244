//! Selects the cluster if the command line does not name one.

use std::time::Duration;

use super::{api_server::ApiServer, deleted, elsewhere, first_reads::FirstReads};
use crate::{
    commands::process::clock::SystemClock,
    error::Error,
    k8s,
    model::{exit_code::ExitCode, platform::ApiGroup, rights::ClusterKind},
    ports::PortError,
};

const REMAINS_TIMEOUT: Duration = Duration::from_secs(10);

/// Returns the name of the namespace's only `OpenBaoCluster`, or if there is none, of its only Helm
/// chart StatefulSet.
pub(super) async fn only_cluster(
    client: &k8s::Client,
    namespace: &str,
    kind: Option<ClusterKind>,
    group: Option<ApiGroup>,
    clock: SystemClock,
    first_reads: FirstReads,
    server: &ApiServer,
) -> Result<String, Error> {
    const CHART: &str = "Helm chart cluster";
    let found = if kind == Some(ClusterKind::StatefulSet) {
        Ok(Vec::new())
    } else {
        let found = first_reads.read(&clock, || k8s::clusters_in(client, namespace, group));
        found.await
    };
    if let Ok(found) = &found
        && !found.is_empty()
    {
        return one_of(found, namespace, "OpenBaoCluster");
    }
    let is_unanswered = !matches!(
        found,
        Ok(_) | Err(PortError::NotFound(_) | PortError::Forbidden(_))
    );
    if !is_unanswered && group.is_none() {
        let sets = first_reads.read(&clock, || k8s::by_statefulset(client, namespace));
        let sets = sets.await;
        let are_listed = sets.is_ok();
        let sets = sets.unwrap_or_default();
        // If OpenBaoClusters could not be listed, find them through the StatefulSets that they own.
        if kind != Some(ClusterKind::StatefulSet) && !sets.operator.is_empty() {
            return one_of(&Vec::from_iter(sets.operator), namespace, "OpenBaoCluster");
        }
        if kind != Some(ClusterKind::OpenBaoCluster) && !sets.chart.is_empty() {
            return one_of(&sets.chart, namespace, CHART);
        }
        if are_listed
            && sets.chart.is_empty()
            && let Some(error) =
                deleted::remains(client, &clock, REMAINS_TIMEOUT, namespace, None).await
        {
            return Err(error);
        }
    }
    let missing = match (kind, group) {
        (Some(ClusterKind::StatefulSet), _) => CHART,
        (None, None) => "OpenBao cluster",
        _ => "OpenBaoCluster",
    };
    match found {
        Ok(_) | Err(PortError::NotFound(_)) => {
            let missing = format!("namespace {namespace} has no {missing}");
            Err(elsewhere::not_found(client, &clock, first_reads, namespace, missing).await)
        }
        Err(error @ PortError::Forbidden(_)) => Err(server.unread(error).hint(format!(
            "If the cluster is not in namespace {namespace}, pass -n NAMESPACE"
        ))),
        Err(error) => Err(server.unread(error)),
    }
}

fn one_of(found: &[String], namespace: &str, what: &str) -> Result<String, Error> {
    match found {
        [one] => Ok(one.clone()),
        _ => Err(Error::new(
            ExitCode::Usage,
            format!("namespace {namespace} has more than one {what}"),
        )
        .hint(format!(
            "Specify one of these clusters: {}",
            found.join(", ")
        ))),
    }
}
