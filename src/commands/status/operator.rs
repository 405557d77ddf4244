//! What `status` says about the cluster's operator.

use crate::{
    commands::connect::session::KubeSession,
    decide::operator::{next_release, reconciliation},
    k8s,
    model::cluster::Cluster,
    ports::{Clock, within},
};

/// The evidence that no operator runs. A Role for one namespace cannot read the operator's Deployment, and
/// then only a change that the operator has not processed shows it.
pub(super) async fn why_stopped<C: Clock>(
    kubernetes: &KubeSession<C>,
    cluster: &Cluster,
) -> Option<String> {
    if !cluster.is_reconciled() {
        return None;
    }
    let read = k8s::stopped_operator(&kubernetes.own);
    if let Ok(stopped) = within(&kubernetes.clock, kubernetes.request_timeout, read).await {
        return stopped.map(|it| format!("no operator runs: Deployment {it} has no Ready pod"));
    }
    cluster.operator()?.status.condition("Available")?;
    (!reconciliation::has_seen(cluster, cluster.generation)).then(|| {
        "the operator has not processed the latest change to the spec. If that lasts, check that \
         it runs"
            .to_owned()
    })
}

/// What a user could expect of the operator or of baoctl, and does not get.
pub(super) fn notes(cluster: &Cluster) -> impl Iterator<Item = String> {
    let skips_backups = cluster.is_paused()
        && (cluster.operator()).is_some_and(|it| it.spec.backup_schedule.is_some());
    let backups =
        skips_backups.then(|| "the operator takes no backups while it is paused".to_owned());
    backups
        .into_iter()
        .chain(next_release::find_obstacle(cluster))
}
