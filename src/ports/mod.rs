//! The ports: the traits through which the engine reaches the workloads, the servers, the stored
//! run state, the Lease and the clock. The adapters in `k8s` and `bao` implement them. With a few
//! exceptions, such as `step_down_job`, adapters leave waiting and retrying to the engine.

mod blue_green;
mod clock;
mod error;
pub(crate) mod examine;
mod nodes;

mod probes;
pub(crate) mod repair;
mod replacements;
mod send_by;
pub(crate) mod trial;
mod verify;
mod within;

use std::{collections::BTreeMap, time::Duration};

pub use blue_green::Colours;
pub use clock::Clock;
pub use error::{PortError, dry_run_of};
use jiff::Timestamp;
pub use nodes::BaoNodes;
pub(crate) use probes::Probes;
pub(crate) use replacements::Replacements;
pub(crate) use send_by::SendBy;
use tokio::io::{AsyncRead, AsyncWrite};
pub(crate) use verify::{Execution, VerifyCommand};
pub(crate) use within::within_each_answer;
pub use within::{of_requests, within, within_or};

use crate::model::{
    cluster::Cluster,
    config::server_config::Server,
    fact::Fact,
    kubernetes::{
        budget::DisruptionBudget,
        claim::MountedClaim,
        kube_node::KubeNode,
        other_container::OtherContainer,
        service::Service,
        warning::Warning,
        workload::{Pod, Workload},
    },
    names::{PodName, PodRef, Pool, ResourceVersion},
    operator::status::UpgradingReason,
    run::{action::Hold, halt::Halt, pause::PauseRequest, record::RunRecord},
    survey::Permission,
};

/// Whether a write is applied, or is only a dry run (`dryRun=All`).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WriteMode {
    /// The write is applied.
    Real,
    /// A server-side dry run: authorization and admission run, but nothing is stored.
    DryRun,
}

/// Whether a read may be served from the watch cache.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Freshness {
    /// A read from the watch cache, or from the API server if the cache cannot answer.
    Watched,
    /// A read from the API server.
    Fresh,
}

/// How far baoctl goes to learn a running server's configuration.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Inspection {
    /// It reads only Kubernetes objects.
    Objects,
    /// It also reads the copy of the configuration in a Helm chart pod's container, if the
    /// ConfigMap or Secret changed after the server started.
    Containers,
}

/// The events and last log lines that explain why a pod does not start.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct PodEvidence {
    /// Warnings about the pod, newest first.
    pub events: Vec<Warning>,
    /// The last log lines of the requested container, and of its previous instance.
    pub log: Vec<String>,
}

/// Reads and changes the StatefulSets, their pods, and related Kubernetes objects.
#[expect(
    async_fn_in_trait,
    reason = "only called on one thread, by generic code"
)]
pub trait Workloads {
    /// Returns the StatefulSet of the voters or of the read replicas, with its pods; `None` if the
    /// cluster has no such StatefulSet.
    async fn workload(
        &self,
        cluster: &Cluster,
        pool: Pool,
        freshness: Freshness,
    ) -> Result<Option<Workload>, PortError>;

    /// Returns the most restrictive PodDisruptionBudget that selects a voter, if there is one.
    async fn budget(&self, cluster: &Cluster) -> Result<Option<DisruptionBudget>, PortError>;

    /// Returns the names of the cluster's unfinished Jobs: the operator's Jobs or, for a Helm chart
    /// cluster, those of the snapshot CronJob.
    async fn active_jobs(&self, cluster: &Cluster) -> Result<Vec<String>, PortError>;

    /// The claims of the volumes that these pods mount.
    async fn claims(&self, pods: &[PodName]) -> Result<Vec<MountedClaim>, PortError>;

    /// Returns two configurations for each pod of a StatefulSet: the one that it runs, and the one
    /// that its replacement would get.
    async fn servers(
        &self,
        cluster: &Cluster,
        workload: &Workload,
        inspection: Inspection,
    ) -> Result<Vec<Server>, PortError>;

    /// The Services in the cluster's namespace.
    async fn services(&self) -> Result<Vec<Service>, PortError>;

    /// Returns the Kubernetes nodes with these names; `None` if the user is not allowed to read
    /// them.
    async fn kube_nodes(&self, names: &[String]) -> Result<Option<Vec<KubeNode>>, PortError>;

    /// Resolves when a watch has seen something change since the last call.
    async fn changed(&self);

    /// Sets the update strategy so that Kubernetes does not replace outdated pods: `OnDelete`, or
    /// `RollingUpdate` with a partition above their ordinals. Conditional on the resourceVersion of
    /// `workload`.
    async fn hold(&self, workload: &Workload, hold: Hold, mode: WriteMode)
    -> Result<(), PortError>;

    /// Sets the image of the `openbao` container in the template. Returns the stored image, which
    /// admission may have changed.
    async fn set_image(
        &self,
        workload: &Workload,
        image: &str,
        mode: WriteMode,
    ) -> Result<Option<String>, PortError>;

    /// Removes baoctl from the StatefulSet's field managers.
    async fn disown(&self, workload: &Workload, mode: WriteMode) -> Result<(), PortError>;

    /// Lowers the StatefulSet's partition, so that Kubernetes replaces the outdated pods with that
    /// ordinal or higher.
    async fn set_partition(
        &self,
        workload: &Workload,
        partition: u32,
        mode: WriteMode,
    ) -> Result<(), PortError>;

    /// Evicts a pod with its UID as the precondition. If the API server does not support eviction,
    /// deletes the pod with the same precondition.
    async fn evict(&self, pod: &PodRef, mode: WriteMode) -> Result<(), PortError>;

    /// Deletes a pod with its UID as the precondition. This bypasses disruption budgets.
    async fn delete_pod(&self, pod: &PodRef, mode: WriteMode) -> Result<(), PortError>;

    /// Restores the normal update strategy, and removes baoctl's maintenance annotation.
    async fn unhold(
        &self,
        workload: &Workload,
        normal: Hold,
        mode: WriteMode,
    ) -> Result<(), PortError>;

    /// Runs the operator's executor Job that steps the leader down, and waits for it to finish. A
    /// finished Job of the same name is deleted first, and a running one is reused.
    async fn step_down_job(&self, cluster: &Cluster, leader: &PodName) -> Result<(), PortError>;

    /// Returns the warning events and log lines of a pod that does not start. The log is from
    /// `container` if that is set, and otherwise from the OpenBao container.
    async fn evidence(&self, pod: &Pod, container: Option<&OtherContainer>) -> PodEvidence;

    /// Returns the lines that contain `text` in the recent part of OpenBao's log. Empty if the log
    /// cannot be read.
    async fn log_lines(&self, pod: &Pod, text: &str) -> Vec<String>;

    /// Returns the warning events about an object, newest first. They are only explanatory, so the
    /// list is empty if they cannot be read.
    async fn warnings(&self, uid: &str) -> Vec<Warning>;
}

/// The pod template that a run publishes in the operator's place.
#[derive(Debug, Clone, Copy)]
pub struct TemplateWrite<'a> {
    /// The StatefulSet to change.
    pub pool: Pool,
    /// The target, as the spec spells it.
    pub version: &'a str,
    /// The server image.
    pub image: &'a str,
    /// Whether the whole template returns to the one that last had this image.
    pub is_rollback: bool,
}

/// Reads the cluster, and stores the state of a run: on the OpenBaoCluster or, for a Helm chart
/// cluster, on the Lease. The writes to `spec` and `status` apply only to an OpenBaoCluster.
#[expect(
    async_fn_in_trait,
    reason = "only called on one thread, by generic code"
)]
pub trait Checkpoints {
    /// Reads the cluster.
    async fn cluster(&self, freshness: Freshness) -> Result<Cluster, PortError>;

    /// Sets `status.operationLock` to `{Upgrade, holder}`.
    async fn take_lock(
        &self,
        cluster: &Cluster,
        holder: &str,
        message: &str,
        mode: WriteMode,
    ) -> Result<(), PortError>;

    /// Stores the run record and sets `spec.paused=true`, in one write.
    ///
    /// `answers` is the pause request that this run supersedes, if any. The same write removes the
    /// stored pause request if it still equals `answers`.
    async fn begin(
        &self,
        cluster: &Cluster,
        record: &RunRecord,
        answers: Option<&PauseRequest>,
        mode: WriteMode,
    ) -> Result<(), PortError>;

    /// Updates the run record.
    async fn record(
        &self,
        cluster: &Cluster,
        record: &RunRecord,
        mode: WriteMode,
    ) -> Result<(), PortError>;

    /// Sets `spec.version`, and sets or removes `spec.image`.
    async fn declare(
        &self,
        cluster: &Cluster,
        version: &str,
        image: Option<&str>,
        mode: WriteMode,
    ) -> Result<(), PortError>;

    /// Reports a run in progress: sets `status.upgrade` without a failure, the phase to
    /// `Upgrading`, the Upgrading condition to True, and Degraded to False.
    async fn publish(
        &self,
        cluster: &Cluster,
        progress: &Progress,
        mode: WriteMode,
    ) -> Result<(), PortError>;

    /// Sets the phase and the condition to `Upgrading`. This write does not wake the operator.
    async fn show_upgrading(
        &self,
        cluster: &Cluster,
        reason: UpgradingReason,
        message: &str,
    ) -> Result<(), PortError>;

    /// Reports a halt by setting the Degraded condition to True with the halt's reason. If
    /// `status.upgrade` exists, also records the failure there. A repeated call with the same `at`
    /// changes only the conditions.
    async fn publish_halt(
        &self,
        cluster: &Cluster,
        halt: &Halt,
        at: Timestamp,
    ) -> Result<(), PortError>;

    /// Writes the idle status: sets `currentVersion`, the phase `Running` and the conditions, and
    /// clears `upgrade`, the lock and `adminOps.lastError`.
    async fn complete(
        &self,
        cluster: &Cluster,
        version: &str,
        mode: WriteMode,
    ) -> Result<(), PortError>;

    /// Removes the failure and the start time from the operator's own `status.upgrade`.
    async fn clear_failure(&self, cluster: &Cluster, mode: WriteMode) -> Result<(), PortError>;

    /// Sets `spec.upgrade.requests.retry`.
    async fn request_retry(&self, cluster: &Cluster, request: &str) -> Result<(), PortError>;

    /// Changes the record of an operator with `Protocol::OnDelete`, so that admission accepts this earlier version.
    async fn reset_upgrade(
        &self,
        cluster: &Cluster,
        version: &str,
        mode: WriteMode,
    ) -> Result<(), PortError>;

    /// Publishes a pod template in the place of such an operator. Returns the image that was stored.
    async fn publish_template(
        &self,
        set: &Workload,
        template: &TemplateWrite<'_>,
        mode: WriteMode,
    ) -> Result<Option<String>, PortError>;

    /// Completes the record of such an operator unless it has done so, and shows the cluster as idle.
    async fn complete_upgrade(
        &self,
        cluster: &Cluster,
        voters: &Workload,
        version: &str,
        mode: WriteMode,
    ) -> Result<(), PortError>;

    /// Writes a `status.upgrade` that the operator can continue from, and clears the failure, the
    /// lock and `adminOps.lastError`.
    async fn hand_over(
        &self,
        cluster: &Cluster,
        progress: &Progress,
        mode: WriteMode,
    ) -> Result<(), PortError>;

    /// Returns the cluster to the operator. One write removes the run record and, unless a pause is
    /// requested, sets `spec.paused` back to `paused_before`. baoctl is also removed from the field
    /// managers, which can take a second write.
    async fn relinquish(
        &self,
        cluster: &Cluster,
        paused_before: Option<bool>,
        mode: WriteMode,
    ) -> Result<(), PortError>;

    /// Writes a pause request and `spec.paused=true`.
    async fn request_pause(
        &self,
        cluster: &Cluster,
        request: &PauseRequest,
    ) -> Result<(), PortError>;

    /// Removes a pause request. `paused` is the value to restore in `spec.paused`: `None` leaves
    /// the field unchanged, and `Some(None)` removes it.
    async fn clear_pause(
        &self,
        cluster: &Cluster,
        paused: Option<Option<bool>>,
    ) -> Result<(), PortError>;

    /// Asks the API server whether the user has each of these permissions.
    async fn review(&self, permissions: &[Permission]) -> Vec<(Permission, Fact<bool>)>;

    /// The text of the voters' server configuration.
    async fn config(&self, cluster: &Cluster) -> Result<String, PortError>;

    /// Returns the API server's version, and how many seconds its clock is ahead of the local one.
    async fn server(&self) -> Result<(String, Fact<i64>), PortError>;
}

/// The progress written to `status.upgrade`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Progress {
    /// The version before the upgrade.
    pub from: String,
    /// The target version.
    pub target: String,
    /// The time when the upgrade started.
    pub started_at: Timestamp,
    /// The pods with this ordinal or higher have been upgraded.
    pub current_partition: u32,
    /// The ordinals of the pods that have been upgraded.
    pub completed_pods: Vec<u32>,
}

/// A lease as stored.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Lease {
    /// Its holder, `None` when released.
    pub holder: Option<String>,
    /// The time of the last renewal, by the holder's clock. It is never compared with the local
    /// clock: a Lease counts as expired once baoctl has seen no renewal for its whole duration.
    pub renewed_at: Option<Timestamp>,
    /// The time for which the Lease is valid without renewal.
    pub duration: Duration,
    /// The annotations, which a write preserves.
    pub annotations: BTreeMap<String, String>,
    /// Its resourceVersion.
    pub resource_version: ResourceVersion,
}

/// Reads and writes the Lease `baoctl-<cluster>`, which lets only one process change a cluster.
#[expect(
    async_fn_in_trait,
    reason = "only called on one thread, by generic code"
)]
pub trait Leases {
    /// The lease; `None` when there is none yet.
    async fn lease(&self) -> Result<Option<Lease>, PortError>;

    /// When this process first received the Lease with this version, on its monotonic clock.
    fn first_seen(&self, lease: &Lease) -> Option<Duration>;

    /// Writes the holder and renewal time, and returns the stored Lease. If `current` is given, the
    /// write is conditional on its resourceVersion. Otherwise it creates the Lease.
    async fn write_lease(
        &self,
        current: Option<&Lease>,
        holder: Option<&str>,
        duration: Duration,
        now: Timestamp,
        mode: WriteMode,
    ) -> Result<Lease, PortError>;
}

/// A byte stream to an OpenBao server's API port.
pub trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}

/// Opens streams to pods: a port-forward, or a connection from inside the
/// cluster's network.
#[expect(
    async_fn_in_trait,
    reason = "only called on one thread, by generic code"
)]
pub trait Dial {
    /// Opens a stream to the API port of this pod, rather than of a replacement with the same name.
    async fn dial(&self, pod: &Pod) -> Result<Box<dyn Stream>, PortError>;
}
