//! A typed view of the actual Kubernetes state, so that the invariant checker need not parse JSON.

use serde_json::Value;

use super::{Kind, Kubernetes, object::Key, pod::PodWork};

/// The actual state of a StatefulSet.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SetTruth {
    /// The StatefulSet's key in the object store.
    pub key: Key,
    /// The StatefulSet's UID.
    pub uid: String,
    /// The desired number of pods.
    pub replicas: u32,
    /// Whether the update strategy is `OnDelete`.
    pub on_delete: bool,
    /// The rolling update partition, or 0 if none is set.
    pub partition: u32,
    /// Generation of the spec.
    pub generation: i64,
    /// Generation the controller has acted on.
    pub observed: i64,
    /// The revision of the last completed rollout (`status.currentRevision`).
    pub current_revision: String,
    /// Revision of the template.
    pub update_revision: String,
    /// The server image of the template.
    pub image: String,
}

/// The actual state of a StatefulSet's pod.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PodTruth {
    /// The pod's key in the object store.
    pub key: Key,
    /// The pod's UID.
    pub uid: String,
    /// The StatefulSet that the pod belongs to.
    pub set: Key,
    /// The pod's ordinal.
    pub ordinal: u32,
    /// The StatefulSet revision that the pod was created from.
    pub revision: String,
    /// The image of the OpenBao container.
    pub image: String,
    /// The container's waiting reason, or `None` if it is running or the pod is not scheduled yet.
    pub waiting: Option<&'static str>,
    /// Whether the server process has started and has not exited.
    pub running: bool,
    /// Whether the pod's Ready condition is true.
    pub ready: bool,
    /// Whether the pod was deleted but still exists.
    pub terminating: bool,
    /// The pod's IP address.
    pub ip: Option<String>,
    /// The container's restart count.
    pub restarts: u32,
}

/// The StatefulSet fields that the invariant checker reads on every check.
pub(in crate::sim) struct SetNow<'a> {
    pub(in crate::sim) replicas: u32,
    pub(in crate::sim) on_delete: bool,
    pub(in crate::sim) partition: u32,
    /// The controller has acted on the latest spec.
    pub(in crate::sim) observed: bool,
    pub(in crate::sim) image: &'a str,
}

/// The pod fields that the invariant checker reads on every check.
pub(in crate::sim) struct PodNow<'a> {
    pub(in crate::sim) name: &'a str,
    pub(in crate::sim) uid: &'a str,
    pub(in crate::sim) ordinal: u32,
    pub(in crate::sim) image: &'a str,
    pub(in crate::sim) ready: bool,
    pub(in crate::sim) terminating: bool,
}

impl Kubernetes {
    /// The pods of the StatefulSets with this name, sorted by UID.
    pub(in crate::sim) fn pods_of(&self, set: &str) -> impl Iterator<Item = PodNow<'_>> {
        self.pods
            .values()
            .filter(move |pod| pod.set.name == set)
            .map(|pod| PodNow {
                name: &pod.key.name,
                uid: &pod.uid,
                ordinal: pod.ordinal,
                image: &pod.image,
                ready: pod.ready,
                terminating: pod.terminating(),
            })
    }

    /// All StatefulSets, sorted by namespace and name.
    #[must_use]
    pub fn sets(&self) -> Vec<SetTruth> {
        self.sets.keys().filter_map(|key| self.set(key)).collect()
    }

    /// The StatefulSet with this key.
    #[must_use]
    pub fn set(&self, key: &Key) -> Option<SetTruth> {
        let set = self.sets.get(key)?;
        let image = self.set_image(key).to_owned();
        Some(SetTruth {
            key: set.key.clone(),
            uid: set.uid.clone(),
            replicas: set.replicas,
            on_delete: set.on_delete,
            partition: set.partition.unwrap_or(0),
            generation: set.generation,
            observed: set.observed,
            current_revision: set.current_revision.clone(),
            update_revision: set.update_revision.clone(),
            image,
        })
    }

    fn set_image(&self, key: &Key) -> &str {
        let stored = self.store.get(key);
        let containers =
            stored.map(|stored| &stored.value["spec"]["template"]["spec"]["containers"]);
        let image = containers.and_then(|containers| containers[0]["image"].as_str());
        image.unwrap_or_default()
    }

    /// The current state of a StatefulSet, for the invariant checker.
    pub(in crate::sim) fn set_now(&self, key: &Key) -> Option<SetNow<'_>> {
        let set = self.sets.get(key)?;
        Some(SetNow {
            replicas: set.replicas,
            on_delete: set.on_delete,
            partition: set.partition.unwrap_or(0),
            observed: set.observed >= set.generation,
            image: self.set_image(key),
        })
    }

    /// The UID of the pod with this name.
    #[must_use]
    pub fn pod_uid(&self, namespace: &str, name: &str) -> Option<&str> {
        self.pods
            .values()
            .find(|pod| pod.key.name == name && pod.key.namespace == namespace)
            .map(|pod| pod.uid.as_str())
    }

    /// All objects of a kind in a namespace.
    pub(crate) fn objects<'a>(
        &'a self,
        kind: Kind,
        namespace: &str,
    ) -> impl Iterator<Item = (&'a Key, &'a Value)> + use<'a> {
        let found = self.store.all(kind, namespace);
        found.map(|(key, object)| (key, &object.value))
    }

    /// All pods of StatefulSets, sorted by namespace and name.
    #[must_use]
    pub fn pods(&self) -> Vec<PodTruth> {
        let mut pods: Vec<PodTruth> = self.pods.values().map(truth).collect();
        pods.sort_by(|one, other| one.key.cmp(&other.key));
        pods
    }
}

fn truth(pod: &PodWork) -> PodTruth {
    PodTruth {
        key: pod.key.clone(),
        uid: pod.uid.clone(),
        set: pod.set.clone(),
        ordinal: pod.ordinal,
        revision: pod.revision.clone(),
        image: pod.image.clone(),
        waiting: pod.stage.waiting(),
        running: pod.stage == super::pod::Stage::Running && pod.exit_code.is_none(),
        ready: pod.ready,
        terminating: pod.terminating(),
        ip: pod.ip.clone(),
        restarts: pod.restarts,
    }
}
