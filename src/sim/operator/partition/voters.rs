//! The voters' StatefulSet as operator 0.6.3 reads and patches it.

use serde_json::{Value, json};

use crate::sim::{
    kubernetes::{Key, Kind, PodTruth},
    operator::{
        client::{Client, Refused},
        rendering::CLUSTER_GENERATION,
    },
};

/// The field manager that sets `OnDelete` and the partition during a template rollout.
pub(in crate::sim) const MANAGER: &str = "openbao-voter-rollout";

/// The annotation with the hash of the template that the operator last rendered.
pub(in crate::sim::operator) const TEMPLATE: &str = "openbao.org/voter-rollout-template";
pub(in crate::sim::operator) const OBSERVATION: &str = "openbao.org/voter-rollout-observation";
pub(in crate::sim::operator) const REPAIR: &str = "openbao.org/voter-template-repair";
pub(in crate::sim::operator) const RETRY_HOLD: &str = "openbao.org/voter-retry-hold";
pub(in crate::sim::operator) const RETRY_RESET: &str = "openbao.org/voter-retry-reset";

/// The prefix of a template hash whose rollout waits for the next template change.
pub(in crate::sim::operator) const DEFERRED: &str = "deferred:";

/// A snapshot of the StatefulSet and its pods.
pub(in crate::sim::operator) struct Voters {
    pub(in crate::sim::operator) set: Value,
    /// The StatefulSet's pods, sorted by ordinal.
    pub(in crate::sim::operator) pods: Vec<PodTruth>,
}

impl Voters {
    pub(in crate::sim::operator) fn read(client: &Client<'_>) -> Option<Self> {
        let key = Key::new(Kind::StatefulSet, &client.key.namespace, &client.key.name);
        let set = client.kubernetes.object(&key)?.clone();
        let mut pods = client.kubernetes.pods();
        pods.retain(|pod| pod.set == key);
        pods.sort_by_key(|pod| pod.ordinal);
        Some(Self { set, pods })
    }

    pub(in crate::sim::operator) fn annotation(&self, key: &str) -> Option<&str> {
        let value = self.set["metadata"]["annotations"][key].as_str();
        value.filter(|value| !value.is_empty())
    }

    pub(in crate::sim::operator) fn replicas(&self) -> u32 {
        number(&self.set["spec"]["replicas"])
    }

    pub(in crate::sim::operator) fn partition(&self) -> u32 {
        number(&self.set["spec"]["updateStrategy"]["rollingUpdate"]["partition"])
    }

    pub(in crate::sim::operator) fn is_on_delete(&self) -> bool {
        self.set["spec"]["updateStrategy"]["type"] == "OnDelete"
    }

    /// Whether the StatefulSet controller has seen the latest spec.
    pub(in crate::sim::operator) fn is_observed(&self) -> bool {
        let observed = self.set["status"]["observedGeneration"].as_i64();
        observed >= self.set["metadata"]["generation"].as_i64()
    }

    /// Whether the template was rendered from this generation of the OpenBaoCluster.
    pub(in crate::sim::operator) fn is_rendered_from(&self, generation: i64) -> bool {
        self.annotation(CLUSTER_GENERATION) == Some(&generation.to_string())
    }

    /// Whether the StatefulSet's status reports an unfinished rollout.
    pub(in crate::sim::operator) fn has_mixed_revisions(&self) -> bool {
        self.set["status"]["currentRevision"] != self.set["status"]["updateRevision"]
    }

    pub(in crate::sim::operator) fn is_updated(&self, pod: &PodTruth) -> bool {
        self.set["status"]["updateRevision"] == *pod.revision
    }

    pub(in crate::sim::operator) fn has_all_pods(&self) -> bool {
        (0..self.replicas()).all(|ordinal| self.pods.iter().any(|pod| pod.ordinal == ordinal))
    }

    /// Patches the StatefulSet, on the condition that it has not changed since the snapshot.
    pub(in crate::sim::operator) fn patch(
        &self,
        client: &mut Client<'_>,
        manager: &str,
        strategy: Option<Value>,
        annotations: Value,
    ) -> Result<(), Refused> {
        let version = &self.set["metadata"]["resourceVersion"];
        let mut patch = json!({ "metadata": { "resourceVersion": version } });
        patch["metadata"]["annotations"] = annotations;
        if let Some(strategy) = strategy {
            patch["spec"]["updateStrategy"] = strategy;
        }
        client.merge_as(manager, &client.set_path(&client.key.name), &patch)
    }

    /// Switches to `OnDelete`, and records the reason in an annotation.
    pub(in crate::sim::operator) fn hold(
        &self,
        client: &mut Client<'_>,
        reason: &str,
        value: &str,
    ) -> Result<(), Refused> {
        let mut annotations = json!({ reason: value, OBSERVATION: null });
        if reason == REPAIR && self.annotation(TEMPLATE) == Some(&format!("{DEFERRED}{value}")) {
            annotations[TEMPLATE] = json!(value);
        }
        let strategy = json!({ "type": "OnDelete", "rollingUpdate": null });
        self.patch(client, MANAGER, Some(strategy), annotations)
    }
}

/// The update strategy with this partition.
pub(in crate::sim::operator) fn build_strategy(partition: u32) -> Value {
    json!({ "type": "RollingUpdate", "rollingUpdate": { "partition": partition } })
}

pub(in crate::sim::operator) const fn is_available(pod: &PodTruth) -> bool {
    pod.ready && !pod.terminating
}

fn number(value: &Value) -> u32 {
    value
        .as_u64()
        .and_then(|it| u32::try_from(it).ok())
        .unwrap_or(0)
}
