//! The snapshot that precedes new Helm values. Once they are applied, a pod that restarts can make the
//! upgrade irreversible before the run has saved its own snapshot.

use std::path::{Path, PathBuf};

use super::snapshot_files::{first_unused_path, snapshot_path};
use crate::{
    bao::Transport,
    commands::{connect::session::Session, snapshot},
    error::Error,
    model::check::{CheckId, finding::Finding},
    ports::Clock,
    ui::Screen,
};

/// Saves the snapshot beside the one that `--snapshot PATH` gives the run. Returns its file.
pub(crate) async fn save<T: Transport, C: Clock + Clone + 'static>(
    session: &Session<T, C>,
    screen: Screen,
    path: &Path,
) -> Result<PathBuf, Error> {
    let now = session.kubernetes.clock.wall();
    let mut name = snapshot_path(path, &session.cluster.reference, now);
    name.as_mut_os_string().push(".early");
    let file = first_unused_path(&name, None);
    Box::pin(snapshot::download(session, screen, &file)).await?;
    Ok(file)
}

pub(crate) fn describe(file: &Path) -> String {
    format!(
        "saved {}, in case a pod restarts with the new version too soon",
        file.display()
    )
}

/// Like [`save`], for the report of `preflight`.
pub(super) async fn check<T: Transport, C: Clock + Clone + 'static>(
    session: &Session<T, C>,
    screen: Screen,
    path: &Path,
) -> Finding {
    match save(session, screen, path).await {
        Ok(file) => {
            let _ = screen.note(&describe(&file));
            Finding::pass(CheckId::BackupSnapshot, describe(&file))
        }
        Err(error) => {
            let error = error.body();
            Finding::fail(CheckId::BackupSnapshot, error.message).steps(error.next_steps)
        }
    }
}
