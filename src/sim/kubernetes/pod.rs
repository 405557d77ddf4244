//! Pod creation, and the state that the scheduler and the kubelet keep for a pod.

use std::{sync::Arc, time::Duration};

use serde_json::{Value, json};

use super::{
    Kubernetes,
    faults::Injected,
    kind::Kind,
    object::{Key, Object},
    pod_status::Shown,
    pre_stop,
    set_view::Set,
    timers::Task,
};
use crate::sim::{processes::Settings, sim_time::SimTime};

/// How long the scheduler takes to assign a pod to a node.
const SCHEDULING: [Duration; 2] = [Duration::from_millis(5), Duration::from_millis(20)];

/// The lifecycle stage of a pod's container.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Stage {
    /// The pod is not scheduled yet.
    Pending,
    /// The pod is scheduled, and the kubelet is checking its volumes.
    Scheduled,
    Pulling,
    /// The image cannot be pulled. The kubelet retries with backoff.
    PullFailed {
        backing_off: bool,
    },
    Creating,
    /// An init container is in a crash loop.
    Initializing,
    Running,
    /// The container has exited and is waiting to restart.
    Backoff {
        code: i32,
    },
}

impl Stage {
    pub(super) fn started(self) -> bool {
        matches!(self, Self::Running | Self::Backoff { .. })
    }

    /// The reason the container waits.
    pub(super) fn waiting(self) -> Option<&'static str> {
        match self {
            Self::Pending | Self::Running => None,
            Self::Scheduled | Self::Pulling | Self::Creating => Some("ContainerCreating"),
            Self::Initializing => Some("PodInitializing"),
            Self::PullFailed { backing_off: false } => Some("ErrImagePull"),
            Self::PullFailed { backing_off: true } => Some("ImagePullBackOff"),
            Self::Backoff { .. } => Some("CrashLoopBackOff"),
        }
    }
}

/// The stage of a pod's termination.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Ending {
    Asked,
    Signalled,
    Ended,
}

/// The state that the scheduler and the kubelet keep for a StatefulSet's pod.
#[derive(Debug, Clone)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts of a pod")]
pub(super) struct PodWork {
    pub(super) key: Key,
    pub(super) uid: String,
    pub(super) set: Key,
    pub(super) set_uid: String,
    pub(super) ordinal: u32,
    pub(super) revision: String,
    pub(super) image: String,
    pub(super) grace: Duration,
    /// The remaining sleep of the `preStop` hook, which runs when the pod is deleted.
    pub(super) pre_stop: Duration,
    /// Whether the pod has init containers.
    pub(super) prepares: bool,
    /// The readiness probe's initial delay. The next three fields also configure that probe.
    pub(super) delay: Duration,
    pub(super) period: Duration,
    pub(super) timeout: Duration,
    pub(super) threshold: u32,
    pub(super) stage: Stage,
    /// Whether the pod reached a terminal phase without being deleted.
    pub(super) ended: bool,
    /// When the pod's next step is due. Timers for any other time are stale and are ignored.
    pub(super) next: SimTime,
    pub(super) ip: Option<String>,
    pub(super) created: SimTime,
    pub(super) scheduled_at: Option<SimTime>,
    pub(super) started_at: Option<SimTime>,
    pub(super) ready: bool,
    pub(super) ready_changed: SimTime,
    /// When the pending readiness probe started.
    pub(super) asked: Option<SimTime>,
    pub(super) misses: u32,
    pub(super) restarts: u32,
    pub(super) crashes: u32,
    pub(super) pulls: u32,
    /// The reason of the last Warning event about scheduling or volumes.
    pub(super) trouble: Option<&'static str>,
    /// When the last Warning event about an unavailable volume was recorded.
    pub(super) complained_at: SimTime,
    /// The start time, end time and exit code of the container's previous run.
    pub(super) last_run: Option<(SimTime, SimTime, i32)>,
    /// If the pod is terminating, the termination stage and the end of the grace period.
    pub(super) ending: Option<(Ending, SimTime)>,
    pub(super) exit_code: Option<i32>,
    /// The container that a webhook injected at admission.
    pub(super) injected: Option<Injected>,
    /// How many times the injected init container has failed.
    pub(super) init_failures: u32,
    /// Whether the pod was evicted because of a taint on its node.
    pub(super) taint_evicted: bool,
    /// Whether the OpenBao container is ready, regardless of any sidecar.
    pub(super) container_ready: bool,
    /// The settings that the pod's server started with.
    pub(super) settings: Option<Settings>,
    /// The object's revision and the status inputs at the last status update, to skip redundant
    /// updates.
    pub(super) reported: Option<(u64, Shown)>,
    /// The chart's configuration file, as the container copied it when it started.
    pub(super) config_copy: Option<Arc<str>>,
    pub(super) log: Vec<String>,
    pub(super) previous_log: Vec<String>,
}

impl PodWork {
    pub(super) fn terminating(&self) -> bool {
        self.ending.is_some()
    }
}

impl Kubernetes {
    /// Creates the pod with this ordinal, and queues it for scheduling.
    pub(super) fn create_pod(&mut self, set: &Set, ordinal: u32, revision: &str) {
        let Some(template) = set.templates.get(revision).cloned() else {
            return;
        };
        let name = format!("{}-{ordinal}", set.key.name);
        let key = Key::new(Kind::Pod, &set.key.namespace, &name);
        if self.refuses_pod(set, &name) {
            return;
        }
        // A pod of an earlier StatefulSet may still have this name.
        if self.store.get(&key).is_some() {
            return;
        }
        self.claim(set, &name);
        self.own_claims(set, ordinal, None);
        let mut object = object(set, &name, ordinal, revision, &template);
        self.complete(&key, &mut object);
        self.admit(Kind::Pod, &mut object);
        let container = &object["spec"]["containers"][0];
        let probe = &container["readinessProbe"];
        let seconds = |value: &Value, or| Duration::from_secs(value.as_u64().unwrap_or(or));
        let uid = super::object::meta(&object, "uid").to_owned();
        let next = self.now + self.rng.between(SCHEDULING[0], SCHEDULING[1]);
        let pod = PodWork {
            config_copy: None,
            uid: uid.clone(),
            set: set.key.clone(),
            set_uid: set.uid.clone(),
            ordinal,
            revision: revision.to_owned(),
            image: container["image"].as_str().unwrap_or_default().to_owned(),
            prepares: object["spec"]["initContainers"].is_array(),
            grace: seconds(&template["spec"]["terminationGracePeriodSeconds"], 30),
            pre_stop: pre_stop::sleeps(container),
            delay: seconds(&probe["initialDelaySeconds"], 0),
            period: seconds(&probe["periodSeconds"], 10).max(Duration::from_secs(1)),
            timeout: seconds(&probe["timeoutSeconds"], 1),
            threshold: u32::try_from(probe["failureThreshold"].as_u64().unwrap_or(3)).unwrap_or(3),
            stage: Stage::Pending,
            ended: false,
            next,
            ip: None,
            created: self.now,
            scheduled_at: None,
            started_at: None,
            ready: false,
            ready_changed: self.now,
            asked: None,
            misses: 0,
            restarts: 0,
            crashes: 0,
            pulls: 0,
            trouble: None,
            complained_at: self.now,
            last_run: None,
            ending: None,
            exit_code: None,
            injected: self.faults.injected,
            init_failures: 0,
            taint_evicted: false,
            container_ready: false,
            settings: None,
            reported: None,
            log: Vec::new(),
            previous_log: Vec::new(),
            key: key.clone(),
        };
        self.pods.insert(uid.clone(), pod);
        self.timers.add(next, Task::Pod(uid));
        self.commit(&key, object);
    }

    pub(super) fn noticed_pod(&mut self, key: &Key, object: &Object, deleted: bool) {
        // The controller knows a pod's revision only by this label.
        if let Some(pod) = self.pods.get_mut(object.uid())
            && let Some(revision) =
                object.value["metadata"]["labels"]["controller-revision-hash"].as_str()
        {
            revision.clone_into(&mut pod.revision);
        }
        let set = self.pods.get(object.uid()).map(|pod| pod.set.clone());
        #[cfg(test)]
        if deleted && let Some(pod) = self.pods.get(object.uid()).cloned() {
            self.leave_attached(&pod);
        }
        if deleted
            && let Some(pod) = self.pods.remove(object.uid())
            && pod.stage == Stage::Running
            && pod.exit_code.is_none()
        {
            self.kills.push(pod.uid);
        }
        if deleted {
            self.collect_claims(object.uid(), &key.namespace);
            self.release_claims(key);
        }
        if let Some(set) = set {
            self.wake_set(&set);
        }
        self.wake_slices(&key.namespace);
        self.wake_budgets(&key.namespace, object);
    }
}

/// The Pod object as the StatefulSet controller creates it.
fn object(set: &Set, name: &str, ordinal: u32, revision: &str, template: &Value) -> Value {
    let mut metadata = template["metadata"].clone();
    if !metadata.is_object() {
        metadata = json!({});
    }
    metadata["generateName"] = json!(format!("{}-", set.key.name));
    metadata["generation"] = json!(1);
    let labels = &mut metadata["labels"];
    labels["controller-revision-hash"] = json!(revision);
    labels["statefulset.kubernetes.io/pod-name"] = json!(name);
    labels["apps.kubernetes.io/pod-index"] = json!(ordinal.to_string());
    metadata["ownerReferences"] = json!([{
        "apiVersion": "apps/v1", "kind": "StatefulSet", "name": set.key.name, "uid": set.uid,
        "controller": true, "blockOwnerDeletion": true,
    }]);
    let mut spec = template["spec"].clone();
    spec["hostname"] = json!(name);
    spec["subdomain"] = json!(set.service);
    if !set.volumes.is_empty() {
        let claims = set.volumes.iter().map(|volume| {
            let claim = format!("{volume}-{name}");
            json!({ "name": volume, "persistentVolumeClaim": { "claimName": claim } })
        });
        let mut volumes: Vec<Value> = claims.collect();
        volumes.extend(spec["volumes"].as_array().cloned().unwrap_or_default());
        spec["volumes"] = Value::Array(volumes);
    }
    json!({
        "apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec,
        "status": { "phase": "Pending", "qosClass": "Burstable" },
    })
}
