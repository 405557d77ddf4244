//! Looks up the names that a shell offers on Tab. Any failure gives an empty list and prints
//! nothing, because an error message would disrupt the line being typed.

use std::{collections::BTreeSet, env, sync::mpsc, thread, time::Duration};

use clap::{CommandFactory, FromArgMatches};

use crate::{
    cli::{Cli, target::TargetArgs},
    commands::{connect::Destinations, status::all_namespaces::filter, wait_for},
    k8s::{self, ClusterFilter},
    model::names::ClusterRef,
    ports::PortError,
};

/// The longest time that a completion may keep the user waiting.
const PATIENCE: Duration = Duration::from_secs(2);

/// Lists the clusters in the selected namespace. If there are none, lists those of all namespaces
/// as `NAMESPACE/NAME`.
pub(super) fn clusters() -> Vec<String> {
    asked(async |client, filter| {
        let here = names(&client, filter, |it| it.name).await?;
        if here.is_empty() {
            names(&client, all_namespaces(filter), |it| it.to_string()).await
        } else {
            Ok(here)
        }
    })
}

/// Lists the namespaces that have a cluster.
pub(super) fn namespaces() -> Vec<String> {
    asked(async |client, filter| names(&client, all_namespaces(filter), |it| it.namespace).await)
}

const fn all_namespaces(mut filter: ClusterFilter<'_>) -> ClusterFilter<'_> {
    filter.namespace = None;
    filter
}

async fn names(
    client: &k8s::Client,
    filter: ClusterFilter<'_>,
    name: fn(ClusterRef) -> String,
) -> Result<Vec<String>, PortError> {
    let mut names = BTreeSet::new();
    k8s::each_cluster(client, &filter, |cluster, _, _| {
        names.extend([name(cluster)]);
    })
    .await?;
    Ok(names.into_iter().collect())
}

/// The contexts of the kubeconfig.
pub(super) fn contexts() -> Vec<String> {
    typed().map_or_else(Vec::new, |target| {
        k8s::contexts(target.kubeconfig.as_deref())
    })
}

/// Runs `ask` against the API server that the partial command line selects. Reading a kubeconfig or
/// resolving a host name can block, so the work runs on another thread, which is abandoned after
/// `PATIENCE`.
fn asked<A>(ask: A) -> Vec<String>
where
    A: AsyncFn(k8s::Client, ClusterFilter<'_>) -> Result<Vec<String>, PortError> + Send + 'static,
{
    let (names, found) = mpsc::channel();
    thread::spawn(move || names.send(read(&ask)));
    found.recv_timeout(PATIENCE).unwrap_or_default()
}

fn read<A: AsyncFn(k8s::Client, ClusterFilter<'_>) -> Result<Vec<String>, PortError>>(
    ask: &A,
) -> Vec<String> {
    let Some(target) = typed() else {
        return Vec::new();
    };
    let names = wait_for(async {
        let connection = Destinations::default()
            .connection(&target)?
            .without_asking();
        let client = connection
            .client()
            .map_err(crate::commands::connect::api_server::unconfigured)?;
        let namespace = target.namespace.clone();
        let namespace = namespace.unwrap_or_else(|| client.default_namespace().to_owned());
        let filter = filter(&target, Some(&namespace), None);
        Ok(ask(client, filter).await.unwrap_or_default())
    });
    names.unwrap_or_default()
}

/// Parses the flags typed so far. The shell passes the partial command line after `--`.
fn typed() -> Option<TargetArgs> {
    let words = env::args_os().skip_while(|word| word != "--").skip(1);
    let command = Cli::command().ignore_errors(true);
    let matches = command.try_get_matches_from(words).ok()?;
    TargetArgs::from_arg_matches(&matches).ok()
}
