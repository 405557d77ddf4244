//! The recovery commands: `snapshot`, `restore`, `repair` and `migrate`.

use std::{
    path::{Path, PathBuf},
    time::Duration,
};

use clap::{Args, Subcommand};

use super::{
    access::AccessArgs,
    change::{LockArgs, parse_image},
    duration, help,
};
use crate::model::{
    config::store::Store,
    names::PodName,
    repair::{Goal, Method, Options, SealKey},
};

#[derive(Debug, Clone, Subcommand)]
pub enum RecoveryCommand {
    /// Save or verify a snapshot of a cluster's data
    #[command(
        subcommand,
        subcommand_required = true,
        arg_required_else_help = true,
        display_order = 11,
        after_help = help::SNAPSHOT_EXAMPLES
    )]
    Snapshot(SnapshotCommand),
    /// Replace a cluster's data with a snapshot
    ///
    /// baoctl verifies FILE, saves the current data, restores the snapshot, restarts every
    /// server, and checks that each serves it. If the restore is interrupted, run the same
    /// command again.
    #[command(
        override_usage = "baoctl restore [OPTIONS] [CLUSTER] <FILE>",
        display_order = 13,
        after_help = help::RESTORE_EXAMPLES,
        after_long_help = help::with_untimed_exit_codes(help::RESTORE_EXAMPLES)
    )]
    Restore(Box<RestoreArgs>),
    /// Replace a damaged member, or recover from lost quorum
    #[command(
        subcommand,
        subcommand_required = true,
        arg_required_else_help = true,
        display_order = 12,
        after_help = help::REPAIR_EXAMPLES
    )]
    Repair(Box<RepairCommand>),
    /// Move a standalone server from file or pebbledb storage to Raft
    ///
    /// The first run prints the change to the Helm values. Once that is applied, baoctl stops the
    /// server, copies its data into a new directory, starts the server, and checks it. The old
    /// storage is kept, and locked so that no server starts on it. If the migration is interrupted,
    /// run the same command again.
    #[command(
        display_order = 10,
        after_help = help::MIGRATE_EXAMPLES,
        after_long_help = help::with_untimed_exit_codes(help::MIGRATE_EXAMPLES)
    )]
    #[command(mut_arg("accept_new_version", |it| {
        it.help("Start the server with an older or another minor version than the one that last used its data")
            .long_help(None)
            .hide_short_help(false)
    }))]
    Migrate(Box<MigrateArgs>),
}

#[derive(Debug, Clone, Subcommand)]
pub enum SnapshotCommand {
    /// Download a snapshot from the leader, and verify it
    ///
    /// CLUSTER is the name of the OpenBaoCluster, or of the Helm chart's StatefulSet.
    /// FILE is created only once the download is complete and verified, and only its owner can
    /// read it. If FILE is a directory, it gets a new file with the time in its name.
    #[command(override_usage = "baoctl snapshot save [OPTIONS] [CLUSTER] <FILE>", after_help = help::SNAPSHOT_EXAMPLES)]
    Save(Box<SaveArgs>),
    /// Check that a snapshot is complete, and print its index and size
    ///
    /// FILE can be - for standard input. Without --trial, this needs no cluster. The exit code is 3
    /// if the file is damaged, is not a snapshot, or does not open in the trial.
    #[command(override_usage = "baoctl snapshot verify [OPTIONS] [CLUSTER] <FILE>", after_help = help::SNAPSHOT_EXAMPLES)]
    Verify(VerifyArgs),
}

#[derive(Debug, Clone, Args)]
pub struct VerifyArgs {
    #[command(flatten)]
    pub(crate) operands: Operands,
    /// Also open the snapshot with CLUSTER's seal, on a throwaway server in a temporary pod
    #[arg(long)]
    pub(crate) trial: bool,
}

#[derive(Debug, Clone, Subcommand)]
pub enum RepairCommand {
    /// Set one server's data aside, and let it rejoin with the leader's
    ///
    /// CLUSTER is the name of the OpenBaoCluster, or of the Helm chart's StatefulSet.
    /// Use this for a corrupt, empty or removed server. The other voters need a leader and a
    /// quorum. If the repair is interrupted, run the same command again.
    #[command(
        override_usage = "baoctl repair member [OPTIONS] [CLUSTER] <POD>",
        mut_arg("cluster", |it| it.value_name("POD")),
        after_help = help::REPAIR_EXAMPLES,
        after_long_help = help::with_untimed_exit_codes(help::REPAIR_EXAMPLES)
    )]
    Member {
        #[command(flatten)]
        operands: Operands,
        #[command(flatten)]
        replacement: ReplacementArgs,
        #[command(flatten)]
        config: ConfigArg,
        #[command(flatten)]
        arguments: RepairArgs,
    },
    /// Continue from one surviving server after quorum is lost
    ///
    /// Without --survivor, this shows what each server has, and changes nothing. Writes that
    /// the survivor has not received are lost. If the recovery is interrupted, run the same
    /// command again.
    #[command(after_help = help::REPAIR_EXAMPLES, after_long_help = help::with_untimed_exit_codes(help::REPAIR_EXAMPLES))]
    Quorum {
        /// Name of the OpenBaoCluster, or of the Helm chart's StatefulSet
        cluster: Option<String>,
        /// Pod whose data the cluster continues with
        #[arg(long, value_name = "POD")]
        survivor: Option<String>,
        /// All other voters. Their data is set aside, and they rejoin empty
        #[arg(
            long,
            value_name = "POD,...",
            value_delimiter = ',',
            requires = "survivor"
        )]
        lost: Vec<String>,
        #[command(flatten)]
        backup: BackupArg,
        #[command(flatten)]
        replacement: ReplacementArgs,
        #[command(flatten)]
        config: ConfigArg,
        #[command(flatten)]
        arguments: RepairArgs,
    },
    /// Create the missing pods that wait for a broken one
    ///
    /// A StatefulSet creates no pod while a lower one is not Ready. This starts those servers on
    /// their existing claims, which can restore quorum without losing data.
    #[command(after_help = help::REPAIR_EXAMPLES)]
    Start {
        /// Name of the OpenBaoCluster, or of the Helm chart's StatefulSet
        cluster: Option<String>,
        #[command(flatten)]
        arguments: RepairArgs,
    },
    /// End an unfinished repair or restore
    ///
    /// Data that was set aside is put back, unless the cluster has continued without it.
    #[command(after_help = help::REPAIR_EXAMPLES)]
    Cancel {
        #[command(flatten)]
        cancel: CancelArgs,
        /// Name of the OpenBaoCluster, or of the Helm chart's StatefulSet
        cluster: Option<String>,
        #[command(flatten)]
        arguments: RepairArgs,
    },
}

/// The positional arguments `[CLUSTER] VALUE`, where VALUE is a file or a pod. They are hidden,
/// because clap's help would show the cluster as required and the value as optional.
#[derive(Debug, Clone, Args)]
pub struct Operands {
    #[arg(index = 1, required = true, hide = true, value_name = "FILE")]
    pub(crate) cluster: Option<String>,
    #[arg(index = 2, hide = true)]
    value: Option<PathBuf>,
}

impl Operands {
    pub(crate) fn value(&self) -> &Path {
        self.value.as_deref().unwrap_or(Path::new(""))
    }

    /// Returns the cluster name, after correcting the positional arguments. clap stores a lone
    /// argument in `cluster`, so this moves it to `value`. clap's own support for an optional first
    /// argument is not used, because it fails if a flag is between the two arguments.
    fn settle(&mut self) -> &mut Option<String> {
        if self.value.is_none() {
            self.value = self.cluster.take().map(PathBuf::from);
        }
        &mut self.cluster
    }
}

#[derive(Debug, Clone, Args)]
pub struct SaveArgs {
    #[command(flatten)]
    pub(crate) operands: Operands,
    /// Overwrite FILE if it exists
    #[arg(long)]
    pub(crate) force: bool,
    #[command(flatten)]
    pub(crate) access: AccessArgs,
}

#[derive(Debug, Clone, Args)]
#[expect(clippy::struct_excessive_bools, reason = "independent flags")]
pub struct RestoreArgs {
    #[command(flatten)]
    operands: Operands,
    /// Stop every server, set its data aside, and restore onto empty volumes
    ///
    /// The servers start with the image of the pod template. Use this to return to an older
    /// version after an irreversible upgrade, or if no server can lead. It needs no token.
    #[arg(long)]
    reinitialize: bool,
    /// Restore a snapshot that has another seal key than the cluster
    ///
    /// The cluster then stays sealed until it gets the snapshot's seal or unseal keys.
    #[arg(long)]
    different_seal_key: bool,
    /// Replace the data with another cluster's snapshot, or continue an unfinished restore although
    /// that discards what clients may have written since. A copy of the data is kept
    #[arg(long)]
    accept_data_loss: bool,
    /// Restore although that may take longer than the liveness probe or the listener allows
    #[arg(long)]
    allow_slow_restore: bool,
    #[command(flatten)]
    backup: BackupArg,
    #[command(flatten)]
    config: ConfigArg,
    #[command(flatten)]
    arguments: RepairArgs,
}

#[derive(Debug, Clone, Args)]
pub struct MigrateArgs {
    /// Name of the Helm chart's StatefulSet
    pub(crate) cluster: Option<String>,
    /// Data to copy if the volume holds several stores, such as file:/openbao/data
    #[arg(long, value_name = "TYPE:PATH")]
    from: Option<Store>,
    /// Copy nothing. Run the server on this storage, and lock all other storage on its volume
    #[arg(long = "use", value_name = "TYPE:PATH", conflicts_with_all = ["from", "write_values"])]
    store: Option<Store>,
    /// Only write the Helm values that change the storage. FILE contains the whole server
    /// configuration, so only its owner can read it
    #[arg(long, value_name = "FILE", conflicts_with = "dry_run")]
    write_values: Option<PathBuf>,
    /// Storage for --write-values [default: raft, in the directory raft of the data volume]
    #[arg(long, value_name = "TYPE:PATH", requires = "write_values")]
    pub(crate) storage: Option<Store>,
    /// Do not try the new configuration on a throwaway server first
    #[arg(long)]
    no_trial: bool,
    /// Continue although OpenBao loses the issuer of identity tokens. The old files are kept
    #[arg(long, hide_short_help = true)]
    accept_data_loss: bool,
    #[command(flatten)]
    pub(crate) arguments: RepairArgs,
}

/// The flags shared by `restore`, `migrate` and the `repair` subcommands.
#[derive(Debug, Clone, Args)]
#[expect(clippy::struct_excessive_bools, reason = "independent flags")]
pub struct RepairArgs {
    /// Check the cluster and show the plan, without changing anything
    #[arg(long)]
    pub(crate) dry_run: bool,
    /// Skip the confirmation prompt
    #[arg(short, long)]
    pub(crate) yes: bool,
    /// Continue or cancel an unfinished repair although a server with another image has become
    /// the leader. Restarted servers get that image. Also lets `repair start` use a changed template
    #[arg(long, hide_short_help = true)]
    accept_new_version: bool,
    /// Use the token even if it is a root token
    #[arg(long)]
    pub(crate) allow_root_token: bool,

    /// Maximum time for one step. Waiting for unseal keys can add up to 90 minutes, and waiting
    /// before a fallback up to 6 minutes
    #[arg(long, value_name = "DURATION", value_parser = duration::parse, default_value = "12m")]
    pub(crate) step_timeout: Duration,
    /// Image with a shell for the pods that move files [default: the servers' image]
    #[arg(long, value_name = "IMAGE", value_parser = parse_image)]
    pub(crate) helper_image: Option<String>,
    /// Label for the pods that move files, if an admission policy requires one. Can be repeated
    #[arg(long, value_name = "KEY=VALUE", value_parser = parse_label, hide_short_help = true)]
    pub(crate) helper_label: Vec<(String, String)>,
    #[command(flatten)]
    pub(crate) lock: LockArgs,
    #[command(flatten)]
    pub(crate) access: AccessArgs,
}

/// The API server validates the rest, in the dry run before the first change.
fn parse_label(text: &str) -> Result<(String, String), &'static str> {
    let (key, value) = text
        .split_once('=')
        .ok_or("expected a label such as team=platform")?;
    Ok((key.to_owned(), value.to_owned()))
}

#[derive(Debug, Clone, Args)]
pub struct BackupArg {
    /// File for the snapshot of the current data [default: CLUSTER-before-ID.snap]
    ///
    /// Inside a chart or a Git work tree, the default is in `$XDG_STATE_HOME/baoctl/NAMESPACE`.
    #[arg(long, value_name = "FILE")]
    backup: Option<String>,
}

#[derive(Debug, Clone, Args)]
pub struct ReplacementArgs {
    /// Continue although a server that is replaced may have data that the others lack. Its
    /// files are still set aside
    #[arg(long)]
    accept_data_loss: bool,
    /// Give each replaced server new claims, and retain its old PersistentVolumes
    ///
    /// baoctl does this without the flag if a node is lost, or a volume is unavailable, full or
    /// ReadWriteOncePod.
    #[arg(long)]
    new_volume: bool,
    /// State that these nodes are powered off, which lets baoctl force-delete their servers' pods
    ///
    /// If such a node is only disconnected, its servers can keep serving the old data.
    #[arg(long, value_name = "NODE,...", value_delimiter = ',')]
    node_off: Vec<String>,
}

impl ReplacementArgs {
    fn apply(&self, options: &mut Options) {
        options.accepts_data_loss = self.accept_data_loss;
        options.wants_new_volume = self.new_volume;
        options.nodes_off.clone_from(&self.node_off);
    }
}

#[derive(Debug, Clone, Args)]
pub struct CancelArgs {
    /// Skip the steps for a volume or server that baoctl cannot reach, change or check
    #[arg(long)]
    skip_unreachable: bool,
    /// Put the old data back although the restored server may have accepted writes. Its files
    /// are still set aside
    #[arg(long)]
    accept_data_loss: bool,
    /// Give new claims to a server that may have the snapshot of the cancelled restore, and
    /// retain its old PersistentVolumes
    #[arg(long)]
    new_volume: bool,
    /// State that these nodes are powered off, which lets baoctl force-delete the pod of such a
    /// server, and give it new claims
    #[arg(long, value_name = "NODE,...", value_delimiter = ',')]
    node_off: Vec<String>,
    #[command(flatten)]
    config: ConfigArg,
}

impl CancelArgs {
    fn apply(&self, options: &mut Options) {
        options.skips_unreachable = self.skip_unreachable;
        options.accepts_data_loss = self.accept_data_loss;
        options.wants_new_volume = self.new_volume;
        options.nodes_off.clone_from(&self.node_off);
        self.config.apply(options);
    }
}

#[derive(Debug, Clone, Args)]
pub struct ConfigArg {
    /// Continue although part of the servers' configuration is unreadable. Check first that it
    /// has no initialize stanzas
    #[arg(long)]
    allow_unread_config: bool,
    /// Continue although the pod template has a command that initializes empty servers. Check
    /// first that it cannot run
    #[arg(long)]
    allow_init_script: bool,
}

impl ConfigArg {
    const fn apply(&self, options: &mut Options) {
        options.allows_unread_config = self.allow_unread_config;
        options.allows_init_script = self.allow_init_script;
    }
}

/// What the user requested with `repair` or `restore`.
pub(crate) enum RequestedRepair<'a> {
    Goal(Goal),
    /// A restore. It becomes a `Goal` only after the file is read, because the goal includes the
    /// file's digest.
    Restore {
        file: &'a Path,
        method: Method,
        seal: SealKey,
    },
    /// `repair quorum` without `--survivor`, which only shows the state of each server.
    Survivors,
}

/// The work that a recovery command requests. `restore`, `migrate` and all `repair` subcommands
/// map to `Repair`.
pub(crate) enum Task<'a> {
    Save(&'a SaveArgs),
    Verify(&'a VerifyArgs),
    WriteValues(&'a MigrateArgs, &'a Path),
    Repair {
        cluster: Option<&'a str>,
        requested: RequestedRepair<'a>,
        options: Options,
        arguments: &'a RepairArgs,
    },
}

impl RecoveryCommand {
    pub(crate) fn task(&self) -> Task<'_> {
        let pod = |name: &str| PodName(name.strip_prefix("pod/").unwrap_or(name).to_owned());
        let mut options = Options::default();
        let (cluster, requested, arguments) = match self {
            Self::Snapshot(SnapshotCommand::Save(arguments)) => return Task::Save(arguments),
            Self::Snapshot(SnapshotCommand::Verify(arguments)) => return Task::Verify(arguments),
            Self::Restore(it) => {
                options.backup.clone_from(&it.backup.backup);
                options.accepts_data_loss = it.accept_data_loss;
                options.allows_slow_restore = it.allow_slow_restore;
                it.config.apply(&mut options);
                let method = if it.reinitialize {
                    Method::Reinitialize
                } else {
                    Method::Running
                };
                let seal = if it.different_seal_key {
                    SealKey::Different
                } else {
                    SealKey::Same
                };
                (
                    &it.operands.cluster,
                    RequestedRepair::Restore {
                        file: it.operands.value(),
                        method,
                        seal,
                    },
                    &it.arguments,
                )
            }
            Self::Migrate(it) => {
                if let Some(file) = &it.write_values {
                    return Task::WriteValues(it, file);
                }
                options.source.clone_from(&it.from);
                options.skips_trial = it.no_trial;
                options.accepts_data_loss = it.accept_data_loss;
                let goal = it.store.clone().map(|store| Goal::Use { store });
                let requested = RequestedRepair::Goal(goal.unwrap_or(Goal::Migrate));
                (&it.cluster, requested, &it.arguments)
            }
            Self::Repair(command) => match &**command {
                RepairCommand::Member {
                    operands,
                    replacement,
                    config,
                    arguments,
                } => {
                    replacement.apply(&mut options);
                    config.apply(&mut options);
                    let pod = pod(&operands.value().to_string_lossy());
                    let requested = RequestedRepair::Goal(Goal::Member { pod });
                    (&operands.cluster, requested, arguments)
                }
                RepairCommand::Quorum {
                    cluster,
                    survivor,
                    lost,
                    backup,
                    replacement,
                    config,
                    arguments,
                } => {
                    options.backup.clone_from(&backup.backup);
                    replacement.apply(&mut options);
                    config.apply(&mut options);
                    let mut lost: Vec<PodName> = lost.iter().map(|name| pod(name)).collect();
                    lost.sort();
                    lost.dedup();
                    let goal = survivor.as_deref().map(|name| Goal::Quorum {
                        survivor: pod(name),
                        lost,
                    });
                    (
                        cluster,
                        goal.map_or(RequestedRepair::Survivors, RequestedRepair::Goal),
                        arguments,
                    )
                }
                RepairCommand::Start { cluster, arguments } => {
                    (cluster, RequestedRepair::Goal(Goal::Start), arguments)
                }
                RepairCommand::Cancel {
                    cluster,
                    cancel,
                    arguments,
                } => {
                    cancel.apply(&mut options);
                    (cluster, RequestedRepair::Goal(Goal::Cancel), arguments)
                }
            },
        };
        options.accepts_new_version = arguments.accept_new_version;
        Task::Repair {
            cluster: cluster.as_deref(),
            requested,
            options,
            arguments,
        }
    }

    /// The cluster's name, and the access flags if the command connects to the servers.
    pub(super) fn connection_mut(&mut self) -> (&mut Option<String>, Option<&mut AccessArgs>) {
        let (cluster, access) = match self {
            Self::Snapshot(SnapshotCommand::Save(it)) => (it.operands.settle(), &mut it.access),
            Self::Snapshot(SnapshotCommand::Verify(it)) => return (it.operands.settle(), None),
            Self::Restore(it) => (it.operands.settle(), &mut it.arguments.access),
            Self::Migrate(it) => (&mut it.cluster, &mut it.arguments.access),
            Self::Repair(command) => match &mut **command {
                RepairCommand::Member {
                    operands,
                    arguments,
                    ..
                } => (operands.settle(), &mut arguments.access),
                RepairCommand::Quorum {
                    cluster, arguments, ..
                }
                | RepairCommand::Start { cluster, arguments }
                | RepairCommand::Cancel {
                    cluster, arguments, ..
                } => (cluster, &mut arguments.access),
            },
        };
        (cluster, Some(access))
    }
}
