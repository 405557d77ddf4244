//! Reads the claims of a cluster, and the volumes that a decision can depend on.

use std::collections::BTreeSet;

use futures::future::join_all;

use super::{Examiner, TIMEOUT};
use crate::{
    model::{
        config::server_config::Server,
        fact::Fact,
        inventory::Inventory,
        names::PodName,
        observation::Observation,
        repair::{ClaimState, Repair},
        server::node::NodeView,
    },
    ports::{Clock, PortError, repair::RepairKube, within},
};

impl<K: RepairKube, B, C: Clock> Examiner<'_, K, B, C> {
    /// A healthy cluster costs one request. Volumes are read only for the pods that are not Ready and the
    /// claims that are being deleted, unless `repair` has retired some: the result must then show whether
    /// any claim uses their storage.
    pub(crate) async fn inventory(
        &self,
        observed: &Observation,
        repair: Option<&Repair>,
    ) -> Inventory {
        let Some(set) = observed.voters.known() else {
            return Inventory::default();
        };
        let kube = self.kube;
        let clock = self.ports.clock;
        let claims = within(clock, TIMEOUT, kube.all_claims(set)).await;
        let mut inventory = claims.unwrap_or_else(|error| Inventory {
            claims: Fact::Unknown(error.into()),
            ..Inventory::default()
        });
        let retired = repair.into_iter().flat_map(Repair::retired);
        let retired: Vec<&String> = retired.filter_map(|(_, it)| it.volume.as_ref()).collect();
        let is_down = |pod: &PodName| observed.pod(pod).is_some_and(|it| !it.ready);
        let wanted = inventory.all().filter(|(pod, claim)| {
            is_down(pod) || claim.state == ClaimState::Deleting || !retired.is_empty()
        });
        let names: BTreeSet<&String> = wanted
            .filter_map(|(_, it)| it.volume.as_ref())
            .chain(retired.iter().copied())
            .collect();
        let reads = names.into_iter().map(async |name| {
            let volume = within(clock, TIMEOUT, kube.volume(name)).await.ok()??;
            Some((name.clone(), volume))
        });
        let volumes = join_all(reads).await.into_iter().flatten().collect();
        let helpers = inventory.deleting().map(async |(pod, _)| {
            let helper = within(clock, TIMEOUT, kube.helper(pod)).await.ok()?;
            helper.map(|_| pod.clone())
        });
        inventory.helpers = join_all(helpers).await.into_iter().flatten().collect();
        inventory.volumes = volumes;
        inventory
    }

    /// The key file or Secret of a chart cluster's static seal, if no unsealed server has started with its current
    /// contents. This reads the Secret, so call it only before the last unsealed server could restart.
    pub(crate) async fn replaced_key(
        &self,
        observed: &Observation,
        servers: &[Server],
    ) -> Option<String> {
        let set = observed.user_template()?;
        let is_unsealed = |it: &PodName| observed.node(it).is_some_and(NodeView::is_unsealed);
        let unsealed: Vec<&Server> = servers.iter().filter(|it| is_unsealed(&it.pod)).collect();
        let read = async { Ok::<_, PortError>(self.kube.replaced_key(set, &unsealed).await) };
        within(self.ports.clock, TIMEOUT, read).await.ok()?
    }
}
