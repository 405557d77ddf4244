//! The un-pause that cannot wait for an answer.

use std::time::Duration;

use crate::{
    model::{
        action::{Action, Hold},
        cluster::Cluster,
        observation::Observation,
        workload::UpdateStrategy,
    },
    ports::{BaoNodes, Checkpoints as _, Clock, Freshness, Workloads as _},
};

use super::{Kube, reconcile::Engine};

/// How long to wait for the response to a hold that races with an unpaused operator. The write is
/// conditional, so it can be sent again. Kubernetes replaces the next pod within about six seconds.
const URGENT: Duration = Duration::from_secs(2);

impl<K: Kube, B: BaoNodes, C: Clock> Engine<'_, K, B, C> {
    /// Resolves once somebody un-pauses the operator while `OnDelete` is the hold:
    /// within 2 s it lets the StatefulSet controller replace every pod that is old
    /// (`docs/facts/operator.md` P20), and a write whose answer is lost would keep
    /// the run from seeing it for as long as that write may take. If the unpause was already
    /// seen, resolves once the hold that counters it should be sent again.
    pub(super) async fn unpaused(&self, action: &Action, observed: &Observation) {
        let is_unpaused = observed.cluster.known().is_some_and(|it| !is_paused(it));
        if is_unpaused && matches!(action, Action::Hold { .. }) {
            return self.ports.clock.sleep(URGENT).await;
        }
        let voters = observed.voters.known();
        // It may be this very write that makes it so, and has long been done.
        let becomes = matches!(
            action,
            Action::Hold {
                hold: Hold::OnDelete,
                ..
            }
        );
        let holds = voters.is_some_and(|voters| voters.strategy == UpdateStrategy::OnDelete);
        let endangered = (holds || becomes)
            && observed.cluster.known().is_some_and(is_paused)
            // The operator itself gives its colours this strategy.
            && self.run.kind().replaces_pods()
            // Giving the resource back un-pauses it.
            && !matches!(action, Action::Relinquish | Action::Unpause);
        if !endangered {
            return std::future::pending().await;
        }
        loop {
            self.ports.kube.changed().await;
            let seen = Box::pin(self.ports.kube.cluster(Freshness::Watched)).await;
            if seen.is_ok_and(|cluster| !is_paused(&cluster)) {
                return;
            }
        }
    }
}

fn is_paused(cluster: &Cluster) -> bool {
    cluster.spec.paused == Some(true)
}
