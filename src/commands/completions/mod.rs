//! `baoctl completions`, and the completion requests that its scripts send on every Tab.

mod live_names;

use std::{
    env,
    ffi::OsString,
    io::{self, Write},
};

use clap::{Command, CommandFactory};
use clap_complete::{
    CompleteEnv, Shell,
    engine::{ArgValueCandidates, CompletionCandidate},
    env::Shells,
};

use crate::{
    cli::{Cli, CompletionsArgs},
    error::Error,
    model::exit_code::ExitCode,
};

/// The environment variable that marks a completion request. Its value is the shell's name.
const VARIABLE: &str = "BAOCTL_COMPLETE";

/// Returns the completion script for a shell. The script calls baoctl, which looks up names in
/// Kubernetes.
#[must_use]
pub fn script(shell: Shell) -> Vec<u8> {
    let mut script = Vec::new();
    if let Some(shell) = Shells::builtins().completer(&shell.to_string()) {
        // Writing to a `Vec` cannot fail.
        let _ = shell.write_registration(VARIABLE, "baoctl", "baoctl", "baoctl", &mut script);
    }
    script
}

/// Prints the script.
///
/// # Errors
/// When stdout cannot be written to.
pub fn run(arguments: &CompletionsArgs) -> Result<ExitCode, Error> {
    let mut out = io::stdout().lock();
    let written = out
        .write_all(&script(arguments.shell))
        .and_then(|()| out.flush());
    super::shown(written, ExitCode::Ok)
}

/// Prints completions and returns true if a shell started this process to complete a line.
pub(super) fn answered(arguments: &[OsString]) -> bool {
    // Every completion script passes `--` as the first argument. Without this check, a user who
    // exported `BAOCTL_COMPLETE` would see ordinary commands exit without doing anything.
    if arguments.get(1).is_none_or(|word| word != "--") {
        return false;
    }
    let completer = CompleteEnv::with_factory(|| with_names(Cli::command())).var(VARIABLE);
    let folder = env::current_dir().ok();
    // On an error, offer nothing. The shell then leaves the line unchanged.
    completer
        .try_complete(arguments.to_vec(), folder.as_deref())
        .unwrap_or(true)
}

/// Looks up the completion candidates for one argument.
type Names = fn() -> Vec<String>;

/// Adds completion of cluster, namespace and context names to a command and its subcommands.
fn with_names(command: Command) -> Command {
    let names: [(&str, Names); 3] = [
        ("cluster", live_names::clusters),
        ("namespace", live_names::namespaces),
        ("context", live_names::contexts),
    ];
    names
        .into_iter()
        .fold(command, |command, (id, names)| {
            if !command
                .get_arguments()
                .any(|argument| argument.get_id() == id)
            {
                return command;
            }
            let candidates = move || names().into_iter().map(CompletionCandidate::new).collect();
            command.mut_arg(id, |argument| {
                argument.add(ArgValueCandidates::new(candidates))
            })
        })
        .mut_subcommands(with_names)
}
