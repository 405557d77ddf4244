//! The `--version-data` flag, which names a file with newer facts about OpenBao releases.

use std::path::{Path, PathBuf};

use clap::{Arg, ArgMatches, Args, value_parser};

use super::{Command, fleet::FleetCommand, rehearse::RehearseCommand};

const ID: &str = "version_data";

/// The `--version-data` flag. Most commands flatten this type into their arguments. `preflight` and
/// `status` call `Self::flag` instead, because a new field in their argument types would break the
/// public API.
#[derive(Debug, Clone, Default)]
pub(crate) struct VersionDataArgs {
    pub(crate) file: Option<PathBuf>,
}

impl VersionDataArgs {
    pub(super) fn flag() -> Arg {
        let help = "File with newer facts about OpenBao releases, such as security advisories";
        let details = "The file adds to the built-in version data, and cannot remove a fact.";
        Arg::new(ID)
            .long("version-data")
            .value_name("FILE")
            .value_parser(value_parser!(PathBuf))
            .env("BAOCTL_VERSION_DATA")
            .hide_env_values(true)
            .help_heading("Version data")
            .help(help)
            .long_help(format!("{help}\n\n{details}"))
    }

    /// Reads the flag from the matches of the whole command line.
    pub(super) fn of(mut matches: &ArgMatches) -> Self {
        while let Some((_, inner)) = matches.subcommand() {
            matches = inner;
        }
        let file = matches.try_get_one::<PathBuf>(ID).ok().flatten().cloned();
        Self { file }
    }
}

impl clap::FromArgMatches for VersionDataArgs {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        Ok(Self::of(matches))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        self.file = Self::of(matches).file.or_else(|| self.file.take());
        Ok(())
    }
}

impl Args for VersionDataArgs {
    fn augment_args(command: clap::Command) -> clap::Command {
        command.arg(Self::flag())
    }

    fn augment_args_for_update(command: clap::Command) -> clap::Command {
        Self::augment_args(command)
    }
}

impl Command {
    /// Returns the `--version-data` file from the command's arguments. Returns `None` for
    /// `preflight` and `status`, whose argument types have no field for it.
    pub(crate) fn version_data(&self) -> Option<&Path> {
        let flag = match self {
            Self::Upgrade(typed) => &typed.change().supplement.version_data,
            Self::Resume(typed) => &typed.change.supplement.version_data,
            Self::Fleet(FleetCommand::Plan(typed)) => &typed.version_data,
            Self::Fleet(FleetCommand::Upgrade(typed)) => &typed.plan.version_data,
            Self::Fleet(FleetCommand::Manifests(typed)) => &typed.version_data,
            Self::Fleet(FleetCommand::Job(typed)) => &typed.version_data,
            Self::Rehearse(RehearseCommand::Fleet(typed)) => &typed.version_data,
            _ => return None,
        };
        flag.file.as_deref()
    }
}
