//! The Kubernetes and OpenBao operations that only a repair needs.

use std::{collections::BTreeSet, io, time::Duration};

use futures::Stream;
use secrecy::SecretString;

use super::{PortError, Probes, WriteMode, examine::ExamineKube};
use crate::model::{
    config::server_config::Server,
    fact::Fact,
    inventory::{Inventory, PersistentVolume, Supply},
    kubernetes::{
        template_revision::TemplateRevision,
        workload::{Pod, Workload},
    },
    names::{PodName, PodRef},
    repair::{Claim, FileOperation, Marker, MountIds, Repair, SealKey, Volume},
    run::record::{RunRecord, SnapshotRecord},
};

/// The records stored in the run annotation: an unfinished repair, an unfinished upgrade, or both.
pub(crate) struct Recorded {
    pub(crate) repair: Option<Repair>,
    /// The unfinished upgrade, which a repair keeps inside its own record.
    pub(crate) run: Fact<Option<RunRecord>>,
}

/// A change to the record of a repair.
#[derive(Clone, Copy)]
pub(crate) enum RecordWrite<'a> {
    /// Stores the record, and pauses the operator if the cluster has one.
    Store(&'a Repair),
    /// Removes the repair's record, and restores the upgrade's record that it contained.
    Finish,
    /// Removes the repair's record and the upgrade's record.
    FinishWithRun,
}

/// A file operation for a helper pod to perform on a server's volume.
pub(crate) struct HelperTask<'a> {
    pub(crate) statefulset: &'a str,
    pub(crate) volume: &'a Volume,
    /// The subdirectory of the Raft path that the server's old data is moved to.
    pub(crate) directory: &'a str,
    pub(crate) operation: &'a FileOperation,
    /// The helper pod's image. `None` selects the image of the StatefulSet's pod template.
    pub(crate) image: Option<&'a str>,
    /// The labels that the user adds to the helper pod.
    pub(crate) labels: &'a [(String, String)],
    /// The SELinux level of the running server, if it has one.
    pub(crate) selinux_level: Option<&'a str>,
}

/// How long copying or uploading gigabytes may take.
pub(crate) const TRANSFER: Duration = Duration::from_mins(30);
/// A helper pod that starts later than this after its creation does nothing.
pub(crate) const HELPER_START: Duration = Duration::from_secs(120);

pub(crate) enum HelperState {
    /// The helper has not started, for this reason.
    Pending(String),
    Running,
    /// The helper succeeded, with this output.
    Succeeded(String),
    Failed(String),
}

/// What to do with a server's process.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Signal {
    /// Only checks that the process can be signalled.
    Probe,
    Terminate,
}

/// Whether the deletion of a pod waits until its kubelet has stopped it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Deletion {
    Graceful,
    Forced,
}

/// A snapshot that `bao` uploads from the leader's own container.
pub(crate) struct StagedUpload<'a> {
    pub(crate) pod: &'a PodName,
    /// A directory on the data volume, whose free space a restore has checked.
    pub(crate) directory: &'a str,
    pub(crate) snapshot: &'a SnapshotRecord,
    pub(crate) seal: SealKey,
    /// The flags with which `bao` reaches the server in its pod.
    pub(crate) flags: &'a [String],
}

pub(crate) trait RepairKube: ExamineKube + super::Replacements {
    async fn recorded(&self) -> Result<Recorded, PortError>;

    /// Applies `write`, but only if the stored repair still equals `previous`.
    async fn write_repair(
        &self,
        previous: Option<&Repair>,
        write: RecordWrite<'_>,
    ) -> Result<(), PortError>;

    /// Whether the operator's configuration has `initialize` stanzas, with which an empty first pod
    /// would initialize a new cluster.
    async fn has_self_init(&self) -> Result<bool, PortError>;

    async fn hide_self_init(&self, mode: WriteMode) -> Result<(), PortError>;

    async fn show_self_init(&self) -> Result<(), PortError>;

    /// Returns a PersistentVolumeClaim, or `None` if it does not exist.
    async fn claim(&self, name: &str) -> Result<Option<Claim>, PortError>;

    /// Returns the claims of an inventory, including those beyond the StatefulSet's replicas.
    async fn all_claims(&self, set: &Workload) -> Result<Inventory, PortError>;

    /// Returns a PersistentVolume, or `None` if it does not exist.
    async fn volume(&self, name: &str) -> Result<Option<PersistentVolume>, PortError>;

    async fn supply(&self, statefulset: &str) -> Result<Supply, PortError>;

    /// Sets the reclaim policy of a claim's volume to `Retain`, and then deletes the claim.
    async fn retire_claim(&self, claim: &Claim, mode: WriteMode) -> Result<(), PortError>;

    /// Performs an operation in the server's running container, and returns its output.
    async fn run_in_server(
        &self,
        volume: &Volume,
        directory: &str,
        operation: &FileOperation,
    ) -> Result<String, PortError>;

    /// Whether a server's container has the programs for a [`StagedUpload`], and `bao` reaches the
    /// server with these flags.
    async fn can_upload_from(&self, pod: &PodName, flags: &[String]) -> bool;

    /// Copies the snapshot, verifies the copy, and only then awaits the token and uploads.
    async fn upload_from_pod(
        &self,
        upload: &StagedUpload<'_>,
        pieces: impl Stream<Item = io::Result<Vec<u8>>>,
        token: impl Future<Output = Result<SecretString, PortError>>,
    ) -> Result<(), PortError>;

    /// Searches the database of a running server for its mounts, which needs no token and no seal key.
    async fn stored_mounts(&self, volume: &Volume) -> Result<MountIds, PortError>;

    /// Returns the security label of the processes in a server's running container.
    async fn process_label(&self, server: &PodName) -> Result<String, PortError>;

    /// Creates the helper pod of a server, on that server's node.
    async fn start_helper(&self, task: &HelperTask<'_>, mode: WriteMode) -> Result<(), PortError>;

    async fn helper(&self, server: &PodName) -> Result<Option<HelperState>, PortError>;

    /// The deletion is also forced if no kubelet has confirmed an earlier one, and the helper can no
    /// longer start.
    async fn delete_helper(&self, server: &PodName, deletion: Deletion) -> Result<(), PortError>;

    /// Returns the file or the Secret with a static seal's key, if it has changed or disappeared since the last of
    /// these `servers` started.
    async fn replaced_key(&self, set: &Workload, servers: &[&Server]) -> Option<String>;

    /// Returns the pod templates that Kubernetes keeps in the StatefulSet's history.
    async fn template_history(&self, set: &Workload) -> Result<Vec<TemplateRevision>, PortError>;

    /// Returns the templates that the StatefulSet and its pods name, for a Role that may not list them.
    async fn named_templates(&self, set: &Workload) -> Result<Vec<TemplateRevision>, PortError>;

    /// Creates a server's pod and its missing claims as its StatefulSet would, unless the template has
    /// changed since `set`.
    async fn create_server(
        &self,
        set: &Workload,
        pod: &PodName,
        mode: WriteMode,
    ) -> Result<(), PortError>;

    /// Deletes a server's pod, unless it was already deleted or replaced. The operator's admission
    /// policy denies this without `--as-operator` or `--maintenance-override`.
    async fn delete_server(
        &self,
        pod: &PodRef,
        deletion: Deletion,
        mode: WriteMode,
    ) -> Result<(), PortError>;

    async fn signal(&self, pod: &PodName, signal: Signal) -> Result<(), PortError>;
}

/// The root token of a cluster that exists only to receive a snapshot. Does not implement `Debug`,
/// to keep the token out of logs.
#[derive(Clone)]
pub(crate) struct TemporaryRoot {
    pub(crate) token: SecretString,
    /// Whether the temporary cluster has the same seal key as the snapshot. With auto-unseal,
    /// baoctl assumes that it does. A new Shamir seal always has a different key.
    pub(crate) seal: SealKey,
}

/// The requests that a repair sends to OpenBao servers. If `root` is given, it is used instead of
/// the user's token.
pub(crate) trait RepairNodes: Probes {
    /// Asks an empty server to join the leader's Raft cluster. `advertised` is the leader's
    /// `api_addr`, which is tried if joining through the leader's pod name fails.
    async fn join(
        &self,
        pod: &Pod,
        leader: &Pod,
        advertised: Option<&str>,
        is_voter: bool,
    ) -> Result<(), PortError>;

    /// Initializes and unseals an empty server.
    async fn initialize(&self, pod: &Pod) -> Result<TemporaryRoot, PortError>;

    /// Returns the paths of the secrets engines and auth methods in the root namespace.
    async fn root_mounts(&self, pod: &Pod) -> Result<BTreeSet<String>, PortError>;

    /// Returns the UUIDs of those mounts.
    async fn mount_ids(&self, pod: &Pod) -> Result<MountIds, PortError>;

    /// Sends a request of this size that changes nothing, so that its duration can be measured.
    async fn send_padding(&self, pod: &Pod, bytes: u32) -> Result<(), PortError>;

    async fn create_marker(
        &self,
        leader: &Pod,
        root: Option<&TemporaryRoot>,
    ) -> Result<Marker, PortError>;

    /// Sends a snapshot to the leader. Success only means that the leader has accepted it; the
    /// leader applies it afterwards.
    async fn upload(
        &self,
        leader: &Pod,
        size: u64,
        pieces: impl Stream<Item = io::Result<Vec<u8>>>,
        seal: SealKey,
        root: Option<&TemporaryRoot>,
    ) -> Result<(), PortError>;

    /// Returns the token for a [`StagedUpload`], if this server may receive it.
    async fn token_for(
        &self,
        leader: &Pod,
        root: Option<&TemporaryRoot>,
    ) -> Result<SecretString, PortError>;

    /// Returns the flags with which `bao`, in the server's pod, reaches the listener that baoctl last used.
    fn flags_in(&self, pod: &PodName) -> Vec<String>;
}
