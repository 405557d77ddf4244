//! Creates the objects that exist when a scenario starts.

use serde_json::{Value, json};

use super::{
    Kubernetes, defaults,
    fields::{Difference, Fields},
    kind::Kind,
    object::{Key, meta},
    owners::{Owners, Writer},
    pod::Stage,
    status_field_owners::{self, Plane},
    timers::Task,
    write::shape,
};
use crate::sim::{
    processes::{Launch, Processes},
    sim_time::SimTime,
};

impl Kubernetes {
    /// Stores a fixture's object as if `manager` had created it. An `OpenBaoCluster` is recorded as
    /// an update, with its status applied by the operator's controllers. Any other object is
    /// recorded as an apply. Existing managedFields are kept, and objects of unknown kinds are
    /// ignored.
    pub fn insert(&mut self, mut object: Value, manager: &str, now: SimTime) {
        self.now = self.now.max(now);
        let Some(kind) = Kind::of(&object) else {
            return;
        };
        let namespace = if kind.namespaced() {
            meta(&object, "namespace")
        } else {
            ""
        };
        let key = Key::new(kind, namespace, meta(&object, "name"));
        object["apiVersion"] = json!(kind.api_version());
        self.complete(&key, &mut object);
        self.admit(kind, &mut object);
        defaults::fill(kind, &mut object);
        if object["metadata"].get("managedFields").is_none() {
            object["metadata"]["managedFields"] = self.owners_of(kind, &object, manager);
        }
        self.commit(&key, object);
    }

    fn owners_of(&self, kind: Kind, object: &Value, manager: &str) -> Value {
        let mut owners = Owners::default();
        let mut writer = Writer {
            manager: manager.to_owned(),
            apply: !kind.is_cluster(),
            sub: String::new(),
            api_version: kind.api_version(),
        };
        let mut main = object.clone();
        let status = main.as_object_mut().and_then(|map| map.remove("status"));
        if writer.apply {
            let claims = Fields::applied(&main, shape(kind));
            // A new object has no other field managers, so this cannot conflict.
            let _ = owners.applied(&writer, &claims, &Difference::default(), true, self.now);
            return owners.write();
        }
        let changed = Difference::between(&json!({}), &main, shape(kind));
        owners.updated(&writer, &changed, self.now);
        for Plane { manager, fields } in status_field_owners::all(self.generation.profile()) {
            let mut plane = status.clone().unwrap_or_else(|| json!({}));
            if let Some(map) = plane.as_object_mut() {
                map.retain(|key, _| fields.contains(&key.as_str()));
            }
            if plane.as_object().is_some_and(serde_json::Map::is_empty) {
                continue;
            }
            (*manager).clone_into(&mut writer.manager);
            writer.apply = true;
            "status".clone_into(&mut writer.sub);
            let claims = Fields::applied(&json!({ "status": plane }), shape(kind));
            let _ = owners.applied(&writer, &claims, &Difference::default(), true, self.now);
        }
        owners.write()
    }

    /// Creates a StatefulSet's pods as running and Ready, without any startup delay, and updates
    /// the status of the StatefulSet and the PodDisruptionBudgets.
    pub fn settle(&mut self, set: &Key, now: SimTime, processes: &mut dyn Processes) {
        self.now = self.now.max(now);
        let Some(view) = self.sets.get(set).cloned() else {
            return;
        };
        for ordinal in 0..view.replicas {
            self.create_pod(&view, ordinal, &view.update_revision);
        }
        let new: Vec<String> = self
            .pods
            .values()
            .filter(|pod| pod.set_uid == view.uid && pod.stage == Stage::Pending)
            .map(|pod| pod.uid.clone())
            .collect();
        for uid in new {
            let ip = self.address();
            let settings = self.settings(&uid);
            self.copy_config(&uid);
            let now = self.now;
            if let Some(pod) = self.pods.get_mut(&uid) {
                processes.start(
                    &Launch {
                        pod: &pod.key.name,
                        uid: &uid,
                        image: &pod.image,
                        settings,
                    },
                    now,
                );
                let next = now + pod.period;
                pod.stage = Stage::Running;
                pod.ip = Some(ip);
                pod.scheduled_at = Some(now);
                pod.started_at = Some(now);
                pod.ready = true;
                pod.container_ready = true;
                pod.ready_changed = now;
                pod.next = next;
                self.timers.add(next, Task::Pod(uid.clone()));
            }
            self.report_pod(&uid);
        }
        self.relist_soon();
        self.report_set(set);
        let budgets: Vec<Key> = self.budgets.keys().cloned().collect();
        for budget in budgets {
            self.sync_budget(&budget);
        }
        self.settle_slices();
    }
}
