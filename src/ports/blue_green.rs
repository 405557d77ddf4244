//! The Kubernetes operations that the engine needs for a blue/green upgrade.

use serde_json::Value;

use super::{Freshness, PodEvidence, PortError, WriteMode};
use crate::model::{
    blue_green::{
        config_file::ConfigFile,
        hook::HookJob,
        public_service::PublicService,
        revision::Revision,
        server_role::ServerRole,
        status::{BlueGreenStatus, PromotionHook},
    },
    cluster::Cluster,
    kubernetes::{room::Room, volume::Volume, workload::Workload},
    names::PodName,
};

/// Reads and writes the blue and green objects, the public Service, and the status that records
/// which revision is blue and which is green.
///
/// A revision is a hash that identifies blue or green. It appears in the names and labels of that
/// side's StatefulSet, ConfigMap and volume claims.
#[expect(
    async_fn_in_trait,
    reason = "only called on one thread, by generic code"
)]
pub trait Colours {
    /// Returns the sorted revisions that have a StatefulSet in this cluster. Before the first
    /// blue/green upgrade, the status does not name blue's revision, so baoctl finds it in this
    /// list.
    async fn revisions(&self, cluster: &Cluster) -> Result<Vec<Revision>, PortError>;

    /// The StatefulSet of a revision with its pods; `None` when there is none.
    async fn coloured(
        &self,
        cluster: &Cluster,
        revision: &Revision,
        freshness: Freshness,
    ) -> Result<Option<Workload>, PortError>;

    /// Returns the stored StatefulSet of a revision, to use as the basis for a new one.
    async fn pattern(
        &self,
        cluster: &Cluster,
        revision: &Revision,
    ) -> Result<Option<Value>, PortError>;

    /// The server configuration of a revision; `None` when there is none.
    async fn config_of(
        &self,
        cluster: &Cluster,
        revision: &Revision,
    ) -> Result<Option<ConfigFile>, PortError>;

    /// Returns the configuration with the `initialize` stanzas, from the ConfigMap
    /// `<cluster>-config-init`; `None` if the cluster has none.
    async fn self_init(&self, cluster: &Cluster) -> Result<Option<ConfigFile>, PortError>;

    /// The read replicas' configuration; `None` if there is none.
    async fn replica_config(&self, cluster: &Cluster) -> Result<Option<ConfigFile>, PortError>;

    /// Returns the volume claims of a revision in ordinal order, including those of deleted pods.
    async fn volumes(
        &self,
        cluster: &Cluster,
        revision: &Revision,
    ) -> Result<Vec<Volume>, PortError>;

    /// The public Service with its endpoints; `None` when the cluster has no
    /// such Service.
    async fn public_service(&self, cluster: &Cluster) -> Result<Option<PublicService>, PortError>;

    /// The other Services that the cluster owns and that select a revision, without their endpoints.
    async fn other_services(&self, cluster: &Cluster) -> Result<Vec<PublicService>, PortError>;

    /// The servers' Role; `None` if no Role restricts them to named pods.
    async fn server_role(&self, cluster: &Cluster) -> Result<Option<ServerRole>, PortError>;

    /// Adds these pods to the servers' Role.
    async fn allow_labels(
        &self,
        cluster: &Cluster,
        pods: &[PodName],
        mode: WriteMode,
    ) -> Result<(), PortError>;

    /// Returns the namespace's remaining quota, and how much of it a copy of the pod `like` needs.
    async fn room(&self, like: &PodName) -> Result<Room, PortError>;

    /// Returns the Job that has the pre-promotion hook's name, regardless of who created it.
    async fn hook_job(&self, cluster: &Cluster) -> Result<Option<HookJob>, PortError>;

    /// Returns the warning events of a failed hook Job and its pods, and the pods' last log lines.
    async fn hook_evidence(&self, job: &HookJob) -> PodEvidence;

    /// Creates the hook Job for this run. Returns a conflict if it already exists.
    async fn make_hook(
        &self,
        cluster: &Cluster,
        hook: &PromotionHook,
        run: &str,
        mode: WriteMode,
    ) -> Result<(), PortError>;

    /// Deletes this Job and its pod. Conditional on the Job's UID.
    async fn delete_hook(&self, job: &HookJob, mode: WriteMode) -> Result<(), PortError>;

    /// Creates the ConfigMap of a revision with the operator's field manager. Returns a conflict if
    /// it already exists.
    async fn make_config(
        &self,
        cluster: &Cluster,
        revision: &Revision,
        text: &str,
        mode: WriteMode,
    ) -> Result<(), PortError>;

    /// Creates the StatefulSet `set` with the operator's field manager. Returns a conflict if it
    /// already exists. Otherwise returns the stored image, which admission may have changed.
    async fn make_set(
        &self,
        cluster: &Cluster,
        set: &Value,
        mode: WriteMode,
    ) -> Result<Option<String>, PortError>;

    /// Points one of the operator's Services at a revision. Conditional on the resourceVersion of
    /// `public_service`.
    async fn move_public_service(
        &self,
        public_service: &PublicService,
        revision: &Revision,
        mode: WriteMode,
    ) -> Result<(), PortError>;

    /// Empties the self-initialization configuration, so that green's first pod does not initialize
    /// a separate cluster. Once the operator is unpaused, it restores the configuration within a
    /// second (`docs/facts/operator.md` P35). Conditional on the resourceVersion of `file`.
    async fn empty_self_init(&self, file: &ConfigFile, mode: WriteMode) -> Result<(), PortError>;

    /// Replaces the text of a configuration. Conditional on the resourceVersion of `file`.
    async fn update_config(
        &self,
        file: &ConfigFile,
        _text: &str,
        _mode: WriteMode,
    ) -> Result<(), PortError> {
        Err(PortError::other(format!(
            "this adapter cannot update configmap {}",
            file.name
        )))
    }

    /// Writes the hash of a configuration to the pod template. Conditional on the resourceVersion of
    /// `workload`.
    async fn set_config_hash(
        &self,
        workload: &Workload,
        hash: &str,
        mode: WriteMode,
    ) -> Result<(), PortError>;

    /// Sets the number of pods. Conditional on the resourceVersion of
    /// `workload`.
    async fn scale(
        &self,
        workload: &Workload,
        replicas: u32,
        mode: WriteMode,
    ) -> Result<(), PortError>;

    /// Sets both fields of the claim retention policy to `Retain`. Conditional on the
    /// resourceVersion of `workload`.
    async fn retain_volumes(&self, workload: &Workload, _mode: WriteMode) -> Result<(), PortError> {
        Err(PortError::other(format!(
            "this adapter cannot change the claim retention policy of statefulset {}",
            workload.name
        )))
    }

    /// Deletes this StatefulSet, with the pods and the volume claims that it owns. Conditional on
    /// its UID.
    async fn delete_set(&self, workload: &Workload, mode: WriteMode) -> Result<(), PortError>;

    /// Deletes the ConfigMap of this configuration. Conditional on its UID.
    async fn delete_config(&self, file: &ConfigFile, mode: WriteMode) -> Result<(), PortError>;

    /// Deletes this volume claim. Conditional on its UID. Unless the volume's reclaim policy is
    /// `Retain`, the data is lost.
    async fn delete_volume(&self, volume: &Volume, mode: WriteMode) -> Result<(), PortError>;

    /// Writes `status.blueGreen` with the field manager name that the operator uses for this field.
    /// If the operator is unpaused, it can then continue from this status (P16).
    async fn publish_colours(
        &self,
        cluster: &Cluster,
        status: &BlueGreenStatus,
        mode: WriteMode,
    ) -> Result<(), PortError>;
}
