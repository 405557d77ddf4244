//! `baoctl report CLUSTER`: lists the runs that the cluster's history holds.

use crate::{
    cli::Cli,
    commands::{
        connect::{first_reads::FirstReads, session::KubeSession},
        shown,
    },
    error::Error,
    model::{exit_code::ExitCode, run::history::History},
    ports::within,
    ui::{
        Screen,
        document::{Document, RunHistory},
    },
};

/// The ID of a run has capital letters, and the name of a file usually has a dot.
pub(super) fn can_be_cluster(word: &str) -> bool {
    let name = word.split_once('/').map_or(word, |it| it.1);
    !word.starts_with(['.', '/'])
        && name
            .bytes()
            .all(|it| matches!(it, b'a'..=b'z' | b'0'..=b'9' | b'-'))
}

pub(super) async fn list(
    cli: &Cli,
    screen: Screen,
    written: Option<&str>,
) -> Result<ExitCode, Error> {
    let mut target = cli.target.clone();
    let mut name = written.map(str::to_owned);
    target
        .settle_cluster(name.as_mut(), cli.typed.has("-n"))
        .map_err(|why| Error::new(ExitCode::Usage, why))?;
    let reads = FirstReads::once(target.request_timeout);
    let kubernetes = KubeSession::open(&target, name.as_deref(), None, reads).await?;
    let history = within(
        &kubernetes.clock,
        kubernetes.request_timeout,
        kubernetes.kube.history(),
    )
    .await;
    // The history outlives its cluster, but a mistyped name must not read as a cluster without runs.
    if !history.as_ref().is_ok_and(|it| *it != History::default()) {
        kubernetes.cluster().await?;
    }
    let document = RunHistory::new(kubernetes.kube.reference().clone(), history?);
    shown(
        screen.print(&Document::RunHistory(Box::new(document))),
        ExitCode::Ok,
    )
}
