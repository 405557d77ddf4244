//! The `--version-data` flag, which names a file with newer facts about OpenBao releases.

use std::path::{Path, PathBuf};

use clap::Args;

use super::{Command, fleet::FleetCommand, rehearse::RehearseCommand};

#[derive(Debug, Clone, Default, Args)]
pub struct VersionDataArgs {
    /// File with newer facts about OpenBao releases, such as security advisories
    ///
    /// The file adds to the built-in version data, and cannot remove a fact.
    #[arg(
        id = "version_data",
        long = "version-data",
        value_name = "FILE",
        env = "BAOCTL_VERSION_DATA",
        hide_env_values = true,
        help_heading = "Version data"
    )]
    pub file: Option<PathBuf>,
}

impl Command {
    /// Returns the `--version-data` file from the command's arguments.
    pub(crate) fn version_data(&self) -> Option<&Path> {
        let flag = match self {
            Self::Upgrade(typed) => &typed.change().version_data,
            Self::Preflight(typed) => &typed.version_data,
            Self::Status(typed) => &typed.version_data,
            Self::Guide(typed) => &typed.change.version_data,
            Self::Resume(typed) => &typed.change.version_data,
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
