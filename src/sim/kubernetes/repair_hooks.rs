//! The access to Kubernetes that simulated repairs need in addition to the API.

use std::time::Duration;

use serde_json::Value;

use super::{Key, Kubernetes, object::stamp};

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
        let (owner, labels) = (
            &pod["metadata"]["ownerReferences"][0],
            &pod["metadata"]["labels"],
        );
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

    pub(in crate::sim) fn is_node_down(&self, server: &str) -> bool {
        self.node_is_back(server).is_some()
    }

    /// Restarts the node of a server, whose process does not survive.
    pub(in crate::sim) fn reboot_node(&mut self, namespace: &str, server: &str) {
        self.faults.lost_nodes.remove(server);
        if let Some(uid) = self.pod_uid(namespace, server).map(str::to_owned) {
            self.later(&uid, self.now);
            self.kills.push(uid);
        }
    }

    /// The server on whose node a helper pod runs.
    pub(in crate::sim) fn server_of(helper: &Value) -> Option<&str> {
        helper["metadata"]["labels"]["baoctl.openbao.org/helper"].as_str()
    }

    /// Marks a helper pod as terminating if no kubelet can confirm its deletion.
    pub(super) fn keeps_helper(&mut self, key: &Key) -> bool {
        let server = self.object(key).and_then(Self::server_of);
        let (is_kept, now) = (server.is_some_and(|it| self.is_node_down(it)), self.now);
        if is_kept {
            self.overwrite(key, |pod| pod["metadata"]["deletionTimestamp"] = stamp(now));
        }
        is_kept
    }
}
