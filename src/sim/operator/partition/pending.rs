//! Which pods the operator is going to replace, for the invariant checker.

use serde_json::Value;

use crate::sim::{
    kubernetes::{Kubernetes, pinned},
    operator::{Operator, rendering::CONFIG_HASH, workload},
};

impl Operator {
    /// Whether the operator rolls out every pod template that it renders, now or later.
    fn rolls_out(&self, resource: &Value) -> bool {
        self.runs && self.guards_voters() && resource["spec"]["paused"] != true
    }

    /// Whether the operator controls the rollout of the voters' template in this cluster (see
    /// `template_guard`).
    pub(in crate::sim) fn guards_voters(&self) -> bool {
        self.shape.profile().guards_voters && !self.shape.is_blue_green()
    }

    pub(in crate::sim) const fn deletes_voters(&self) -> bool {
        self.shape.profile().deletes_voters
    }

    /// The pods whose image or configuration differs from what the spec renders to.
    pub(in crate::sim) fn outdated_pods(&self, kubernetes: &Kubernetes) -> Vec<String> {
        let Some(resource) = kubernetes.object(&self.key).filter(|it| self.rolls_out(it)) else {
            return Vec::new();
        };
        let set = workload::stateful_set(&self.shape, resource, false);
        // The read replicas have the same image and configuration as the voters.
        let template = &set["spec"]["template"];
        let image = template["spec"]["containers"][0]["image"]
            .as_str()
            .unwrap_or_default();
        let hash = |object: &Value| object["metadata"]["annotations"][CONFIG_HASH].clone();
        let mut pods = kubernetes.pods();
        pods.retain(|pod| {
            // Admission can add a digest that the operator did not render.
            let is_same = pod.image == image
                || (self.shape.pins_images.is_some() && pod.image == pinned(image));
            !is_same || kubernetes.object(&pod.key).map(hash) != Some(hash(template))
        });
        pods.into_iter().map(|pod| pod.key.name).collect()
    }

    /// The names and UIDs of the pods that the operator's template rollout began to replace since
    /// the last call.
    pub(in crate::sim) fn take_released(&mut self) -> Vec<(String, String)> {
        std::mem::take(&mut self.told.released)
    }
}
