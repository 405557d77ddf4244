//! Builders for the objects of the example cluster, each healthy and idle.

use std::time::Duration;

use jiff::Timestamp;

use super::{
    example::{Example, image, start},
    run_choice::Beginning,
};
use crate::model::{
    blue_green::{
        blue_green_run::{BlueGreenRun, Until},
        revision::Revision,
    },
    cluster::{Cluster, ClusterSpec, Manager},
    fact::Fact,
    kubernetes::workload::{ContainerState, Labels, Pod},
    names::{ClusterRef, PodName, PodRef, ResourceVersion},
    observation::Observation,
    operator::{
        OperatorCluster,
        spec::OperatorSpec,
        status::{Condition, OperatorStatus},
    },
    run::record::PinnedTarget,
    server::{
        certificate::ServerCertificate,
        node::{Health, LeaderAnswer, NodeView},
        raft::Peer,
    },
    survey::Survey,
    version::Version,
};

/// A server certificate that is valid for every pod until `expires`.
pub(super) fn certificate(expires: Timestamp) -> Fact<ServerCertificate> {
    Fact::Known(ServerCertificate {
        expires,
        not_for: Vec::new(),
    })
}

/// The upgrade target of the example run: version 2.7.2.
pub(super) fn target(replicas: u32) -> PinnedTarget {
    PinnedTarget {
        version: "2.7.2".parse().expect("a version"),
        image: image("2.7.2"),
        admitted_image: None,
        config_written_at: None,
        revision: None,
        replicas,
        cluster_uid: "cr-uid".to_owned(),
        cluster_id: Some("cluster-id".to_owned()),
    }
}

pub(super) fn address(ordinal: u32) -> String {
    format!("https://prod-{ordinal}.prod.vault.svc:8200")
}

pub(super) fn pod(ordinal: u32, version: &str) -> Pod {
    Pod {
        lacks_claim: false,
        has_remote_client: false,
        pod: PodRef {
            name: PodName::of("prod", ordinal),
            uid: format!("uid-{ordinal}-{version}"),
        },
        ordinal,
        revision: format!("prod-{version}"),
        created: Some(start()),
        terminating: false,
        ready: true,
        ready_since: Some(start()),
        unschedulable: None,
        image: Some(image(version)),
        container: ContainerState::Running {
            since: Some(start()),
        },
        container_ready: true,
        restarts: 0,
        other_containers: Vec::new(),
        unmet_gates: Vec::new(),
        disruption: None,
        finalizers: Vec::new(),
        warnings: Vec::new(),
        node: Some("node-a".to_owned()),
        ip: Some(format!("10.244.0.{}", 10 + ordinal)),
        labels: Labels::default(),
        plain_http: false,
        exits: Vec::new(),
        needs_own_node: false,
        has_sidecar: false,
    }
}

pub(super) fn node(version: &str, active: bool) -> NodeView {
    NodeView {
        health: Fact::Known(Health {
            initialized: true,
            sealed: false,
            standby: !active,
            version: Some(version.parse::<Version>().expect("a version")),
            cluster_id: Some("cluster-id".to_owned()),
            server_time: Some(start()),
            keys: None,
            storage: None,
            node_id: None,
        }),
        leader: Fact::Known(LeaderAnswer {
            is_self: active,
            leader_cluster_address: None,
            leader_address: Some(address(0)),
            active_time: active.then(|| start() - Duration::from_hours(24)),
            committed_index: Some(100),
            applied_index: Some(100),
        }),
    }
}

pub(super) fn peer(pod: &Pod) -> Peer {
    Peer {
        id: pod.pod.name.to_string(),
        address: format!("{}.prod.vault.svc:8201", pod.pod.name),
        pod: Some(pod.pod.name.clone()),
        voter: true,
        version: None,
    }
}

pub(super) fn cluster(version: &str, replicas: u32) -> Cluster {
    Cluster {
        reference: ClusterRef {
            namespace: "vault".to_owned(),
            name: "prod".to_owned(),
        },
        uid: "cr-uid".to_owned(),
        resource_version: ResourceVersion("1".to_owned()),
        generation: 1,
        created: None,
        spec: ClusterSpec {
            version: version.to_owned(),
            image: Some(image(version)),
            replicas,
            ..ClusterSpec::default()
        },
        current_version: Some(version.to_owned()),
        run: Fact::Known(None),
        pause_requested: None,
        manager: Manager::Operator(Box::new(OperatorCluster {
            spec: OperatorSpec {
                profile: Some("Development".to_owned()),
                jwt_role: "openbao-operator-upgrade".to_owned(),
                unseal: "static".to_owned(),
                ..OperatorSpec::default()
            },
            status: OperatorStatus {
                phase: Some("Running".to_owned()),
                initialized: true,

                conditions: vec![Condition {
                    kind: "Available".to_owned(),
                    status: "True".to_owned(),
                    reason: "AllReplicasReady".to_owned(),
                    message: "All 3 replicas are ready".to_owned(),
                    observed_generation: Some(1),
                }],
                ..OperatorStatus::default()
            },
            ..OperatorCluster::default()
        })),
    }
}

impl Example {
    /// Sets whether server `ordinal` reports itself as leader.
    pub(super) fn claims(&mut self, ordinal: u32, active: bool) {
        if let Fact::Known(answer) = &mut self.node(ordinal).leader {
            answer.is_self = active;
        }
    }

    /// Makes server `ordinal` stop responding, without changing its pod.
    pub(super) fn silent(&mut self, ordinal: u32) {
        *self.node(ordinal) = NodeView::unknown("connection refused");
    }

    /// Makes server `ordinal` stop responding and marks its pod as not Ready.
    pub(super) fn down(&mut self, ordinal: u32) {
        self.silent(ordinal);
        let pod = &mut self.voters_mut().pods[ordinal as usize];
        (pod.ready, pod.container_ready) = (false, false);
    }

    /// The state that a command would see if it started now.
    pub(super) fn beginning(&self) -> Beginning<'_> {
        Beginning {
            cluster: self.observed.cluster.known().expect("the resource"),
            observed: &self.observed,
            user: "jane",
            now: self.observed.at,
            id: "20261123-abcd",
        }
    }
}

/// A new blue/green run that continues to completion, with no sync or soak time.
pub(super) fn blue_green_run(blue: Revision, green: Revision) -> BlueGreenRun {
    BlueGreenRun {
        blue,
        green,
        until: Until::Done,
        min_sync_s: 0,
        soak_s: 0,
        hook_passed_at: None,
        cut_over_at: None,
        delete_leftover_volumes: false,
        delete_blue_volumes: false,
        earlier_claims: None,
    }
}

/// Preflight data for `observed`, without permission checks, dry runs or a login.
pub(super) fn survey(observed: &Observation) -> Survey {
    let mut survey = Survey {
        server_version: Fact::Known("1.33".to_owned()),
        clock_skew_s: Fact::Known(0),
        idle_entry: Fact::Known(true),
        autopilot: Fact::Known(None),
        lease_holder: Fact::Known(None),
        room: Fact::Known(None),
        claims: Fact::Known(Vec::new()),
        kube_nodes: Fact::Known(None),
        free_bytes: Fact::Known(None),
        certificate: certificate(start()),
        ..Survey::unread(observed.clone())
    };
    survey.evidence.services = Fact::Known(Vec::new());
    survey
}
