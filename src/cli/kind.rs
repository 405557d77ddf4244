//! What goes by the name of a cluster.

use clap::ValueEnum;

use crate::model::rights::ClusterKind;

/// `--kind`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum KindArg {
    /// An OpenBaoCluster managed by the operator
    #[value(name = "openbaocluster")]
    OpenBaoCluster,
    /// A StatefulSet installed by the OpenBao Helm chart, without the operator
    #[value(name = "statefulset")]
    StatefulSet,
}

impl KindArg {
    /// As it is written before a name: as kubectl takes it, and as `kubectl get -o name`
    /// prints it.
    #[must_use]
    pub fn written(kind: &str) -> Option<Self> {
        match kind {
            "openbaocluster" | "openbaoclusters" | "openbaocluster.openbao.org" => {
                Some(Self::OpenBaoCluster)
            }
            "statefulset" | "statefulsets" | "statefulset.apps" | "sts" => Some(Self::StatefulSet),
            _ => None,
        }
    }
}

impl From<KindArg> for ClusterKind {
    fn from(kind: KindArg) -> Self {
        match kind {
            KindArg::OpenBaoCluster => Self::OpenBaoCluster,
            KindArg::StatefulSet => Self::StatefulSet,
        }
    }
}
