//! The kinds of run, and what each can do.
//!
//! The kind is not stored: it is derived from other fields of the run record. Only `decide::platform`
//! selects rules by the kind. Shared rules call a method such as `replaces_pods`.

use crate::model::{cluster::Cluster, run::record::RunRecord};

/// What a run does, and by which protocol.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum RunKind {
    Chart(ChartRun),
    Partition(PartitionRun),
    OnDelete(OnDeleteRun),
}

/// A run on a Helm chart cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ChartRun {
    /// A rollout of the template that Helm or a GitOps tool wrote.
    Rollout,
    /// An upgrade with `--set-image`.
    SetImage,
    Restart,
}

/// A run under an operator with `Protocol::Partition`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum PartitionRun {
    /// A rolling upgrade or rollback.
    Rolling,
    /// A run with `--cr-only`, which finishes the operator's own rolling upgrade.
    CrOnly,
    Restart,
    /// A blue/green upgrade or rollback.
    BlueGreen,
}

/// A run under an operator with `Protocol::OnDelete`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum OnDeleteRun {
    /// A rolling upgrade or rollback.
    Rolling,
    Restart,
}

/// Where the target of a run is declared.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum TargetSource {
    /// The run writes it to the OpenBaoCluster's spec.
    Spec,
    /// The user writes it to the pod template before the run, usually with Helm.
    Template,
    /// The run writes it to the pod template.
    SetImage,
}

/// Who owns the template.
impl RunKind {
    pub(crate) const fn target_source(self) -> TargetSource {
        match self {
            Self::Chart(ChartRun::Rollout | ChartRun::Restart) => TargetSource::Template,
            Self::Chart(ChartRun::SetImage) => TargetSource::SetImage,
            Self::Partition(_) | Self::OnDelete(_) => TargetSource::Spec,
        }
    }

    /// Whether the user's own tool, such as Helm, writes the pod template and the server configuration.
    pub(crate) const fn has_user_template(self) -> bool {
        !matches!(self.target_source(), TargetSource::Spec)
    }
}

/// Who holds the cluster.
impl RunKind {
    /// Whether the operator must stay paused while the run replaces pods. Such a run shows its state in the conditions.
    pub(crate) const fn pauses_operator(self) -> bool {
        match self {
            Self::Chart(_) => false,
            Self::Partition(_) | Self::OnDelete(_) => true,
        }
    }

    /// Whether the run holds the operation lock, and writes the record of the upgrade in the operator's place.
    pub(crate) const fn holds_lock(self) -> bool {
        match self {
            Self::Chart(_) | Self::OnDelete(_) => false,
            Self::Partition(_) => true,
        }
    }

    /// Whether the run has a default login, with the policy that it needs.
    pub(crate) const fn has_operator_login(self) -> bool {
        match self {
            Self::Chart(_) => false,
            Self::Partition(_) | Self::OnDelete(_) => true,
        }
    }
}

/// How a pod is replaced.
impl RunKind {
    /// Returns true if the operator gives the StatefulSet the `RollingUpdate` strategy, so the run must
    /// keep Kubernetes from replacing pods too early. On a chart cluster, that depends on the Helm
    /// values instead (`decide::steps::chart_partition`).
    pub(crate) const fn uses_partition(self) -> bool {
        match self {
            Self::Chart(_) | Self::OnDelete(_) | Self::Partition(PartitionRun::BlueGreen) => false,
            Self::Partition(_) => true,
        }
    }

    /// Returns true if Kubernetes does not replace the pods, so baoctl must evict each one.
    pub(crate) const fn only_evicts(self) -> bool {
        match self {
            Self::Chart(_) | Self::OnDelete(_) | Self::Partition(PartitionRun::Restart) => true,
            Self::Partition(_) => false,
        }
    }

    /// Whether a deleted pod gets the target without a write to the update strategy, as far as the platform decides that.
    pub(crate) const fn recreates_on_target(self) -> bool {
        match self {
            Self::Chart(_) | Self::OnDelete(_) => true,
            Self::Partition(_) => false,
        }
    }

    /// Returns true if the run restarts each voter on its existing volume.
    pub(crate) const fn replaces_pods(self) -> bool {
        !self.changes_membership()
    }

    /// Returns true if the run adds and removes Raft members.
    pub(crate) const fn changes_membership(self) -> bool {
        matches!(self, Self::Partition(PartitionRun::BlueGreen))
    }
}

impl RunRecord {
    /// Returns true if this run needs the operator paused, but `spec.paused` is not true.
    pub(crate) fn is_unpaused(&self, cluster: &Cluster) -> bool {
        self.kind().pauses_operator() && !cluster.is_paused()
    }

    pub(crate) const fn kind(&self) -> RunKind {
        let restarts = !self.restarts.is_empty();
        // Only a run on a Helm chart cluster pins the revision of the template.
        match self.target.revision {
            Some(_) if restarts => RunKind::Chart(ChartRun::Restart),
            Some(_) if self.template_image.is_some() => RunKind::Chart(ChartRun::SetImage),
            Some(_) => RunKind::Chart(ChartRun::Rollout),
            None if self.v == Self::FORMAT_ON_DELETE => RunKind::OnDelete(if restarts {
                OnDeleteRun::Restart
            } else {
                OnDeleteRun::Rolling
            }),
            None if restarts => RunKind::Partition(PartitionRun::Restart),
            None if self.blue_green.is_some() => RunKind::Partition(PartitionRun::BlueGreen),
            None if self.cr_only => RunKind::Partition(PartitionRun::CrOnly),
            None => RunKind::Partition(PartitionRun::Rolling),
        }
    }
}
