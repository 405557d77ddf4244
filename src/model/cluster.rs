//! The parts of the `OpenBaoCluster` resource that an upgrade needs.

use std::fmt;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::model::{
    blue_green::{
        revision::Revision,
        status::{BlueGreenSpec, BlueGreenStatus},
    },
    chart::{Chart, TemplateOwner},
    explanation::Cause,
    fact::Fact,
    names::{ClusterRef, ResourceVersion},
    platform::{OperatorProfile, Platform},
    rights::{Reference, ReferenceKind},
    run::{pause::PauseRequest, record::RunRecord},
    version::Version,
};

/// An `OpenBaoCluster` as read at one point in time. For a Helm chart cluster, the fields that
/// apply are derived from its StatefulSet, pods and Lease, and the others have their defaults.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Cluster {
    /// Namespace and name.
    pub reference: ClusterRef,
    /// `metadata.uid`.
    pub uid: String,
    /// `metadata.resourceVersion`.
    pub resource_version: ResourceVersion,
    /// `metadata.generation`.
    pub generation: i64,
    /// Whether the `OpenBaoCluster` has a deletionTimestamp. Always false for a Helm chart cluster.
    pub deleting: bool,
    /// When the resource was created.
    pub created: Option<Timestamp>,
    /// The desired state.
    pub spec: ClusterSpec,
    /// The reported state.
    pub status: ClusterStatus,
    /// The run record in the annotation `baoctl.openbao.org/run`, which a Helm chart cluster keeps
    /// on its Lease. `Unknown` if the annotation exists but cannot be parsed as a run record;
    /// baoctl must then stop rather than start a new run.
    pub run: Fact<Option<RunRecord>>,
    /// The pause request in the annotation `baoctl.openbao.org/pause-requested`, if any.
    pub pause_requested: Option<PauseRequest>,
    /// The field manager, other than baoctl, that wrote `spec.paused` last.
    pub unpaused_by: Option<String>,
    /// The signs that a restore or another controller restricts changes to the cluster.
    #[serde(default)]
    pub ownership_marks: OwnershipMarks,
    /// Set for a Helm chart cluster, whose StatefulSet stands in for the `OpenBaoCluster`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub chart: Option<Chart>,
    /// The operator that manages it. Meaningless if `chart` is set.
    #[serde(default)]
    pub operator: OperatorProfile,
    /// The field managers that own `spec.version`. Preflight warns if one is a GitOps tool.
    pub version_owners: Vec<String>,
    /// The field managers whose `managedFields` entries must be removed before the operator can
    /// write again. These are baoctl itself and, after a stuck upgrade, `openbao-upgrade-manager`
    /// (`docs/facts/operator.md` P17).
    pub foreign_managers: Vec<String>,
}

impl Cluster {
    pub(crate) const fn platform(&self) -> Platform {
        match self.chart {
            Some(_) => Platform::Chart,
            None => Platform::Operator(self.operator),
        }
    }

    /// The value that `spec.paused` gets when the pause request ends. A person who had paused the
    /// operator before that request may have unpaused it since.
    pub(crate) fn paused_without_request(&self) -> Option<bool> {
        match &self.pause_requested {
            Some(request) if request.paused_before != Some(true) => request.paused_before,
            _ => self.spec.paused,
        }
    }

    pub(crate) fn has_unfinished_repair(&self) -> bool {
        self.run.cause() == Some(Cause::UnfinishedRepair)
    }

    /// The tool that writes the pod template of a Helm chart cluster, if it is known.
    pub(crate) fn template_owner(&self) -> Option<&TemplateOwner> {
        self.chart.as_ref()?.owner.as_ref()
    }

    /// The field managers of GitOps tools that own `spec.version`.
    pub(crate) fn gitops_owners(&self) -> Vec<&str> {
        let is_gitops = |owner: &&str| {
            owner.starts_with("argocd")
                || owner.contains("flux")
                || ["kustomize-controller", "helm-controller"].contains(owner)
        };
        self.version_owners
            .iter()
            .map(String::as_str)
            .filter(is_gitops)
            .collect()
    }

    /// The name of the ConfigMap with the server configuration. It includes the voters' revision,
    /// if they have one.
    #[must_use]
    pub fn config_map(&self) -> String {
        let name = &self.reference.name;
        match self.status.blue_revision() {
            Some(revision) => revision.config_map(name),
            None => format!("{name}-config"),
        }
    }

    /// The name of the servers' ServiceAccount.
    pub(crate) fn server_account(&self) -> String {
        let mut references = self.spec.references.iter();
        match references.find(|it| it.kind == ReferenceKind::ServiceAccount) {
            Some(account) => account.name.clone(),
            None => Self::default_server_account(&self.reference),
        }
    }

    /// The name of the servers' ServiceAccount, unless the spec names another.
    pub(crate) fn default_server_account(cluster: &ClusterRef) -> String {
        format!("{}-serviceaccount", cluster.name)
    }

    /// Returns the blue and green revisions of an unfinished blue/green upgrade, if there is one.
    /// They come from the run record, or from the status if the operator runs the upgrade.
    pub(crate) fn blue_green_revisions(&self) -> Option<(Revision, Revision)> {
        if let Some(run) = self.run.known()? {
            let colours = run.blue_green.as_ref()?;
            return Some((colours.blue.clone(), colours.green.clone()));
        }
        let status = self.status.blue_green.as_ref()?;
        let blue = status.blue_revision.clone()?;
        // If the operator's upgrade fails and starts over, the status briefly has no green
        // revision, but the operator keeps its lock. Derive green from the spec in that case.
        let retried = || {
            self.is_locked_for_upgrade()
                .then(|| self.declared_revision())
        };
        let green = status.green_revision.clone().or_else(retried)?;
        (green != blue).then_some((blue, green))
    }

    /// The text of a version for this cluster's spec and status. The operator compares and hashes the text, so
    /// it must keep the user's leading `v`.
    pub(crate) fn spell(&self, version: &Version) -> String {
        let mut written = [
            Some(&self.spec.version),
            self.status.current_version.as_ref(),
        ]
        .into_iter()
        .flatten();
        let plain = version.to_string();
        match written.find(|it| it.strip_prefix('v').unwrap_or(it) == plain) {
            Some(text) => text.clone(),
            None if self.spec.version.starts_with('v') => format!("v{plain}"),
            None => plain,
        }
    }

    /// The revision that the operator computes from the spec.
    pub(crate) fn declared_revision(&self) -> Revision {
        let image = self.spec.image.as_deref().unwrap_or_default();
        Revision::of(&self.spec.version, image, self.spec.replicas)
    }

    /// Whether two reads have the same spec, run record, pause request and holder of the lock.
    pub(crate) fn has_same_control(&self, other: &Self) -> bool {
        let holder = |it: &Self| Some(it.status.operation_lock.as_ref()?.holder.clone());
        (&self.uid, self.generation) == (&other.uid, other.generation)
            && (&self.run, &self.pause_requested) == (&other.run, &other.pause_requested)
            && holder(self) == holder(other)
    }

    /// Whether the operator holds the operation lock for an upgrade.
    pub(crate) fn is_locked_for_upgrade(&self) -> bool {
        let lock = self.status.operation_lock.as_ref();
        lock.is_some_and(|lock| lock.is_operators() && lock.operation == "Upgrade")
    }

    /// Returns the target version of an upgrade that the operator has not finished. For a rolling
    /// upgrade, it comes from `status.upgrade`. A blue/green upgrade does not set that field, so
    /// its target is `spec.version`.
    #[must_use]
    pub fn operator_upgrade(&self) -> Option<&str> {
        let rolling = self.status.upgrade.as_ref();
        let colours = self.status.blue_green.as_ref();
        let colours = colours.filter(|colours| !colours.is_idle());
        rolling
            .map(|upgrade| upgrade.target_version.as_str())
            .or(colours.map(|_| self.spec.version.as_str()))
    }
}

/// The annotations, labels and settings that show that a restore or another controller restricts
/// changes to the cluster. Only newer operators use them (P22).
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct OwnershipMarks {
    /// The annotation `openbao.org/restore-hold`: a restore is in progress, or has ended with a
    /// result that an administrator must acknowledge.
    pub restore_hold: Option<String>,
    /// The annotation `openbao.org/restore-origin`: only the operator's controller may change the
    /// cluster's `spec`.
    pub restore_origin: Option<String>,
    /// Whether the label `openbao.org/ownership-mode` is `ClaimManaged`. The cluster then belongs
    /// to a higher-level claim resource, which would revert a change to `spec.version`.
    pub claimed: bool,
    /// `spec.reconcilePolicies`: the operator reverts edits to its own policies.
    pub reconciles_policies: bool,
}

/// A field of one of the operator's roles in `auth/jwt-operator` that names this OpenBaoCluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoleBinding {
    /// The role's name.
    pub role: String,
    /// The field and its value, as `bao write` takes them.
    pub setting: String,
}

/// The parts of `spec` that baoctl uses.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
#[expect(clippy::struct_excessive_bools, reason = "independent settings")]
pub struct ClusterSpec {
    /// `spec.version`, verbatim.
    pub version: String,
    /// `spec.image`.
    pub image: Option<String>,
    /// `spec.replicas`.
    pub replicas: u32,
    /// `spec.paused`; `None` when absent.
    pub paused: Option<bool>,
    /// `spec.profile`. The operator does not reconcile a cluster that has no profile.
    pub profile: Option<String>,
    /// The servers' listeners have no TLS: `spec.tls.enabled` is false, or
    /// `spec.configuration.listener.tlsDisable` true.
    #[serde(default)]
    pub plain_http: bool,
    /// The first domain of the servers' ACME certificate. The servers accept no other TLS name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub acme_domain: Option<String>,
    /// `spec.configuration.listener.proxyProtocolBehavior`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub proxy_protocol: Option<String>,
    /// `spec.upgrade.strategy` is `BlueGreen`.
    pub blue_green: bool,
    /// `spec.upgrade.blueGreen`, which is read regardless of the strategy.
    pub blue_green_spec: BlueGreenSpec,
    /// `spec.upgrade.preUpgradeSnapshot`.
    pub pre_upgrade_snapshot: bool,
    /// `spec.backup.schedule`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backup_schedule: Option<String>,
    /// `spec.upgrade.image`, or `executorImage` for operators that use that field name.
    pub executor_image: Option<String>,
    /// The role of OpenBao's JWT auth method that baoctl logs in with: `spec.upgrade.jwtAuthRole`,
    /// or the operator's default.
    pub jwt_role: String,
    /// What the roles that self-initialization has created for the operator must accept.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub role_bindings: Vec<RoleBinding>,
    /// `spec.unseal.type`, or `static` if it is absent.
    pub unseal: String,
    /// `spec.readReplicas.replicas`, 0 when absent.
    pub read_replicas: u32,
    /// The operator verifies the server image: `spec.imageVerification.enabled`, which the
    /// Hardened profile turns on by default.
    #[serde(default)]
    pub verifies_images: bool,
    /// Set if the operator verifies the images of its Jobs: `spec.operatorImageVerification`, which
    /// the Hardened profile turns on by default.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub job_image_policy: Option<ImageFailurePolicy>,
    /// The objects that the spec names, and the privileged features that it uses.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub references: Vec<Reference>,
}

/// A `failurePolicy`: what the operator does with an image that fails verification.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub enum ImageFailurePolicy {
    /// The operator does not render the pod template, or create the Job.
    #[default]
    Block,
    /// The operator emits a warning event and uses the image without pinning a digest.
    Warn,
}

/// The parts of `status` that baoctl uses.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ClusterStatus {
    /// `status.phase`.
    pub phase: Option<String>,
    /// `status.initialized`.
    pub initialized: bool,
    /// `status.currentVersion`.
    pub current_version: Option<String>,
    /// `status.activeLeader`. For display only: never rely on it to identify the leader.
    pub active_leader: Option<String>,
    /// `status.upgrade`.
    pub upgrade: Option<UpgradeStatus>,
    /// `status.operationLock`.
    pub operation_lock: Option<OperationLock>,
    /// The last successful backup, from `status.backup`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backup: Option<Backup>,
    /// Whether the operator is in break-glass mode: `status.breakGlass.active` is set and has not
    /// been acknowledged.
    pub break_glass: bool,
    /// `status.blueGreen`. With the BlueGreen strategy, the stored status may have no blue revision
    /// yet. baoctl then fills in the revision when it observes the cluster, from the run record or
    /// from the cluster's only StatefulSet.
    pub blue_green: Option<BlueGreenStatus>,
    /// `status.acceptedUpgradeStrategy`.
    pub accepted_strategy: Option<String>,
    /// `status.adminOps.lastError`.
    pub admin_ops_error: Option<ControllerError>,
    /// `status.workload.lastError`.
    pub workload_error: Option<ControllerError>,
    /// `status.conditions`.
    pub conditions: Vec<Condition>,
}

impl ClusterStatus {
    /// `status.blueGreen.blueRevision`: names the voters' StatefulSet when set (P1).
    #[must_use]
    pub fn blue_revision(&self) -> Option<&Revision> {
        self.blue_green.as_ref()?.blue_revision.as_ref()
    }

    /// Returns the condition with the given type.
    #[must_use]
    pub fn condition(&self, kind: &str) -> Option<&Condition> {
        self.conditions
            .iter()
            .find(|condition| condition.kind == kind)
    }
}

/// The error with which one of the operator's controllers has ended its last reconciliation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ControllerError {
    /// A machine-readable reason, or [`Self::UNNAMED`].
    pub reason: String,
    /// A human-readable explanation.
    pub message: String,
}

impl ControllerError {
    /// The reason of an error that the operator has not classified, such as a timeout.
    pub(crate) const UNNAMED: &'static str = "Error";
}

impl fmt::Display for ControllerError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.reason, self.message)
    }
}

/// A Kubernetes status condition.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct Condition {
    /// The type of the condition.
    #[serde(rename = "type")]
    pub kind: String,
    /// `True`, `False` or `Unknown`.
    pub status: String,
    /// A machine-readable reason for the status.
    pub reason: String,
    /// A human-readable explanation.
    pub message: String,
    /// The `metadata.generation` that the condition was set for.
    pub observed_generation: Option<i64>,
}

/// The reason of the `Upgrading` condition, which is true for as long as a run is unfinished.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UpgradingReason {
    InProgress,
    /// The run has stopped on request, and waits for `resume`.
    Paused,
}

impl UpgradingReason {
    pub(crate) const fn as_str(self) -> &'static str {
        match self {
            Self::InProgress => "InProgress",
            Self::Paused => "Paused",
        }
    }
}

/// `status.upgrade`: the progress of a rolling upgrade. Both baoctl and the operator write it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct UpgradeStatus {
    /// The target version.
    pub target_version: String,
    /// The version before the upgrade.
    pub from_version: String,
    /// When the upgrade began.
    pub started_at: Option<Timestamp>,
    /// Pods with this ordinal or a higher one have been upgraded.
    pub current_partition: u32,
    /// The ordinals of the upgraded pods, in the order that they finished.
    pub completed_pods: Vec<u32>,
    /// Why the upgrade has stopped: `failure.reason` or `lastErrorReason`.
    pub failure_reason: Option<String>,
    /// The message for `failure_reason`.
    pub failure_message: Option<String>,
}

/// The last successful backup, from `status.backup`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Backup {
    /// When it was taken.
    pub at: Timestamp,
    /// Its size in bytes, if reported.
    pub bytes: Option<u64>,
    /// The number of backups that have failed since then.
    pub failures: u32,
    /// Why the most recent of those backups failed.
    pub failed: Option<String>,
}

impl Backup {
    /// Whole hours since it was taken.
    #[must_use]
    pub fn hours(&self, now: Timestamp) -> i64 {
        now.duration_since(self.at).as_hours()
    }
}

/// The lock in `status.operationLock`, which allows one upgrade, backup or restore at a time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct OperationLock {
    /// The operation that holds the lock: `Upgrade`, `Backup` or `Restore`.
    pub operation: String,
    /// The identity of the lock holder. It starts with `baoctl/` for a baoctl run.
    pub holder: String,
    /// The holder's description of what it is doing.
    pub message: Option<String>,
    /// When the lock was last renewed, or when it was acquired if it has not been renewed.
    pub renewed_at: Option<Timestamp>,
}

impl OperationLock {
    /// The prefix of every holder that is a baoctl run: `baoctl/<user>/<id>`.
    pub const OURS: &'static str = "baoctl/";

    /// Whether a baoctl run holds it.
    #[must_use]
    pub fn is_baoctl(&self) -> bool {
        self.holder.starts_with(Self::OURS)
    }

    /// Returns true if `--take-over` may take the lock from its holder. The lock of a restore must
    /// not be taken, because the restore would continue anyway and replace the servers' data.
    #[must_use]
    pub fn may_be_taken_over(&self) -> bool {
        self.operation != "Restore"
    }

    /// Whether the operator holds it for a backup. A paused operator keeps that lock after the backup's Job
    /// has ended (P18), so a run takes it, and waits for the Job instead.
    pub(crate) fn is_for_backup(&self) -> bool {
        self.is_operators() && self.operation == "Backup"
    }

    /// Whether the operator itself holds it, for an upgrade, a backup or a restore
    /// (P18).
    #[must_use]
    pub fn is_operators(&self) -> bool {
        ["openbaocluster/", "openbaorestore/"]
            .iter()
            .any(|own| self.holder.starts_with(own))
    }
}
