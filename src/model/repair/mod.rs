//! A repair or a restore: what the user asked for, and the record of its progress.

mod migration;
mod origin;
mod report;
mod step;
mod volume;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

pub(crate) use self::{
    migration::{FoundStore, Migration, MountedStore, Mounts, Scan},
    origin::{CurrentMounts, MountIds, SnapshotMember},
    report::{Event, Report, Retained, ServerRow, SetAside, StepRow},
    step::{Restart, Stage, Step},
    volume::{Claim, ClaimState, FileOperation, OldClaim, Usage, Volume},
};
use crate::model::{
    advice::command::Command,
    config::store::Store,
    names::{ClusterRef, PodName, PodRef, is_name},
    run::record::SnapshotRecord,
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
    /// Create the missing pods that have claims.
    Start,
    /// Copy the data of a standalone server to Raft storage.
    Migrate,
    /// Run a standalone server on this store, and lock the others on its volume.
    Use { store: Store },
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
    /// Whether the repair sends a token to the leader, if there is one.
    pub(crate) const fn needs_token(&self) -> bool {
        matches!(
            self,
            Self::Member { .. }
                | Self::Restore {
                    method: Method::Running,
                    ..
                }
        )
    }

    pub(crate) const fn noun(&self) -> &'static str {
        match self {
            Self::Member { .. } => "member repair",
            Self::Restore { .. } => "restore",
            Self::Quorum { .. } => "quorum recovery",
            Self::Start => "start of missing servers",
            Self::Migrate => "migration",
            Self::Use { .. } => "change of storage",
            Self::Cancel => "cancellation",
        }
    }

    /// Whether the plan depends on the stores that the volume holds.
    pub(crate) const fn scans_volume(&self) -> bool {
        matches!(self, Self::Migrate | Self::Use { .. })
    }

    /// The members that receive another server's data.
    pub(crate) fn replaced(&self) -> &[PodName] {
        match self {
            Self::Member { pod } => std::slice::from_ref(pod),
            Self::Quorum { lost, .. } => lost,
            _ => &[],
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
            Self::Start => Command::baoctl("repair start", cluster),
            Self::Migrate => Command::baoctl("migrate", cluster),
            Self::Use { store } => {
                Command::baoctl("migrate", cluster).flag("--use", store.argument())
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
#[expect(clippy::struct_excessive_bools, reason = "independent flags")]
pub(crate) struct Options {
    /// The path given with `--backup`, if any.
    pub(crate) backup: Option<String>,
    /// Where the backup goes without `--backup`. It is empty for the current directory.
    pub(crate) backup_directory: std::path::PathBuf,
    pub(crate) accepts_data_loss: bool,
    /// Whether a person will confirm the plan, and can accept a snapshot of another cluster there.
    pub(crate) is_prompted: bool,
    pub(crate) accepts_new_version: bool,
    pub(crate) allows_unread_config: bool,
    pub(crate) allows_init_script: bool,
    pub(crate) allows_slow_restore: bool,
    pub(crate) wants_new_volume: bool,
    /// Whether `migrate --no-trial` was given.
    pub(crate) skips_trial: bool,
    /// Whether the dry run of a migration assumes the Raft stanza that the user has yet to apply.
    pub(crate) previews_values: bool,
    /// The value of `migrate --from`.
    pub(crate) source: Option<Store>,
    /// The nodes that the user states to be powered off.
    pub(crate) nodes_off: Vec<String>,
    /// Whether a cancellation may skip a step whose volume or server it cannot reach.
    pub(crate) skips_unreachable: bool,
}

impl Request {
    /// The name of the snapshot to restore, or a placeholder.
    pub(crate) fn file(&self) -> &str {
        self.snapshot.as_ref().map_or("FILE", |it| &it.record.file)
    }

    /// The command for this goal, with the user's consent to a loss.
    pub(crate) fn command(&self, cluster: &ClusterRef) -> Command {
        self.goal.command(cluster, self.file()).args(
            self.options
                .accepts_data_loss
                .then_some("--accept-data-loss"),
        )
    }

    /// Returns the path for the backup of the current data. Each backup after the first gets a
    /// number appended. The path is `--backup` or a default name, never the one in the repair
    /// record, because a path stored in the cluster is not trusted.
    pub(crate) fn backup_file(&self, cluster: &ClusterRef, repair: &Repair) -> String {
        let default = || {
            let name = format!("{}-before-{}.snap", cluster.name, repair.id);
            self.options
                .backup_directory
                .join(name)
                .display()
                .to_string()
        };
        let name = self.options.backup.clone().unwrap_or_else(default);
        if repair.backup.is_none() && repair.later_backups.is_empty() {
            return name;
        }
        match repair.completed().filter(|it| **it == Step::Save).count() {
            0 => name,
            earlier => format!("{name}.{}", earlier + 1),
        }
    }
}

/// A snapshot of up to this size is uploaded at once. A larger one is first measured, or copied to the leader's
/// pod. Clients write meanwhile, so its backup is postponed until then.
pub(crate) const SMALL_SNAPSHOT: u32 = 4 << 20;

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
    /// The uncompressed size of the data.
    pub(crate) bytes: u64,
    pub(crate) mounts: MountIds,
    pub(crate) members: Vec<SnapshotMember>,
    /// Whether it has a backup of unseal or recovery key shares.
    pub(crate) has_key_backup: bool,
}

/// The record of an unfinished repair. `docs/development/formats.md` lists its formats.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Repair {
    pub(crate) id: String,
    pub(crate) user: String,
    pub(crate) started_at: Timestamp,
    pub(crate) goal: Goal,
    /// The goal of the repair that a cancellation ends.
    pub(crate) cancelled: Option<Goal>,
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
    /// A fingerprint of the seal settings that opened the data, if a server was unsealed.
    pub(crate) seal: Option<String>,
    /// `None` in a record of format 3.
    pub(crate) pins: Option<Pins>,
    /// The volumes whose data the repair changes.
    pub(crate) volumes: Vec<Volume>,
    pub(crate) steps: Vec<Step>,
    /// How many of the steps are complete.
    pub(crate) done: usize,
    /// The pods that the current step replaces, once it has begun.
    pub(crate) replacing: Option<Vec<PodRef>>,
    /// Stored before a snapshot is uploaded, so it also records the intent to upload.
    pub(crate) marker: Option<Marker>,
    /// Written by the survivor of a quorum recovery once it leads. Every server must have it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) recovery_marker: Option<Marker>,
    /// The number of key shares of the temporary cluster that receives a snapshot. It is stored
    /// before baoctl initializes a server, so it also records that intent.
    pub(crate) temporary_shares: Option<u32>,
    /// The end of the survivor's Raft log when the user confirmed a quorum recovery.
    pub(crate) survivor_index: Option<u64>,
    /// The value of `--backup` when the repair began. If the repair is continued with the same
    /// value, baoctl may overwrite that file. It refuses to overwrite any other file given with
    /// `--backup`.
    pub(crate) backup_name: Option<String>,
    /// The snapshot of the data before the repair.
    pub(crate) backup: Option<SnapshotRecord>,
    /// The snapshots that were saved before an upload was repeated. They may hold restored data, so
    /// they never replace `backup`.
    #[serde(default)]
    pub(crate) later_backups: Vec<SnapshotRecord>,
    /// The servers whose restart after a restore was skipped. They can still have the old policies.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) stale: Vec<PodName>,
    /// Whether the user has accepted a snapshot that may be another cluster's.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) has_foreign_snapshot: bool,
    /// Every recorded migration has this. A plan lacks it until the volume has been scanned.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) migration: Option<Migration>,
}

/// The StatefulSet and the configuration that the user confirmed the plan for.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Pins {
    pub(crate) statefulset_uid: String,
    pub(crate) revision: String,
    pub(crate) replicas: u32,
    /// The image of the pod template.
    pub(crate) image: Option<String>,
    /// A fingerprint of the seal's settings. They can change without a new revision, because they
    /// are in a ConfigMap.
    pub(crate) seal: String,
    /// The configured Raft node ID of the first server.
    pub(crate) node_id: Option<String>,
}

impl Repair {
    /// The format of the repair records that baoctl writes. A release that reads only format 3
    /// would ignore the pins and intents, so it must reject these.
    pub(crate) const FORMAT: u32 = 4;
    /// The format of a record that locks or unlocks a store. A release that reads only format 4
    /// would cancel it without unlocking.
    const FORMAT_WITH_LOCK: u32 = 5;
    /// The formats that baoctl reads. Lower ones are run records, which share the annotation.
    pub(crate) const FORMATS: [u32; 3] = [3, Self::FORMAT, Self::FORMAT_WITH_LOCK];
    /// The number of key shares of a temporary cluster. No real cluster has this many, and even a
    /// sealed server reports the number without a token. It therefore tells baoctl's temporary
    /// cluster from a restored one, and from one that another client initialized.
    pub(crate) const TEMPORARY_SHARES: u32 = 199;
    /// The lowest key threshold that OpenBao accepts for several shares.
    pub(crate) const TEMPORARY_THRESHOLD: u32 = 2;
    /// If the run annotation holds a repair record, `Cluster::run` is `Unknown` with this reason.
    pub(crate) const UNFINISHED: &'static str = "a repair or restore is unfinished";

    /// The oldest format that describes this record.
    pub(crate) fn format(&self) -> u32 {
        let has_lock = matches!(
            self.cancelled.as_ref().unwrap_or(&self.goal),
            Goal::Use { .. }
        ) || self.has_stage(Stage::Lock)
            || self.has_stage(Stage::Unlock);
        if has_lock {
            Self::FORMAT_WITH_LOCK
        } else {
            Self::FORMAT
        }
    }

    pub(crate) fn has_stage(&self, stage: Stage) -> bool {
        self.steps.iter().any(|it| it.is_stage(stage))
    }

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

    /// The current step and those after it.
    pub(crate) fn remaining(&self) -> impl Iterator<Item = &Step> {
        self.steps.iter().skip(self.done)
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
        next.replacing = None;
        next
    }

    /// Returns a copy of the record without the current step.
    #[must_use]
    pub(crate) fn skipped(&self) -> Self {
        let mut next = self.clone();
        if let Step::Reload { pod, .. } = next.steps.remove(self.done) {
            next.stale.push(pod);
        }
        next.replacing = None;
        next
    }

    /// Returns a copy of the record that includes a new snapshot of the current data.
    #[must_use]
    pub(crate) fn with_backup(&self, backup: SnapshotRecord) -> Self {
        let mut next = self.clone();
        if self.has_uploaded() {
            next.later_backups.push(backup);
        } else {
            next.backup = Some(backup);
        }
        next
    }

    /// Returns a copy of the record that notes that a server has applied the snapshot.
    #[must_use]
    pub(crate) fn applied(&self) -> Self {
        let mut next = self.clone();
        if let Some(marker) = &mut next.marker {
            marker.is_applied = true;
        }
        next
    }

    /// Whether a helper pod must change the volume of this server.
    pub(crate) fn changes_files_of(&self, pod: &PodName) -> bool {
        self.steps
            .iter()
            .any(|it| it.changes_files_of() == Some(pod))
    }

    /// Whether this server is replaced without a change to its files: it is blank, or gets a new volume.
    pub(crate) fn ignores_files_of(&self, pod: &PodName) -> bool {
        self.goal.replaced().contains(pod) && !self.changes_files_of(pod)
    }

    /// Whether this server is the survivor of a quorum recovery. While it runs, its own container changes
    /// its files.
    pub(crate) fn recovers(&self, server: &PodName) -> bool {
        self.steps
            .iter()
            .any(|it| matches!(it, Step::Recover { pod, .. } if pod == server))
    }

    /// The claims that the completed steps have deleted, each with its pod.
    pub(crate) fn retired(&self) -> impl Iterator<Item = (&PodName, &OldClaim)> {
        let renewals = self.completed().filter_map(|step| match step {
            Step::Renew { pod, claims } => Some(claims.iter().map(move |it| (pod, it))),
            _ => None,
        });
        renewals.flatten()
    }

    /// Whether the StatefulSet ran no pod for this server when the repair was planned.
    pub(crate) fn is_absent(&self, pod: &PodName) -> bool {
        let ordinal = pod.as_str().rsplit('-').next();
        let ordinal = ordinal.and_then(|it| it.parse::<u32>().ok());
        ordinal
            .zip(self.pins.as_ref())
            .is_some_and(|(ordinal, pins)| ordinal >= pins.replicas)
    }

    /// Whether the replaced member stays in the Raft configuration.
    pub(crate) fn keeps_membership(&self) -> bool {
        self.steps
            .iter()
            .any(|it| matches!(it, Step::CatchUp { .. }))
    }

    /// Whether a restore into running servers has passed an upload.
    pub(crate) fn has_uploaded(&self) -> bool {
        self.completed().any(|it| *it == Step::Upload)
    }

    /// Whether this is a restore with `--reinitialize`, or the cancellation of one.
    pub(crate) fn reinitializes(&self) -> bool {
        let goal = self.cancelled.as_ref().unwrap_or(&self.goal);
        matches!(goal, Goal::Restore { method: Method::Reinitialize, .. })
            // A cancellation of format 3 does not name its repair.
            || *goal == Goal::Cancel && self.steps.iter().any(|it| matches!(it, Step::Discard { .. }))
    }

    /// The server that receives the snapshot of `--reinitialize`, until it is known to serve it.
    pub(crate) fn temporary_server(&self) -> Option<&PodName> {
        let first = self.volumes.first().map(|it| &it.pod);
        if !self.reinitializes() || self.has_reinitialized() {
            return None;
        }
        first
    }

    /// Whether the claim of this server was unbound whenever the repair tried to block the server.
    /// Such a server starts empty as soon as Kubernetes creates its pod.
    pub(crate) fn was_never_blocked(&self, pod: &PodName) -> bool {
        self.volume(pod).is_some_and(|it| it.claim_uid.is_none())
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
            && !matches!(&self.goal, Goal::Use { store } if !store.has_plain_path())
            && self
                .migration
                .as_ref()
                .map_or(self.goal != Goal::Migrate, |it| {
                    it.source.has_plain_path() && self.volumes.len() == 1
                })
    }
}

/// A token that shows whether a server has applied a restored snapshot.
///
/// It is a wrapping token around an empty value, created just before the restore. The snapshot is
/// older and cannot contain the token, so the token disappears when the snapshot is applied.
/// Looking up the token needs no credential, and the token grants access to nothing. A quorum
/// recovery uses one the other way around, as a write that every server must have.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Marker {
    pub(crate) token: String,
    /// When the token expires. After that, its absence no longer proves a restore.
    pub(crate) expires: Timestamp,
    /// The server that receives the upload. `None` in a record of format 3.
    pub(crate) pod: Option<PodName>,
    /// Whether that server was seen to have applied the snapshot.
    #[serde(default)]
    pub(crate) is_applied: bool,
}

impl std::fmt::Debug for Marker {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Marker")
    }
}
