//! `baoctl status --all-namespaces`: the clusters there are, by one request.

use crate::{
    cli::target::TargetArgs,
    error::Error,
    k8s,
    model::{command::Command, exit_code::ExitCode},
    ui::{
        Screen,
        document::{ClusterList, ClusterSummary, Document},
    },
};

use super::{
    api_server::{ApiServer, logged_in, unconfigured},
    clock::SystemClock,
    first_reads::FirstReads,
    shown,
};

/// Runs it.
pub(super) async fn run(target: &TargetArgs, screen: Screen) -> Result<ExitCode, Error> {
    let connection = logged_in(target, None).await?;
    let client = connection.client().map_err(unconfigured)?;
    let clock = SystemClock::start();
    let first_reads = FirstReads::once(target.request_timeout);
    let found = first_reads
        .read(&clock, || k8s::all_clusters_in(&client, target.api_group))
        .await
        .map_err(|error| {
            ApiServer::of(&connection).unread(error).run(
                "If you have access to only one namespace",
                Command::new(Command::BAOCTL, "status CLUSTER -n NAMESPACE"),
            )
        })?;
    let clusters = found
        .into_iter()
        .map(|(reference, cluster)| ClusterSummary::of(reference, &cluster))
        .collect();
    let document = Document::ClusterList(Box::new(ClusterList::new(clusters)));
    shown(screen.present(&document), ExitCode::Ok)
}
