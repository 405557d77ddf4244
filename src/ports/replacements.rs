//! What a run asks Kubernetes before it stops a pod, and after the replacement has started.

use std::{collections::BTreeMap, time::Duration};

use super::{Inspection, PortError, SendBy};
use crate::model::{
    checked_input::{Source, SourceVersion},
    evidence::Configuration,
    evidence::PodDetails,
    names::PodName,
    pending_change::Difference,
    probe::Probe,
    replacement::Replacement,
    workload::Workload,
};

pub(crate) trait Replacements {
    /// How each pod of a chart cluster differs from its replacement.
    async fn differences(
        &self,
        workload: &Workload,
        configuration: &Configuration,
        inspection: Inspection,
    ) -> Result<Vec<Difference>, PortError>;

    async fn replacements(
        &self,
        workload: &Workload,
        pods: &[PodName],
    ) -> Result<Vec<Replacement>, PortError>;

    /// The probes that the template gives this pod.
    async fn probes(&self, workload: &Workload, pod: &PodName) -> Result<Vec<Probe>, PortError>;

    /// How long a new pod must run before the kubelet has judged each changed liveness probe that baoctl
    /// cannot request itself. Returns `None` if the pods that are left to replace have the same probes.
    async fn liveness_window(&self, workload: &Workload) -> Result<Option<Duration>, PortError>;

    /// Reads from the API server. Returns `None` if the object does not exist.
    async fn source_version(&self, source: &Source) -> Result<Option<SourceVersion>, PortError>;

    fn send_by(&self) -> SendBy;
}
