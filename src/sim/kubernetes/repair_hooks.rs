//! The access to Kubernetes that simulated repairs need in addition to the API.

use std::time::Duration;

use serde_json::Value;

use super::{Key, Kubernetes};

impl Kubernetes {
    /// Changes an object without validation, admission or field ownership.
    pub(in crate::sim) fn overwrite(&mut self, key: &Key, edit: impl FnOnce(&mut Value)) {
        if let Some(mut object) = self.object(key).cloned() {
            edit(&mut object);
            if let Some(set) = self.sets.get_mut(key) {
                set.ordered = object["spec"]["podManagementPolicy"] != "Parallel";
            }
            self.commit(key, object);
        }
    }

    /// Starts a pod that a client has created for a StatefulSet. Returns `None` for any other pod.
    pub(in crate::sim) fn create_member(&mut self, pod: &Value) -> Option<()> {
        let owner = &pod["metadata"]["ownerReferences"][0];
        let labels = &pod["metadata"]["labels"];
        let set = self
            .sets
            .values()
            .find(|it| owner["uid"] == it.uid)?
            .clone();
        self.create_pod(
            &set,
            labels["apps.kubernetes.io/pod-index"]
                .as_str()?
                .parse()
                .ok()?,
            labels["controller-revision-hash"].as_str()?,
        );
        Some(())
    }

    pub(in crate::sim) fn force_delete(&mut self, key: &Key) {
        self.erase(key);
    }

    /// Moves the clock forward. Each overdue timer then fires once.
    pub(in crate::sim) fn skip(&mut self, span: Duration) {
        self.now += span;
    }

    pub(in crate::sim) fn is_crashing(&self, server: &str) -> bool {
        self.faults.crashing.contains_key(server)
    }
}
