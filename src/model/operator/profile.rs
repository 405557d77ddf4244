//! Which operator manages a cluster, and what it can do.
//!
//! Everything that differs between operator releases is a method of [`OperatorProfile`].
//! `k8s::operator::profile` discovers the profile.

use serde::Serialize;

use crate::model::{
    platform::ApiGroup,
    rights::login::{OPERATORS_ROLE, OWN_ROLE},
    version::Version,
};

/// A range of releases with [`Protocol::Partition`], named after the behaviour by which baoctl detects it. Each
/// generation also has the features of the earlier ones.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Serialize)]
pub enum OperatorGeneration {
    /// The oldest releases, which show none of the behaviour of the later generations.
    #[default]
    Initial,
    /// Writes `status.observedGeneration`.
    ObservesGeneration,
    /// Writes `status.acceptedUpgradeStrategy`, from 0.4.2.
    AcceptsStrategy,
    /// Records the rendered image on each StatefulSet, from 0.6.
    RecordsTemplate,
    /// Records a hash of the voters' template, from 0.6.3.
    GuardsTemplate,
}

/// Why a cluster must not be changed while it moves between API groups.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub enum Migration {
    /// The OpenBaoCluster exists in both groups.
    UnderWay,
    /// The OpenBaoCluster may also exist in this API group, but the user is not allowed to check.
    NotRuledOut(ApiGroup),
}

/// How an operator performs an upgrade, and so how baoctl works beside it. A later protocol can remove
/// features of an earlier one, so protocols have no order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub enum Protocol {
    /// Up to 0.7. The operator lowers the StatefulSet's partition, or runs a blue/green upgrade. A run
    /// takes its lock and writes its status.
    Partition(OperatorGeneration),
    /// From 0.8 (P65). The voters always use `OnDelete`, and the operator keeps its own record of an upgrade. A run
    /// lets it publish the template, replaces the pods while it is paused, and lets it complete that record.
    OnDelete,
}

impl Default for Protocol {
    fn default() -> Self {
        Self::Partition(OperatorGeneration::default())
    }
}

/// The operator that manages a cluster, discovered from the cluster's objects.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize)]
pub struct OperatorProfile {
    /// The API group of the cluster's OpenBaoCluster.
    pub group: ApiGroup,
    /// The behaviour to expect.
    pub protocol: Protocol,
    /// Set if the cluster is, or may be, moving between API groups. It must not be changed then.
    pub migration: Option<Migration>,
    /// The major and minor version, if the operator shows one after [`Self::NEWEST_TESTED`].
    pub untested_release: Option<(u64, u64)>,
}

/// The P numbers refer to `docs/facts/operator.md`.
impl OperatorProfile {
    /// The major and minor version of the newest operator that the tests run beside.
    pub(crate) const NEWEST_TESTED: (u64, u64) = (0, 8);
    /// The field manager of everything that the operator creates.
    pub(crate) const MANAGER: &'static str = "openbao-operator";
    /// The field manager of the upgrade progress.
    pub(crate) const ADMIN_OPS_MANAGER: &'static str = "openbao-adminops-controller";
    /// The field manager of the operation lock, if it has its own.
    pub(crate) const LOCK_MANAGER: &'static str = "openbao-operationlock-controller";
    /// The field manager of the phase, the current version and the conditions.
    pub(crate) const STATUS_MANAGER: &'static str = "openbao-status-controller";

    /// Whether the operator has a feature of this generation that later protocols keep.
    fn is_since(self, generation: OperatorGeneration) -> bool {
        match self.protocol {
            Protocol::Partition(own) => own >= generation,
            Protocol::OnDelete => true,
        }
    }

    /// Whether the operator has a feature of this generation that ends with the protocol.
    fn is_partition_since(self, generation: OperatorGeneration) -> bool {
        match self.protocol {
            Protocol::Partition(own) => own >= generation,
            Protocol::OnDelete => false,
        }
    }

    /// Whether the operator's controller for conditions also writes `status.currentVersion` (P16, P65).
    pub(crate) fn has_version_beside_conditions(self) -> bool {
        self.is_partition_since(OperatorGeneration::Initial)
    }

    /// The role to log in with if the spec names none.
    pub(crate) fn default_role(self) -> &'static str {
        if self.creates_upgrade_login() {
            OPERATORS_ROLE
        } else {
            OWN_ROLE
        }
    }

    /// Returns true if the operator creates a ServiceAccount and an OpenBao role for upgrades (P8).
    pub(crate) fn creates_upgrade_login(self) -> bool {
        self.is_partition_since(OperatorGeneration::Initial)
    }

    /// Returns true if the operator writes the operation lock with a separate field manager (P16).
    pub(crate) fn has_lock_manager(self) -> bool {
        self.is_since(OperatorGeneration::ObservesGeneration)
    }

    /// Returns true if the operator finishes its own rolling upgrades (P28), and waits for a retry
    /// request after a failure (P27).
    pub(crate) fn finishes_rolling_upgrades(self) -> bool {
        self.is_partition_since(OperatorGeneration::AcceptsStrategy)
    }

    /// Returns true if `status.upgrade` reports a failure only in `failure`, and has no
    /// `lastErrorReason` (P43).
    pub(crate) fn has_only_failure_field(self) -> bool {
        self.is_since(OperatorGeneration::RecordsTemplate)
    }

    /// Returns true if the operator still renders the pod template while an upgrade is marked as
    /// failed, without replacing any pods (P45).
    pub(crate) fn renders_held_templates(self) -> bool {
        self.is_partition_since(OperatorGeneration::RecordsTemplate)
    }

    /// Returns true if the operator records on each StatefulSet which spec it has applied (P45).
    pub(crate) fn records_applied_spec(self) -> bool {
        self.is_since(OperatorGeneration::RecordsTemplate)
    }

    /// Returns true if the operator refuses to continue an upgrade whose template it did not render
    /// (P45).
    pub(crate) fn guards_template(self) -> bool {
        self.is_partition_since(OperatorGeneration::GuardsTemplate)
    }

    /// Returns true if the operator renders different TLS listeners for these two versions (P46).
    pub(crate) fn changes_listener(self, one: &Version, other: &Version) -> bool {
        self.reloads_certificates(one) != self.reloads_certificates(other)
    }

    /// Returns true if the operator lets this version reload its certificate files (P46).
    pub(crate) fn reloads_certificates(self, version: &Version) -> bool {
        self.is_since(OperatorGeneration::RecordsTemplate) && version.line() >= (2, 7)
    }

    /// Returns true if the operator refuses a rolling upgrade between these versions. It then does
    /// not render the pod template either (P47).
    pub(crate) fn refuses_upgrade(self, from: &Version, to: &Version) -> bool {
        self.group >= ApiGroup::KubeBao && from.line() < (2, 6) && to.line() >= (2, 6)
    }

    /// Returns true if updating the OpenBaoCluster may need permissions on the objects that its
    /// spec references (P48). Operator 0.3 introduced this requirement. baoctl cannot tell 0.3 from
    /// the releases just before it, so those also return true.
    pub(crate) fn authorizes_references(self) -> bool {
        self.is_since(OperatorGeneration::ObservesGeneration)
    }

    /// Returns true if the operator may mark its objects with `openbao.org/owner-uid`, an
    /// annotation that other users cannot set (P49). Operator 0.4.0 introduced it. Earlier releases
    /// of the same generation also return true, but they ignore the annotation.
    pub(crate) fn marks_owned_objects(self) -> bool {
        self.is_since(OperatorGeneration::ObservesGeneration)
    }

    /// Returns true if an object without `openbao.org/owner-uid` may remain. In the old API group, it would
    /// block the migration (P44).
    pub(crate) fn keeps_unmarked_objects(self) -> bool {
        self.group >= ApiGroup::KubeBao
    }

    /// Returns true if the operator validates the version and the image before it renders anything, and
    /// clears `status.workload.lastError` once it succeeds (P37, P66).
    pub(crate) fn validates_target(self) -> bool {
        self.is_since(OperatorGeneration::ObservesGeneration)
    }

    /// Returns true if the operator limits a hook's resources and makes its root file system
    /// read-only (P63). Operator 0.5 does too, but baoctl cannot tell it from 0.4.2.
    pub(crate) fn confines_hooks(self) -> bool {
        self.is_since(OperatorGeneration::RecordsTemplate)
    }

    /// Returns true if the servers' Role names each pod that they may label (P60).
    pub(crate) fn names_pods_in_role(self) -> bool {
        self.is_since(OperatorGeneration::ObservesGeneration)
    }

    /// Returns true if the operator gives green's configuration a longer election timeout (P34).
    pub(crate) fn delays_green_elections(self) -> bool {
        !self.is_since(OperatorGeneration::RecordsTemplate)
    }
}
