//! Reads who votes from the servers' logs.

use futures::future::join_all;

use crate::{
    decide::observed::voters_from_logs::{LISTS_MEMBERS, Listed, newest},
    model::observation::Observation,
    ports::Workloads,
};

/// The newest list of members in the logs of the pods that may be among them.
pub(super) async fn listed(kube: &impl Workloads, observed: &Observation) -> Option<Listed> {
    let pods = observed.candidates_for_leader();
    let logs = join_all(pods.map(|pod| kube.log_lines(pod, LISTS_MEMBERS))).await;
    let names: Vec<_> = observed.possible_voters().collect();
    newest(logs.iter().flatten().map(String::as_str), &names)
}
