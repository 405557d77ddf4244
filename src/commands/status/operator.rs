//! Finds out whether the cluster's operator runs.

use crate::{
    commands::connect::session::KubeSession,
    decide::operator::reconciliation,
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
    if !cluster.platform().is_reconciled() {
        return None;
    }
    let read = k8s::stopped_operator(&kubernetes.own);
    if let Ok(stopped) = within(&kubernetes.clock, kubernetes.request_timeout, read).await {
        return stopped.map(|it| format!("no operator runs: Deployment {it} has no Ready pod"));
    }
    cluster.status.condition("Available")?;
    (!reconciliation::has_seen(cluster, cluster.generation)).then(|| {
        "the operator has not processed the latest change to the spec. If that lasts, check that \
         it runs"
            .to_owned()
    })
}
