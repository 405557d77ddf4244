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

/// How often a slow observation checks the watch for an unpause.
const POLL: Duration = Duration::from_millis(500);

impl<K: Kube, B: BaoNodes, C: Clock> Engine<'_, K, B, C> {
    /// Resolves once somebody un-pauses the operator while `OnDelete` is the hold:
    /// within 2 s it lets the StatefulSet controller replace every pod that is old
    /// (`docs/facts/operator.md` P20), and a write whose answer is lost would keep
    /// the run from seeing it for as long as that write may take.
    pub(super) async fn unpaused(&self, action: &Action, observed: &Observation) {
        // It may be this very write that makes it so, and has long been done.
        let becomes = matches!(
            action,
            Action::Hold {
                hold: Hold::OnDelete,
                ..
            }
        );
        let holds = is_on_delete(observed);
        let endangered = (holds || becomes)
            && self.relies_on_pause(observed)
            // Giving the resource back un-pauses it.
            && !matches!(action, Action::Relinquish | Action::Unpause);
        if !endangered {
            return std::future::pending().await;
        }
        loop {
            self.ports.kube.changed().await;
            if self.is_unpaused().await {
                return;
            }
        }
    }

    /// The same during an observation, which a lost read can delay for seconds.
    pub(super) async fn unpaused_while_observing(&self, is_exposed: bool) {
        if !is_exposed {
            return std::future::pending().await;
        }
        // Waiting for a change would consume the notification that the next wait needs.
        loop {
            self.ports.clock.sleep(POLL).await;
            if self.is_unpaused().await {
                return;
            }
        }
    }

    /// Whether an unpause would let Kubernetes replace the old pods.
    pub(super) fn is_exposed(&self, observed: &Observation) -> bool {
        is_on_delete(observed) && self.relies_on_pause(observed)
    }

    /// Blue/green StatefulSets keep `OnDelete` under the operator as well.
    fn relies_on_pause(&self, observed: &Observation) -> bool {
        observed.cluster.known().is_some_and(is_paused) && self.run.blue_green.is_none()
    }

    async fn is_unpaused(&self) -> bool {
        let seen = Box::pin(self.ports.kube.cluster(Freshness::Watched)).await;
        seen.is_ok_and(|cluster| !is_paused(&cluster))
    }
}

fn is_on_delete(observed: &Observation) -> bool {
    let voters = observed.voters.known();
    voters.is_some_and(|voters| voters.strategy == UpdateStrategy::OnDelete)
}

fn is_paused(cluster: &Cluster) -> bool {
    cluster.spec.paused == Some(true)
}
