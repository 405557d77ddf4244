//! `baoctl replay` and `baoctl report`: show a recorded run.

mod history;
mod reader;

use std::path::{Path, PathBuf};

use self::reader::read;
use super::{
    output::recording::{folder, kept},
    shown, wait_for,
};
use crate::{
    cli::{Cli, reports::ReplayArgs},
    error::Error,
    model::exit_code::ExitCode,
    ui::{Progress, Screen, document::Document},
};

/// Prints every event of the run, and then its result.
pub(super) fn replay(screen: Screen, arguments: &ReplayArgs) -> Result<ExitCode, Error> {
    let (events, result) = read(&found(arguments)?)?;
    let progress = match screen.progress {
        Progress::None => Progress::None,
        Progress::Auto | Progress::Plain => Progress::Plain,
    };
    let mut renderer = Screen { progress, ..screen }.renderer();
    for event in &events {
        if let Err(error) = renderer.event(event) {
            return shown(Err(error), ExitCode::Ok);
        }
    }
    shown(renderer.close(&result), ExitCode::Ok)
}

/// Prints only the result of the run, or the history of a cluster.
pub(super) fn report(cli: &Cli, screen: Screen, arguments: &ReplayArgs) -> Result<ExitCode, Error> {
    let file = match (found(arguments), &arguments.run) {
        (Err(_), Some(name)) if history::can_be_cluster(name) => {
            return wait_for(history::list(cli, screen, Some(name)));
        }
        (file, None)
            if cli.target.namespace.is_some()
                && !file.as_ref().is_ok_and(|it| is_of_namespace(it, cli)) =>
        {
            return wait_for(history::list(cli, screen, None));
        }
        (file, _) => file?,
    };
    let (_, result) = read(&file)?;
    shown(screen.present(&result), ExitCode::Ok)
}

fn is_of_namespace(recording: &Path, cli: &Cli) -> bool {
    let Ok((_, Document::UpgradeResult(result))) = read(recording) else {
        return false;
    };
    result.cluster.map(|it| it.namespace) == cli.target.namespace
}

/// Finds the recording by path or run ID. The default is the newest one.
fn found(arguments: &ReplayArgs) -> Result<PathBuf, Error> {
    let wanted = arguments.run.as_deref();
    if let Some(file) = wanted.map(Path::new).filter(|file| file.is_file()) {
        return Ok(file.to_owned());
    }
    let folder = folder().unwrap_or_default();
    let mut files = kept(&folder).unwrap_or_default();
    let found = match wanted {
        None => files.pop(),
        Some(run) => files
            .into_iter()
            .find(|file| file.file_stem().is_some_and(|stem| stem == run)),
    };
    found.ok_or_else(|| {
        let what = wanted.map_or_else(
            || "no recorded run".to_owned(),
            |run| format!("no recording of run {run:?}"),
        );
        let message = format!("{what} was found in {}", folder.display());
        Error::new(ExitCode::Usage, message).hint(
            "Pass a file written by --record or -o ndjson. With `report`, a cluster's name lists \
             the runs of every machine",
        )
    })
}
