//! The `OpenBaoCluster` resource, as far as an upgrade needs it.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::{
    blue_green::{BlueGreenSpec, BlueGreenStatus},
    chart::{Chart, TemplateOwner},
    fact::Fact,
    names::{ClusterRef, ResourceVersion},
    pause::PauseRequest,
    platform::{OperatorProfile, Platform},
    record::RunRecord,
    repair::Repair,
    revision::Revision,
    rights::Reference,
};

/// One view of the resource.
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
    /// It has a deletionTimestamp.
    pub deleting: bool,
    /// What the user wants.
    pub spec: ClusterSpec,
    /// What the operator says.
    pub status: ClusterStatus,
    /// The annotation `baoctl.openbao.org/run`; `Unknown` when it is there and
    /// cannot be read, which is a reason to stop and not to start anew.
    pub run: Fact<Option<RunRecord>>,
    /// The annotation `baoctl.openbao.org/pause-requested`.
    pub pause_requested: Option<PauseRequest>,
    /// The field manager, other than baoctl, that wrote `spec.paused` last.
    pub unpaused_by: Option<String>,
    /// Who else decides about it.
    #[serde(default)]
    pub ownership_marks: OwnershipMarks,
    /// Where there is no such resource: the chart's StatefulSet in its place.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub chart: Option<Chart>,
    /// The operator that manages it. Meaningless if `chart` is set.
    #[serde(default)]
    pub operator: OperatorProfile,
    /// Field managers that own `spec.version`, for the GitOps warning.
    pub version_owners: Vec<String>,
    /// Field managers whose entries must go before the operator may write
    /// again: baoctl's own, and after a stuck run `openbao-upgrade-manager`'s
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

    pub(crate) fn has_unfinished_repair(&self) -> bool {
        self.run.unknown() == Some(Repair::UNFINISHED)
    }

    /// The tool that writes the pod template of a Helm chart cluster, if it is known.
    pub(crate) fn template_owner(&self) -> Option<&TemplateOwner> {
        self.chart.as_ref()?.owner.as_ref()
    }

    /// The ConfigMap with the servers' configuration: of the voters' revision,
    /// where they have one.
    #[must_use]
    pub fn config_map(&self) -> String {
        let name = &self.reference.name;
        match self.status.blue_revision() {
            Some(revision) => revision.config_map(name),
            None => format!("{name}-config"),
        }
    }

    /// The blue and green revisions of the unfinished blue/green upgrade: from the run record,
    /// or from the status if the operator runs it.
    pub(crate) fn colours(&self) -> Option<(Revision, Revision)> {
        if let Some(run) = self.run.known()? {
            let colours = run.blue_green.as_ref()?;
            return Some((colours.blue.clone(), colours.green.clone()));
        }
        let status = self.status.blue_green.as_ref()?;
        let blue = status.blue_revision.clone()?;
        // Between two attempts the operator is idle, but keeps its lock.
        let retried = || {
            self.is_locked_for_upgrade()
                .then(|| self.declared_revision())
        };
        let green = status.green_revision.clone().or_else(retried)?;
        (green != blue).then_some((blue, green))
    }

    /// The revision that the operator computes from the spec.
    pub(crate) fn declared_revision(&self) -> Revision {
        let image = self.spec.image.as_deref().unwrap_or_default();
        Revision::of(&self.spec.version, image, self.spec.replicas)
    }

    /// Whether the operator holds the operation lock for an upgrade.
    pub(crate) fn is_locked_for_upgrade(&self) -> bool {
        let lock = self.status.operation_lock.as_ref();
        lock.is_some_and(|lock| lock.is_operators() && lock.operation == "Upgrade")
    }

    /// The version of an upgrade that the operator has not finished. Only a rolling one
    /// stands in `status.upgrade`.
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

/// What the operator's newer releases mark a resource with that others decide
/// about (P22).
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct OwnershipMarks {
    /// The annotation `openbao.org/restore-hold`: a restore is under way, or has
    /// ended in a way that an administrator has to acknowledge.
    pub restore_hold: Option<String>,
    /// The annotation `openbao.org/restore-origin`: only the operator's
    /// controller may change its `spec`.
    pub restore_origin: Option<String>,
    /// The label `openbao.org/ownership-mode` is `ClaimManaged`.
    pub claimed: bool,
    /// `spec.reconcilePolicies`: edits to the operator's own policies are taken
    /// back.
    pub reconciles_policies: bool,
}

/// The parts of `spec` that matter.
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
    /// `spec.profile`; without one the operator does nothing.
    pub profile: Option<String>,
    /// The servers' listeners have no TLS: `spec.tls.enabled` is false, or
    /// `spec.configuration.listener.tlsDisable` true.
    #[serde(default)]
    pub plain_http: bool,
    /// The first name of the certificate that the servers get by ACME; they
    /// answer to no other.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub acme_domain: Option<String>,
    /// `spec.configuration.listener.proxyProtocolBehavior`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub proxy_protocol: Option<String>,
    /// `spec.upgrade.strategy` is `BlueGreen`.
    pub blue_green: bool,
    /// `spec.upgrade.blueGreen`, whatever the strategy is.
    pub blue_green_spec: BlueGreenSpec,
    /// `spec.upgrade.preUpgradeSnapshot`.
    pub pre_upgrade_snapshot: bool,
    /// `spec.backup.schedule`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backup_schedule: Option<String>,
    /// `spec.upgrade.image`, or `executorImage` where that is the field.
    pub executor_image: Option<String>,
    /// The role baoctl logs in with: `spec.upgrade.jwtAuthRole`, or the
    /// operator's default.
    pub jwt_role: String,
    /// Whether `spec.unseal.type` needs no person; `None` for types unknown to
    /// baoctl.
    pub unseal: String,
    /// `spec.readReplicas.replicas`, 0 when absent.
    pub read_replicas: u32,
    /// The operator verifies the server image: `spec.imageVerification.enabled`, which the
    /// Hardened profile turns on by default.
    #[serde(default)]
    pub verifies_images: bool,
    /// The objects that the spec names, and the privileged features that it uses.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub references: Vec<Reference>,
}

/// `spec.imageVerification.failurePolicy`: what the operator does with an image that fails
/// verification.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) enum ImageFailurePolicy {
    /// It renders nothing.
    #[default]
    Block,
    /// It emits a warning event and uses the image without pinning a digest.
    Warn,
}

/// The parts of `status` that matter.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ClusterStatus {
    /// `status.phase`.
    pub phase: Option<String>,
    /// `status.initialized`.
    pub initialized: bool,
    /// `status.currentVersion`.
    pub current_version: Option<String>,
    /// `status.activeLeader`: a display value, never a proof.
    pub active_leader: Option<String>,
    /// `status.upgrade`.
    pub upgrade: Option<UpgradeStatus>,
    /// `status.operationLock`.
    pub operation_lock: Option<OperationLock>,
    /// The last backup that succeeded, of `status.backup`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backup: Option<Backup>,
    /// `status.breakGlass.active` without acknowledgement.
    pub break_glass: bool,
    /// `status.blueGreen`, when it is there.
    pub blue_green: Option<BlueGreenStatus>,
    /// `status.acceptedUpgradeStrategy`.
    pub accepted_strategy: Option<String>,
    /// `status.adminOps.lastError`, as `reason: message`.
    pub admin_ops_error: Option<String>,
    /// `status.workload.lastError`, as `reason: message`.
    pub workload_error: Option<String>,
    /// `status.conditions`.
    pub conditions: Vec<Condition>,
}

impl ClusterStatus {
    /// `status.blueGreen.blueRevision`: names the voters' StatefulSet when set (P1).
    #[must_use]
    pub fn blue_revision(&self) -> Option<&Revision> {
        self.blue_green.as_ref()?.blue_revision.as_ref()
    }

    /// The condition of a type.
    #[must_use]
    pub fn condition(&self, kind: &str) -> Option<&Condition> {
        self.conditions
            .iter()
            .find(|condition| condition.kind == kind)
    }
}

/// One condition.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct Condition {
    /// Its type.
    #[serde(rename = "type")]
    pub kind: String,
    /// `True`, `False` or `Unknown`.
    pub status: String,
    /// Machine-readable reason.
    pub reason: String,
    /// Text for people.
    pub message: String,
    /// The generation it was made for.
    pub observed_generation: Option<i64>,
}

/// `status.upgrade`: the progress field both drivers write.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct UpgradeStatus {
    /// Where the upgrade goes.
    pub target_version: String,
    /// Where it came from.
    pub from_version: String,
    /// When it began.
    pub started_at: Option<Timestamp>,
    /// Ordinals at or above it are done.
    pub current_partition: u32,
    /// The ordinals that are done, in the order they were.
    pub completed_pods: Vec<u32>,
    /// Why it stands still: `failure.reason` or `lastErrorReason`.
    pub failure_reason: Option<String>,
    /// The text that goes with the reason.
    pub failure_message: Option<String>,
}

/// `status.backup`: the last one that succeeded.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Backup {
    /// When it was taken.
    pub at: Timestamp,
    /// Its size in bytes, where it is told.
    pub bytes: Option<u64>,
    /// How many have failed since.
    pub failures: u32,
    /// Why the last of those did.
    pub failed: Option<String>,
}

impl Backup {
    /// Whole hours since it was taken.
    #[must_use]
    pub fn hours(&self, now: Timestamp) -> i64 {
        now.duration_since(self.at).as_hours()
    }
}

/// `status.operationLock`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct OperationLock {
    /// `Upgrade`, `Backup` or `Restore`.
    pub operation: String,
    /// Who holds it; baoctl's holders begin with `baoctl/`.
    pub holder: String,
    /// What the holder says it does.
    pub message: Option<String>,
    /// When it was last renewed.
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

    /// Whether it can be taken from the operator. A restore goes on without it, and replaces
    /// the data of the servers.
    #[must_use]
    pub fn may_be_taken_over(&self) -> bool {
        self.operation != "Restore"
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
