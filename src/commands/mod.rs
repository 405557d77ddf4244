//! Parses the command line, runs the command and reports its result.

pub mod completions;
mod connect;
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
mod trial;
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
        Cli, CliSupplement, Command, Parsed,
        output::{Format, OutputArgs},
        recovery::{RecoveryCli, Task},
        rehearse::RehearseCommand,
        reports::ReportArgs,
        typed::Typed,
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
    match Parsed::of(arguments) {
        Ok(Parsed::Released(cli, supplement)) => run_with(&cli, &supplement),
        Ok(Parsed::Recovery(cli)) => {
            reporting(&cli.output, &cli.typed, |screen| run_recovery(&cli, screen))
        }
        Ok(Parsed::Guide(cli)) => reporting(&cli.output, &cli.typed, |screen| {
            wait_for(Box::pin(guide::run(&cli, screen)))
        }),
        Err(error) => usage(&error, arguments),
    }
}

/// Runs a parsed command line and returns the exit code.
#[must_use]
pub fn run(cli: &Cli) -> ExitCode {
    let supplement = CliSupplement {
        typed: Typed::of_cli(cli),
        ..CliSupplement::default()
    };
    run_with(cli, &supplement)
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

/// Runs a command that writes no report file, and prints its error.
fn reporting(
    output: &OutputArgs,
    typed: &Typed,
    run: impl FnOnce(Screen) -> Result<ExitCode, Error>,
) -> ExitCode {
    let (screen, opened) = start(output);
    opened
        .and_then(|()| defect::caught(|| run(screen)))
        .unwrap_or_else(|error| {
            fail(
                (&Suggestions::of(typed), Kind::Result),
                screen,
                &error,
                None,
            )
        })
}

fn run_recovery(cli: &RecoveryCli, screen: Screen) -> Result<ExitCode, Error> {
    let (target, flags) = (&cli.target, Suggestions::of(&cli.typed));
    match cli.command.task() {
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

fn run_with(cli: &Cli, supplement: &CliSupplement) -> ExitCode {
    let (screen, opened) = start(&cli.output);
    let files = reports::of(&cli.command);
    let files = files.as_ref();
    let typed = check_ids::reject_unknown(&cli.command);
    let ready = opened
        .and(typed)
        .and_then(|()| files.map_or(Ok(()), reports::check));
    let data_file = supplement.version_data.file.as_deref();
    let data_file = data_file.or_else(|| cli.command.version_data());
    let flags = Suggestions::of(&supplement.typed);
    let command = (&flags, Kind::of(&cli.command));
    if let Err(error) = ready {
        return fail(command, screen, &error, None);
    }
    defect::caught(|| dispatch(cli, supplement, &version_data::load(data_file)?, screen))
        .unwrap_or_else(|error| fail(command, screen, &error, files))
}

/// Calls the command's function. Commands that need a cluster are `async` and run through
/// [`wait_for`].
fn dispatch(
    cli: &Cli,
    supplement: &CliSupplement,
    versions: &VersionData,
    screen: Screen,
) -> Result<ExitCode, Error> {
    let target = &cli.target;
    let run_upgrade = |request| {
        wait_for(upgrade::run(Request {
            versions: versions.clone(),
            typed: supplement.typed.clone(),
            ..request
        }))
    };
    match &cli.command {
        Command::Completions(arguments) => completions::run(arguments),
        Command::Version => version::run(screen),
        Command::Replay(arguments) => recordings::replay(screen, arguments),
        Command::Report(arguments) => recordings::report(screen, arguments),
        Command::Rbac(arguments) if supplement.self_init => wait_for(rbac::self_init(
            target,
            screen,
            arguments,
            supplement.recovery_purpose,
        )),
        Command::Rbac(arguments) => wait_for(rbac::run(target, screen, arguments, supplement)),
        Command::Preflight(arguments) => wait_for(preflight::run(
            target,
            screen,
            cli.output.quiet,
            arguments,
            supplement,
            versions,
        )),
        Command::Status(arguments) => {
            wait_for(status::run(target, screen, arguments, supplement, versions))
        }
        Command::SupportBundle(arguments) => {
            wait_for(support_bundle::run(target, screen, arguments))
        }
        Command::Pause(arguments) => wait_for(pause::run(target, screen, arguments)),
        Command::Upgrade(arguments) => run_upgrade(request::of_upgrade(target, screen, arguments)),
        Command::Fleet(command) => {
            wait_for(Box::pin(fleet::run(target, screen, command, versions)))
        }
        Command::Rehearse(RehearseCommand::Fleet(arguments)) => {
            rehearse::fleet::run(target, screen, arguments, versions)
        }
        Command::Rehearse(rehearsed) => rehearse::run(target, screen, &rehearsed.with_strategy()),
        Command::Resume(arguments) => run_upgrade(request::of_resume(target, screen, arguments)),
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
    (flags, kind): (&Suggestions, Kind),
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
