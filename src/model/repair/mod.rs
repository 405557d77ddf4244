//! A repair or a restore: what the user asked for, and the record of its progress.

mod report;
mod step;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

pub(crate) use self::{
    report::{Event, Report, ServerRow, SetAside, StepRow},
    step::{Restart, Step},
};
use super::{
    command::Command,
    names::{ClusterRef, PodName, PodRef, is_name},
    record::SnapshotRecord,
    version::Version,
};

/// The purpose of a repair. A command continues an unfinished repair only if both have the same
/// goal.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "camelCase")]
pub(crate) enum Goal {
    /// Replace the data of one server with the leader's.
    Member { pod: PodName },
    /// Replace the cluster's data with the snapshot that has this SHA-256 digest.
    Restore {
        sha256: String,
        method: Method,
        seal: SealKey,
    },
    /// Recover a lost quorum from the data of one surviving server.
    Quorum {
        survivor: PodName,
        lost: Vec<PodName>,
    },
    /// End the recorded repair, and undo it as far as that is safe.
    Cancel,
}

/// How a snapshot is restored.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Method {
    /// Upload the snapshot to the running servers.
    Running,
    /// Empty the volumes, then restore into a newly initialized server that runs the image of the
    /// pod template.
    Reinitialize,
}

/// Whether the snapshot has the cluster's seal key, according to the user (`--different-seal-key`).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum SealKey {
    Same,
    Different,
}

impl Goal {
    pub(crate) const fn noun(&self) -> &'static str {
        match self {
            Self::Member { .. } => "member repair",
            Self::Restore { .. } => "restore",
            Self::Quorum { .. } => "quorum recovery",
            Self::Cancel => "cancellation",
        }
    }

    /// Returns the baoctl command for this goal. `file` is the snapshot file, used only for a
    /// restore.
    pub(crate) fn command(&self, cluster: &ClusterRef, file: &str) -> Command {
        match self {
            Self::Member { pod } => Command::baoctl("repair member", cluster).arg(pod),
            Self::Restore { method, seal, .. } => Command::baoctl("restore", cluster)
                .arg(operand(file))
                .args((*method == Method::Reinitialize).then_some("--reinitialize"))
                .args((*seal == SealKey::Different).then_some("--different-seal-key")),
            Self::Quorum { survivor, lost } => {
                let lost: Vec<&str> = lost.iter().map(PodName::as_str).collect();
                Command::baoctl("repair quorum", cluster)
                    .flag("--survivor", survivor)
                    .optional("--lost", (!lost.is_empty()).then(|| lost.join(",")))
            }
            Self::Cancel => Command::baoctl("repair cancel", cluster),
        }
    }
}

/// Prefixes a file name with `./` if it could be mistaken for a flag.
fn operand(file: &str) -> String {
    let prefix = if file.starts_with('-') { "./" } else { "" };
    format!("{prefix}{file}")
}

/// One invocation of a repair command.
#[derive(Debug, Clone)]
pub(crate) struct Request {
    pub(crate) goal: Goal,
    /// The ID for a new repair. Like `user` and `at`, it is unused if a recorded repair is
    /// continued.
    pub(crate) id: String,
    pub(crate) user: String,
    pub(crate) at: Timestamp,
    /// The snapshot to restore.
    pub(crate) snapshot: Option<Snapshot>,
    pub(crate) options: Options,
}

/// The flags that only some of the commands have.
#[derive(Debug, Clone, Default)]
pub(crate) struct Options {
    /// The path given with `--backup`, if any.
    pub(crate) backup: Option<String>,
    pub(crate) accepts_data_loss: bool,
    pub(crate) allows_unread_config: bool,
    /// Whether a cancellation may leave a volume unchanged if no helper pod can reach it.
    pub(crate) skips_unreachable: bool,
}

impl Request {
    /// Returns the path for the backup of the current data. Each backup after the first gets a
    /// number appended. The path is `--backup` or a default name, never the one in the repair
    /// record, because a path stored in the cluster is not trusted.
    pub(crate) fn backup_file(&self, cluster: &ClusterRef, repair: &Repair) -> String {
        let default = || format!("{}-before-{}.snap", cluster.name, repair.id);
        let name = self.options.backup.clone().unwrap_or_else(default);
        match repair.completed().filter(|it| **it == Step::Save).count() {
            0 => name,
            earlier => format!("{name}.{}", earlier + 1),
        }
    }
}

/// A verified snapshot file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Snapshot {
    pub(crate) record: SnapshotRecord,
    pub(crate) contents: Contents,
}

/// What the unencrypted parts of a snapshot reveal.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Contents {
    /// The newest version that has led the cluster.
    pub(crate) version: Option<Version>,
    /// The type of the snapshot's seal.
    pub(crate) seal: Option<String>,
}

/// The record of an unfinished repair. `docs/repair.md` describes how it is stored.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Repair {
    pub(crate) id: String,
    pub(crate) user: String,
    pub(crate) started_at: Timestamp,
    pub(crate) goal: Goal,
    /// The name of the snapshot file. It is used only to print the command that continues a
    /// restore.
    pub(crate) file: Option<String>,
    /// `spec.paused` of the OpenBaoCluster before the repair.
    pub(crate) paused_before: Option<bool>,
    /// The ID of the cluster whose data is kept. Servers that report another ID are ignored.
    pub(crate) cluster_id: Option<String>,
    /// The image that wrote the data. This is the leader's image or, without a leader, the newest
    /// image of any pod.
    pub(crate) image: Option<String>,
    /// The volumes that the repair changes.
    pub(crate) volumes: Vec<Volume>,
    pub(crate) steps: Vec<Step>,
    /// How many of the steps are complete.
    pub(crate) done: usize,
    /// The pods that the current step replaces, once it has begun.
    pub(crate) replacing: Option<Vec<PodRef>>,
    pub(crate) marker: Option<Marker>,
    /// The value of `--backup` when the repair began. If the repair is continued with the same
    /// value, baoctl may overwrite that file. It refuses to overwrite any other file given with
    /// `--backup`.
    pub(crate) backup_name: Option<String>,
    /// The snapshot of the data before the repair.
    pub(crate) backup: Option<SnapshotRecord>,
}

impl Repair {
    /// The format version of a repair record. Repair records share an annotation with run records,
    /// and this version makes releases that support only upgrades reject them.
    pub(crate) const FORMAT: u32 = 3;
    /// If the run annotation holds a repair record, `Cluster::run` is `Unknown` with this reason.
    pub(crate) const UNFINISHED: &'static str = "a repair or restore is unfinished";

    pub(crate) fn step(&self) -> Option<&Step> {
        self.steps.get(self.done)
    }

    /// The steps that are complete or may have begun.
    pub(crate) fn reached(&self) -> impl Iterator<Item = &Step> {
        self.steps.iter().take(self.done + 1)
    }

    pub(crate) fn completed(&self) -> impl Iterator<Item = &Step> {
        self.steps.iter().take(self.done)
    }

    #[must_use]
    pub(crate) fn advanced(&self) -> Self {
        Self {
            done: self.done + 1,
            replacing: None,
            ..self.clone()
        }
    }

    /// Returns a copy of the record with `steps` inserted before the current step.
    #[must_use]
    pub(crate) fn preceded_by(&self, steps: impl IntoIterator<Item = Step>) -> Self {
        let mut next = self.clone();
        next.steps.splice(self.done..self.done, steps);
        next
    }

    pub(crate) fn volume(&self, pod: &PodName) -> Option<&Volume> {
        self.volumes.iter().find(|volume| volume.pod == *pod)
    }

    /// Returns true if a restore with `--reinitialize` has unsealed a server with the snapshot's
    /// data.
    pub(crate) fn has_reinitialized(&self) -> bool {
        self.completed().any(|it| matches!(it, Step::Unseal { .. }))
    }

    /// The subdirectory of the Raft path that receives the old files.
    pub(crate) fn directory(&self) -> String {
        format!("baoctl-{}", self.id)
    }

    /// The command that continues the repair.
    pub(crate) fn command(&self, cluster: &ClusterRef) -> Command {
        let file = self.file.as_deref().unwrap_or("FILE");
        self.goal.command(cluster, file)
    }

    /// Whether the names that become parts of paths and URLs are safe to use.
    pub(crate) fn is_valid(&self) -> bool {
        let is_safe = |volume: &Volume| {
            is_name(volume.pod.as_str())
                && is_name(&volume.claim)
                && volume.directory.split('/').all(|part| part != "..")
        };
        !self.id.is_empty()
            && self.id.bytes().all(|byte| byte.is_ascii_alphanumeric())
            && self.done <= self.steps.len()
            && self.volumes.iter().all(is_safe)
    }
}

/// Where one server keeps its Raft files.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Volume {
    pub(crate) pod: PodName,
    pub(crate) claim: String,
    /// The Raft path within the volume.
    pub(crate) directory: String,
    /// The Raft path within the server's container.
    pub(crate) path: String,
    /// The Raft node ID that the server had with its old files.
    pub(crate) node_id: Option<String>,
    /// Whether the volume had a database when the repair began.
    pub(crate) has_data: bool,
}

/// A token that shows whether a server has applied a restored snapshot.
///
/// It is a wrapping token around an empty value, created just before the restore. The snapshot is
/// older and cannot contain the token, so the token disappears when the snapshot is applied.
/// Looking up the token needs no credential, and the token grants access to nothing.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Marker {
    pub(crate) token: String,
    /// When the token expires. After that, its absence no longer proves a restore.
    pub(crate) expires: Timestamp,
}

impl std::fmt::Debug for Marker {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Marker")
    }
}

/// An operation on the Raft files of a volume. Each is safe to repeat.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum FileOperation {
    /// Reports the sizes and the node ID, and changes nothing.
    Inspect,
    /// Moves the files into a subdirectory, and blocks the server from starting.
    SetAside,
    /// Like `SetAside`, for files that the repair itself created.
    Discard,
    /// Removes the block that `SetAside` added, so that the server starts without data.
    Unblock,
    /// Moves the files that were set aside back to their original place.
    PutBack,
    /// Keeps a copy of the Raft files, and writes this text to `peers.json`.
    Recover(String),
    /// Removes a `peers.json` that the server has not read.
    Withdraw,
}

/// The result of [`FileOperation::Inspect`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Usage {
    pub(crate) used_kib: u64,
    pub(crate) free_kib: u64,
    pub(crate) node_id: Option<String>,
}

/// The state of a volume claim that exists.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ClaimState {
    Bound,
    /// The claim is not bound to a volume yet.
    Pending,
    Deleting,
    /// The claim's access mode is `ReadWriteOncePod`, so a helper pod cannot mount it.
    Exclusive,
}
