//! Adapts help and messages when baoctl runs as a kubectl plugin.

use std::{ffi::OsStr, path::Path};

use clap::{
    Command,
    builder::{Resettable, StyledStr},
};

/// The program name as it is written in help and messages.
const OWN: &str = "baoctl ";

/// Returns the command that users type if this executable is a kubectl plugin. In the file name, a
/// hyphen stands for a space and an underscore for a hyphen, so `kubectl-openbao_upgrade` is
/// `kubectl openbao-upgrade`.
pub(super) fn as_plugin(called: &OsStr) -> Option<String> {
    let name = Path::new(called).file_name()?.to_str()?;
    let plugin = name.strip_suffix(".exe").unwrap_or(name);
    let plugin = plugin.strip_prefix("kubectl-")?;
    let words = plugin.replace('-', " ").replace('_', "-");
    Some(format!("kubectl {words}"))
}

/// Replaces `baoctl` with `program` in each command in the text. If baoctl is installed only as a
/// plugin, there is no `baoctl` command to run.
#[must_use]
pub fn retyped(text: &str, program: &str) -> String {
    let mut commands = Command::new("");
    commands = <super::Command as clap::Subcommand>::augment_subcommands(commands);

    let is_command = |rest: &str| {
        let verb = rest
            .split(|c: char| !c.is_alphanumeric() && c != '-')
            .next();
        verb.is_some_and(|verb| commands.find_subcommand(verb).is_some()) || rest.starts_with("--")
    };
    let mut parts = text.split(OWN);
    let mut out = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        if is_command(part) {
            out.push_str(program);
            out.push(' ');
        } else {
            out.push_str(OWN);
        }
        out.push_str(part);
    }
    out
}

/// Rewrites the help of a command and its subcommands to use `program` as the program name.
pub(super) fn called(command: Command, program: &str) -> Command {
    let told = |text: Option<&StyledStr>| {
        let text = text.map(|text| StyledStr::from(retyped(&text.to_string(), program)));
        Resettable::from(text)
    };
    let long_about = told(command.get_long_about());
    let short = told(command.get_after_help());
    let long = told(command.get_after_long_help());
    command
        .long_about(long_about)
        .after_help(short)
        .after_long_help(long)
        .mut_subcommands(|command| called(command, program))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_kubectl_plugin_command_is_derived_from_the_executable_name() {
        for (called, typed) in [
            ("baoctl", None),
            ("/usr/bin/kubectl", None),
            (
                "/home/jane/.krew/bin/kubectl-openbao_upgrade",
                Some("kubectl openbao-upgrade"),
            ),
            (
                "kubectl-openbao-upgrade.exe",
                Some("kubectl openbao upgrade"),
            ),
        ] {
            assert_eq!(as_plugin(OsStr::new(called)).as_deref(), typed, "{called}");
        }
    }

    #[test]
    fn the_plugin_name_replaces_baoctl_only_in_commands() {
        assert_eq!(
            retyped(
                "`baoctl resume`, see baoctl --help; a baoctl run is at work, or baoctl",
                "kubectl x"
            ),
            "`kubectl x resume`, see kubectl x --help; a baoctl run is at work, or baoctl"
        );
    }
}
