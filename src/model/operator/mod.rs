//! What only an `OpenBaoCluster` has. Shared rules do not import these types.

pub mod profile;
pub mod spec;
pub mod status;

use serde::Serialize;

use self::{profile::OperatorProfile, spec::OperatorSpec, status::OperatorStatus};
use crate::model::{names::ClusterRef, rights::ReferenceKind};

/// The parts of an `OpenBaoCluster` that a Helm chart cluster lacks.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize)]
pub struct OperatorCluster {
    /// The operator that manages it.
    pub profile: OperatorProfile,
    /// The desired state.
    pub spec: OperatorSpec,
    /// The reported state.
    pub status: OperatorStatus,
    /// Whether it has a deletionTimestamp.
    pub deleting: bool,
    /// The field manager, other than baoctl, that wrote `spec.paused` last.
    pub unpaused_by: Option<String>,
    /// The signs that a restore or another controller restricts changes to the cluster.
    pub ownership_marks: OwnershipMarks,
    /// The field managers that own `spec.version`. Preflight warns if one is a GitOps tool.
    pub version_owners: Vec<String>,
    /// The field managers whose `managedFields` entries must be removed before the operator can
    /// write again. These are baoctl itself and, after a stuck upgrade, `openbao-upgrade-manager`
    /// (`docs/facts/operator.md` P17).
    pub foreign_managers: Vec<String>,
}

impl OperatorCluster {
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

    /// The name of the servers' ServiceAccount.
    pub(crate) fn server_account(&self, cluster: &ClusterRef) -> String {
        let mut references = self.spec.references.iter();
        match references.find(|it| it.kind == ReferenceKind::ServiceAccount) {
            Some(account) => account.name.clone(),
            None => Self::default_server_account(cluster),
        }
    }

    /// The name of the servers' ServiceAccount, unless the spec names another.
    pub(crate) fn default_server_account(cluster: &ClusterRef) -> String {
        format!("{}-serviceaccount", cluster.name)
    }
}

/// The annotations, labels and settings that show that a restore or another controller restricts
/// changes to the cluster. Only newer operators use them (P22).
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize)]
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
