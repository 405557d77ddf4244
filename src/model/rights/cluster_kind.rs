//! What a cluster goes by.

use super::Condition;

/// The object that stands for a cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum ClusterKind {
    /// The operator's resource.
    #[default]
    OpenBaoCluster,
    /// The StatefulSet of the plain Helm chart.
    StatefulSet,
    /// The same, where `--set-image` writes its template.
    WrittenStatefulSet,
}

impl ClusterKind {
    /// The kind that `--kind` and `--set-image` declare, before the cluster is read.
    pub(crate) fn declared(kind: Option<Self>, sets_image: bool) -> Self {
        let written = sets_image.then_some(Self::WrittenStatefulSet);
        written.or(kind).unwrap_or_default()
    }

    /// What never holds for such a cluster, for an account that is given nothing else.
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
