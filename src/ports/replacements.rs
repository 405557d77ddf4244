//! What a run asks Kubernetes before it stops a pod, and after the replacement has started.

use std::time::Duration;

use super::{Inspection, PortError, SendBy};
use crate::model::{
    config::{
        checked_input::{Source, SourceVersion},
        pending_change::Difference,
        server_config::Server,
    },
    kubernetes::{probe::Probe, replacement::Replacement, workload::Workload},
    names::PodName,
};

pub(crate) trait Replacements {
    /// How each pod of a chart cluster differs from its replacement.
    async fn differences(
        &self,
        workload: &Workload,
        servers: &[Server],
        inspection: Inspection,
    ) -> Result<Vec<Difference>, PortError>;

    async fn replacements(
        &self,
        workload: &Workload,
        servers: &[Server],
        pods: &[PodName],
    ) -> Result<Vec<Replacement>, PortError>;

    /// The probes that the template gives the pod of this server, whose configuration can be unknown.
    async fn probes(
        &self,
        workload: &Workload,
        server: Option<&Server>,
    ) -> Result<Vec<Probe>, PortError>;

    /// How long a new pod must run before the kubelet has judged each changed liveness probe that baoctl
    /// cannot request itself. Returns `None` if the pods that are left to replace have the same probes.
    async fn liveness_window(
        &self,
        workload: &Workload,
        servers: &[Server],
    ) -> Result<Option<Duration>, PortError>;

    /// Reads from the API server. Returns `None` if the object does not exist.
    async fn source_version(&self, source: &Source) -> Result<Option<SourceVersion>, PortError>;

    fn send_by(&self) -> SendBy;
}
