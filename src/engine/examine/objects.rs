//! Reads the Kubernetes objects around the pods: the configuration, the Services and the nodes.

use std::collections::BTreeSet;

use futures::future::join_all;

use super::{Examiner, Occasion, TIMEOUT};
use crate::{
    decide::facts::pending,
    engine::{Kube, Ports},
    model::{
        config::{pending_change::Pending, server_config::Server},
        evidence::unread,
        fact::Fact,
        kubernetes::{claim::MountedClaim, kube_node::Nodes, service::Service},
        names::PodName,
        observation::Observation,
        repair::Repair,
    },
    ports::{Clock, Inspection, Workloads as _, within},
};

impl<K: Kube, B, C: Clock> Examiner<'_, K, B, C> {
    pub(super) async fn unfinished_repair(
        &self,
        observed: &Observation,
        occasion: Occasion<'_>,
    ) -> Option<Repair> {
        if let Occasion::Repair(repair, _) = occasion {
            return repair.cloned();
        }
        observed
            .cluster
            .known()
            .filter(|it| it.has_unfinished_repair())?;
        self.read(self.kube.recorded()).await.ok()?.repair
    }

    pub(super) async fn configuration(
        &self,
        observed: &Observation,
        occasion: Occasion<'_>,
    ) -> Fact<Vec<Server>> {
        let inspection = match occasion {
            Occasion::Preflight(known) => return known.configuration.clone(),
            Occasion::Repair(_, inspection) => inspection,
            // The operator applies a configuration at once, so no change is pending.
            _ if !observed.has_user_template() => return unread(),
            // Only the container knows the directory that it used before the ConfigMap changed. If a
            // server does not respond, its node may be down, and the read would only delay the diagnosis.
            _ if observed
                .nodes
                .values()
                .all(|it| it.health.known().is_some()) =>
            {
                Inspection::Containers
            }
            _ => Inspection::Objects,
        };
        let Some((cluster, set)) = observed.cluster.known().zip(observed.voters.known()) else {
            return unread();
        };
        Fact::from(self.ports.kube.servers(cluster, set, inspection).await)
    }

    pub(super) async fn pending(
        &self,
        observed: &Observation,
        configuration: &Fact<Vec<Server>>,
        occasion: Occasion<'_>,
    ) -> Pending {
        if let Occasion::Preflight(known) = occasion {
            return known.pending.clone();
        }
        // A run or a repair must not wait for a command in each pod.
        let inspection = match occasion {
            Occasion::Report => Inspection::Containers,
            _ => Inspection::Objects,
        };
        match (pending::find_comparable(observed), configuration) {
            (Err(pending), _) => pending,
            (Ok(_), Fact::Unknown(why)) => Pending::Failed(why.to_string()),
            (Ok((_, set)), Fact::Known(configuration)) => {
                match self
                    .read(self.kube.differences(set, configuration, inspection))
                    .await
                {
                    Ok(differences) => Pending::of(&differences, observed),
                    Err(error) => Pending::Failed(error.to_string()),
                }
            }
        }
    }

    pub(super) async fn services(&self, occasion: Occasion<'_>) -> Fact<Vec<Service>> {
        match occasion {
            Occasion::Preflight(known) => known.services.clone(),
            _ => self.read(self.kube.services()).await.into(),
        }
    }

    /// Reads the nodes of the pods that are not Ready, and for a report those of all pods. Other nodes
    /// matter only if a server needs one, or if all servers are in the same place.
    pub(super) async fn kube_nodes(&self, observed: &Observation, occasion: Occasion<'_>) -> Nodes {
        let is_report = matches!(occasion, Occasion::Report);
        let pods = || observed.workloads().flat_map(|set| &set.pods);
        let wanted = pods().filter(|it| is_report || !it.ready);
        let names: BTreeSet<&String> = wanted.filter_map(|it| it.node.as_ref()).collect();
        let own = join_all(names.iter().map(|it| self.read(self.kube.node(it)))).await;
        let own: Vec<_> = own.into_iter().flatten().collect();
        let zones: BTreeSet<&String> = own.iter().filter_map(|it| it.zone.as_ref()).collect();
        let are_together = is_report && pods().count() > 1 && (own.len() == 1 || zones.len() == 1);
        let is_planned = matches!(occasion, Occasion::Repair(Some(_), _));
        let mut nodes = if are_together || !is_planned && own.iter().any(|it| !it.ready) {
            self.read(self.kube.some_nodes()).await.unwrap_or_default()
        } else {
            Nodes::default()
        };
        nodes.extend(own);
        nodes
    }
}

pub(super) async fn read_mounted<K: Kube, B, C: Clock>(
    ports: Ports<'_, K, B, C>,
    observed: &Observation,
    occasion: Occasion<'_>,
) -> Fact<Vec<MountedClaim>> {
    let Occasion::Run(_) = occasion else {
        return unread();
    };
    let pods: Vec<PodName> = observed.possible_voters().collect();
    within(ports.clock, TIMEOUT, ports.kube.claims(&pods))
        .await
        .into()
}
