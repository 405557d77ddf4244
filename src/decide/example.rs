//! A cluster to decide about in tests: healthy and at rest, then bent by hand.

use std::{collections::BTreeMap, time::Duration};

use jiff::Timestamp;

use super::{
    Decision,
    example_parts::{address, cluster, node, peer, pod, target},
    observed::history::History,
    operator::published_progress,
    strategy,
    world::World,
};
use crate::model::{
    cluster::{Cluster, OperationLock, UpgradeStatus},
    fact::Fact,
    intent::{DriverChange, Order},
    names::{PodName, ResourceVersion},
    node::NodeView,
    observation::Observation,
    raft::Membership,
    record::RunRecord,
    record_supplement::RecordSupplement,
    workload::{Pod, UpdateStrategy, Workload},
};

/// A world of values.
#[derive(Debug, Clone)]
pub(crate) struct Example {
    /// What is observed.
    pub observed: Observation,
    /// The run that looks at it.
    pub run: RunRecord,
    /// Its memory.
    pub history: History,
    /// Its time.
    pub now: Duration,
    /// What was asked for.
    pub start_timeout: Duration,
    /// Whether it changes hands.
    pub driver_change: DriverChange,
}

/// A moment all examples begin at.
#[must_use]
pub(super) fn start() -> Timestamp {
    Timestamp::from_second(1_795_000_000).expect("a moment")
}

/// The image of a version.
#[must_use]
pub(super) fn image(version: &str) -> String {
    format!("docker.io/openbao/openbao:{version}")
}

impl Example {
    /// Three voters of a version, `prod-0` leading, nothing begun.
    #[must_use]
    pub(crate) fn three(version: &str) -> Self {
        Self::of(version, 3)
    }

    /// So many voters.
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
                retention: crate::model::retention::ClaimRetention::default(),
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
                startup_seconds: 0,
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
            v: RunRecord::FORMAT,
            id: "20261123-abcd".to_owned(),
            user: "alice".to_owned(),
            started_at: start(),
            from: version.parse().expect("a version"),
            from_image: Some(image(version)),
            target: target(replicas),
            order: Order::ReverseOrdinal,
            paused_before: None,
            snapshot_wanted: None,
            snapshot: None,
            waivers: Vec::new(),
            newest_active: Some(version.parse().expect("a version")),
            abandoned: None,
            superseded: None,
            took_over: false,
            cr_only: false,
            until_no_return: false,
            verify: false,
            template_image: None,
            restarts: Vec::new(),
            services: Vec::new(),
            blue_green: None,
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

    /// The same, with the run under way: lock, record, pause, declared and
    /// published, the template on the target, held by the order's lock, the
    /// operator quiet, every node caught up and the leader settled.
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
            cluster.spec.paused = Some(true);
            cluster.spec.version = "2.7.2".to_owned();
            cluster.spec.image = Some(image("2.7.2"));
            cluster.run = Fact::Known(Some(run.clone()));
            cluster.status.operation_lock = Some(OperationLock {
                operation: "Upgrade".to_owned(),
                holder: run.holder(),
                message: None,
                renewed_at: None,
            });
            cluster.status.upgrade = Some(UpgradeStatus {
                target_version: "2.7.2".to_owned(),
                from_version: version.to_owned(),
                started_at: Some(start()),
                current_partition: replicas,
                completed_pods: Vec::new(),
                failure_reason: None,
                failure_message: None,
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

    /// Lets time pass with entries committed, until every node that answers is
    /// caught up and the leader has settled.
    pub(super) fn settle(&mut self) {
        for _ in 0..4 {
            self.commit();
            self.pass(Duration::from_secs(5));
        }
    }

    /// One observation later.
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

    /// What a decision is asked about.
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

    /// The decision now.
    pub(super) fn decide(&mut self) -> Decision {
        let decision = strategy::decide(&self.world(), &RecordSupplement::default());
        if let Decision::Wait { blockers } = &decision {
            self.history.wait(blockers, self.now);
        }
        decision
    }

    /// A new entry, applied by every node that answers.
    pub(super) fn commit(&mut self) {
        for node in self.observed.nodes.values_mut() {
            if let Fact::Known(answer) = &mut node.leader {
                answer.committed_index = answer.committed_index.map(|index| index + 1);
                answer.applied_index = answer.applied_index.map(|index| index + 1);
            }
        }
    }

    /// The voters.
    #[must_use]
    pub(super) fn voters(&self) -> &Workload {
        self.observed.voters.known().expect("voters")
    }

    /// The voters, to bend.
    pub(super) fn voters_mut(&mut self) -> &mut Workload {
        let Fact::Known(workload) = &mut self.observed.voters else {
            panic!("voters")
        };
        workload
    }

    /// The resource, to bend.
    pub(super) fn cluster(&mut self) -> &mut Cluster {
        let Fact::Known(cluster) = &mut self.observed.cluster else {
            panic!("a cluster")
        };
        cluster
    }

    /// A node, to bend.
    pub(super) fn node(&mut self, ordinal: u32) -> &mut NodeView {
        self.observed
            .nodes
            .get_mut(&PodName::of("prod", ordinal))
            .expect("a node")
    }

    /// A node names another as leader.
    pub(super) fn names_leader(&mut self, ordinal: u32, leader: u32) {
        if let Fact::Known(answer) = &mut self.node(ordinal).leader {
            answer.leader_address = Some(address(leader));
        }
    }

    /// Leadership moves, and every node knows.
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

    /// A pod comes back on the template, unsealed and Ready, not yet caught up.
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

    /// A pod is done: replaced and caught up, and the partition with it.
    pub(super) fn finish(&mut self, ordinal: u32) {
        if let UpdateStrategy::RollingUpdate { partition, .. } = &mut self.voters_mut().strategy {
            *partition = (*partition).min(ordinal);
        }
        self.replace(ordinal);
        self.settle();
        self.publish();
    }

    /// Writes the progress that is due, if any is.
    pub(super) fn publish(&mut self) {
        let cluster = self.cluster().clone();
        let due = published_progress::publish(&self.world(), &cluster);
        if let Some(Decision::Act(action)) = due {
            self.history.acted(&action, self.now);
        }
    }
}
