//! A StatefulSet as its controller sees it, read once per generation.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use serde_json::Value;

use super::{
    object::{Key, Object, meta},
    revision,
};
use crate::{model::kubernetes::retention::ClaimRetention, sim::sim_time::SimTime};

/// The parts of a StatefulSet's spec that the controller uses, and the controller's own state.
#[derive(Debug, Clone)]
pub(super) struct Set {
    pub(super) key: Key,
    pub(super) uid: String,
    pub(super) generation: i64,
    pub(super) replicas: u32,
    pub(super) on_delete: bool,
    /// The partition, or `None` if the update strategy has no `rollingUpdate` stanza.
    pub(super) partition: Option<u32>,
    pub(super) max_unavailable: u32,
    pub(super) ordered: bool,
    pub(super) service: String,
    pub(super) volumes: Vec<String>,
    pub(super) retention: ClaimRetention,
    /// The pod templates by revision. Pods below the partition are recreated from an old template.
    pub(super) templates: BTreeMap<String, Arc<Value>>,
    /// The revision of each template that was applied, in order.
    pub(super) applied: Vec<String>,
    pub(super) update_revision: String,
    pub(super) current_revision: String,
    pub(super) observed: i64,
    pub(super) scheduled: bool,
    /// When the controller next tries to create a pod that was rejected.
    pub(super) tries_again: Option<SimTime>,
    /// How long a pod must be Ready to count as available (`minReadySeconds`).
    pub(super) min_ready: Duration,
}

impl Set {
    /// Builds the controller's state for a new StatefulSet.
    pub(super) fn read(key: &Key, object: &Object) -> Self {
        let mut set = Self {
            key: key.clone(),
            uid: object.uid().to_owned(),
            generation: 0,
            replicas: 0,
            on_delete: false,
            partition: None,
            max_unavailable: 1,
            ordered: true,
            service: String::new(),
            volumes: Vec::new(),
            retention: ClaimRetention::default(),
            templates: BTreeMap::new(),
            applied: Vec::new(),
            update_revision: String::new(),
            current_revision: String::new(),
            observed: 0,
            scheduled: false,
            tries_again: None,
            min_ready: Duration::ZERO,
        };
        set.follow(object);
        set.current_revision.clone_from(&set.update_revision);
        set
    }

    /// Updates the controller's state from a new generation of the spec.
    pub(super) fn follow(&mut self, object: &Object) {
        let spec = &object.value["spec"];
        let number = |value: &Value| value.as_u64().and_then(|n| u32::try_from(n).ok());
        self.generation = object.generation();
        self.replicas = number(&spec["replicas"]).unwrap_or(1);
        let strategy = &spec["updateStrategy"];
        self.on_delete = strategy["type"] == "OnDelete";
        let rolling = strategy.get("rollingUpdate").filter(|r| r.is_object());
        self.partition = rolling.map(|rolling| number(&rolling["partition"]).unwrap_or(0));
        self.max_unavailable = rolling
            .and_then(|rolling| number(&rolling["maxUnavailable"]))
            .unwrap_or(1)
            .max(1);
        self.min_ready = Duration::from_secs(spec["minReadySeconds"].as_u64().unwrap_or(0));
        self.ordered = spec["podManagementPolicy"] != "Parallel";
        let service = spec["serviceName"].as_str().unwrap_or_default();
        service.clone_into(&mut self.service);
        self.volumes = spec["volumeClaimTemplates"]
            .as_array()
            .into_iter()
            .flatten()
            .map(|claim| meta(claim, "name").to_owned())
            .collect();
        let retention = spec["persistentVolumeClaimRetentionPolicy"].clone();
        self.retention = serde_json::from_value(retention).unwrap_or_default();
        let template = &spec["template"];
        self.update_revision = revision::name(&self.key.name, template);
        if self.applied.last() != Some(&self.update_revision) {
            self.applied.push(self.update_revision.clone());
        }
        if !self.templates.contains_key(&self.update_revision) {
            let name = self.update_revision.clone();
            self.templates.insert(name, Arc::new(template.clone()));
        }
    }
}
