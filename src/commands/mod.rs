//! Parses the command line, runs the command and reports its result.

mod acceptance;
pub mod completions;
mod connect;
mod dialog;
mod files;
mod fleet;
mod guide;
mod output;
mod pause;
mod platform;
mod preflight;
mod process;
mod rbac;
mod recordings;
mod rehearse;
mod repair;
mod request;
mod snapshot;
mod snapshot_format;
mod snapshot_trial;
mod status;
mod storage_values;
mod support_bundle;
mod trace;
mod trial;
mod tried_image;
mod upgrade;
mod verify;
pub mod version;
mod version_data;

use std::{ffi::OsString, future::Future, io};

use self::{
    output::{
        error_document::{Kind, misuse},
        reports,
        screen::{machine, of as screen_of},
        suggestions::Suggestions,
    },
    preflight::check_ids,
    process::memory,
    request::Request,
};
use crate::{
    cli::{
        Cli, Command,
        output::{Format, OutputArgs},
        recovery::{RecoveryCommand, Task},
        rehearse::RehearseCommand,
        reports::ReportArgs,
    },
    error::Error,
    logging,
    model::{exit_code::ExitCode, version_data::VersionData},
    ui::{self, Screen, outcome, report::Report},
};

pub use self::process::defect;

/// Parses and runs the command line `arguments`, which starts with the program's name, and returns
/// the exit code.
#[must_use]
pub fn main(arguments: &[OsString]) -> ExitCode {
    if completions::answered(arguments) {
        return ExitCode::Ok;
    }
    match Cli::of(arguments) {
        Ok(cli) => run(&cli),
        Err(error) => usage(&error, arguments),
    }
}

/// Sets up the screen and logging. Also returns whether the log file could be opened.
fn start(output: &OutputArgs) -> (Screen, Result<(), Error>) {
    let screen = screen_of(output);
    let (log, opened) = match reports::log(output) {
        Ok(log) => (log, Ok(())),
        Err(error) => (None, Err(error)),
    };
    logging::start(output.verbose, screen.err.color, log);
    memory::keep_private();
    (screen, opened)
}

fn run_recovery(cli: &Cli, command: &RecoveryCommand, screen: Screen) -> Result<ExitCode, Error> {
    let target = &cli.target;
    let flags = Suggestions::of(&cli.typed);
    match command.task() {
        Task::Save(arguments) => wait_for(snapshot::save(target, screen, arguments, &flags)),
        Task::WriteValues(arguments, file) => wait_for(Box::pin(storage_values::write(
            target, screen, arguments, file,
        ))),
        Task::Verify(arguments) => snapshot::verify(target, screen, arguments),
        Task::Repair {
            cluster,
            requested,
            options,
            arguments,
        } => wait_for(Box::pin(repair::run(
            cli, screen, cluster, requested, options, arguments,
        ))),
    }
}

fn run(cli: &Cli) -> ExitCode {
    let (screen, opened) = start(&cli.output);
    let files = reports::of(&cli.command);
    let files = files.as_ref();
    let typed = check_ids::reject_unknown(&cli.command);
    let ready = opened
        .and(typed)
        .and_then(|()| files.map_or(Ok(()), reports::check));
    let data_file = cli.command.version_data();
    let flags = Suggestions::of(&cli.typed);
    let kind = Kind::of(&cli.command);
    if let Err(error) = ready {
        return fail(&flags, kind, screen, &error, None);
    }
    defect::caught(|| dispatch(cli, &version_data::load(data_file)?, screen))
        .unwrap_or_else(|error| fail(&flags, kind, screen, &error, files))
}

/// Calls the command's function. Commands that need a cluster are `async` and run through
/// [`wait_for`].
fn dispatch(cli: &Cli, versions: &VersionData, screen: Screen) -> Result<ExitCode, Error> {
    let target = &cli.target;

    match &cli.command {
        Command::Completions(arguments) => completions::run(arguments),
        Command::Version => version::run(screen),
        Command::Replay(arguments) => recordings::replay(screen, arguments),
        Command::Report(arguments) => recordings::report(cli, screen, arguments),
        Command::Rbac(arguments) if arguments.self_init => {
            wait_for(rbac::self_init(target, screen, arguments))
        }
        Command::Rbac(arguments) => wait_for(rbac::run(target, screen, arguments)),
        Command::Preflight(arguments) => wait_for(preflight::run(cli, screen, arguments, versions)),
        Command::Status(arguments) => wait_for(status::run(cli, screen, arguments, versions)),
        Command::SupportBundle(arguments) => {
            wait_for(support_bundle::run(target, screen, arguments))
        }
        Command::Pause(arguments) => wait_for(pause::run(target, screen, arguments)),
        Command::Upgrade(_) | Command::Resume(_) => {
            wait_for(upgrade::run(Request::of(cli, screen, versions)?))
        }
        Command::Guide(arguments) => {
            wait_for(Box::pin(guide::run(cli, arguments, screen, versions)))
        }
        Command::Recovery(command) => run_recovery(cli, command, screen),
        Command::Fleet(command) => {
            wait_for(Box::pin(fleet::run(target, screen, command, versions)))
        }
        Command::Rehearse(RehearseCommand::Fleet(arguments)) => {
            rehearse::fleet::run(target, screen, arguments, versions)
        }
        Command::Rehearse(rehearsed) => rehearse::run(target, screen, &rehearsed.with_strategy()),
    }
}

/// Runs a future on a new single-threaded runtime. The runtime is started here, not in `main`, so
/// that commands without async work do not pay for it.
///
/// # Errors
/// Returns the future's error, or an error if the runtime cannot be started.
pub fn wait_for<T>(future: impl Future<Output = Result<T, Error>>) -> Result<T, Error> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .map_err(|error| {
            Error::new(ExitCode::Unexpected, "cannot start the async runtime").because(error)
        })?;
    let result = runtime.block_on(future);
    // Do not wait for blocking tasks: one may be stuck on an unresponsive disk.
    runtime.shutdown_background();
    result
}

/// Converts the outcome of writing a command's output into the command's result. Returns `code` if
/// the write succeeded or failed only with a broken pipe.
///
/// # Errors
/// Returns an error if the write failed for any other reason.
pub fn shown(written: io::Result<()>, code: ExitCode) -> Result<ExitCode, Error> {
    match written {
        Ok(()) => Ok(code),
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(code),
        Err(error) => Err(error.into()),
    }
}

/// Reports the error that ended a command, on stderr and in the requested report files. If the
/// output format is machine-readable, also prints the error in the kind of document that the
/// command normally prints.
fn fail(
    flags: &Suggestions,
    kind: Kind,
    screen: Screen,
    error: &Error,
    files: Option<&ReportArgs>,
) -> ExitCode {
    let mut body = error.body();
    flags.error(Some(&mut body));
    // A failed write to stderr cannot be reported.
    let _ = outcome::error(&mut io::stderr().lock(), screen.err, &body);
    let document = kind.document(error.exit_code());
    let document = document.with_error(body);
    if let Some(files) = files {
        reports::write(files, &Report::default(), &document, screen.err);
    }
    if !matches!(screen.format, ui::Format::Human | ui::Format::Name) {
        let _ = screen.present(&document);
    }
    error.exit_code()
}

/// Prints help and version to stdout, and usage errors to stderr. For machine-readable formats, a
/// usage error is also printed as a document.
fn usage(error: &clap::Error, arguments: &[OsString]) -> ExitCode {
    let _ = error.print();
    if !error.use_stderr() {
        return ExitCode::Ok;
    }
    let default = std::env::var(Format::VARIABLE).ok();
    let format = Format::guess(arguments, default.as_deref());
    if !format.is_for_people() {
        let body = misuse(error).body();
        let document = Kind::meant(arguments).document(ExitCode::Usage);
        let _ = machine(format).present(&document.with_error(body));
    }
    ExitCode::Usage
}
