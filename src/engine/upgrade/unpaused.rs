//! Interrupts a pending write when the operator is unpaused, so that the run can react in time.

use std::time::Duration;

use super::reconcile::Engine;
use crate::{
    engine::{Bao, Kube},
    model::{
        cluster::Cluster,
        kubernetes::workload::UpdateStrategy,
        observation::Observation,
        run::action::{Action, Hold},
    },
    ports::{Checkpoints as _, Clock, Freshness, Workloads as _},
};

/// How long to wait before resending a write that sets the update strategy while the operator is
/// unpaused. Unless the write takes effect, Kubernetes replaces the next pod within about six
/// seconds. Resending is safe because the write is conditional.
const URGENT: Duration = Duration::from_secs(2);

impl<K: Kube, B: Bao, C: Clock> Engine<'_, K, B, C> {
    /// Resolves when the run should stop waiting for the response to `action`. There are two cases:
    ///
    /// 1. The operator gets unpaused while the voters' update strategy is `OnDelete`. Within 2 s,
    ///    the operator lets the StatefulSet controller replace every old pod
    ///    (`docs/facts/operator.md` P20), so the run cannot wait for a lost response to time out.
    /// 2. The operator is already unpaused, and `action` sets the update strategy to prevent those
    ///    replacements. The future resolves after `URGENT`, so that the write is sent again.
    pub(super) async fn unpaused(&self, action: &Action, observed: &Observation) {
        let is_unpaused = observed
            .cluster
            .known()
            .is_some_and(|it| self.run.is_unpaused(it));
        if is_unpaused && matches!(action, Action::Hold { .. }) {
            return self.ports.clock.sleep(URGENT).await;
        }
        let voters = observed.voters.known();
        // Also watch during a write that sets `OnDelete`: it can take effect long before its
        // response arrives.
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
            // In other runs, the operator itself uses `OnDelete`.
&& self.run.kind().uses_partition()
// Exclude the actions that unpause the operator on purpose.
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
    cluster.is_paused()
}
