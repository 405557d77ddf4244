//! The kinds of cluster, which need different permissions.

use super::Condition;

/// The Kubernetes object that represents a cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum ClusterKind {
    /// An OpenBaoCluster, which the operator manages.
    #[default]
    OpenBaoCluster,
    /// The StatefulSet of the plain Helm chart.
    StatefulSet,
    /// The StatefulSet of the Helm chart, if `--set-image` writes its template.
    WrittenStatefulSet,
}

impl ClusterKind {
    /// The kind that `--kind` and `--set-image` declare, before the cluster is read.
    pub(crate) fn declared(kind: Option<Self>, sets_image: bool) -> Self {
        let written = sets_image.then_some(Self::WrittenStatefulSet);
        written.or(kind).unwrap_or_default()
    }

    /// Returns the conditions that do not apply to this kind of cluster by default. The
    /// least-privilege Role omits the permissions that depend on them.
    #[must_use]
    pub const fn lacks(self) -> &'static [Condition] {
        match self {
            Self::OpenBaoCluster => &[
                Condition::StepDownJob,
                Condition::OnTheLease,
                Condition::DeletesPods,
                Condition::SetsImage,
            ],
            Self::StatefulSet => &[
                Condition::StepDownJob,
                Condition::Operated,
                Condition::Login,
                Condition::CaFromSecret,
                Condition::SetsImage,
            ],
            Self::WrittenStatefulSet => &[
                Condition::StepDownJob,
                Condition::Operated,
                Condition::Login,
                Condition::CaFromSecret,
            ],
        }
    }
}
