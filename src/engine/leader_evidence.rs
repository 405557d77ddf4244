//! Searches the servers' logs for evidence that a newer version has led, and for the Raft member
//! list.

use futures::future::join_all;

use crate::{
    decide::{
        facts::server_log::{NEWER_HAS_LED, shows_newer_leader},
        observed::voters_from_logs::{Listed, NAMES_MEMBER, newest},
        safety::irreversible,
    },
    model::{observation::Observation, run::record::RunRecord},
    ports::Workloads,
};

/// If the cluster has no leader and the logs show that the newer version has led, records that in
/// `run`, which rules out a rollback. Call it before the preflight checks.
pub(crate) async fn learn_from_logs(
    kube: &impl Workloads,
    observed: &Observation,
    run: &mut RunRecord,
) {
    let Some(newest) = irreversible::may_have_led(run, observed).cloned() else {
        return;
    };
    let lines = log_lines(kube, observed).await;
    if lines.iter().any(|line| shows_newer_leader(line)) {
        run.newest_active = Some(newest);
    }
}

/// The lines in the voters' logs that can show that a newer version has led.
pub(super) async fn log_lines(kube: &impl Workloads, observed: &Observation) -> Vec<String> {
    let pods = observed.candidates_for_leader();
    let logs = join_all(pods.map(|pod| kube.log_lines(pod, NEWER_HAS_LED))).await;
    logs.concat()
}

/// The newest list of Raft members in the logs of the pods that may be voters.
pub(super) async fn listed(kube: &impl Workloads, observed: &Observation) -> Option<Listed> {
    let pods = observed.candidates_for_leader();
    let logs = join_all(pods.map(|pod| kube.log_lines(pod, NAMES_MEMBER))).await;
    let names: Vec<_> = observed.possible_voters().collect();
    newest(logs.iter().flatten().map(String::as_str), &names)
}
