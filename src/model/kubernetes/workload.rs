//! A StatefulSet and its pods, as read in one poll.

use std::{collections::BTreeMap, fmt, sync::Arc};

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::model::{
    fact::Fact,
    kubernetes::{other_container::OtherContainer, retention::ClaimRetention, warning::Warning},
    names::{PodName, PodRef, ResourceVersion},
};

/// One StatefulSet of the cluster and the pods it owns.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[expect(
    clippy::struct_excessive_bools,
    reason = "what was seen, each by itself"
)]
pub struct Workload {
    /// The StatefulSet's name.
    pub name: String,
    /// Its UID.
    pub uid: String,
    /// The resourceVersion that was read.
    pub resource_version: ResourceVersion,
    /// `metadata.generation`.
    pub generation: i64,
    /// The generation its controller has acted on.
    pub observed_generation: i64,
    /// `spec.replicas`.
    pub replicas: u32,
    /// Its update strategy.
    pub strategy: UpdateStrategy,
    /// Whether `spec.podManagementPolicy` is `OrderedReady`.
    pub ordered_ready: bool,
    /// `spec.persistentVolumeClaimRetentionPolicy`.
    pub retention: ClaimRetention,
    /// Image of the container `openbao` in the template.
    pub image: Option<String>,
    /// `status.currentRevision`: the revision of the pods whose ordinal is below the partition.
    pub current_revision: String,
    /// The revision of the current template. It is empty if the template has none yet.
    pub update_revision: String,
    /// Who last changed the template, for display. This is the name of the last field manager other
    /// than baoctl, followed by up to three of the template fields that this manager owns.
    pub template_by: Option<String>,
    /// Whether baoctl is one of its field managers.
    pub is_managed_by_baoctl: bool,
    /// `spec.template.spec.terminationGracePeriodSeconds`.
    pub grace_seconds: i64,
    /// `spec.minReadySeconds`: the time before a Ready pod counts as available. A partitioned
    /// rollout replaces the next pod only after that.
    pub min_ready_seconds: u32,
    /// Whether the template's liveness probe tolerates a sealed server. If it does not, the kubelet
    /// restarts the server, and the unseal keys entered so far are lost.
    pub spares_sealed: Fact<bool>,
    /// Whether the annotation `openbao.org/maintenance` is `"true"`. With the maintenance permission,
    /// this annotation lets baoctl's writes pass the operator's admission policy.
    pub maintenance: bool,
    /// Whether baoctl added that annotation, and must therefore remove it.
    pub maintenance_ours: bool,
    /// The hash of the configuration, with which the operator annotates the pod template.
    pub config_hash: Option<String>,
    /// The operator's record of the template that it applied last. Older operators keep no record.
    pub rendered: Option<Rendered>,
    /// Whether the operator has annotated the StatefulSet to show that it is still retrying an
    /// upgrade or repairing the template.
    pub operator_hold: bool,
    /// How long the startup probe of the template allows a server to start; 0 without one.
    pub startup_seconds: u32,
    /// How many seconds the probes usually keep a server that has started from being Ready.
    pub probe_seconds: u32,
    /// The pods that it owns or is about to adopt, sorted by ordinal.
    pub pods: Vec<Pod>,
    /// Recent warning events about the StatefulSet itself, newest first. They are only read while a
    /// pod is missing, because the reason why a pod cannot be created is reported on the
    /// StatefulSet (kubernetes#47002).
    pub warnings: Vec<Warning>,
}

impl Workload {
    pub(crate) fn has_deferred_template(&self) -> bool {
        self.rendered.as_ref().is_some_and(|it| it.is_deferred)
    }

    /// Whether a replacement would change each of these pods.
    pub(crate) fn has_new_template_for(&self, pods: &[PodName]) -> bool {
        pods.iter()
            .all(|name| self.outdated().any(|it| it.pod.name == *name))
    }

    /// Whether the StatefulSet's controller has seen the present spec.
    #[must_use]
    pub const fn is_observed(&self) -> bool {
        self.observed_generation >= self.generation
    }

    /// The pod at an ordinal, if there is one now.
    #[must_use]
    pub fn pod(&self, ordinal: u32) -> Option<&Pod> {
        self.pods.iter().find(|pod| pod.ordinal == ordinal)
    }

    /// The names its pods have, whether they exist now or not.
    pub fn pod_names(&self) -> impl Iterator<Item = PodName> + '_ {
        (0..self.replicas).map(|ordinal| PodName::of(&self.name, ordinal))
    }

    /// The pod that must be replaced before any with a higher ordinal. The controller tries to add the missing claim
    /// to it, fails, and does not get as far as creating those.
    pub(crate) fn first_without_claim(&self) -> Option<&Pod> {
        self.pods
            .iter()
            .find(|it| it.lacks_claim && it.ordinal < self.replicas)
    }

    /// Returns the pod that would block the creation of `missing`. With `OrderedReady`, a
    /// StatefulSet creates a pod only when all pods with lower ordinals are Ready.
    #[must_use]
    pub fn held_up_by(&self, missing: &PodName) -> Option<&Pod> {
        let below = self.pod_names().take_while(|name| name != missing);
        let mut pods = below.filter_map(|name| self.pods.iter().find(|pod| pod.pod.name == name));
        pods.find(|pod| self.ordered_ready && (pod.terminating || !pod.ready))
    }
}

/// The operator's record of the template that it applied last.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Rendered {
    /// The generation of the OpenBaoCluster that it was rendered from.
    pub generation: i64,
    /// The server image, with a digest if the operator verified it.
    pub image: String,
    /// Whether the operator replaces no pod for this template, as after a switch from `BlueGreen`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_deferred: bool,
    /// The `spec.version` that the voters' template was rendered from.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
    /// The voters' image as the spec asked for it, before any verification.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub requested_image: Option<String>,
    /// Whether the operator has published the template for the upgrade in its own record.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_for_upgrade: bool,
}

/// `spec.updateStrategy`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum UpdateStrategy {
    /// The controller replaces pods from the highest ordinal down to the
    /// partition.
    RollingUpdate {
        /// Ordinals below it stay on the current revision; absent means 0.
        partition: u32,
        /// Whether `maxUnavailable` may exceed its default of 1, in which case one write can take
        /// down several pods. True for any value that is a percentage.
        max_unavailable_above_one: bool,
    },
    /// The controller replaces no pods. A deleted pod is recreated with the update revision.
    OnDelete,
}

impl fmt::Display for UpdateStrategy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::RollingUpdate { partition, .. } => {
                write!(f, "RollingUpdate, partition {partition}")
            }
            Self::OnDelete => f.write_str("OnDelete"),
        }
    }
}

/// One pod of a StatefulSet.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[expect(clippy::struct_excessive_bools, reason = "independent observations")]
pub struct Pod {
    /// Name and UID.
    pub pod: PodRef,
    /// Its ordinal in the StatefulSet.
    pub ordinal: u32,
    /// The label `controller-revision-hash`.
    pub revision: String,
    /// `metadata.creationTimestamp`.
    pub created: Option<Timestamp>,
    /// Whether it has a deletionTimestamp. A terminating pod of a cluster that the operator manages
    /// passes through phase Failed, which is not a crash (`docs/facts/operator.md` P11).
    pub terminating: bool,
    /// Condition Ready is True.
    pub ready: bool,
    /// When condition Ready last changed. For a pod that has never been Ready, this is its creation.
    pub ready_since: Option<Timestamp>,
    /// The scheduler's message, if the PodScheduled condition is False.
    pub unschedulable: Option<String>,
    /// Image of the container `openbao` in the pod's spec.
    pub image: Option<String>,
    /// State of the container `openbao`.
    pub container: ContainerState,
    /// Whether that container alone is ready.
    pub container_ready: bool,
    /// How often that container has been restarted.
    pub restarts: u32,
    /// The other containers that keep the pod from being Ready.
    pub other_containers: Vec<OtherContainer>,
    /// The pod's readiness gates that are not True.
    pub unmet_gates: Vec<String>,
    /// The reason why Kubernetes is removing the pod, if it is.
    pub disruption: Option<Disruption>,
    /// The finalizers, which block the pod's deletion until they are removed.
    pub finalizers: Vec<String>,
    /// Recent warning events about the pod, newest first. They are only read while the pod is not
    /// Ready and not terminating.
    pub warnings: Vec<Warning>,
    /// The node it runs on.
    pub node: Option<String>,
    /// The pod's IP address.
    pub ip: Option<String>,
    /// The pod's labels. They are reference-counted, because every observation copies the pod.
    pub labels: Labels,
    /// Whether the pod's spec marks the API port as plain HTTP (`docs/facts/chart.md` H6).
    pub plain_http: bool,
    /// Whether `bao` in the server's container may connect to another server by default, such as that of a transit seal.
    #[serde(skip)]
    pub has_remote_client: bool,
    /// The latest finished run of each container that should keep running.
    pub exits: Vec<LastExit>,
    /// Whether a required anti-affinity keeps the pod away from the other servers.
    pub needs_own_node: bool,
    /// Whether another container runs beside the server.
    pub has_sidecar: bool,
    /// Whether the StatefulSet has a claim template that the pod lacks, because it was recreated with that one.
    #[serde(skip)]
    pub lacks_claim: bool,
}

impl Pod {
    /// Whether the pod's node appears to be lost. The node controller marks a pod as not Ready, but
    /// only the kubelet updates its containers.
    pub(crate) const fn has_silent_kubelet(&self) -> bool {
        !self.ready
            && self.container_ready
            && self.other_containers.is_empty()
            && self.unmet_gates.is_empty()
    }

    /// Returns a pod in its initial state: not scheduled, and with no container started.
    #[must_use]
    pub const fn made(pod: PodRef, ordinal: u32) -> Self {
        Self {
            pod,
            ordinal,
            revision: String::new(),
            created: None,
            terminating: false,
            ready: false,
            ready_since: None,
            unschedulable: None,
            image: None,
            container: ContainerState::Absent,
            container_ready: false,
            restarts: 0,
            other_containers: Vec::new(),
            unmet_gates: Vec::new(),
            disruption: None,
            finalizers: Vec::new(),
            warnings: Vec::new(),
            node: None,
            ip: None,
            labels: Labels(None),
            plain_http: false,
            has_remote_client: false,
            exits: Vec::new(),
            needs_own_node: false,
            has_sidecar: false,
            lacks_claim: false,
        }
    }
}

/// The labels of a pod.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Labels(Option<Arc<BTreeMap<String, String>>>);

impl Labels {
    pub(crate) fn get(&self, key: &str) -> Option<&String> {
        self.0.as_ref()?.get(key)
    }

    pub(crate) fn contains_key(&self, key: &str) -> bool {
        self.get(key).is_some()
    }
}

impl From<BTreeMap<String, String>> for Labels {
    fn from(labels: BTreeMap<String, String>) -> Self {
        Self((!labels.is_empty()).then(|| Arc::new(labels)))
    }
}

/// The DisruptionTarget condition of a pod that Kubernetes is removing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Disruption {
    /// The reason of the condition, such as `EvictionByEvictionAPI` or `DeletionByTaintManager`.
    pub reason: String,
    /// The message of the condition.
    pub message: String,
}

impl Disruption {
    /// Returns true if the pod is being deleted because of the taint on an unresponsive node. The
    /// deletion cannot finish while that node's kubelet is down.
    #[must_use]
    pub fn is_by_taint(&self) -> bool {
        self.reason == "DeletionByTaintManager"
    }

    /// Returns true if the pod was evicted through the Eviction API, which is how a pod is normally
    /// replaced.
    #[must_use]
    pub fn is_an_eviction(&self) -> bool {
        self.reason == "EvictionByEvictionAPI"
    }
}

/// The state of the container `openbao`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum ContainerState {
    /// No status yet.
    Absent,
    /// Waiting, for instance `ContainerCreating`, `ErrImagePull`,
    /// `CrashLoopBackOff`.
    Waiting {
        /// The kubelet's reason.
        reason: String,
        /// The kubelet's message.
        message: Option<String>,
    },
    /// The container is running.
    Running {
        /// When it started.
        since: Option<Timestamp>,
    },
    /// The container has exited.
    Terminated {
        /// Its exit code.
        exit_code: i32,
        /// The kubelet's reason.
        reason: Option<String>,
    },
}

/// The latest finished run of a container that should keep running.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct LastExit {
    pub(crate) container: String,
    pub(crate) is_server: bool,
    /// How often the container has exited in this pod.
    pub(crate) count: u32,
    pub(crate) code: i32,
    pub(crate) is_out_of_memory: bool,
    pub(crate) started: Timestamp,
    pub(crate) ended: Timestamp,
    /// When the container started again, unless it is still down.
    pub(crate) running_since: Option<Timestamp>,
    /// What its liveness probe does, if it has one.
    pub(crate) probe: Option<String>,
}

impl LastExit {
    /// The container runtime reports this code for the containers that it has lost in a reboot.
    pub(crate) const fn is_by_reboot(&self) -> bool {
        self.code == 255
    }
}
