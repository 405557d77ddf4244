//! The commands that the public [`super::Command`] cannot gain.

use std::path::{Path, PathBuf};

use clap::{ArgMatches, Args, FromArgMatches as _, Subcommand};

use super::{
    access::{AccessArgs, Given},
    help,
    output::OutputArgs,
    target::TargetArgs,
};

/// The counterpart of [`super::Cli`] for these commands.
#[derive(Debug, Clone)]
pub(crate) struct RecoveryCli {
    pub(crate) target: TargetArgs,
    pub(crate) output: OutputArgs,
    pub(crate) command: RecoveryCommand,
}

#[derive(Debug, Clone, Subcommand)]
pub(crate) enum RecoveryCommand {
    /// Save or verify a snapshot of a cluster's data
    #[command(subcommand, subcommand_required = true, arg_required_else_help = true, display_order = 500, after_help = help::SNAPSHOT_EXAMPLES)]
    Snapshot(SnapshotCommand),
}

#[derive(Debug, Clone, Subcommand)]
pub(crate) enum SnapshotCommand {
    /// Download a snapshot from the leader, and verify it
    ///
    /// CLUSTER is the name of the OpenBaoCluster, or of the Helm chart's StatefulSet.
    /// FILE is created only once the download is complete and verified, and only its owner can
    /// read it.
    #[command(override_usage = "baoctl snapshot save [OPTIONS] [CLUSTER] <FILE>", after_help = help::SNAPSHOT_EXAMPLES)]
    Save(Box<SaveArgs>),
    /// Check that a snapshot is complete, and print its index and size
    ///
    /// This needs no cluster. The exit code is 3 if the file is damaged or is not a snapshot.
    #[command(after_help = help::SNAPSHOT_EXAMPLES)]
    Verify {
        /// Snapshot to check
        file: PathBuf,
    },
}

#[derive(Debug, Clone, Args)]
pub(crate) struct SaveArgs {
    // The help would show the cluster as required and the file as optional.
    #[arg(index = 1, required = true, hide = true, value_name = "FILE")]
    pub(crate) cluster: Option<String>,
    #[arg(index = 2, hide = true)]
    file: Option<PathBuf>,
    /// Overwrite FILE if it exists
    #[arg(long)]
    pub(crate) force: bool,
    #[command(flatten)]
    pub(crate) access: AccessArgs,
}

impl SaveArgs {
    pub(crate) fn file(&self) -> &Path {
        self.file.as_deref().unwrap_or(Path::new(""))
    }
}

impl RecoveryCommand {
    pub(super) fn definitions() -> Vec<clap::Command> {
        let root = Self::augment_subcommands(clap::Command::default());
        root.get_subcommands().cloned().collect()
    }
}

impl RecoveryCli {
    /// `None` if the command line has another command.
    pub(super) fn of(matches: &ArgMatches) -> Result<Option<Self>, clap::Error> {
        if !matches
            .subcommand_name()
            .is_some_and(RecoveryCommand::has_subcommand)
        {
            return Ok(None);
        }
        let mut command = RecoveryCommand::from_arg_matches(matches)?;
        if let Some(arguments) = command.save_mut() {
            arguments.access.given = Given::of(matches);
            // clap can skip an optional first value only if no flag is between the values.
            if arguments.file.is_none() {
                arguments.file = arguments.cluster.take().map(PathBuf::from);
            }
        }
        Ok(Some(Self {
            target: TargetArgs::from_arg_matches(matches)?,
            output: OutputArgs::from_arg_matches(matches)?,
            command,
        }))
    }
}

impl RecoveryCommand {
    pub(super) fn save_mut(&mut self) -> Option<&mut SaveArgs> {
        match self {
            Self::Snapshot(SnapshotCommand::Save(arguments)) => Some(arguments),
            Self::Snapshot(SnapshotCommand::Verify { .. }) => None,
        }
    }
}
