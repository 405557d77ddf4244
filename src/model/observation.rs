//! The state of a cluster, as read in one poll.

use std::collections::BTreeMap;

use jiff::Timestamp;

use crate::model::{
    blue_green::{colour_parts::ColourParts, hook::HookJob, revision::Revision},
    cluster::Cluster,
    fact::Fact,
    kubernetes::{
        budget::DisruptionBudget,
        workload::{Pod, Workload},
    },
    names::{PodName, Pool},
    run::record::RunRecord,
    server::{node::NodeView, raft::Membership},
};

/// The Kubernetes objects and server responses that one poll read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Observation {
    /// The wall-clock time when the poll finished.
    pub at: Timestamp,
    /// The cluster's OpenBaoCluster, or its equivalent for a Helm chart cluster.
    pub cluster: Fact<Cluster>,
    /// The voters' StatefulSet.
    pub voters: Fact<Workload>,
    /// The read replicas' StatefulSet; `None` if the cluster has none.
    pub read_replicas: Fact<Option<Workload>>,
    /// The second StatefulSet of a blue/green run; `None` if it does not exist. At first, this is
    /// green. Once the OpenBaoCluster's status names green's revision as the current one, green is
    /// in `voters` and this is the old blue StatefulSet.
    pub other_colour: Fact<Option<Workload>>,
    /// The blue/green objects other than the StatefulSets; `None` if the run is not blue/green.
    pub colour_parts: Fact<Option<ColourParts>>,
    /// The Job of the pre-promotion hook; `None` if the Job does not exist, or if the cluster or
    /// run has no hook.
    pub hook: Fact<Option<HookJob>>,
    /// The responses of each pod's server.
    pub nodes: BTreeMap<PodName, NodeView>,
    /// The Raft members, as the leader lists them.
    pub membership: Fact<Membership>,
    /// Whether each pod's server is able to become leader, based on its own response. The servers
    /// are asked only if the next step needs one of them to take over as leader, so this is
    /// otherwise empty.
    pub candidates: BTreeMap<PodName, Fact<bool>>,
    /// The number of evictions that the most restrictive disruption budget allows now; `None`
    /// without a budget.
    pub disruptions_allowed: Fact<Option<i32>>,
    /// The budget that `disruptions_allowed` comes from, if one was read.
    pub budget: Option<DisruptionBudget>,
    /// The names of the cluster's unfinished Jobs: the operator's backup, restore and upgrade Jobs,
    /// or the Helm chart's snapshot Jobs.
    pub active_jobs: Fact<Vec<String>>,
}

impl Observation {
    /// The cluster, if the user's own tool writes its pod template and server configuration.
    pub(crate) fn with_user_template(&self) -> Option<&Cluster> {
        self.cluster.known().filter(|it| it.has_user_template())
    }

    pub(crate) fn has_user_template(&self) -> bool {
        self.with_user_template().is_some()
    }

    /// The voters' StatefulSet, if the user's own tool writes its pod template.
    pub(crate) fn user_template(&self) -> Option<&Workload> {
        self.with_user_template().and(self.voters.known())
    }

    /// The record of the unfinished run, if there is one and it could be read.
    pub(crate) fn recorded_run(&self) -> Option<&RunRecord> {
        self.cluster.known()?.run.known()?.as_ref()
    }

    /// The unfinished run, if it is a cure.
    pub(crate) fn recorded_cure(&self) -> Option<&RunRecord> {
        self.recorded_run().filter(|it| it.is_cure())
    }

    /// Returns the StatefulSet of a pool, if it exists and could be read.
    #[must_use]
    pub fn workload(&self, pool: Pool) -> Option<&Workload> {
        match pool {
            Pool::Voters => self.voters.known(),
            Pool::ReadReplicas => self.read_replicas.known().and_then(Option::as_ref),
        }
    }

    /// Returns the second StatefulSet of a blue/green run, if it exists and could be read.
    #[must_use]
    pub fn other_colour(&self) -> Option<&Workload> {
        self.other_colour.known().and_then(Option::as_ref)
    }

    /// Returns true if green has a StatefulSet. Any of these counts: a second StatefulSet exists,
    /// the voters' StatefulSet has green's name, or the status lists green's revision as the
    /// current (blue) one.
    #[must_use]
    pub fn has_green(&self, green: &Revision) -> bool {
        let cluster = self.cluster.known();
        self.other_colour().is_some()
            || cluster.is_some_and(|cluster| {
                let name = green.statefulset(&cluster.reference.name);
                cluster.blue_revision() == Some(green)
                    || self.voters.known().is_some_and(|set| set.name == name)
            })
    }

    /// Returns mutable references to the StatefulSets that were read, so that details can be added.
    pub fn workloads_mut(&mut self) -> impl Iterator<Item = &mut Workload> {
        let voters = match &mut self.voters {
            Fact::Known(set) => Some(set),
            Fact::Unknown(_) => None,
        };
        let others = [&mut self.read_replicas, &mut self.other_colour];
        let others = others.into_iter().filter_map(|fact| match fact {
            Fact::Known(set) => set.as_mut(),
            Fact::Unknown(_) => None,
        });
        voters.into_iter().chain(others)
    }

    /// Returns the StatefulSets that were read.
    pub fn workloads(&self) -> impl Iterator<Item = &Workload> {
        self.voter_sets().chain(self.workload(Pool::ReadReplicas))
    }

    /// Returns the voters' StatefulSet and the second blue/green StatefulSet, if they were read.
    fn voter_sets(&self) -> impl Iterator<Item = &Workload> {
        self.voters.known().into_iter().chain(self.other_colour())
    }

    /// Returns true unless this is a Helm chart cluster whose latest pod template the StatefulSet
    /// controller has not processed yet. During that delay, the update revision still refers to the
    /// previous template, so no pod appears outdated.
    #[must_use]
    pub fn knows_the_template(&self) -> bool {
        !self.has_user_template() || self.voters.known().is_none_or(Workload::is_observed)
    }

    /// Returns the pods of the voters' StatefulSet and of the second blue/green StatefulSet,
    /// including current non-voters. Omits a server that has initialized a separate cluster during
    /// a blue/green run.
    pub fn candidates_for_leader(&self) -> impl Iterator<Item = &Pod> {
        let pods = self.voter_sets().flat_map(|workload| &workload.pods);
        pods.filter(|pod| !self.has_founded_another(pod))
    }

    /// Returns true if, during a blue/green run, the pod's server has initialized a separate
    /// cluster (`docs/facts/openbao.md` O25). Such a server leads only its own cluster. It must not
    /// count as this cluster's leader, or as a sign that the upgrade has passed its point of no
    /// return.
    fn has_founded_another(&self, pod: &Pod) -> bool {
        let run = self.cluster.known().and_then(|cluster| cluster.run.known());
        let run = run.and_then(Option::as_ref);
        let pinned = run
            .filter(|run| run.kind().changes_membership())
            .and_then(|run| run.target.cluster_id.as_ref());
        pinned.is_some_and(|pinned| {
            let health = self.node(&pod.pod.name).map(|node| &node.health);
            let own = health.and_then(|health| health.known()?.cluster_id.as_ref());
            own.is_some_and(|own| own != pinned)
        })
    }

    /// The names of the pods that may be voters, whether they exist now or not.
    pub fn possible_voters(&self) -> impl Iterator<Item = PodName> {
        self.voter_sets().flat_map(Workload::pod_names)
    }

    /// Returns the pod with this name, from any StatefulSet.
    #[must_use]
    pub fn pod(&self, name: &PodName) -> Option<&Pod> {
        self.workloads()
            .flat_map(|workload| &workload.pods)
            .find(|pod| pod.pod.name == *name)
    }

    /// Returns the StatefulSet that owns this pod name, even if the pod does not exist now.
    #[must_use]
    pub fn set_of(&self, name: &PodName) -> Option<&Workload> {
        self.workloads()
            .find(|workload| workload.pod_names().any(|pod| pod == *name))
    }

    /// Returns a server's responses; `None` if the server was not queried.
    #[must_use]
    pub fn node(&self, pod: &PodName) -> Option<&NodeView> {
        self.nodes.get(pod)
    }
}
