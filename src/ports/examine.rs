//! The reads of an examination that the public traits cannot have, because they use crate-private types.

use std::collections::BTreeMap;

use super::PortError;
use crate::model::{
    backends::NamespaceSeal,
    chart_hold::ChartHold,
    evidence::{PodDetails, SealReport, TargetPorts},
    names::PodName,
    placement::{NodeDetails, Nodes},
    repair::Marker,
    validity::Validity,
    workload::Pod,
};

pub(crate) trait ExamineKube {
    /// Who controlled the partition when the cluster was last read.
    fn rollout_hold(&self) -> ChartHold;

    /// The target ports when the Services were last read.
    fn target_ports(&self) -> TargetPorts;

    async fn pod_details(&self) -> Result<BTreeMap<PodName, PodDetails>, PortError>;

    /// The first certificate in a file of a server's container.
    async fn mounted_certificate(
        &self,
        pod: &PodName,
        file: &str,
    ) -> Result<Option<Validity>, PortError>;

    /// A node that no longer exists is returned as not Ready.
    async fn node(&self, name: &str) -> Result<NodeDetails, PortError>;

    /// Returns only the first nodes of a large Kubernetes cluster.
    async fn some_nodes(&self) -> Result<Nodes, PortError>;
}

pub(crate) trait ExamineNodes {
    fn has_token(&self) -> bool;

    async fn seal_report(&self, pod: &Pod) -> Result<SealReport, PortError>;

    async fn has_marker(&self, pod: &Pod, marker: &Marker) -> Result<bool, PortError>;

    /// Adds the namespaces that have their own seal to `found`. This sends the token.
    async fn namespace_seals(
        &self,
        leader: &Pod,
        found: &mut Vec<NamespaceSeal>,
    ) -> Result<(), PortError>;
}
