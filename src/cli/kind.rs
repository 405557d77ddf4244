//! The kinds of Kubernetes resource that CLUSTER can name.

use clap::ValueEnum;

use crate::model::{platform::ApiGroup, rights::ClusterKind};

/// The value of `--kind`.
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
    /// Parses the KIND in `KIND/NAME`, in the forms that kubectl accepts and that `kubectl get -o
    /// name` prints.
    #[must_use]
    pub fn written(kind: &str) -> Option<Self> {
        match kind {
            "openbaocluster" | "openbaoclusters" => Some(Self::OpenBaoCluster),
            "statefulset" | "statefulsets" | "statefulset.apps" | "sts" => Some(Self::StatefulSet),
            _ => Self::written_group(kind).map(|_| Self::OpenBaoCluster),
        }
    }

    /// The API group in a qualified kind, such as `openbaocluster.kubebao.org`.
    pub(super) fn written_group(kind: &str) -> Option<ApiGroup> {
        let (kind, group) = kind.split_once('.')?;
        let is_cluster = matches!(kind, "openbaocluster" | "openbaoclusters");
        if !is_cluster {
            return None;
        }
        group.parse().ok()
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
