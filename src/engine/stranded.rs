//! Searches the servers' logs for the reason why none of them can lead.

use futures::future::join_all;

use crate::{decide::server_log::NEWER_HAS_LED, model::observation::Observation, ports::Workloads};

/// The lines in the voters' logs that can show that a newer version has led.
pub(super) async fn log_lines(kube: &impl Workloads, observed: &Observation) -> Vec<String> {
    let pods = observed.candidates_for_leader();
    let logs = join_all(pods.map(|pod| kube.log_lines(pod, NEWER_HAS_LED))).await;
    logs.concat()
}
