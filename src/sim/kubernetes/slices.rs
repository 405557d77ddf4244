//! The EndpointSlice controller, which tracks the pods behind each Service.

use std::{collections::BTreeMap, time::Duration};

use serde_json::{Value, json};

use super::{
    Kubernetes,
    kind::Kind,
    object::{Key, Object, stamp},
    pod::PodWork,
    pod_status::{NODE, has_ended},
    selector::Filter,
    timers::Task,
};

/// How long the EndpointSlice controller takes to react. On a real cluster, endpoints followed a
/// selector change in 0.35-0.5 s, mostly spent in two kubectl calls (`docs/facts/kubernetes.md`
/// K26).
const REACTION: [Duration; 2] = [Duration::from_millis(30), Duration::from_millis(150)];

/// The state of the EndpointSlice controller.
#[derive(Debug, Default)]
pub(super) struct Slices {
    /// Whether the EndpointSlice controller is enabled.
    kept: bool,
    services: BTreeMap<Key, Service>,
}

/// A Service as the controller sees it.
#[derive(Debug)]
struct Service {
    /// The key of the Service's EndpointSlice.
    slice: Key,
    scheduled: bool,
    /// The pods that the EndpointSlice lists as ready for traffic.
    ready: Vec<String>,
}

impl Kubernetes {
    /// Enables EndpointSlices for Services that are created or changed after this call.
    pub fn keep_slices(&mut self) {
        self.slices.kept = true;
    }

    pub(super) fn noticed_service(&mut self, key: &Key, object: &Object, deleted: bool) {
        if !self.slices.kept {
            return;
        }
        if deleted {
            if let Some(service) = self.slices.services.remove(key) {
                self.erase(&service.slice);
            }
            return;
        }
        if !self.slices.services.contains_key(key) {
            let network = super::revision::name(&key.name, &json!(object.uid()));
            let slice = network.get(..key.name.len() + 6).unwrap_or(&network);
            let service = Service {
                slice: Key::new(Kind::EndpointSlice, &key.namespace, slice),
                scheduled: false,
                ready: Vec::new(),
            };
            self.slices.services.insert(key.clone(), service);
        }
        self.wake_slice(key);
    }

    /// Schedules a sync of every Service in a namespace, because any of them may select a changed
    /// pod.
    pub(super) fn wake_slices(&mut self, namespace: &str) {
        let services = self.slices.services.keys();
        let services = services.filter(|key| key.namespace == namespace).cloned();
        for key in services.collect::<Vec<Key>>() {
            self.wake_slice(&key);
        }
    }

    fn wake_slice(&mut self, key: &Key) {
        let waiting = self.slices.services.get_mut(key);
        if let Some(service) = waiting.filter(|service| !service.scheduled) {
            service.scheduled = true;
            let at = self.now + self.rng.between(REACTION[0], REACTION[1]);
            self.timers.add(at, Task::Slice(key.clone()));
        }
    }

    /// Syncs every EndpointSlice immediately.
    pub(super) fn settle_slices(&mut self) {
        let services: Vec<Key> = self.slices.services.keys().cloned().collect();
        for key in services {
            self.sync_slice(&key);
        }
    }

    /// Writes a Service's EndpointSlice if its endpoints changed.
    pub(super) fn sync_slice(&mut self, key: &Key) {
        let Some(service) = self.slices.services.get_mut(key) else {
            return;
        };
        service.scheduled = false;
        let slice = service.slice.clone();
        let Some(object) = self.store.get(key).cloned() else {
            return;
        };
        let spec = &object.value["spec"];
        let selector = &spec["selector"];
        if selector.as_object().is_none_or(serde_json::Map::is_empty) {
            // The controller does not manage the endpoints of a Service without a selector.
            return;
        }
        let anyway = spec["publishNotReadyAddresses"] == true;
        let filter = Filter::of_spec(&json!({ "matchLabels": selector }));
        let mut pods: Vec<&PodWork> = self
            .pods
            .values()
            .filter(|pod| pod.key.namespace == key.namespace)
            .filter(|pod| pod.ip.is_some() && !has_ended(pod))
            .filter(|pod| {
                let stored = self.store.get(&pod.key);
                stored.is_some_and(|stored| filter.matches(stored))
            })
            .collect();
        pods.sort_by(|one, other| one.key.cmp(&other.key));
        let leads = |pod: &PodWork| anyway || (pod.ready && !pod.terminating());
        let endpoints: Vec<Value> = pods
            .iter()
            .map(|pod| endpoint(pod, leads(pod), anyway))
            .collect();
        let ready = pods.iter().filter(|pod| leads(pod));
        let ready = ready.map(|pod| pod.key.name.clone()).collect();
        if let Some(service) = self.slices.services.get_mut(key) {
            service.ready = ready;
        }
        let stored = self.store.get(&slice);
        if stored.is_some_and(|stored| stored.value["endpoints"] == json!(endpoints)) {
            return;
        }
        let mut value = match stored {
            Some(stored) => stored.value.clone(),
            None => self.new_slice(&slice, &object),
        };
        value["endpoints"] = json!(endpoints);
        value["metadata"]["annotations"] = json!({
            "endpoints.kubernetes.io/last-change-trigger-time": stamp(self.now),
        });
        let generation = value["metadata"]["generation"].as_i64().unwrap_or(0);
        value["metadata"]["generation"] = json!(generation + 1);
        self.commit(&slice, value);
    }

    fn new_slice(&mut self, key: &Key, service: &Object) -> Value {
        let name = super::object::meta(&service.value, "name");
        let mut labels = service.value["metadata"]["labels"].clone();
        labels["endpointslice.kubernetes.io/managed-by"] = json!("endpointslice-controller.k8s.io");
        labels["kubernetes.io/service-name"] = json!(name);
        if service.value["spec"]["clusterIP"] == "None" {
            labels["service.kubernetes.io/headless"] = json!("");
        }
        let mut ports = service.value["spec"]["ports"].clone();
        for port in ports.as_array_mut().into_iter().flatten() {
            if let Some(port) = port.as_object_mut() {
                port.remove("targetPort");
            }
        }
        let mut value = json!({
            "apiVersion": "discovery.k8s.io/v1",
            "kind": "EndpointSlice",
            "addressType": "IPv4",
            "metadata": {
                "generateName": format!("{name}-"),
                "labels": labels,
                "ownerReferences": [{
                    "apiVersion": "v1", "kind": "Service", "name": name, "uid": service.uid(),
                    "controller": true, "blockOwnerDeletion": true,
                }],
            },
            "ports": ports,
        });
        self.complete(key, &mut value);
        value
    }

    /// The pods that receive a Service's traffic.
    #[must_use]
    pub fn endpoints(&self, service: &Key) -> &[String] {
        let service = self.slices.services.get(service);
        service.map_or(&[], |service| &service.ready)
    }
}

fn endpoint(pod: &PodWork, ready: bool, named: bool) -> Value {
    let mut endpoint = json!({
        "addresses": [pod.ip],
        "conditions": {
            "ready": ready, "serving": ready || pod.ready, "terminating": pod.terminating(),
        },
        "nodeName": NODE,
        "targetRef": {
            "kind": "Pod", "name": pod.key.name, "namespace": pod.key.namespace, "uid": pod.uid,
        },
    });
    // A headless Service publishes a hostname for each pod.
    if named {
        endpoint["hostname"] = json!(pod.key.name);
    }
    endpoint
}
