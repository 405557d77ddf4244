//! The reads that verify new pods: their node IDs, and the Services that select them.

use std::time::Duration;

use super::{reconcile::Engine, run_state::RunState};
use crate::{
    decide::safety::{
        gates,
        node_id::{self, RAFT_LOG},
        services,
    },
    engine::{Bao, Kube},
    model::{
        fact::Fact,
        kubernetes::workload::{Pod, Workload},
        observation::Observation,
        run::blocker::Blocker,
        server::{node::NodeView, raft::Identity},
    },
    ports::{Clock, Inspection, Workloads},
};

/// How long to cache the Services. No watch reports their changes.
const SERVICES_AGE: Duration = Duration::from_secs(10);
/// How long to cache a failed read of the Services, or any read while the run waits for a Service.
const AWAITED_SERVICES_AGE: Duration = Duration::from_millis(500);

impl<K: Kube, B: Bao, C: Clock> Engine<'_, K, B, C> {
    pub(super) async fn inspect_new_pods(&self, run_state: &mut RunState, observed: &Observation) {
        // Skip these reads during a step-down: clients are waiting, so the next decision must not
        // be delayed.
        if run_state.history.pending_step_down().is_some() {
            return;
        }
        self.read_services(run_state).await;
        for set in observed.workloads() {
            for pod in set
                .pods
                .iter()
                .filter(|pod| gates::is_new(pod, set, &self.run))
            {
                let node = observed.node(&pod.pod.name);
                if node.is_some_and(NodeView::is_unsealed)
                    && !run_state.history.identities.contains_key(&pod.pod.uid)
                {
                    let identity = self.identity(pod, set, observed).await;
                    let identities = &mut run_state.history.identities;
                    identities.insert(pod.pod.uid.clone(), identity);
                }
            }
        }
    }

    async fn read_services(&self, run_state: &mut RunState) {
        let is_awaited = |blocker: &Blocker| {
            matches!(
                blocker,
                Blocker::NotSelected { .. } | Blocker::LeaderUnreached { .. }
            )
        };
        let max_age = match &run_state.history.services {
            None => Duration::ZERO,
            Some(Fact::Known(_)) if !run_state.told.iter().any(is_awaited) => SERVICES_AGE,
            Some(_) => AWAITED_SERVICES_AGE,
        };
        let now = self.ports.clock.monotonic();
        if services::are_tracked(&self.run)
            && now.saturating_sub(run_state.services_read) >= max_age
        {
            run_state.history.services = Some(self.ports.kube.services().await.into());
            run_state.services_read = now;
        }
    }

    /// Finds the server's Raft node ID in its startup log, its response header or its
    /// configuration, in that order. Returns `None` if none of them has it, for example because the
    /// ID is stored only on the volume.
    async fn identity(
        &self,
        pod: &Pod,
        set: &Workload,
        observed: &Observation,
    ) -> Option<Identity> {
        let kube = &self.ports.kube;
        let name = &pod.pod.name;
        let header = observed.node(name)?.health.known()?.node_id.clone();
        let cluster = observed.cluster.known()?;
        if cluster.platform().names_nodes_after_pods() {
            return header.map(Identity::new);
        }
        let logged = node_id::from_log(name, &kube.log_lines(pod, RAFT_LOG).await);
        if logged.is_some() || header.is_some() {
            return logged.or(header.map(Identity::new));
        }
        let servers = kube.servers(cluster, set, Inspection::Objects).await.ok()?;
        let server = servers.into_iter().find(|server| server.pod == *name)?;
        let config = server.running.filter(|config| config.gap.is_none())?;
        config.node_id.map(Identity::new)
    }
}
