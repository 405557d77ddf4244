//! Observes the cluster for one repair decision.

use futures::future::join_all;

use super::Repairer;
use crate::{
    decide::{
        assessment::{assess, without},
        facts::{cluster_ids, leadership, server_log::OTHER_TLS_KEY, storage_type},
        observed::voters_from_logs::{NAMES_MEMBER, newest},
        repair::{REMOVE_PEER, Removal, View, check_token, kept_cluster, resolve_mirrors},
    },
    engine::{
        Kube,
        examine::{Examiner, Occasion},
    },
    model::{
        config::server_config::Server,
        fact::Fact,
        inventory::{Binding, Inventory},
        kubernetes::{
            template_revision::TemplateRevision,
            workload::{Pod, Workload},
        },
        names::PodName,
        observation::Observation,
        repair::{Claim, ClaimState, CurrentMounts, Goal, Mounts, Repair, Step},
        server::{node::NodeView, raft::Membership},
    },
    ports::{BaoNodes, Clock, Inspection, Workloads as _, repair::RepairNodes, within},
};

/// The timeout for a request to a server, which does not respond while it applies a snapshot.
const LOOKUP: std::time::Duration = std::time::Duration::from_secs(5);

impl<K: Kube, B: BaoNodes + RepairNodes, C: Clock> Repairer<'_, K, B, C> {
    pub(super) const fn examiner(&self) -> Examiner<'_, K, B, C> {
        Examiner::new(
            self.kube,
            self.nodes,
            self.clock,
            self.settings.request_timeout,
        )
    }

    pub(crate) async fn view(&self, repair: Option<&Repair>) -> View {
        Box::pin(self.survey(repair, Inspection::Objects)).await.0
    }

    /// Reads the claims and volumes again after a repair that was planned with `before`.
    pub(crate) async fn inventory(&self, repair: &Repair, before: &View) -> Inventory {
        self.examiner()
            .inventory(&before.observed, Some(repair))
            .await
    }

    async fn reserved(
        &self,
        repair: Option<&Repair>,
        claims: &[(PodName, Fact<Option<Claim>>)],
    ) -> Vec<PodName> {
        let volumes = repair.iter().flat_map(|it| &it.volumes).zip(claims);
        let lookups = volumes.map(async |(volume, (pod, claim))| {
            let claim = claim.known()?.as_ref();
            if !claim.is_none_or(|it| it.state == ClaimState::Pending) {
                return None;
            }
            let name = volume.bound_to.as_ref()?;
            let found = self.api(self.kube.volume(name)).await.ok()??;
            (found.binding == Binding::Reserved(volume.claim.clone())).then(|| pod.clone())
        });
        join_all(lookups).await.into_iter().flatten().collect()
    }

    /// Observes the cluster. Returns the view, and the ID of the OpenBao cluster whose data the
    /// repair keeps, if that is known.
    pub(super) async fn survey(
        &self,
        repair: Option<&Repair>,
        inspection: Inspection,
    ) -> (View, Option<String>) {
        let mut all = Box::pin(self.observe()).await;
        if let Fact::Known(cluster) = &mut all.cluster
            && cluster.has_unfinished_repair()
        {
            cluster.run = self.run.borrow().clone();
        }
        resolve_mirrors(&mut all);
        let evidence = self
            .examiner()
            .examine(&all, Occasion::Repair(repair, inspection))
            .await;
        let whole = assess(&all, &evidence);
        let id = match repair {
            Some(repair) => repair.cluster_id.clone(),
            None => kept_cluster(self.settings.request, &all, &whole),
        };
        let groups = cluster_ids::groups(&all).into_iter();
        let others = groups.filter(|(other, _)| id.as_deref().is_some_and(|id| id != *other));
        let foreign: Vec<PodName> = others.flat_map(|(_, pods)| pods).cloned().collect();
        let mut observed = without(&all, &foreign);
        if !foreign.is_empty() {
            observed.membership = Fact::not_read("the cluster has no leader");
        }
        // Reading the members sends the token to the leader, so do it only if the ID of the cluster
        // to keep is known. After a restore, for example, the ID is unknown.
        let other_list = if id.is_some() && storage_type::other_than_raft(&observed).is_none() {
            Box::pin(self.members(&mut observed, repair)).await
        } else {
            None
        };
        // A repair compares configurations across restarts, so they must not depend on who responds.
        let configured = |it: &Server| Server {
            reported: None,
            ..it.clone()
        };
        let servers =
            (evidence.configuration.as_ref()).map(|it| it.iter().map(configured).collect());
        let mut markers = evidence.markers.clone();
        markers.retain(|pod, _| !foreign.contains(pod));
        let volumes = repair.iter().flat_map(|it| &it.volumes);
        let claims = volumes.map(async |it| {
            (
                it.pod.clone(),
                self.api(self.kube.claim(&it.claim)).await.into(),
            )
        });
        let pods = observed.workloads().flat_map(|set| &set.pods);
        let shares = pods.map(async |pod| {
            repair?.temporary_server()?;
            observed.node(&pod.pod.name)?.health.known()?;
            let shares = within(self.clock, LOOKUP, self.nodes.seal_report(pod)).await;
            Some((pod.pod.name.clone(), shares.ok()?.shares))
        });
        let (claims, shares) = futures::join!(join_all(claims), join_all(shares));
        // The marker shows that the leader has the data from before the restore, so it may receive
        // the token. A server with the snapshot can keep naming another leader.
        let has_old_data = |it: &Pod| markers.get(&it.pod.name) == Some(&Fact::Known(true));
        if self.settings.request.goal == Goal::Cancel
            && repair.is_some_and(|it| it.marker.is_some() && !it.reinitializes())
            && leadership::sole_claimant(&observed).is_some_and(has_old_data)
        {
            Box::pin(self.members(&mut observed, repair)).await;
        }
        let mut view = View {
            reserved: Box::pin(self.reserved(repair, &claims)).await,
            markers,
            claims: claims.into_iter().collect(),
            shares: shares.into_iter().flatten().collect(),
            has_tls_mismatch: Box::pin(self.has_tls_mismatch(repair, &observed)).await,
            has_self_init: self.api(self.kube.has_self_init()).await.into(),
            assessment: assess(&observed, &evidence),
            inventory: evidence.inventory,
            temporary: evidence.temporary,
            nodes_off: self.settings.request.options.nodes_off.clone(),
            revisions: self.revisions(repair, &observed).await,
            blank: Vec::new(),
            replaced_key: None,
            current_mounts: CurrentMounts::Unknown("the mounts were not read".to_owned()),
            scan: None,
            mounts: Mounts::default(),
            removal: Box::pin(self.removal(repair, &observed)).await,
            observed,
            foreign,
            whole,
            servers,
            other_list,
        };
        view.mounts = Box::pin(self.mounts(repair, &view)).await;
        (view, id)
    }

    async fn revisions(
        &self,
        repair: Option<&Repair>,
        observed: &Observation,
    ) -> Fact<Vec<TemplateRevision>> {
        match (repair, &self.settings.request.goal, observed.voters.known()) {
            (None, Goal::Start, Some(set)) => {
                self.api(self.kube.template_history(set)).await.into()
            }
            _ => Fact::not_read("the revisions were not read"),
        }
    }

    async fn removal(&self, repair: Option<&Repair>, observed: &Observation) -> Removal {
        let is_operator = observed
            .cluster
            .known()
            .is_some_and(|it| !it.platform().has_root_token());
        let mentions = match (
            repair,
            &self.settings.request.goal,
            leadership::sole_claimant(observed),
        ) {
            (Some(repair), ..) if repair.keeps_membership() => Vec::new(),
            (None, Goal::Member { pod }, Some(leader)) if is_operator => {
                // A known member list shows that this leader may receive the token.
                if observed.membership.known().is_some()
                    && self
                        .ports()
                        .nodes
                        .login(leader, &[REMOVE_PEER.0])
                        .await
                        .is_ok_and(|it| check_token(&it, &[REMOVE_PEER]).is_ok())
                {
                    return Removal::Required;
                }
                self.ports()
                    .kube
                    .log_lines(leader, &format!("{pod}."))
                    .await
            }
            _ => return Removal::Required,
        };
        Removal::Unavailable { mentions }
    }

    async fn has_tls_mismatch(&self, repair: Option<&Repair>, observed: &Observation) -> bool {
        let pods = || observed.workloads().flat_map(|set| &set.pods);
        let is_restarting = repair.and_then(Repair::step) == Some(&Step::RollingRestart);
        if !is_restarting || !pods().all(|it| it.ready && !it.terminating) {
            return false;
        }
        let kube = self.ports().kube;
        let logs = join_all(pods().map(|pod| kube.log_lines(pod, OTHER_TLS_KEY))).await;
        logs.iter().any(|lines| !lines.is_empty())
    }

    /// Fills in `observed.membership` from the only server that claims to lead, even if no majority
    /// confirms it.
    ///
    /// If that is not possible, returns a member list from another source:
    ///
    /// - If there is no leader, a new quorum repair uses the survivor's own list, and the
    ///   removal of a peer uses that of any unsealed server.
    /// - If the leader's list cannot be read, a join step takes the list from the leader's log.
    ///
    /// The read fails if, for example, the token is newer than the restored data.
    async fn members(
        &self,
        observed: &mut Observation,
        repair: Option<&Repair>,
    ) -> Option<Membership> {
        let ports = self.ports();
        let names: Vec<PodName> = observed.workloads().flat_map(Workload::pod_names).collect();
        let Some(leader) = leadership::sole_claimant(observed).cloned() else {
            let is_unsealed =
                |pod: &&PodName| observed.node(pod).is_some_and(NodeView::is_unsealed);
            let source = match (repair, &self.settings.request.goal) {
                (None, Goal::Quorum { survivor, .. }) => survivor,
                (Some(it), _) if matches!(it.step()?, Step::RemovePeer { .. }) => {
                    names.iter().find(is_unsealed)?
                }
                _ => return None,
            };
            return ports
                .nodes
                .own_members(observed.pod(source)?, &names)
                .await
                .ok();
        };
        if observed.membership.known().is_none() {
            observed.membership = ports.nodes.membership(&leader, &names).await.into();
            leadership::match_members(observed);
        }
        if let Fact::Known(list) = &mut observed.membership {
            if list.autopilot.is_none() && list.peers.iter().any(|peer| !peer.voter) {
                list.autopilot = ports.nodes.autopilot(&leader).await.ok();
            }
            return None;
        }
        matches!(repair?.step()?, Step::Join { .. } | Step::Verify).then_some(())?;
        let lines = ports.kube.log_lines(&leader, NAMES_MEMBER).await;
        Some(newest(lines.iter().map(String::as_str), &names)?.members)
    }
}
