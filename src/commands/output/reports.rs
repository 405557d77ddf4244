//! The files of `--junit`, `--summary` and `--record`. They are checked for write access before the
//! command starts, and completed when it finishes.

use std::{
    ffi::OsString,
    fs::{self, File, OpenOptions},
    io::{self, Write},
    path::{Path, PathBuf},
};

use super::recording::{self, Recording};
use crate::{
    cli::{
        Command, fleet::FleetReportArgs, output::OutputArgs, rehearse::RehearseCommand,
        reports::ReportArgs,
    },
    commands::process::run_id::nonce,
    error::Error,
    event::Event,
    model::exit_code::ExitCode,
    ui::{
        Renderer, Screen, audience::Audience, document::Document, junit, outcome, report::Report,
        style::Look, summary,
    },
};

/// Returns the command's report file flags, if it takes any.
pub(crate) fn of(command: &Command) -> Option<ReportArgs> {
    match command {
        Command::Preflight(typed) => Some(typed.reports.clone()),
        Command::Upgrade(typed) => Some(typed.change().reports.clone()),
        Command::Resume(typed) => Some(typed.change.reports.clone()),
        Command::Fleet(typed) => typed.reports().map(FleetReportArgs::files),
        Command::Rehearse(RehearseCommand::Fleet(typed)) => Some(typed.reports.files()),
        Command::Status(_)
        | Command::Guide(_)
        | Command::Recovery(_)
        | Command::Pause(_)
        | Command::Rehearse(_)
        | Command::SupportBundle(_)
        | Command::Rbac(_)
        | Command::Replay(_)
        | Command::Report(_)
        | Command::Completions(_)
        | Command::Version => None,
    }
}

/// Opens the file of `--log-file`.
pub(crate) fn log(arguments: &OutputArgs) -> Result<Option<File>, Error> {
    let file = arguments.log_file.as_deref();
    let opened = file.map(|file| {
        appending(file).map_err(|error| {
            let message = format!("cannot write --log-file {}", file.display());
            Error::new(ExitCode::Usage, message).because(error)
        })
    });
    opened.transpose()
}

/// Checks that each file is writable, so that the command fails before it changes anything.
pub(crate) fn check(files: &ReportArgs) -> Result<(), Error> {
    let junit = files.junit.as_deref();
    let junit = junit.map(|file| ("--junit", file, try_replacing(file)));
    let summary = files.summary.as_deref();
    let summary = summary.map(|file| ("--summary", file, appending(file).map(drop)));
    let record = files.record.as_deref();
    let record = record.map(|file| ("--record", file, recording::open(file).map(drop)));
    for (flag, file, tried) in junit.into_iter().chain(summary).chain(record) {
        tried.map_err(|error| {
            let message = format!("cannot write {flag} {}", file.display());
            Error::new(ExitCode::Usage, message)
                .because(error)
                .hint("Nothing was changed")
        })?;
    }
    Ok(())
}

/// Returns a renderer that writes to both the screen and the report files.
pub(crate) fn beside(
    screen: Screen,
    files: &ReportArgs,
    audience: Audience,
) -> Box<dyn Renderer + Send> {
    Box::new(Reported {
        screen: screen.renderer_with(audience),
        look: screen.err,
        files: files.clone(),
        report: Report::default(),
        recording: Recording::new(files.record.clone()),
    })
}

/// Writes the JUnit and summary files for a command's result. A failure is printed, but does not
/// change the exit code.
pub(crate) fn write(files: &ReportArgs, report: &Report, document: &Document, look: Look) {
    let cases = report.cases(document);
    let junit = files.junit.as_deref().map(|file| {
        let written = junit::text(&cases).and_then(|text| replace(file, &text));
        (file, written)
    });
    let summary = files.summary.as_deref().map(|file| {
        let text = summary::text(&cases, document);
        let written = appending(file).and_then(|mut open| open.write_all(text.as_bytes()));
        (file, written)
    });
    for (file, written) in junit.into_iter().chain(summary) {
        if let Err(error) = written {
            let message = format!("cannot write {}", file.display());
            let error = Error::new(ExitCode::Unexpected, message).because(error);
            // A failed write to stderr cannot be reported.
            let _ = outcome::error(&mut io::stderr().lock(), look, &error.body());
        }
    }
}

struct Reported {
    screen: Box<dyn Renderer + Send>,
    look: Look,
    files: ReportArgs,
    report: Report,
    recording: Recording,
}

impl Renderer for Reported {
    fn event(&mut self, event: &Event) -> io::Result<()> {
        self.report.record(event);
        self.recording.event(event);
        self.screen.event(event)
    }

    fn close(&mut self, result: &Document) -> io::Result<()> {
        let shown = self.screen.close(result);
        self.recording.close(result);
        // If printing failed with an error other than a broken pipe, do not write the report files
        // here. The command then fails, and its error handler writes them.
        if !matches!(&shown, Err(error) if error.kind() != io::ErrorKind::BrokenPipe) {
            write(&self.files, &self.report, result, self.look);
        }
        shown
    }
}

/// Replaces the file atomically, so that a reader never sees partial content.
fn replace(file: &Path, text: &str) -> io::Result<()> {
    let part = part(file);
    let written = begun(&part)
        .and_then(|mut begun| begun.write_all(text.as_bytes()))
        .and_then(|()| fs::rename(&part, file));
    if written.is_err() {
        let _ = fs::remove_file(&part);
    }
    written
}

fn try_replacing(file: &Path) -> io::Result<()> {
    if file.file_name().is_none() || file.is_dir() {
        return Err(io::ErrorKind::IsADirectory.into());
    }
    let part = part(file);
    begun(&part)?;
    fs::remove_file(&part)
}

fn appending(file: &Path) -> io::Result<File> {
    OpenOptions::new().append(true).create(true).open(file)
}

/// Creates a new file. Fails if the path exists, so a planted symlink is not followed.
fn begun(part: &Path) -> io::Result<File> {
    let file = OpenOptions::new().write(true).create_new(true).open(part)?;
    readable(&file)?;
    Ok(file)
}

/// Returns an unguessable temporary path next to `file`. Using the same directory lets the
/// temporary file be renamed to `file`.
fn part(file: &Path) -> PathBuf {
    let mut name = OsString::from(".");
    name.push(file.file_name().unwrap_or_default());
    name.push(format!(".{}", nonce()));
    file.with_file_name(name)
}

/// Makes the file world-readable, because another user often publishes it.
#[cfg(unix)]
fn readable(file: &File) -> io::Result<()> {
    use std::os::unix::fs::PermissionsExt as _;
    file.set_permissions(fs::Permissions::from_mode(0o644))
}

#[cfg(not(unix))]
fn readable(_: &File) -> io::Result<()> {
    Ok(())
}
