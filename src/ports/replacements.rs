//! What a run asks Kubernetes before it stops a pod, and after the replacement has started.

use std::{collections::BTreeMap, time::Duration};

use futures::future::LocalBoxFuture;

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

/// This is separate from `Workloads`, which is public and cannot use crate-private types.
pub(crate) trait Replacements {
    /// How each pod of a chart cluster differs from its replacement.
    fn differences<'a>(
        &'a self,
        workload: &'a Workload,
        configuration: &'a Configuration,
        inspection: Inspection,
    ) -> LocalBoxFuture<'a, Result<Vec<Difference>, PortError>>;

    fn replacements<'a>(
        &'a self,
        workload: &'a Workload,
        pods: &'a [PodName],
    ) -> LocalBoxFuture<'a, Result<Vec<Replacement>, PortError>>;

    /// The probes that the template gives this pod.
    fn probes<'a>(
        &'a self,
        workload: &'a Workload,
        pod: &'a PodName,
    ) -> LocalBoxFuture<'a, Result<Vec<Probe>, PortError>>;

    /// How long a new pod must run before the kubelet has judged each changed liveness probe that baoctl
    /// cannot request itself. Returns `None` if the pods that are left to replace have the same probes.
    fn liveness_window<'a>(
        &'a self,
        workload: &'a Workload,
    ) -> LocalBoxFuture<'a, Result<Option<Duration>, PortError>>;

    /// Reads from the API server. Returns `None` if the object does not exist.
    fn source_version<'a>(
        &'a self,
        source: &'a Source,
    ) -> LocalBoxFuture<'a, Result<Option<SourceVersion>, PortError>>;

    fn containers(&self) -> LocalBoxFuture<'_, Result<BTreeMap<PodName, PodDetails>, PortError>>;

    fn send_by(&self) -> SendBy;
}
