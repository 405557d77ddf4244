//! Examines a cluster. This is the only place that reads the evidence of an assessment, so every
//! command finds the same problems.

mod certificates;
mod inventory;
mod objects;
mod seals;
mod servers;

use std::time::Duration;

use futures::{FutureExt as _, future::LocalBoxFuture};

use super::{Kube, Ports, data_version::in_containers};
use crate::{
    decide::{
        assessment::Context,
        facts::{data_version, storage_advice},
    },
    model::{
        evidence::{Evidence, VolumeVersion},
        fact::Fact,
        names::PodName,
        observation::Observation,
        repair::Repair,
        server::pod_client::PodClients,
    },
    ports::{BaoNodes, Clock, Inspection, PortError, Probes, within},
};

/// The time limit for one read from Kubernetes.
const TIMEOUT: Duration = Duration::from_secs(15);

/// Why a cluster is examined. This selects what is reused, and whether the token is sent.
#[derive(Clone, Copy)]
pub(crate) enum Occasion<'a> {
    /// A report on the cluster as it is.
    Report,
    /// Preflight has read the Services, the configuration and the pending change. They can be proposed.
    Preflight(&'a Evidence),
    /// A run waits or has halted, possibly for this pod. The run can see a symptom that one
    /// observation does not show, such as an ignored step-down. No token is sent.
    Run(Option<&'a PodName>),
    /// A repair has its own record, and decides itself which server may receive the token.
    Repair(Option<&'a Repair>, Inspection),
}

impl<'a> Occasion<'a> {
    const fn suspect(self) -> Option<&'a PodName> {
        match self {
            Self::Run(pod) => pod,
            Self::Report | Self::Preflight(..) | Self::Repair(..) => None,
        }
    }
}

pub(crate) struct Examiner<'a, K, B, C> {
    kube: &'a K,
    nodes: &'a B,
    ports: Ports<'a, K, B, C>,
    clients: Option<&'a PodClients>,
}

impl<'a, K, B, C: Clock> Examiner<'a, K, B, C> {
    pub(crate) const fn new(kube: &'a K, nodes: &'a B, clock: &'a C, request: Duration) -> Self {
        Self {
            kube,
            nodes,
            ports: Ports::new(kube, nodes, clock, request),
            clients: None,
        }
    }

    /// Adds what the connections to the servers have shown.
    pub(crate) const fn with_clients(mut self, clients: &'a PodClients) -> Self {
        self.clients = Some(clients);
        self
    }

    fn read<T>(
        &self,
        call: impl Future<Output = Result<T, PortError>>,
    ) -> impl Future<Output = Result<T, PortError>> {
        within(self.ports.clock, TIMEOUT, call)
    }
}

impl<K: Kube, B: BaoNodes + Probes, C: Clock> Examiner<'_, K, B, C> {
    pub(crate) fn examine<'a>(
        &'a self,
        observed: &'a Observation,
        occasion: Occasion<'a>,
    ) -> LocalBoxFuture<'a, Evidence> {
        self.evidence(observed, occasion).boxed_local()
    }

    async fn evidence(&self, observed: &Observation, occasion: Occasion<'_>) -> Evidence {
        let Some(set) = observed.voters.known() else {
            return match occasion {
                Occasion::Preflight(known) => known.clone(),
                _ => Evidence::unread(),
            };
        };
        let repair = Box::pin(self.unfinished_repair(observed, occasion)).await;
        let compared = async {
            let configuration = Box::pin(self.configuration(observed, occasion)).await;
            let pending = Box::pin(self.pending(observed, &configuration, occasion)).await;
            (configuration, pending)
        };
        let is_thorough = matches!(occasion, Occasion::Report | Occasion::Preflight(..));
        let tested = async {
            let mut tested = Box::pin(servers::test(self.ports, observed)).await;
            if is_thorough {
                tested.namespaces = Box::pin(self.namespace_seals(observed)).await;
                tested.certificates = Box::pin(self.certificates(observed)).await;
            }
            tested
        };
        let (tested, (configuration, pending), services, nodes, inventory, mounted) = futures::join!(
            Box::pin(tested),
            Box::pin(compared),
            Box::pin(self.services(occasion)),
            Box::pin(self.kube_nodes(observed, occasion)),
            Box::pin(self.inventory(observed, repair.as_ref())),
            Box::pin(objects::read_mounted(self.ports, observed, occasion)),
        );
        let mut evidence = Evidence {
            hold: Fact::Known(self.kube.rollout_hold()),
            pending,
            configuration,
            services,
            nodes,
            inventory,
            mounted,
            repair,
            ..tested
        };
        if matches!(occasion, Occasion::Report) && servers::has_cordoned_node(observed, &evidence) {
            evidence.in_contact = Box::pin(servers::in_contact(self.ports, observed)).await;
        }
        evidence.inventory.data_prefix = storage_advice::data_prefix(evidence.servers());
        Box::pin(servers::read_logs(
            self.ports,
            observed,
            occasion.suspect(),
            &mut evidence,
        ))
        .await;
        Box::pin(self.read_seals(observed, &mut evidence)).await;
        evidence.migration_logs = Box::pin(self.migration_logs(observed, &evidence)).await;
        evidence.markers = Box::pin(self.markers(observed, evidence.repair.as_ref())).await;
        if evidence.inventory.deleting().next().is_some() {
            evidence.replaced_key = Box::pin(self.replaced_key(observed, evidence.servers())).await;
        }
        let context = Context {
            observed,
            evidence: &evidence,
        };
        let lacks_version =
            matches!(occasion, Occasion::Report) && data_version::needs_volume(observed);
        if lacks_version || context.newer_leader().is_some() {
            evidence.revisions = self.read(self.kube.template_history(set)).await.into();
        }
        if lacks_version && evidence.revisions.known().is_none_or(Vec::is_empty) {
            evidence.revisions = self.read(self.kube.named_templates(set)).await.into();
        }
        if lacks_version && data_version::is_in_doubt(observed, &evidence) {
            let read = in_containers(self.kube, self.ports.clock, observed, evidence.servers());
            evidence.volume_version = Box::pin(read)
                .await
                .map_or(VolumeVersion::NotRead, VolumeVersion::Known);
        }

        evidence
    }
}
