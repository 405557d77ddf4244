//! The kinds of run, and what each can do.
//!
//! The kind is not stored: it is derived from other fields of the run record. Only
//! `decide::strategy` should match on the kind, to select a strategy module. Other code should call
//! a method such as `replaces_pods`.

use crate::model::{cluster::Cluster, run::record::RunRecord};

/// What a run does, and on which platform.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum RunKind {
    /// A rolling upgrade or rollback under the operator.
    Rolling,
    /// A run with `--cr-only`, which finishes the operator's own rolling upgrade.
    CrOnly,
    /// A restart under the operator.
    Restart,
    /// A blue/green upgrade or rollback.
    BlueGreen,
    /// A rollout of the template that Helm or a GitOps tool wrote.
    ChartRollout,
    /// A Helm chart upgrade with `--set-image`.
    ChartSetImage,
    /// A restart of a Helm chart cluster.
    ChartRestart,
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

impl RunKind {
    pub(crate) const fn target_source(self) -> TargetSource {
        match self {
            Self::Rolling | Self::CrOnly | Self::Restart | Self::BlueGreen => TargetSource::Spec,
            Self::ChartRollout | Self::ChartRestart => TargetSource::Template,
            Self::ChartSetImage => TargetSource::SetImage,
        }
    }

    /// Returns true if the run pauses the operator, holds the operation lock and reports its
    /// progress in the OpenBaoCluster's status.
    pub(crate) const fn replaces_operator(self) -> bool {
        matches!(self.target_source(), TargetSource::Spec)
    }

    /// Returns true if the operator gives the StatefulSet the `RollingUpdate` strategy, so the run must
    /// keep Kubernetes from replacing pods too early. On a chart cluster, that depends on the Helm
    /// values instead (`decide::steps::chart_partition`).
    pub(crate) const fn uses_partition(self) -> bool {
        matches!(self, Self::Rolling | Self::CrOnly | Self::Restart)
    }

    /// Returns true if Kubernetes does not replace the pods, so baoctl must evict each one.
    pub(crate) const fn only_evicts(self) -> bool {
        self.is_restart() || matches!(self, Self::ChartRollout | Self::ChartSetImage)
    }

    /// Returns true if the run restarts each voter on its existing volume.
    pub(crate) const fn replaces_pods(self) -> bool {
        !self.changes_membership()
    }

    /// Returns true if the run adds and removes Raft members.
    pub(crate) const fn changes_membership(self) -> bool {
        matches!(self, Self::BlueGreen)
    }

    pub(crate) const fn is_on_chart(self) -> bool {
        matches!(
            self,
            Self::ChartRollout | Self::ChartSetImage | Self::ChartRestart
        )
    }

    pub(crate) const fn is_restart(self) -> bool {
        matches!(self, Self::Restart | Self::ChartRestart)
    }
}

impl RunRecord {
    /// Returns true if this run needs the operator paused, but `spec.paused` is not true.
    pub(crate) fn is_unpaused(&self, cluster: &Cluster) -> bool {
        self.kind().replaces_operator() && !cluster.is_paused()
    }

    pub(crate) const fn kind(&self) -> RunKind {
        let restarts = !self.restarts.is_empty();
        // Only a run on a Helm chart cluster pins the revision of the template.
        match self.target.revision {
            Some(_) if restarts => RunKind::ChartRestart,
            Some(_) if self.template_image.is_some() => RunKind::ChartSetImage,
            Some(_) => RunKind::ChartRollout,
            None if restarts => RunKind::Restart,
            None if self.blue_green.is_some() => RunKind::BlueGreen,
            None if self.cr_only => RunKind::CrOnly,
            None => RunKind::Rolling,
        }
    }
}
