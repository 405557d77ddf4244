//! The names a shell offers on Tab. Whatever goes wrong, it offers none and says
//! nothing: a half-typed line is no place for an error.

use std::{env, sync::mpsc, thread, time::Duration};

use clap::{CommandFactory, FromArgMatches};

use crate::{
    cli::{Cli, target::TargetArgs},
    commands::{connect::api_server::connection, wait_for},
    k8s,
    ports::PortError,
};

/// Who waits for a Tab waits no longer.
const PATIENCE: Duration = Duration::from_secs(2);

/// The clusters of the namespace; where it has none, those of all, with theirs.
pub(super) fn clusters() -> Vec<String> {
    asked(async |client, namespace| {
        let here = k8s::clusters(&client, &namespace).await?;
        if !here.is_empty() {
            return Ok(here);
        }
        let all = k8s::all_clusters(&client).await?;
        let mut names: Vec<String> = all.into_iter().map(|(one, _)| one.to_string()).collect();
        names.dedup();
        Ok(names)
    })
}

/// The namespaces that have a cluster.
pub(super) fn namespaces() -> Vec<String> {
    asked(async |client, _| {
        let all = k8s::all_clusters(&client).await?;
        let mut names: Vec<String> = all.into_iter().map(|(one, _)| one.namespace).collect();
        names.dedup();
        Ok(names)
    })
}

/// The contexts of the kubeconfig.
pub(super) fn contexts() -> Vec<String> {
    typed().map_or_else(Vec::new, |target| {
        k8s::contexts(target.kubeconfig.as_deref())
    })
}

/// Asks the API server that the line so far means, on a thread that is left behind where
/// it takes too long: reading a kubeconfig or resolving a name can block.
fn asked<A>(ask: A) -> Vec<String>
where
    A: AsyncFn(k8s::Client, String) -> Result<Vec<String>, PortError> + Send + 'static,
{
    let (names, found) = mpsc::channel();
    thread::spawn(move || names.send(read(ask)));
    found.recv_timeout(PATIENCE).unwrap_or_default()
}

fn read<A: AsyncFn(k8s::Client, String) -> Result<Vec<String>, PortError>>(ask: A) -> Vec<String> {
    let Some(target) = typed() else {
        return Vec::new();
    };
    let names = wait_for(async {
        let connection = connection(&target).await?.without_asking();
        let client = connection
            .client()
            .map_err(crate::commands::connect::api_server::unconfigured)?;
        let namespace = target.namespace.clone();
        let namespace = namespace.unwrap_or_else(|| client.default_namespace().to_owned());
        Ok(ask(client, namespace).await.unwrap_or_default())
    });
    names.unwrap_or_default()
}

/// The flags typed so far: the shell gives the line after `--`.
fn typed() -> Option<TargetArgs> {
    let words = env::args_os().skip_while(|word| word != "--").skip(1);
    let command = Cli::command().ignore_errors(true);
    let matches = command.try_get_matches_from(words).ok()?;
    TargetArgs::from_arg_matches(&matches).ok()
}
