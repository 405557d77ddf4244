//! `baoctl completions`, and what its scripts ask on every Tab.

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

/// Names the shell, in the environment of a process that is to complete a line.
const VARIABLE: &str = "BAOCTL_COMPLETE";

/// The script for a shell: it asks the program, which asks Kubernetes for names.
#[must_use]
pub fn script(shell: Shell) -> Vec<u8> {
    let mut script = Vec::new();
    if let Some(shell) = Shells::builtins().completer(&shell.to_string()) {
        // A vector takes whatever is written.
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

/// Answers the shell, where this process was started to complete a line.
pub(super) fn answered(arguments: &[OsString]) -> bool {
    // All the scripts send it first: a variable that somebody exported makes no command
    // end without having done anything.
    if arguments.get(1).is_none_or(|word| word != "--") {
        return false;
    }
    let completer = CompleteEnv::with_factory(|| with_names(Cli::command())).var(VARIABLE);
    let folder = env::current_dir().ok();
    // What a shell cannot complete it leaves as it was typed.
    completer
        .try_complete(arguments.to_vec(), folder.as_deref())
        .unwrap_or(true)
}

/// Asks for the names there are.
type Names = fn() -> Vec<String>;

/// The command line, with the names that only the cluster and the kubeconfig know.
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
