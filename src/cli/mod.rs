//! Defines and parses the command line.

pub mod access;
pub mod blue_green;
pub mod change;
mod cluster;
pub mod duration;
pub mod fleet;
pub(crate) mod guide;
pub mod help;
pub mod kind;
mod misspelt;
pub mod one_way;
pub mod output;
pub mod preflight;
pub mod program;
pub mod rbac;
pub mod recovery;
pub mod rehearse;
pub mod reports;
pub mod resume;

pub mod status;
pub mod support_bundle;
pub mod target;
pub mod trial;
pub(crate) mod typed;
pub mod upgrade;
pub mod verify;
pub mod version_data;

use std::{
    env,
    ffi::{OsStr, OsString},
    time::Duration,
};

use clap::{
    ArgMatches, Args, CommandFactory, FromArgMatches, Parser, Subcommand, builder::Resettable,
    error::ErrorKind, parser::ValueSource,
};

use self::{
    fleet::FleetCommand,
    output::OutputArgs,
    preflight::PreflightArgs,
    rbac::RbacArgs,
    recovery::RecoveryCommand,
    rehearse::RehearseCommand,
    reports::ReplayArgs,
    resume::ResumeArgs,
    status::StatusArgs,
    support_bundle::SupportBundleArgs,
    target::TargetArgs,
    typed::Typed,
    upgrade::{RollingArgs, UpgradeCommand},
};

/// Upgrade and repair OpenBao Raft clusters on Kubernetes from your terminal or CI pipeline.
///
/// baoctl checks that each step is safe before it takes it, and reports what it is
/// waiting for. If a run is interrupted, run the same command again to finish it.
///
/// CLUSTER is the name of an OpenBaoCluster, or of the Helm chart's StatefulSet. You can
/// also write NAMESPACE/NAME, openbaocluster/NAME or statefulset/NAME. If the namespace
/// contains exactly one cluster, you can omit CLUSTER.
#[derive(Debug, Clone, Parser)]
#[command(
    name = "baoctl",
    version = concat!(env!("CARGO_PKG_VERSION"), env!("BAOCTL_VERSION_SUFFIX")),
    propagate_version = false,
    subcommand_required = true,
    arg_required_else_help = true,
    max_term_width = 100,
    after_help = help::ROOT_EXAMPLES,
    after_long_help = help::with_exit_codes(help::ROOT_EXAMPLES)
)]
pub struct Cli {
    /// The Kubernetes connection and identity.
    #[command(flatten)]
    pub target: TargetArgs,
    /// The output settings.
    #[command(flatten)]
    pub output: OutputArgs,
    /// The command to run.
    #[command(subcommand)]
    pub command: Command,
    /// The flags as the user typed them, for the commands that baoctl prints.
    #[arg(skip)]
    pub(crate) typed: Typed,
}

impl Cli {
    /// Parses a command line whose first argument is the program name.
    ///
    /// An empty environment variable counts as unset, because CI pipelines often pass an omitted
    /// setting as an empty string. The fleet commands are an exception: they reject a blank context
    /// or namespace.
    ///
    /// # Errors
    /// Returns a usage error, or the help text if it was requested.
    pub fn of(arguments: &[OsString]) -> Result<Self, clap::Error> {
        one_way::reject_detached_limit(arguments)?;
        guide::parse(arguments).map_or_else(|| Self::of_subcommand(arguments), Ok)
    }

    fn of_subcommand(arguments: &[OsString]) -> Result<Self, clap::Error> {
        let is_empty = |name: &OsStr| env::var_os(name).is_some_and(|set| set.is_empty());
        let command = typed::with_overrides(without_variables(Self::command(), is_empty));
        let mut command = help::shorten(command);
        let plugin = arguments.first().and_then(|name| program::as_plugin(name));
        if let Some(program) = &plugin {
            command = program::called(command, program).bin_name(program);
        }
        let width = terminal_size::terminal_size().map_or(100, |(width, _)| width.0.min(100));
        let is_long = arguments.iter().any(|it| it == "--help" || it == "help");
        command = help::keep_commands_whole(command, is_long, width.into());
        let matches = command
            .try_get_matches_from_mut(arguments)
            .map_err(|error| misspelt::corrected(error, arguments))?;
        let has_namespace = matches.value_source("namespace") == Some(ValueSource::CommandLine);
        let mut cli = Self::of_matches(&matches).map_err(|error| error.format(&mut command))?;
        cli.target.plugin = plugin;
        cli.target
            .settle_cluster(cli.command.cluster_mut(), has_namespace)
            .and_then(|()| cli.check_fleet_scope(is_empty))
            .map_err(|why| command.error(ErrorKind::ValueValidation, why))?;
        cli.typed = Typed::of(&matches, &cli.target);
        Ok(cli)
    }

    /// Rejects a blank context or namespace for a fleet command. Falling back to the default could
    /// select other clusters than the user intended.
    fn check_fleet_scope(&self, is_empty: fn(&OsStr) -> bool) -> Result<(), String> {
        if !matches!(
            self.command,
            Command::Fleet(_) | Command::Rehearse(RehearseCommand::Fleet(_))
        ) {
            return Ok(());
        }
        for (value, flag, variable) in [
            (&self.target.context, "--context", "BAOCTL_CONTEXT"),
            (&self.target.namespace, "--namespace", "BAOCTL_NAMESPACE"),
        ] {
            let is_blank = match value {
                Some(value) => value.trim().is_empty(),
                None => is_empty(OsStr::new(variable)),
            };
            if is_blank {
                return Err(format!(
                    "{variable} or {flag} is blank, so the fleet could select other clusters than \
                     you intend; specify a value, or remove the setting"
                ));
            }
        }
        Ok(())
    }

    /// Parses a command line, ignoring environment variables.
    pub(crate) fn without_environment(arguments: &[OsString]) -> Result<Self, clap::Error> {
        let command = without_variables(Self::command(), |_| true);
        let matches = command.try_get_matches_from(arguments)?;
        let mut cli = Self::of_matches(&matches)?;
        cli.typed = Typed::of(&matches, &cli.target);
        if let Some(access) = cli.command.access_mut() {
            access.flags_only = true;
        }
        Ok(cli)
    }

    fn of_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let mut cli = Self::from_arg_matches(matches)?;
        if let Some(access) = cli.command.access_mut() {
            access.given = access::Given::of(matches);
        }
        Ok(cli)
    }
}

fn without_variables(command: clap::Command, is_ignored: fn(&OsStr) -> bool) -> clap::Command {
    command
        .mut_args(|argument| {
            if argument.get_env().is_some_and(is_ignored) {
                argument.env(Resettable::Reset)
            } else {
                argument
            }
        })
        .mut_subcommands(|command| without_variables(command, is_ignored))
}

/// The subcommands.
#[derive(Debug, Clone, Subcommand)]
pub enum Command {
    /// Check whether a cluster is ready to upgrade, without changing any server
    ///
    /// Runs the checks of the upgrade, including its trial in a temporary pod. With a Role that allows
    /// only reads, the result says what was not checked.
    #[command(
        display_order = 3,
        after_help = help::PREFLIGHT_EXAMPLES,
        after_long_help = help::with_untimed_exit_codes(help::PREFLIGHT_EXAMPLES)
    )]
    Preflight(Box<PreflightArgs>),
    /// Upgrade a cluster. Without a subcommand, baoctl guides you through the upgrade
    #[command(
        subcommand,
        subcommand_required = true,
        arg_required_else_help = true,
        display_order = 1,
        override_usage = "baoctl upgrade [CLUSTER] [--to VERSION]\n       baoctl upgrade [OPTIONS] <COMMAND>",
        after_help = help::UPGRADE_EXAMPLES
    )]
    Upgrade(UpgradeCommand),
    /// Show a cluster's health, its problems with their remedies, and any unfinished run
    #[command(display_order = 2, after_help = help::STATUS_EXAMPLES)]
    Status(Box<StatusArgs>),
    /// Stop upgrades, hold a Helm chart's rollout, or pause the operator
    ///
    /// A running upgrade stops at its next safe point, and other users cannot start one. Their
    /// unattended runs, such as those of baoctl's chart, fail with exit code 7. On a Helm chart
    /// cluster with RollingUpdate, run this before you change the values: Kubernetes then replaces
    /// no pod until you run the upgrade. If baoctl cannot hold that rollout, it exits with code 3.
    /// On an operator cluster, the operator stops reconciling. `baoctl resume` ends the pause.
    #[command(display_order = 4, after_help = help::PAUSE_EXAMPLES)]
    Pause(PauseArgs),
    /// Finish an interrupted upgrade, or end a pause
    ///
    /// If a baoctl upgrade was interrupted, this command finishes it. To finish an upgrade that
    /// the operator started, pass --take-over. If no upgrade is unfinished, this command ends a
    /// pause set with `baoctl pause`.
    #[command(
        display_order = 5,
        after_help = help::RESUME_EXAMPLES,
        after_long_help = help::with_exit_codes(help::RESUME_EXAMPLES)
    )]
    Resume(Box<ResumeArgs>),
    /// Upgrade many clusters in waves
    #[command(subcommand, subcommand_required = true, arg_required_else_help = true, display_order = 20, after_help = help::FLEET_EXAMPLES)]
    Fleet(FleetCommand),
    /// Run an upgrade against a simulated cluster
    #[command(
        subcommand,
        subcommand_required = true,
        arg_required_else_help = true,
        display_order = 22
    )]
    Rehearse(RehearseCommand),
    /// Print the events of a recorded run
    #[command(display_order = 24)]
    Replay(ReplayArgs),
    /// List the last runs of a cluster, or show the result of a recorded run
    ///
    /// With a cluster, this lists who has run what, when, and with which waivers.
    /// It supports every format of --output.
    #[command(display_order = 23, mut_arg("run", |it| it.value_name("CLUSTER|RUN").help(
"Cluster, run ID, or an event file from --record or -o ndjson. Defaults to this machine's last run")))]
    Report(ReplayArgs),
    /// Collect status, objects and logs in one archive, with credentials redacted
    ///
    /// This works with partial permissions and on a cluster that is down. The
    /// result lists what could not be read. The exit code is 0 if the archive was
    /// written.
    #[command(display_order = 14, after_help = help::SUPPORT_BUNDLE_EXAMPLES)]
    SupportBundle(Box<SupportBundleArgs>),
    /// Print a least-privilege Kubernetes Role or OpenBao policy
    ///
    /// baoctl reads the cluster to find its API group and what its spec refers to. If you pass
    /// CLUSTER and --namespace, the cluster does not need to exist yet.
    #[command(display_order = 21, after_help = help::RBAC_EXAMPLES)]
    Rbac(RbacArgs),
    /// Print a shell completion script
    #[command(alias = "completion", display_order = 30, after_help = help::COMPLETIONS_EXAMPLES)]
    Completions(CompletionsArgs),
    /// Show the baoctl version and the versions it was tested with
    #[command(display_order = 31)]
    Version,
    #[command(flatten)]
    Recovery(RecoveryCommand),
    /// `upgrade` without a subcommand. It has the flags of `upgrade rolling`.
    #[command(skip)]
    Guide(Box<RollingArgs>),
}

/// Flags of `baoctl pause`.
#[derive(Debug, Clone, Args)]
pub struct PauseArgs {
    /// Name of the OpenBaoCluster, or of the Helm chart's StatefulSet
    pub cluster: Option<String>,
    /// Reason for the pause, shown to other users
    #[arg(long, value_name = "TEXT")]
    pub reason: Option<String>,
    /// Wait until a running upgrade has stopped and the operator has observed the pause
    #[arg(long)]
    pub wait: bool,
    /// Maximum time to wait; exits with code 124 on timeout
    #[arg(long, requires = "wait", value_name = "DURATION", value_parser = duration::parse)]
    pub timeout: Option<Duration>,
}

/// Arguments of `baoctl completions`.
#[derive(Debug, Clone, Args)]
pub struct CompletionsArgs {
    /// Shell to generate the script for
    pub shell: clap_complete::Shell,
}

impl Command {
    fn access_mut(&mut self) -> Option<&mut access::AccessArgs> {
        Some(match self {
            Self::Preflight(it) => &mut it.access,
            Self::Status(it) => &mut it.access,
            Self::SupportBundle(it) => &mut it.access,
            Self::Resume(it) => &mut it.change.access,
            Self::Upgrade(UpgradeCommand::Rolling(it)) | Self::Guide(it) => &mut it.change.access,
            Self::Upgrade(UpgradeCommand::BlueGreen(it)) => &mut it.change.access,
            Self::Upgrade(UpgradeCommand::Promote(it)) => &mut it.change.access,
            Self::Upgrade(UpgradeCommand::Abort(it) | UpgradeCommand::Rollback(it)) => {
                &mut it.change.access
            }
            Self::Recovery(it) => return it.connection_mut().1,
            Self::Pause(_)
            | Self::Fleet(_)
            | Self::Rehearse(_)
            | Self::Replay(_)
            | Self::Report(_)
            | Self::Rbac(_)
            | Self::Completions(_)
            | Self::Version => return None,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::{Cli, CommandFactory as _, help};

    #[test]
    fn the_cli_definition_passes_the_clap_consistency_checks() {
        Cli::command().debug_assert();
    }

    /// `baoctl` and all of its subcommands, with help wrapped at 100 columns.
    fn commands() -> Vec<clap::Command> {
        let mut root = help::shorten(Cli::command()).term_width(100);
        root.build();
        let mut pending = vec![root];
        let mut all = Vec::new();
        while let Some(command) = pending.pop() {
            let subcommands = command.get_subcommands();
            pending.extend(subcommands.filter(|sub| sub.get_name() != "help").cloned());
            all.push(command);
        }
        all
    }

    #[test]
    fn every_short_help_fits_in_55_lines() {
        for mut command in commands() {
            let text = command.render_help().to_string();
            let lines = text.lines().count();
            assert!(lines <= 55, "{lines} lines:\n{text}");
            for line in text.lines() {
                assert!(line.chars().count() <= 100, "too wide: {line}");
            }
        }
    }

    #[test]
    fn examples_are_not_wrapped_on_a_narrow_terminal() {
        let mut root = help::keep_commands_whole(Cli::command(), true, 60).term_width(60);
        let text = root.render_long_help().to_string();
        for line in help::ROOT_EXAMPLES
            .lines()
            .filter(|it| it.contains("baoctl "))
        {
            assert_eq!(text.lines().filter(|it| *it == line).count(), 1, "{text}");
        }
        let codes = text.split_once("Exit codes").expect("the exit codes").1;
        assert!(codes.lines().all(|it| it.len() <= 60), "{codes}");
    }

    #[test]
    fn long_help_lists_every_flag() {
        for mut command in commands() {
            let text = command.render_long_help().to_string();
            let shown = command.get_arguments().filter(|it| !it.is_hide_set());
            for flag in shown.filter_map(clap::Arg::get_long) {
                assert!(text.contains(&format!("--{flag}")), "--{flag}:\n{text}");
            }
        }
    }

    #[test]
    fn exit_code_124_is_listed_only_beside_its_flag() {
        for command in commands().iter().filter(|it| !it.has_subcommands()) {
            let text = command.get_after_long_help().map(ToString::to_string);
            if let Some(text) = text.filter(|it| it.contains("Exit codes")) {
                let has_flag = command
                    .get_arguments()
                    .any(|it| it.get_long() == Some("timeout"));
                assert_eq!(text.contains("124  "), has_flag, "{}", command.get_name());
            }
        }
    }

    #[test]
    fn every_common_flag_exists() {
        let commands = commands();
        for flag in help::COMMON_FLAGS {
            let mut arguments = commands.iter().flat_map(clap::Command::get_arguments);
            assert!(arguments.any(|it| it.get_long() == Some(*flag)), "--{flag}");
        }
    }
}
