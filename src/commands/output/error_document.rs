//! Builds the error document for a command that fails before it has a result. The document is of
//! the same kind as the one that the command prints on success.

use std::ffi::OsString;

use clap::{CommandFactory, error::ErrorKind};

use crate::{
    cli::{Cli, Command, rehearse::RehearseCommand},
    error::Error,
    model::{
        advice::{command::Command as ShellCommand, next_step::NextStep},
        exit_code::ExitCode,
    },
    ui::document::{
        Document, FleetReport, PreflightReport, RehearsalReport, SupportBundle, UpgradePlan,
        UpgradeResult, UpgradeStatus, VersionInfo,
    },
};

/// The kind of document that a command prints.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    Preflight,
    Plan,
    Status,
    Result,
    Rehearsals,
    Fleet,
    SupportBundle,
    Version,
}

impl Kind {
    pub(crate) fn of(command: &Command) -> Self {
        match command {
            Command::Preflight(_) => Self::Preflight,
            Command::Upgrade(upgrade) if upgrade.is_dry_run() => Self::Plan,
            Command::Status(_) => Self::Status,
            Command::Fleet(_) | Command::Rehearse(RehearseCommand::Fleet(_)) => Self::Fleet,
            Command::Rehearse(rehearsed) if rehearsed.arguments().seeds.is_some() => {
                Self::Rehearsals
            }
            Command::SupportBundle(_) => Self::SupportBundle,
            Command::Version => Self::Version,
            Command::Upgrade(_)
            | Command::Rehearse(_)
            | Command::Guide(_)
            | Command::Recovery(_)
            | Command::Pause(_)
            | Command::Resume(_)
            | Command::Rbac(_)
            | Command::Replay(_)
            | Command::Report(_)
            | Command::Completions(_) => Self::Result,
        }
    }

    /// Guesses the kind from a command line that could not be parsed completely.
    pub(crate) fn meant(arguments: &[OsString]) -> Self {
        let command = Cli::command().ignore_errors(true);
        let Ok(matches) = command.try_get_matches_from(arguments) else {
            return Self::Result;
        };
        // clap does not parse the arguments after the mistake, so search the raw words for flags.
        let mut words = arguments.iter().filter_map(|word| word.to_str());
        let mut says = |flag: &str| words.any(|word| word.starts_with(flag));
        match matches.subcommand_name() {
            Some("preflight") => Self::Preflight,
            Some("status") => Self::Status,
            Some("fleet") => Self::Fleet,
            Some("rehearse")
                if matches.subcommand().and_then(|it| it.1.subcommand_name()) == Some("fleet") =>
            {
                Self::Fleet
            }
            Some("support-bundle") => Self::SupportBundle,
            Some("version") => Self::Version,
            Some("upgrade") if says("--dry-run") => Self::Plan,
            Some("rehearse") if says("--seeds") => Self::Rehearsals,
            _ => Self::Result,
        }
    }

    /// Returns an empty document of this kind with the exit code.
    pub(crate) fn document(self, code: ExitCode) -> Document {
        match self {
            Self::Preflight => {
                Document::PreflightReport(Box::new(PreflightReport::new(code, Vec::new())))
            }
            Self::Plan => Document::UpgradePlan(Box::new(UpgradePlan::new(code, None, Vec::new()))),
            Self::Status => Document::UpgradeStatus(Box::new(UpgradeStatus::new(code))),
            Self::Result => Document::UpgradeResult(Box::new(UpgradeResult::new(code))),
            Self::SupportBundle => Document::SupportBundle(Box::new(SupportBundle::new(code))),
            Self::Version => Document::VersionInfo(Box::new(VersionInfo::new(code))),
            Self::Fleet => Document::FleetReport(Box::new(FleetReport::new(code))),
            Self::Rehearsals => {
                let mut report = RehearsalReport::new(String::new());
                report.ended(code);
                Document::RehearsalReport(Box::new(report))
            }
        }
    }
}

/// Converts a clap error to its message and tips, without the usage text.
pub(crate) fn misuse(error: &clap::Error) -> Error {
    if error.kind() == ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand {
        return Error::new(ExitCode::Usage, "no command was specified").steps([help()]);
    }
    let text = error.render().to_string();
    let said = text
        .split("\n\n")
        .take_while(|part| !part.starts_with("Usage:"));
    let mut said = said.map(|part| part.split_whitespace().collect::<Vec<_>>().join(" "));
    let message = said.next().unwrap_or_default();
    let mut wrong = Error::new(ExitCode::Usage, message.trim_start_matches("error: "));
    for tip in said.filter(|part| part.starts_with("tip: ")) {
        wrong = wrong.hint(tip.trim_start_matches("tip: "));
    }
    wrong.steps([help()])
}

fn help() -> NextStep {
    NextStep::run(
        "For usage",
        ShellCommand::new(ShellCommand::BAOCTL, "--help"),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(line: &str) -> Vec<OsString> {
        line.split(' ').map(OsString::from).collect()
    }

    #[test]
    fn a_usage_error_uses_the_document_kind_of_the_intended_command() {
        for (line, kind) in [
            ("baoctl preflight prod --nope", Kind::Preflight),
            ("baoctl -n vault -o json preflight --nope", Kind::Preflight),
            ("baoctl -n status preflight --nope", Kind::Preflight),
            ("baoctl status prod --nope", Kind::Status),
            ("baoctl upgrade bluegreen prod --to x --dry-run", Kind::Plan),
            ("baoctl upgrade rolling --nope --dry-run", Kind::Plan),
            ("baoctl upgrade bluegreen preflight --nope", Kind::Result),
            ("baoctl rehearse rolling --seeds 0..9", Kind::Rehearsals),
            ("baoctl rehearse rolling --nope", Kind::Result),
            ("baoctl version --nope", Kind::Version),
            ("baoctl preflihgt", Kind::Result),
        ] {
            assert!(Cli::of(&words(line)).is_err(), "{line}");
            assert_eq!(Kind::meant(&words(line)), kind, "{line}");
        }
    }

    #[test]
    fn a_usage_error_names_the_missing_or_invalid_argument() {
        for (line, message, hint) in [
            (
                "baoctl upgrade rolling prod --set-image",
                "the following required arguments were not provided: --to <VERSION>",
                "For usage: baoctl --help",
            ),
            (
                "baoctl upgrade roling",
                "unrecognized subcommand 'roling'",
                "a similar subcommand exists: 'rolling'\nFor usage: baoctl --help",
            ),
            (
                "baoctl preflight --to 2.7.2 --fail-on x",
                "invalid value 'x' for '--fail-on <VERDICT>' [possible values: warn, fail]",
                "For usage: baoctl --help",
            ),
            (
                "baoctl",
                "no command was specified",
                "For usage: baoctl --help",
            ),
        ] {
            let body = misuse(&Cli::of(&words(line)).expect_err(line)).body();
            assert_eq!(body.message, message);
            assert_eq!(body.hint.as_deref(), Some(hint), "{line}");
        }
    }
}
