//! The cluster that is meant where none was named.

use crate::{
    error::Error,
    k8s,
    model::{command::Command, exit_code::ExitCode, rights::ClusterKind},
    ports::PortError,
};

use super::{
    api_server::ApiServer, clock::SystemClock, first_reads::FirstReads, reach::not_served,
};

/// The name of the only one in the namespace: of an `OpenBaoCluster`, or where there is
/// none, of a StatefulSet of the plain Helm chart.
pub(super) async fn only_cluster(
    client: &k8s::Client,
    (namespace, kind): (&str, Option<ClusterKind>),
    (clock, first_reads): (SystemClock, FirstReads),
    server: &ApiServer,
) -> Result<String, Error> {
    const CHART: &str = "Helm chart cluster";
    let found = if kind == Some(ClusterKind::StatefulSet) {
        Ok(Vec::new())
    } else {
        let found = first_reads.read(&clock, || k8s::clusters(client, namespace));
        found.await
    };
    if let Ok(found) = &found
        && !found.is_empty()
    {
        return one_of(found, namespace, "OpenBaoCluster");
    }
    if kind != Some(ClusterKind::OpenBaoCluster) {
        let charts = first_reads.read(&clock, || k8s::chart_clusters(client, namespace));
        let charts = charts.await.unwrap_or_default();
        if !charts.is_empty() {
            return one_of(&charts, namespace, CHART);
        }
    }
    let missing = match kind {
        Some(ClusterKind::StatefulSet) => CHART,
        _ => "OpenBaoCluster",
    };
    match found {
        Ok(_) => Err(Error::new(
            ExitCode::Usage,
            format!("namespace {namespace} has no {missing}"),
        )
        .hint("Specify the namespace with -n NAMESPACE")
        .run(
            "To list the clusters in all namespaces",
            Command::new(Command::BAOCTL, "status -A"),
        )),
        Err(error) => {
            let unserved = match error {
                PortError::NotFound(_) => not_served(client, &clock, first_reads).await,
                _ => None,
            };
            Err(unserved.unwrap_or_else(|| server.unread(error)))
        }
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
