//! The reads of an examination from Kubernetes.

use super::PortError;
use crate::model::{
    kubernetes::{
        chart_hold::ChartHold,
        kube_node::{KubeNode, Nodes},
    },
    names::PodName,
    server::validity::Validity,
};

pub(crate) trait ExamineKube {
    /// Who controlled the partition when the cluster was last read.
    fn rollout_hold(&self) -> ChartHold;

    /// The first certificate in a file of a server's container.
    async fn mounted_certificate(
        &self,
        pod: &PodName,
        file: &str,
    ) -> Result<Option<Validity>, PortError>;

    /// A node that no longer exists is returned as not Ready.
    async fn node(&self, name: &str) -> Result<KubeNode, PortError>;

    /// Returns only the first nodes of a large Kubernetes cluster.
    async fn some_nodes(&self) -> Result<Nodes, PortError>;
}
