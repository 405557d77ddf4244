//! PersistentVolumes, their StorageClass, and the controller that binds and reclaims them. Only
//! simulated repairs enable them. In other simulations, a claim is bound at once and has no volume.

use std::{collections::BTreeMap, time::Duration};

use serde_json::{Value, json};

use super::{
    Key, Kind, Kubernetes,
    claims::{PROTECTION, user},
    object::{meta, stamp},
    timers::Task,
};
use crate::sim::sim_time::SimTime;

const CLASS: &str = "standard";
const POLICY: &str = "persistentVolumeReclaimPolicy";
const SELECTED_NODE: &str = "volume.kubernetes.io/selected-node";

/// Where the volumes of the only StorageClass come from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Provisioner {
    /// Each claim gets a new directory on the node of its first pod.
    Local,
    /// Each claim gets a new disk, which can be attached to any one node.
    Network,
    /// Each claim gets the NFS directory with its name, including any files that it already has.
    NamedDirectory,
    /// An administrator has created one local volume for each server, and no spare.
    None,
}

impl Provisioner {
    fn waits_for_pod(self) -> bool {
        matches!(self, Self::Local | Self::None)
    }

    fn reclaim_policy(self) -> &'static str {
        if self == Self::None {
            "Retain"
        } else {
            "Delete"
        }
    }
}

/// What has happened to a directory or disk, which the simulated servers have yet to learn.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::sim) enum DiskEvent {
    Bound { pod: String, source: String },
    Released { pod: String },
    Erased { source: String },
}

#[derive(Debug)]
pub(super) struct Storage {
    provisioner: Provisioner,
    /// How long the provisioner takes.
    delay: Duration,
    /// When each claim gets its new volume, by UID.
    due: BTreeMap<String, SimTime>,
    namespace: String,
    volumes: BTreeMap<String, Value>,
    events: Vec<DiskEvent>,
}

/// The directory or disk behind a volume. Several volumes can have the same one.
fn source(volume: &Value) -> String {
    let fields = [
        "hostPath/path",
        "local/path",
        "nfs/path",
        "csi/volumeHandle",
    ];
    let found = fields
        .iter()
        .find_map(|it| volume.pointer(&format!("/spec/{it}"))?.as_str());
    found.expect("a source").to_owned()
}

fn gibibytes(size: &Value) -> Option<u64> {
    size.as_str()?.strip_suffix("Gi")?.parse().ok()
}

impl Storage {
    fn provision(&mut self, claim: &Value, node: &str) -> String {
        let name = format!("pvc-{}", meta(claim, "uid"));
        let mut spec = match self.provisioner {
            Provisioner::Local => json!({ "hostPath": { "path": format!("/var/volumes/{name}") } }),
            Provisioner::None => json!({ "local": { "path": format!("/mnt/{name}") } }),
            Provisioner::Network => {
                json!({ "csi": { "driver": "disk.example.com", "volumeHandle": name } })
            }
            Provisioner::NamedDirectory => {
                let path = format!("/exports/{}", meta(claim, "name"));
                json!({ "nfs": { "server": "nfs.example.com", "path": path } })
            }
        };
        if self.provisioner.waits_for_pod() {
            let host =
                json!({ "key": "kubernetes.io/hostname", "operator": "In", "values": [node] });
            spec["nodeAffinity"] =
                json!({ "required": { "nodeSelectorTerms": [{ "matchExpressions": [host] }] } });
        }
        spec["accessModes"] = claim["spec"]["accessModes"].clone();
        spec["capacity"] = claim["spec"]["resources"]["requests"].clone();
        spec["storageClassName"] = json!(CLASS);
        spec["volumeMode"] = json!("Filesystem");
        spec[POLICY] = json!(self.provisioner.reclaim_policy());
        let volume = json!({
            "apiVersion": "v1", "kind": "PersistentVolume", "spec": spec,
            "metadata": { "name": name, "uid": format!("volume-{name}"), "resourceVersion": "1" },
        });
        self.volumes.insert(name.clone(), volume);
        name
    }

    /// The volume for an unbound claim: one that is reserved for it, a free one, or a new one.
    fn volume_for(&mut self, claim: &Value, now: SimTime) -> Option<String> {
        let spec = &claim["spec"];
        let request = gibibytes(&spec["resources"]["requests"]["storage"]);
        let available = |reserved_for: &Value| {
            let mut all = self.volumes.iter();
            let found = all.find(|(name, it)| {
                it["status"]["phase"] == "Available"
                    && it["spec"]["claimRef"]["name"] == *reserved_for
                    && gibibytes(&it["spec"]["capacity"]["storage"]) >= request
                    && spec["volumeName"].as_str().is_none_or(|it| it == *name)
            });
            found.map(|it| it.0.clone())
        };
        let reserved = available(&claim["metadata"]["name"]);
        if reserved.is_some() || spec["volumeName"].is_string() {
            return reserved.or_else(|| available(&Value::Null));
        }
        let node = claim["metadata"]["annotations"][SELECTED_NODE].as_str();
        if spec["storageClassName"] != CLASS || self.provisioner.waits_for_pod() && node.is_none() {
            return None;
        }
        available(&Value::Null).or_else(|| {
            let uid = meta(claim, "uid").to_owned();
            let due = *self.due.entry(uid).or_insert(now + self.delay);
            (self.provisioner != Provisioner::None && due <= now)
                .then(|| self.provision(claim, node.unwrap_or_default()))
        })
    }

    fn bind(&mut self, key: &Key, claim: &mut Value, name: &str) {
        let volume = self.volumes.get_mut(name).expect("a volume");
        volume["spec"]["claimRef"] = json!({
            "apiVersion": "v1", "kind": "PersistentVolumeClaim", "namespace": key.namespace,
            "name": key.name, "uid": claim["metadata"]["uid"], "resourceVersion": "1",
        });
        volume["status"] = json!({ "phase": "Bound" });
        claim["spec"]["volumeName"] = json!(name);
        claim["metadata"]["annotations"]["pv.kubernetes.io/bind-completed"] = json!("yes");
        claim["status"] = json!({
            "phase": "Bound", "accessModes": volume["spec"]["accessModes"],
            "capacity": volume["spec"]["capacity"],
        });
        self.events.push(DiskEvent::Bound {
            pod: user(key).to_owned(),
            source: source(volume),
        });
    }

    /// Releases the volumes whose claim is gone, and deletes them if their policy says so.
    fn reclaim(&mut self, claims: &[(Key, Value)]) {
        self.volumes.retain(|_, volume| {
            let owner = &volume["spec"]["claimRef"]["uid"];
            let phase = if owner.is_null() {
                "Available"
            } else if claims.iter().any(|(_, it)| it["metadata"]["uid"] == *owner) {
                "Bound"
            } else {
                "Released"
            };
            volume["status"] = json!({ "phase": phase });
            let is_deleted = phase == "Released" && volume["spec"][POLICY] == "Delete";
            self.events.extend(is_deleted.then(|| DiskEvent::Erased {
                source: source(volume),
            }));
            !is_deleted
        });
    }

    fn sync_claim(&mut self, key: &Key, claim: &mut Value, now: SimTime) {
        if claim["spec"]["storageClassName"].is_null() {
            claim["spec"]["storageClassName"] = json!(CLASS);
        }
        claim["metadata"]["finalizers"] = json!([PROTECTION]);
        if matches!(claim["status"]["phase"].as_str(), None | Some("Pending")) {
            claim["status"] = json!({ "phase": "Pending" });
            if claim["metadata"]["deletionTimestamp"].is_null()
                && let Some(name) = self.volume_for(claim, now)
            {
                self.bind(key, claim, &name);
            }
            return;
        }
        let name = claim["spec"]["volumeName"].as_str().unwrap_or_default();
        let name = name.to_owned();
        match self.volumes.get(&name).map(|it| &it["spec"]["claimRef"]) {
            Some(Value::Null) => self.bind(key, claim, &name),
            Some(owner) if owner["uid"] == claim["metadata"]["uid"] => {}
            // A pod that has already mounted the volume keeps running.
            _ => claim["status"]["phase"] = json!("Lost"),
        }
    }
}

impl Kubernetes {
    /// Gives each existing claim a volume. Call it after the pods have their own nodes.
    pub(in crate::sim) fn enable_storage(
        &mut self,
        namespace: &str,
        provisioner: Provisioner,
        delay: Duration,
    ) {
        let mut storage = Storage {
            provisioner,
            delay,
            due: BTreeMap::new(),
            namespace: namespace.to_owned(),
            volumes: BTreeMap::new(),
            events: Vec::new(),
        };
        for (key, mut claim) in self.claims_in(namespace) {
            let name = storage.provision(&claim, self.node_of(user(&key)).unwrap_or_default());
            storage.bind(&key, &mut claim, &name);
            self.commit(&key, claim);
        }
        self.storage = Some(storage);
        self.sync_volumes();
    }

    fn claims_in(&self, namespace: &str) -> Vec<(Key, Value)> {
        let claims = self.objects(Kind::PersistentVolumeClaim, namespace);
        claims.map(|(key, it)| (key.clone(), it.clone())).collect()
    }

    /// Runs the volume controller and the provisioner once.
    pub(super) fn sync_volumes(&mut self) {
        let Some(namespace) = self.storage.as_ref().map(|it| it.namespace.clone()) else {
            return;
        };
        let mut claims = self.claims_in(&namespace);
        if let Some(storage) = &mut self.storage {
            storage.reclaim(&claims);
            for (key, claim) in &mut claims {
                let waiting = storage.due.len();
                storage.sync_claim(key, claim, self.now);
                if storage.due.len() > waiting {
                    let task = Task::Claim(key.clone());
                    self.timers.add(self.now + storage.delay, task);
                }
            }
        }
        for (key, claim) in claims {
            if self.object(&key) != Some(&claim) {
                self.commit(&key, claim);
            }
        }
    }

    /// Schedules the volume controller. Returns false if volumes are not simulated.
    pub(super) fn notify_storage(&mut self, claim: &Key, is_deleted: bool) -> bool {
        let Some(storage) = &mut self.storage else {
            return false;
        };
        if is_deleted {
            let pod = user(claim).to_owned();
            self.faults.slow_volumes.remove(&pod);
            storage.events.push(DiskEvent::Released { pod });
        }
        self.release_claim(claim);
        true
    }

    /// Binds a claim that waits for its first pod. Returns whether the claim is bound.
    pub(super) fn bind_on(&mut self, claim: &Key, node: &str) -> bool {
        let is_in = |this: &Self, phase: &str| {
            let claim = this.object(claim);
            claim.is_some_and(|it| it["status"]["phase"] == phase)
        };
        self.sync_volumes();
        if is_in(self, "Pending") {
            self.overwrite(claim, |it| {
                it["metadata"]["annotations"][SELECTED_NODE] = json!(node);
            });
            self.sync_volumes();
        }
        is_in(self, "Bound")
    }

    fn volume_of(&self, claim: &Key) -> Option<&Value> {
        let claim = self.object(claim)?;
        self.volume(claim["spec"]["volumeName"].as_str()?)
    }

    /// The only node that can mount a claim's volume, if the volume cannot move.
    pub(in crate::sim) fn required_node(&self, claim: &Key) -> Option<&str> {
        let terms = &self.volume_of(claim)?["spec"]["nodeAffinity"]["required"];
        terms["nodeSelectorTerms"][0]["matchExpressions"][0]["values"][0].as_str()
    }

    /// Whether a claim's volume must be detached from one node before another can mount it.
    pub(super) fn needs_attachment(&self, claim: &Key) -> bool {
        self.volume_of(claim)
            .is_some_and(|it| it["spec"]["csi"].is_object())
    }

    pub(in crate::sim) fn volumes(&self) -> impl Iterator<Item = &Value> {
        self.storage.iter().flat_map(|it| it.volumes.values())
    }

    pub(in crate::sim) fn volume(&self, name: &str) -> Option<&Value> {
        self.storage.as_ref()?.volumes.get(name)
    }

    /// Applies a merge patch. Returns `None` if the volume does not exist.
    pub(crate) fn patch_volume(&mut self, name: &str, patch: &Value) -> Option<Value> {
        let volume = self.storage.as_mut()?.volumes.get_mut(name)?;
        json_patch::merge(volume, patch);
        let patched = volume.clone();
        self.sync_volumes();
        Some(patched)
    }

    /// The claim that uses the directory or disk of this volume, possibly through another volume.
    pub(in crate::sim) fn user_of_source(&self, volume: &str) -> Option<&str> {
        let storage = self.storage.as_ref()?;
        let wanted = source(self.volume(volume)?);
        let claims = self.objects(Kind::PersistentVolumeClaim, &storage.namespace);
        claims
            .map(|it| it.0)
            .find(|claim| self.volume_of(claim).is_some_and(|it| source(it) == wanted))
            .map(|it| it.name.as_str())
    }

    pub(in crate::sim) fn storage_class(&self) -> Option<Value> {
        let kind = self.storage.as_ref()?.provisioner;
        let provisioner = match kind {
            Provisioner::Local => "example.com/local-path",
            Provisioner::Network => "disk.example.com",
            Provisioner::NamedDirectory => "example.com/nfs",
            Provisioner::None => "kubernetes.io/no-provisioner",
        };
        let mode = if kind.waits_for_pod() {
            "WaitForFirstConsumer"
        } else {
            "Immediate"
        };
        let annotations = json!({ "storageclass.kubernetes.io/is-default-class": "true" });
        Some(json!({
            "apiVersion": "storage.k8s.io/v1", "kind": "StorageClass",
            "metadata": { "name": CLASS, "annotations": annotations },
            "provisioner": provisioner, "volumeBindingMode": mode,
            "reclaimPolicy": kind.reclaim_policy(),
        }))
    }

    /// Whether a claim is being deleted, and will take its volume with it.
    pub(in crate::sim) fn is_doomed(&self, claim: &Key) -> bool {
        self.store.get(claim).is_some_and(|it| it.deleting())
            && self
                .volume_of(claim)
                .is_some_and(|it| it["spec"][POLICY] == "Delete")
    }

    /// Deletes a claim, which stays Terminating while a pod uses it.
    pub(in crate::sim) fn delete_claim(&mut self, claim: &Key) {
        let now = stamp(self.now);
        self.overwrite(claim, |it| it["metadata"]["deletionTimestamp"] = now);
    }

    pub(in crate::sim) fn take_disk_events(&mut self) -> Vec<DiskEvent> {
        let storage = self.storage.as_mut();
        storage.map_or_else(Vec::new, |it| std::mem::take(&mut it.events))
    }
}
