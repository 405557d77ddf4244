//! Gives the invariant checker the simulation's actual state, and runs its final check.

use std::time::Duration;

use jiff::Timestamp;
use serde_json::Value;

use super::{
    kubernetes::{Key, Kind},
    oracle::{Left, SetSeen, Traffic, Verdict, WriteEffect},
    scenario::Scenario,
    schedule::Schedule,
    world::World,
};
use crate::model::image;

/// The version in an image's tag, whether a digest pins it or not.
pub(super) fn tag(image: &str) -> String {
    image::tag(image).unwrap_or_default().to_owned()
}

/// The keys of the objects that the invariant checker reads on every check.
pub(super) struct Keys {
    /// The OpenBaoCluster.
    pub(super) resource: Key,
    /// The voters' StatefulSet.
    set: Key,
    /// baoctl's lease.
    lease: Key,
    /// The Service that clients go through.
    pub(super) service: Key,
}

impl Keys {
    /// Builds the keys for the given OpenBaoCluster and StatefulSet.
    pub(super) fn of(resource: &Key, set: &str) -> Self {
        let namespace = &resource.namespace;
        let cluster = &resource.name;
        Self {
            resource: resource.clone(),
            set: Key::new(Kind::StatefulSet, namespace, set),
            lease: Key::new(Kind::Lease, namespace, &format!("baoctl-{cluster}")),
            service: Key::new(Kind::Service, namespace, &format!("{cluster}-public")),
        }
    }
}

impl World {
    /// The desired version: the OpenBaoCluster's `spec.version`, or the pod template's image tag in
    /// a Helm chart cluster.
    pub(super) fn declared(&self) -> String {
        let Some(resource) = self.resource() else {
            return self.set_seen().version;
        };
        let version = resource
            .get("spec")
            .and_then(|spec| spec["version"].as_str());
        version.unwrap_or_default().to_owned()
    }

    /// The stored run record, from the OpenBaoCluster or, in a Helm chart cluster, from the Lease.
    pub(crate) fn recorded(&self) -> Option<&str> {
        let holds = self.resource().or_else(|| self.lease())?;
        let annotations = holds.get("metadata")?.get("annotations")?;
        annotations.get("baoctl.openbao.org/run")?.as_str()
    }

    /// The StatefulSet whose pods the public Service selects.
    pub(super) fn selected(&self) -> Option<String> {
        let service = self.kubernetes.object(&self.keys.service)?;
        let revision = service["spec"]["selector"]["openbao.org/revision"].as_str()?;
        Some(format!("{}-{revision}", self.cluster))
    }

    /// The OpenBaoCluster's `spec.replicas`.
    pub(super) fn replicas(&self) -> u32 {
        let spec = self.resource().and_then(|object| object.get("spec"));
        let replicas = spec.and_then(|spec| spec["replicas"].as_u64());
        replicas.and_then(|n| u32::try_from(n).ok()).unwrap_or(0)
    }

    pub(super) fn set_seen(&self) -> SetSeen {
        let Some(set) = self.kubernetes.set_now(&self.keys.set) else {
            return SetSeen::default();
        };
        SetSeen {
            replicas: set.replicas,
            on_delete: set.on_delete,
            partition: set.partition,
            version: tag(set.image),
            observed: set.observed,
        }
    }

    /// The voters' pods.
    pub(super) fn pod_names(&self) -> Vec<String> {
        let names = self.sets.iter().flat_map(|name| {
            let key = Key::new(Kind::StatefulSet, &self.namespace, name);
            let set = self.kubernetes.set_now(&key);
            let replicas = set.map_or(0, |set| set.replicas);
            (0..replicas).map(move |ordinal| format!("{name}-{ordinal}"))
        });
        names.collect()
    }

    /// The name of the voters' original StatefulSet.
    pub(super) fn first_set(&self) -> &str {
        &self.keys.set.name
    }

    pub(super) fn resource(&self) -> Option<&Value> {
        self.kubernetes.object(&self.keys.resource)
    }

    fn lease(&self) -> Option<&Value> {
        self.kubernetes.object(&self.keys.lease)
    }

    /// Reports to the invariant checker the pods that the StatefulSet controller replaced during a
    /// run because their rollout was not blocked.
    pub(super) fn check_replacements(&mut self) {
        for claim in self.kubernetes.take_collected_claims() {
            self.oracle.claim_collected(&claim, self.now);
        }
        let released = self.operator.take_released();
        for (pod, _) in &released {
            self.oracle.operator_released(pod);
        }
        let unheld = self.kubernetes.take_unheld();
        let readers = format!("{}-read-", self.cluster);
        let unheld = unheld
            .into_iter()
            .map(|it| (it.0.starts_with(&readers), it));
        for (is_operators, (pod, uid)) in unheld.chain(released.into_iter().map(|it| (true, it))) {
            if self.recorded().is_none() {
                continue;
            }
            let (view, now) = (self.view(), self.now());
            if is_operators && self.operator.deletes_voters() {
                self.oracle
                    .deleted_by_operator(&WriteEffect::Release { pod, uid }, &view, now);
            } else {
                self.oracle.taken(&pod, &uid, &view, now);
            }
        }
    }

    /// Makes a rollback to the original version the expected outcome.
    pub fn turn_back(&mut self, scenario: &Scenario) {
        let shape = &scenario.cluster;
        let version = shape.version.to_string();
        self.oracle.turn_back(&version);
        if shape.is_chart() && !scenario.set_image {
            self.set_template(&shape.image(), "helm", self.now());
        }
    }

    /// Makes finishing the upgrade the expected outcome again, when a rollback is no longer
    /// possible.
    pub fn turn_forward(&mut self, scenario: &Scenario) {
        let image = self.target_image.clone();
        let version = scenario.to.to_string();
        let tag = tag(&image);
        self.oracle.turn_forward(&version, &tag);
        if scenario.cluster.is_chart() && !scenario.set_image {
            self.set_template(&image, "helm", self.now());
        }
    }

    /// The Lease's holder, and the seconds until the Lease expires.
    pub(super) fn lease_seen(&self) -> Option<(String, i64)> {
        let spec = self.lease()?.get("spec")?;
        let holder = spec["holderIdentity"]
            .as_str()
            .filter(|name| !name.is_empty())?;
        let renewed: Timestamp = spec["renewTime"].as_str()?.parse().ok()?;
        let ends = renewed.as_second() + spec["leaseDurationSeconds"].as_i64().unwrap_or(0);
        Some((holder.to_owned(), ends - self.now().unix_second()))
    }

    /// Runs the simulation for `aftermath` after the last process exits, then runs the final
    /// invariant check.
    pub fn settle(&mut self, aftermath: Duration, finished: bool) -> Verdict {
        // Cancel the remaining faults: baoctl cannot react to them after it has exited.
        self.schedule = Schedule::default();
        let outdated = self.operator.outdated_pods(&self.kubernetes);
        self.oracle.exited_with_outdated(outdated);
        let until = self.now() + aftermath;
        self.go_on_alone(until);
        let view = self.view();
        let truth = self.servers.truth();
        let attempts = self.servers.attempts();
        let now = self.now();
        // Leftover write faults were meant for baoctl, and must not affect the operator.
        self.kubernetes.faults().writes.clear();
        let refused = self.operator.refusals(&mut self.kubernetes, now);
        let mut oracle = std::mem::take(&mut self.oracle);
        let traffic = Traffic {
            acknowledged: truth.acknowledged,
            lost: truth.lost,
            longest_gap_ms: u64::try_from(truth.longest_gap.as_millis()).unwrap_or(u64::MAX),
            failed: attempts.failed_writes + attempts.failed_reads,
            misled: attempts.misled,
        };
        let null = Value::Null;
        let serving = view.selected.as_deref().unwrap_or(self.first_set());
        let set = |name: &str| {
            let key = Key::new(Kind::StatefulSet, &self.namespace, name);
            self.kubernetes.object(&key)
        };
        let sets = self.sets.iter().filter(|name| *name != serving);
        let beside: Vec<String> = sets.filter(|name| set(name).is_some()).cloned().collect();
        let tokens = self.servers.tokens(now).into_iter().map(|(id, _)| id);
        let tokens: Vec<String> = tokens.collect();
        let left = Left {
            cluster: self.resource().unwrap_or(&null),
            set: set(serving).unwrap_or(&null),
            beside: &beside,
            lease: self.lease(),
            paused_before: self.paused_before,
            refused: &refused,
            tokens: &tokens,
        };
        oracle.verdict(&view, &left, traffic, finished, now)
    }
}

#[cfg(test)]
mod tests {
    use super::tag;

    #[test]
    fn the_image_tag_excludes_the_digest_and_the_registry_port() {
        assert_eq!(tag("r.example:5000/bao:2.7.2@sha256:0123"), "2.7.2");
        assert_eq!(tag("r.example:5000/bao:2.7.2"), "2.7.2");
    }
}
