//! PersistentVolumeClaims. They are created with a StatefulSet's pods, and outlive both the pods
//! and the StatefulSet. A deleted claim loses its data once no pod uses it.

use std::time::Duration;

use serde_json::{Value, json};

use super::{
    Kubernetes,
    kind::Kind,
    object::{Key, Object},
    pod::Stage,
    set_view::Set,
    timers::Task,
};

/// The finalizer that keeps a PersistentVolumeClaim while a pod uses it.
pub(super) const PROTECTION: &str = "kubernetes.io/pvc-protection";

/// How long the PVC protection controller takes to react and remove its finalizer.
const REACTION: [Duration; 2] = [Duration::from_millis(5), Duration::from_millis(40)];

/// The PersistentVolumeClaim deletions that have yet to be reported.
#[derive(Debug, Default)]
pub(super) struct Claims {
    /// Pods whose volume was deleted, not yet reported to the simulated servers.
    wiped: Vec<String>,
    /// Claims that the garbage collector deleted, not yet reported to the invariant checker.
    pub(super) collected: Vec<String>,
}

impl Claims {
    /// The pods whose volume was deleted since the last call.
    pub(super) fn take_wiped(&mut self) -> Vec<String> {
        std::mem::take(&mut self.wiped)
    }

    pub(super) fn has_wiped(&self) -> bool {
        !self.wiped.is_empty()
    }
}

impl Kubernetes {
    /// Creates a pod's missing PersistentVolumeClaims.
    pub(super) fn claim(&mut self, set: &Set, pod: &str) {
        let Some(spec) = self.store.get(&set.key).map(|set| &set.value["spec"]) else {
            return;
        };
        let selector = spec["selector"]["matchLabels"].clone();
        let templates = spec["volumeClaimTemplates"].as_array().cloned();
        for template in templates.into_iter().flatten() {
            let volume = super::object::meta(&template, "name");
            let name = format!("{volume}-{pod}");
            let key = Key::new(Kind::PersistentVolumeClaim, &set.key.namespace, &name);
            if self.store.get(&key).is_none() {
                self.bind(&key, &template, &selector);
            }
        }
    }

    fn bind(&mut self, key: &Key, template: &Value, selector: &Value) {
        let mut labels = template["metadata"]["labels"].clone();
        for (name, value) in selector.as_object().into_iter().flatten() {
            labels[name] = value.clone();
        }
        let mut claim = json!({
            "apiVersion": "v1",
            "kind": "PersistentVolumeClaim",
            "metadata": {
                "annotations": {
                    "pv.kubernetes.io/bind-completed": "yes",
                    "pv.kubernetes.io/bound-by-controller": "yes",
                },
                "finalizers": [PROTECTION],
                "labels": labels,
            },
            "spec": template["spec"],
            "status": {
                "accessModes": template["spec"]["accessModes"],
                "capacity": template["spec"]["resources"]["requests"],
                "phase": "Bound",
            },
        });
        self.complete(key, &mut claim);
        #[cfg(test)]
        if self.storage.is_some() {
            claim["metadata"]["annotations"] = json!({});
            claim["status"] = json!({ "phase": "Pending" });
            self.commit(key, claim);
            return;
        }
        let uid = super::object::meta(&claim, "uid");
        let volume = format!("pv-{}", uid.get(..13).unwrap_or(uid));
        claim["spec"]["volumeName"] = json!(volume);
        self.commit(key, claim);
    }

    /// Whether a pod must wait because one of its claims is being deleted. If not, recreates any
    /// missing claims.
    pub(super) fn waits_for_claims(&mut self, uid: &str) -> bool {
        let Some(pod) = self.pods.get(uid) else {
            return false;
        };
        let name = pod.key.name.clone();
        let set = self.sets.get(&pod.set).cloned();
        let namespace = pod.key.namespace.clone();
        let Some(set) = set else { return false };
        let going = set.volumes.iter().any(|volume| {
            let name = format!("{volume}-{name}");
            let key = Key::new(Kind::PersistentVolumeClaim, &namespace, &name);
            self.store.get(&key).is_some_and(|claim| claim.deleting())
        });
        if !going {
            self.claim(&set, &name);
        }
        going
    }

    pub(super) fn noticed_claim(&mut self, key: &Key, object: &Object, deleted: bool) {
        #[cfg(test)]
        if self.notify_storage(key, deleted) {
            return;
        }
        if deleted {
            self.claims.wiped.push(user(key).to_owned());
        } else if object.deleting() {
            self.release_claim(key);
        }
    }

    /// Schedules the removal of a deleted pod's terminating claims.
    pub(super) fn release_claims(&mut self, pod: &Key) {
        let all = super::selector::Filter::default();
        let claims: Vec<Key> = self
            .store
            .list(Kind::PersistentVolumeClaim, &pod.namespace, &all)
            .filter(|(key, claim)| user(key) == pod.name && claim.deleting())
            .map(|(key, _)| key.clone())
            .collect();
        for claim in claims {
            self.release_claim(&claim);
        }
    }

    pub(super) fn release_claim(&mut self, key: &Key) {
        let at = self.now + self.rng.between(REACTION[0], REACTION[1]);
        self.timers.add(at, Task::Claim(key.clone()));
    }

    /// Removes a terminating claim once no pod uses it.
    pub(super) fn sync_claim(&mut self, key: &Key) {
        let deleting = self.store.get(key).is_some_and(|claim| claim.deleting());
        let used = self.pods.values().any(|pod| {
            pod.key.namespace == key.namespace
                && pod.key.name == user(key)
                && pod.stage != Stage::Pending
        });
        // Any other scheduled pod keeps the claim too, even after its containers have exited.
        let all = super::selector::Filter::default();
        let has_helper = (self.store.list(Kind::Pod, &key.namespace, &all)).any(|(name, pod)| {
            let claim = &pod.value["spec"]["volumes"][0]["persistentVolumeClaim"]["claimName"];
            name.name != user(key)
                && pod.value["spec"]["nodeName"].is_string()
                && *claim == key.name
        });
        if deleting && !used && has_helper {
            self.release_claim(key);
        } else if deleting && !used {
            self.erase(key);
        }
        #[cfg(test)]
        self.sync_volumes();
    }
}

/// The pod that uses a claim, such as `prod-2` for `data-prod-2`.
pub(super) fn user(claim: &Key) -> &str {
    claim.name.split_once('-').map_or("", |(_, pod)| pod)
}
