//! The rules of `repair`, `restore` and `migrate`: whether one may start, its steps, and what each
//! does next.

mod advice;
mod cancel;
mod checks;
mod failures;

mod last_image;
mod limits;
mod loss;
mod migration;
mod mirrors;
mod new_volume;
mod next;
pub(crate) mod origin;
mod pins;
mod plan;
mod receivers;
mod removal;
mod resume;
mod steps;
mod supply;
mod survivor;
mod temporary;
#[cfg(test)]
mod tests;
mod uncompared;

use std::collections::BTreeMap;

pub(crate) use self::{
    advice::{
        after_cancellation, after_success, remaining_problems, report, restart_read_replicas,
        to_continue, to_end,
    },
    cancel::after_withdrawal,
    checks::{REMOVE_PEER, check_claim, check_token, gets_template, token_paths},
    limits::{check_space, check_upload, staged_upload_time},
    migration::{after_migration, check_same_source, volume_to_scan},
    mirrors::resolve_mirrors,
    new_volume::role_for,
    next::{Act, Attempt, Backup, Decision, Memory, next},
    origin::volume_to_compare,
    pins::check_unchanged,
    plan::{Plan, Proposal, kept_cluster, propose},
    resume::continues,
    supply::check_supply,
    survivor::{check_standstill, may_have_unseen_leader, survivor_choice},
    temporary::containment,
    uncompared::has_restarting_voter,
};
use super::{
    assessment::remedies,
    facts::{held_back, leadership, unreached},
    observed::voters_from_logs::NAMES_MEMBER,
};
use crate::model::{
    advice::next_step::NextStep,
    assessment::{Assessment, ProblemId},
    config::server_config::{self, Server},
    fact::Fact,
    inventory::Inventory,
    kubernetes::{
        template_revision::TemplateRevision,
        workload::{Pod, Workload},
    },
    names::PodName,
    observation::Observation,
    repair::{Claim, CurrentMounts, Mounts, Scan, Volume},
    server::{
        node::{Health, NodeView},
        raft::{Membership, Peer},
    },
};

/// Everything that a repair observed in one poll of the cluster.
#[derive(Debug, Clone)]
pub(crate) struct View {
    /// The observation, without the responses of the `foreign` servers.
    pub(crate) observed: Observation,
    /// The servers that belong to a cluster other than the one whose data the repair keeps.
    pub(crate) foreign: Vec<PodName>,
    /// The servers' health and problems, computed from `observed` and so without the foreign
    /// servers' responses.
    pub(crate) assessment: Assessment,
    /// The assessment that `status` shows, which includes the foreign servers.
    pub(crate) whole: Assessment,
    pub(crate) servers: Fact<Vec<Server>>,
    /// The history of the voters' pod template. Read only for the plan of `repair start`.
    pub(crate) revisions: Fact<Vec<TemplateRevision>>,
    /// Whether the operator adds `initialize` stanzas to the configuration of pod 0, with which an
    /// empty server creates a new cluster.
    pub(crate) has_self_init: Fact<bool>,
    /// The Raft members, if the leader did not return them. They come from the leader's log or, if
    /// there is no leader, from a server whose data the repair keeps.
    pub(crate) other_list: Option<Membership>,
    /// Whether each unsealed server still has the marker, a token that the repair creates before a
    /// restore. A server without it has applied the snapshot.
    pub(crate) markers: BTreeMap<PodName, Fact<bool>>,
    /// The claim of each of the recorded repair's volumes, or `None` if it does not exist.
    pub(crate) claims: BTreeMap<PodName, Fact<Option<Claim>>>,
    pub(crate) inventory: Inventory,
    /// The number of key shares that each server reports, while a temporary cluster can exist.
    pub(crate) shares: BTreeMap<PodName, u32>,
    /// Whether a server reports the key shares of the temporary cluster of an earlier repair.
    pub(crate) temporary: BTreeMap<PodName, Fact<bool>>,
    /// The servers whose claim is gone, but whose volume is reserved for the next one.
    pub(crate) reserved: Vec<PodName>,
    /// Whether a server logs that a peer has another Raft TLS key. Read only during a restart.
    pub(crate) has_tls_mismatch: bool,
    /// The value of `--node-off`.
    pub(crate) nodes_off: Vec<String>,
    pub(crate) removal: Removal,
    /// The empty servers that can join with the files that they have. Read only for a new plan.
    pub(crate) blank: Vec<PodName>,
    /// The file or Secret with the seal's key, if no unsealed server has started with its current contents.
    /// Read only for a new plan.
    pub(crate) replaced_key: Option<String>,
    /// Read only for the plan of a new restore.
    pub(crate) current_mounts: CurrentMounts,
    /// The stores on a standalone server's volume. Read only for the plan of a migration.
    pub(crate) scan: Option<Scan>,
    /// Read only before and after a migration.
    pub(crate) mounts: Mounts,
}

/// Whether a member repair removes the server from Raft.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Removal {
    Required,
    /// The default login of an operator cluster may not, and such a cluster has no root token.
    Unavailable {
        /// The lines of the leader's log that mention the server. They are read only for a new plan.
        mentions: Vec<String>,
    },
}

impl View {
    /// The server that claims to be the leader, if exactly one does. No majority has to confirm it,
    /// because the other servers may not have joined yet.
    pub(crate) fn leader(&self) -> Option<&Pod> {
        leadership::sole_claimant(&self.observed)
    }

    fn health(&self, pod: &PodName) -> Option<&Health> {
        self.observed.node(pod)?.health.known()
    }

    /// Whether a server of any cluster responds.
    pub(crate) fn responds(&self, pod: &PodName) -> bool {
        self.health(pod).is_some() || self.foreign.contains(pod)
    }

    /// Whether a server may be running although it does not respond.
    pub(crate) fn is_unreached(&self, name: &PodName) -> bool {
        let pod = if self.responds(name) {
            None
        } else {
            self.observed.pod(name)
        };
        pod.is_some_and(|it| unreached::may_run(it, &self.observed)) && !self.is_node_off(name)
    }

    /// The node of a server, if both have stopped responding.
    fn lost_node(&self, pod: &PodName) -> Option<&String> {
        if self.condition(pod) != Some(ProblemId::NodeLost) {
            return None;
        }
        self.observed.pod(pod)?.node.as_ref()
    }

    /// The user's statement counts only for a node that Kubernetes has also lost.
    fn is_node_off(&self, pod: &PodName) -> bool {
        self.lost_node(pod)
            .is_some_and(|it| self.nodes_off.contains(it))
    }

    /// Whether a server reports that it has the marker. An expired marker is also absent.
    fn has_marker(&self, pod: &PodName) -> Option<bool> {
        self.markers.get(pod)?.known().copied()
    }

    fn claim(&self, pod: &PodName) -> Option<&Claim> {
        self.claims.get(pod)?.known()?.as_ref()
    }

    pub(crate) fn claims_of(&self, pod: &PodName) -> Option<&[Claim]> {
        self.inventory.claims_of(pod)
    }

    /// The commands that can bring servers back without a loss.
    fn remedies(&self) -> Vec<NextStep> {
        remedies(&self.whole, &self.observed, &self.inventory, self.list())
    }

    /// Whether a pod that may have a claim is missing because a lower one is not Ready.
    fn is_withheld(&self, pod: &PodName) -> bool {
        held_back::holder(pod, &self.observed).is_some() && !self.lacks_data_claim(pod)
    }

    fn lacks_data_claim(&self, pod: &PodName) -> bool {
        self.inventory
            .data_claims_of(pod)
            .is_some_and(|it| it.is_empty())
    }

    fn index(&self, pod: &PodName) -> Option<u64> {
        self.observed.node(pod)?.applied_index()
    }

    /// The last index in a server's Raft log (`docs/facts/openbao.md` O14). Quorum recovery applies
    /// the whole log, so the applied index alone would understate the server's data: a follower can
    /// hold an acknowledged write that it has not applied yet.
    fn last_index(&self, pod: &PodName) -> Option<u64> {
        self.observed.node(pod)?.last_index()
    }

    fn is_unsealed(&self, pod: &PodName) -> bool {
        self.observed.node(pod).is_some_and(NodeView::is_unsealed)
    }

    /// Whether a server is initialized and sealed. An empty server does not count.
    fn is_sealed(&self, pod: &PodName) -> bool {
        self.health(pod)
            .is_some_and(|it| it.initialized && it.sealed)
    }

    fn has_temporary_shares(&self, pod: &PodName) -> bool {
        self.temporary.get(pod) == Some(&Fact::Known(true))
    }

    fn condition(&self, pod: &PodName) -> Option<ProblemId> {
        let mut servers = self.whole.servers.iter();
        servers.find(|it| it.pod == *pod)?.condition
    }

    /// Every pod that the cluster should have, including read replicas.
    fn all_pods(&self) -> Vec<PodName> {
        let sets = self.observed.workloads();
        sets.flat_map(Workload::pod_names).collect()
    }

    /// The pod whose next configuration this server gets. A scale-up uses that of the last voter.
    fn configured_like(&self, pod: &PodName) -> PodName {
        let last = self
            .observed
            .voters
            .known()
            .and_then(|it| it.pod_names().last());
        last.filter(|_| !self.all_pods().contains(pod))
            .unwrap_or_else(|| pod.clone())
    }

    fn server(&self, pod: &PodName) -> Option<&Server> {
        server_config::find(self.servers.known()?, pod)
    }

    /// Whether the leader's log shows that it regards the replaced server as a member.
    fn logs_membership(&self) -> bool {
        let Removal::Unavailable { mentions } = &self.removal else {
            return false;
        };
        self.list().is_none()
            && mentions
                .iter()
                .any(|it| it.contains(NAMES_MEMBER) || it.contains("failed to heartbeat"))
    }

    /// The volume of a server that runs the current template and reports that it has no data.
    pub(crate) fn empty_volume(&self, name: &PodName) -> Option<Volume> {
        self.health(name).filter(|it| !it.initialized)?;
        self.observed.pod(name).filter(|it| {
            self.condition(name) == Some(ProblemId::Empty) && !pins::is_outdated(it, self)
        })?;
        checks::volume(name, self).ok()
    }

    /// Whether a server may count towards the quorum of new writes.
    fn may_store_writes(&self, pod: &PodName) -> bool {
        (self.is_unsealed(pod) || self.is_unreached(pod))
            && !matches!(
                self.condition(pod),
                Some(ProblemId::NodeLost | ProblemId::VolumeFull | ProblemId::NotReplicating)
            )
    }

    fn joins_itself(&self, pod: &PodName) -> bool {
        self.server(pod).is_some_and(|it| it.next.joins_itself)
    }

    fn list(&self) -> Option<&Membership> {
        let reported = self.observed.membership.known().filter(|it| !it.assumed);
        reported.or(self.other_list.as_ref())
    }

    /// The Raft member for this pod, matched by name or else by IP address.
    fn peer(&self, pod: &PodName) -> Option<&Peer> {
        let list = self.list()?;
        list.peer(pod).or_else(|| {
            let ip = self.observed.pod(pod)?.ip.as_deref();
            list.peers.iter().find(|peer| {
                let host = peer.address.rsplit_once(':').map(|(host, _)| host);
                host.map(|it| it.trim_matches(['[', ']'])) == ip && ip.is_some()
            })
        })
    }
}

fn joined<'a>(pods: impl IntoIterator<Item = &'a PodName>) -> String {
    let names: Vec<&str> = pods.into_iter().map(PodName::as_str).collect();
    names.join(", ")
}
