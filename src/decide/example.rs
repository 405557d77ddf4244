//! A healthy, idle cluster fixture that tests modify to set up each situation.

use std::{collections::BTreeMap, time::Duration};

use jiff::Timestamp;

use super::{
    Decision,
    example_parts::{address, cluster, node, peer, pod, target},
    observed::history::History,
    operator::partition::published_progress,
    strategy,
    world::World,
};
use crate::model::{
    chart::Chart,
    cluster::{Cluster, Manager},
    fact::Fact,
    kubernetes::workload::{Pod, UpdateStrategy, Workload},
    names::{PodName, ResourceVersion},
    observation::Observation,
    operation_lock::OperationLock,
    operator::{OperatorCluster, status::UpgradeStatus},
    run::{
        intent::{DriverChange, Order},
        record::RunRecord,
    },
    server::{node::NodeView, raft::Membership},
};

/// All inputs of a decision, held in memory.
#[derive(Debug, Clone)]
pub(crate) struct Example {
    /// The observed state of the cluster.
    pub observed: Observation,
    /// The record of the upgrade run.
    pub run: RunRecord,
    /// What the run remembers from earlier observations and actions.
    pub history: History,
    /// The current time on the run's monotonic clock.
    pub now: Duration,
    /// The maximum time that a new pod may take to start.
    pub start_timeout: Duration,
    /// Whether the upgrade is taken over from the operator or handed over to it.
    pub driver_change: DriverChange,
}

/// The wall-clock time at which every example starts.
#[must_use]
pub(super) fn start() -> Timestamp {
    Timestamp::from_second(1_795_000_000).expect("a moment")
}

/// The OpenBao image reference for `version`.
#[must_use]
pub(super) fn image(version: &str) -> String {
    format!("docker.io/openbao/openbao:{version}")
}

impl Example {
    /// Three voters on `version`, with `prod-0` as leader and no upgrade started.
    #[must_use]
    pub(crate) fn three(version: &str) -> Self {
        Self::of(version, 3)
    }

    /// Like [`Self::three`], with `replicas` voters.
    #[must_use]
    pub(super) fn of(version: &str, replicas: u32) -> Self {
        let pods: Vec<Pod> = (0..replicas).map(|ordinal| pod(ordinal, version)).collect();
        let nodes: BTreeMap<PodName, NodeView> = pods
            .iter()
            .map(|pod| (pod.pod.name.clone(), node(version, pod.ordinal == 0)))
            .collect();
        let membership = Membership {
            peers: pods.iter().map(peer).collect(),
            autopilot: None,
            assumed: false,
        };
        let candidates = pods
            .iter()
            .map(|pod| (pod.pod.name.clone(), Fact::Known(true)))
            .collect();
        let observed = Observation {
            at: start(),
            candidates,
            cluster: Fact::Known(cluster(version, replicas)),
            voters: Fact::Known(Workload {
                name: "prod".to_owned(),
                uid: "sts-uid".to_owned(),
                resource_version: ResourceVersion("10".to_owned()),
                generation: 1,
                observed_generation: 1,
                replicas,
                strategy: UpdateStrategy::RollingUpdate {
                    partition: 0,
                    max_unavailable_above_one: false,
                },
                ordered_ready: true,
                retention: crate::model::kubernetes::retention::ClaimRetention::default(),
                image: Some(image(version)),
                current_revision: format!("prod-{version}"),
                update_revision: format!("prod-{version}"),
                template_by: None,
                is_managed_by_baoctl: false,
                grace_seconds: 30,
                min_ready_seconds: 0,
                spares_sealed: Fact::Known(true),
                maintenance: false,
                maintenance_ours: false,
                rendered: None,
                operator_hold: false,
                config_hash: None,
                startup_seconds: 0,
                probe_seconds: 0,
                pods,
                warnings: Vec::new(),
            }),
            read_replicas: Fact::Known(None),
            other_colour: Fact::Known(None),
            colour_parts: Fact::Known(None),
            hook: Fact::Known(None),
            nodes,
            membership: Fact::Known(membership),
            disruptions_allowed: Fact::Known(Some(1)),
            budget: None,
            active_jobs: Fact::Known(Vec::new()),
        };
        let run = RunRecord {
            from_image: Some(image(version)),
            order: Order::ReverseOrdinal,
            newest_active: Some(version.parse().expect("a version")),
            ..RunRecord::new(
                "20261123-abcd".to_owned(),
                "alice".to_owned(),
                start(),
                version.parse().expect("a version"),
                target(replicas),
            )
        };
        Self {
            observed,
            run,
            history: History::default(),
            now: Duration::from_secs(1000),
            start_timeout: crate::decide::facts::limits::START_TIMEOUT,
            driver_change: DriverChange::None,
        }
    }

    /// Three voters with an upgrade in progress and no pod replaced yet.
    ///
    /// The run holds the lock, is recorded, and has paused the operator, which is idle. The spec,
    /// status and pod template name the target, and the partition holds back every pod. Every
    /// server is caught up and the leader is stable.
    #[must_use]
    pub(super) fn under_way(version: &str, order: Order) -> Self {
        Self::under_way_with(version, order, 3)
    }

    pub(super) fn under_way_with(version: &str, order: Order, replicas: u32) -> Self {
        let mut example = Self::of(version, replicas);
        example.run.order = order;
        let run = example.run.clone();
        {
            let cluster = example.cluster();
            cluster.operated().spec.paused = Some(true);
            cluster.spec.version = "2.7.2".to_owned();
            cluster.spec.image = Some(image("2.7.2"));
            cluster.run = Fact::Known(Some(run.clone()));
            cluster.operated().status.operation_lock = Some(OperationLock {
                operation: "Upgrade".to_owned(),
                holder: run.holder(),
                message: None,
                renewed_at: None,
            });
            cluster.operated().status.upgrade = Some(UpgradeStatus {
                target_version: "2.7.2".to_owned(),
                from_version: version.to_owned(),
                started_at: Some(start()),
                current_partition: replicas,
                completed_pods: Vec::new(),
                failure_reason: None,
                failure_message: None,
                inputs: None,
            });
            let workload = example.voters_mut();
            workload.image = Some(image("2.7.2"));
            workload.update_revision = "prod-2.7.2".to_owned();
            workload.strategy = UpdateStrategy::RollingUpdate {
                partition: replicas,
                max_unavailable_above_one: false,
            };
        }
        example.history.begun = true;
        example.history.operator_quiet = true;
        example.history.published = Some((replicas, Vec::new()));
        example.settle();
        example
    }

    /// Advances time and commits entries until every responding server is caught up and the leader
    /// is stable.
    pub(super) fn settle(&mut self) {
        for _ in 0..4 {
            self.commit();
            self.pass(Duration::from_secs(5));
        }
    }

    /// Advances the clock by `later` and records one observation.
    pub(super) fn pass(&mut self, later: Duration) {
        self.now += later;
        self.observed.at = start() + self.now;
        for node in self.observed.nodes.values_mut() {
            if let Fact::Known(health) = &mut node.health {
                health.server_time = Some(start() + self.now);
            }
        }
        self.history.observe(&self.observed, self.now);
    }

    /// Borrows the fixture as the input of a decision.
    pub(super) fn world(&self) -> World<'_> {
        World {
            run: &self.run,
            driver_change: self.driver_change,
            start_timeout: self.start_timeout,
            observed: &self.observed,
            history: &self.history,
            now: self.now,
        }
    }

    /// Returns the next decision, and records it in the history if it is a wait.
    pub(super) fn decide(&mut self) -> Decision {
        let decision = strategy::decide(&self.world());
        if let Decision::Wait { blockers } = &decision {
            self.history.wait(blockers, self.now);
        }
        decision
    }

    /// Commits one Raft entry and applies it on every responding server.
    pub(super) fn commit(&mut self) {
        for node in self.observed.nodes.values_mut() {
            if let Fact::Known(answer) = &mut node.leader {
                answer.committed_index = answer.committed_index.map(|index| index + 1);
                answer.applied_index = answer.applied_index.map(|index| index + 1);
            }
        }
    }

    /// The voters' StatefulSet.
    #[must_use]
    pub(super) fn voters(&self) -> &Workload {
        self.observed.voters.known().expect("voters")
    }

    /// Mutable access to the voters' StatefulSet.
    pub(super) fn voters_mut(&mut self) -> &mut Workload {
        let Fact::Known(workload) = &mut self.observed.voters else {
            panic!("voters")
        };
        workload
    }

    /// Mutable access to the OpenBaoCluster.
    pub(super) fn chart(&mut self) -> &mut Chart {
        let Manager::Chart(chart) = &mut self.cluster().manager else {
            panic!("a chart cluster")
        };
        chart
    }

    pub(super) fn operator(&mut self) -> &mut OperatorCluster {
        self.cluster().operated()
    }

    pub(super) fn cluster(&mut self) -> &mut Cluster {
        let Fact::Known(cluster) = &mut self.observed.cluster else {
            panic!("a cluster")
        };
        cluster
    }

    /// Mutable access to the responses of server `ordinal`.
    pub(super) fn node(&mut self, ordinal: u32) -> &mut NodeView {
        self.observed
            .nodes
            .get_mut(&PodName::of("prod", ordinal))
            .expect("a node")
    }

    /// Makes server `ordinal` report server `leader` as the leader.
    pub(super) fn names_leader(&mut self, ordinal: u32, leader: u32) {
        if let Fact::Known(answer) = &mut self.node(ordinal).leader {
            answer.leader_address = Some(address(leader));
        }
    }

    /// Makes server `leader` the leader, as reported by every server.
    pub(crate) fn lead(&mut self, leader: u32) {
        let replicas = self.voters().replicas;
        let now = start() + self.now;
        for ordinal in 0..replicas {
            if let Fact::Known(answer) = &mut self.node(ordinal).leader {
                answer.is_self = ordinal == leader;
                answer.leader_address = Some(address(leader));
                answer.active_time = (ordinal == leader).then_some(now);
            }
            if let Fact::Known(health) = &mut self.node(ordinal).health {
                health.server_time = Some(now);
            }
        }
    }

    /// Recreates a pod from the template. The pod is unsealed and Ready, but not yet caught up.
    pub(crate) fn replace(&mut self, ordinal: u32) {
        let version = self.run.target.version.to_string();
        let revision = self.voters().update_revision.clone();
        let mut fresh = pod(ordinal, &version);
        fresh.pod.uid = format!("{}-new", fresh.pod.uid);
        fresh.revision = revision;
        let workload = self.voters_mut();
        workload.pods[ordinal as usize] = fresh;
        let leader = (0..workload.replicas).find(|other| {
            self.observed
                .nodes
                .get(&PodName::of("prod", *other))
                .is_some_and(NodeView::is_active)
        });
        let index = self
            .observed
            .nodes
            .values()
            .filter_map(NodeView::applied_index)
            .max();
        let mut answers = node(&version, false);
        if let Fact::Known(answer) = &mut answers.leader {
            answer.leader_address = leader.map(address);
            answer.committed_index = index;
            answer.applied_index = index;
        }
        self.observed
            .nodes
            .insert(PodName::of("prod", ordinal), answers);
    }

    /// Upgrades one pod: lowers the partition, replaces the pod and lets it catch up.
    pub(super) fn finish(&mut self, ordinal: u32) {
        if let UpdateStrategy::RollingUpdate { partition, .. } = &mut self.voters_mut().strategy {
            *partition = (*partition).min(ordinal);
        }
        self.replace(ordinal);
        self.settle();
        self.publish();
    }

    /// Records the pending progress update as written, if there is one.
    pub(super) fn publish(&mut self) {
        let cluster = self.cluster().clone();
        let due = published_progress::publish(&self.world(), &cluster);
        if let Some(Decision::Act(action)) = due {
            self.history.acted(&action, self.now);
        }
    }
}

impl Cluster {
    /// The operator's parts of an example.
    pub(super) fn operated(&mut self) -> &mut OperatorCluster {
        self.operator_mut().expect("an OpenBaoCluster")
    }
}
