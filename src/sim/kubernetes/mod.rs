//! The simulated Kubernetes API server and controllers.

mod admission;
mod adoption;
mod answer;
mod api_outage;
mod apply;
mod audit;
mod budget;
mod caller;
mod claims;
mod cluster_schema;
mod defaults;
mod delegations;
mod delete;
mod deploy;
mod discovery;
mod events;
mod eviction;
mod fault_hooks;
mod faults;
mod fields;
#[cfg(test)]
mod fixture;
mod generation;
mod history;
mod hook;
mod image_pinning;
mod injected;
mod job;
mod kind;
mod kubelet;
mod lists;
mod lost_node;
mod mounts;
mod object;
mod owners;
mod patch;
#[cfg(test)]
mod placement;
mod pod;
mod pod_status;
mod pre_stop;
mod read;
mod refused_pods;
#[cfg(test)]
mod repair_hooks;
mod retention;
mod review;
mod revision;
mod route;
mod running_pod;
mod selector;
mod serve;
mod set_view;
mod slices;
mod statefulset;
mod status_body;
pub(super) mod status_field_owners;
#[cfg(test)]
mod storage;
mod store;
mod termination;
mod timers;
mod truth;
mod unwritten_fields;
mod validation;
mod volume_wait;
mod write;

#[cfg(test)]
mod tests;

use std::{collections::BTreeMap, sync::Arc};

use hyper::body::Bytes;
use serde_json::Value;

#[cfg(test)]
pub(in crate::sim) use self::storage::DiskEvent;
#[cfg(test)]
pub(crate) use self::storage::Provisioner;
pub use self::{
    admission::Lock,
    answer::Handled,
    audit::Audit,
    caller::{Caller, OPERATOR},
    faults::{Faults, Injected, WriteFault},
    generation::Generation,
    history::Watching,
    image_pinning::Pins,
    job::FinishedJob,
    kind::Kind,
    object::Key,
    pod_status::NODE,
    truth::{PodTruth, SetTruth},
};
use self::{
    api_outage::ApiOutage,
    budget::Budget,
    caller::Rights,
    claims::Claims,
    hook::Hooks,
    object::Object,
    pod::PodWork,
    set_view::Set,
    slices::Slices,
    store::Store,
    timers::{Task, Timers},
};
pub(crate) use self::{generation::Profile, image_pinning::pinned};
use super::{processes::Processes, rng::SimRng, sim_time::SimTime};

/// An API server with its controllers, scheduler and kubelet.
///
/// Nothing runs in the background. [`Kubernetes::handle`] serves requests, and
/// [`Kubernetes::advance`] runs the controllers. Call it whenever the time that [`Kubernetes::due`]
/// returns is reached.
#[derive(Debug)]
pub struct Kubernetes {
    store: Store,
    rng: SimRng,
    now: SimTime,
    timers: Timers,
    sets: BTreeMap<Key, Set>,
    /// The state of each pod, by UID.
    pods: BTreeMap<String, PodWork>,
    budgets: BTreeMap<Key, Budget>,
    jobs: Vec<FinishedJob>,
    hooks: Hooks,
    /// The UIDs of the pods whose processes the next `advance` kills.
    kills: Vec<String>,
    /// The names and UIDs of pods that the StatefulSet controller began to replace while no
    /// partition was set. `take_unheld` drains the list.
    unheld: Vec<(String, String)>,
    faults: Faults,
    rights: Rights,
    lock: Lock,
    pins: Option<Pins>,
    generation: Generation,
    /// A second generation whose CustomResourceDefinition is installed.
    other_generation: Option<Generation>,
    audit: Vec<Audit>,
    tokens: u64,
    addresses: u32,
    relisting: bool,
    api_outage: ApiOutage,
    claims: Claims,
    slices: Slices,
    #[cfg(test)]
    storage: Option<storage::Storage>,
    #[cfg(test)]
    placement: placement::Placement,
}

impl Kubernetes {
    /// An empty cluster with one node.
    #[must_use]
    pub fn new(rng: SimRng) -> Self {
        Self {
            store: Store::default(),
            rng,
            now: SimTime::START,
            timers: Timers::default(),
            sets: BTreeMap::new(),
            pods: BTreeMap::new(),
            budgets: BTreeMap::new(),
            jobs: Vec::new(),
            hooks: Hooks::default(),
            kills: Vec::new(),
            unheld: Vec::new(),
            faults: Faults::default(),
            rights: Rights::default(),
            lock: Lock::default(),
            pins: None,
            generation: Generation::default(),
            other_generation: None,
            audit: Vec::new(),
            tokens: 0,
            addresses: 0,
            relisting: false,
            api_outage: ApiOutage::default(),
            claims: Claims::default(),
            slices: Slices::default(),
            #[cfg(test)]
            storage: None,
            #[cfg(test)]
            placement: placement::Placement::default(),
        }
    }

    /// Serves the schema of another generation of the operator.
    pub fn serve_generation(&mut self, generation: Generation) {
        self.generation = generation;
    }

    /// Also serves the API group of a generation whose operator is not installed.
    pub(crate) const fn also_serve(&mut self, generation: Option<Generation>) {
        self.other_generation = generation;
    }

    /// Installs an admission lock, or none.
    pub fn install_lock(&mut self, lock: Lock) {
        self.lock = lock;
    }

    /// Enables or disables the admission policy that pins images to digests.
    pub fn pin_images(&mut self, pins: Option<Pins>) {
        self.pins = pins;
    }

    /// Applies mutating admission to an object.
    fn admit(&self, kind: Kind, object: &mut Value) {
        if let Some(pins) = self.pins {
            pins.admit(kind, object);
        }
    }

    /// Returns a watch's events since the last call. The call is cheap if there are none.
    ///
    /// # Errors
    ///
    /// Returns the 410 Gone event, which closes the watch, if the events were compacted.
    pub fn watch_events(&self, watching: &mut Watching) -> Result<Vec<Bytes>, Bytes> {
        watching.read(&self.store.history, self.store.revision(), self.now)
    }

    /// When the next controller or kubelet task is due.
    #[must_use]
    pub fn due(&self) -> Option<SimTime> {
        if self.kills.is_empty() && !self.claims.has_wiped() {
            self.timers.next()
        } else {
            Some(self.now)
        }
    }

    /// Runs the controller and kubelet tasks that are due.
    pub fn advance(&mut self, now: SimTime, processes: &mut dyn Processes) {
        for uid in std::mem::take(&mut self.kills) {
            processes.kill(&uid, now);
        }
        for pod in self.claims.take_wiped() {
            processes.wipe(&pod, now);
        }
        while let Some((at, task)) = self.timers.take(now) {
            self.now = self.now.max(at);
            let Some(task) = self.while_away(task) else {
                continue;
            };
            match task {
                Task::Set(key) => self.sync_set(&key),
                Task::Budget(key) => self.sync_budget(&key),
                Task::Pod(uid) => self.step_pod(&uid, at, processes),
                Task::Job(key) => self.step_job(&key),
                Task::Relist => self.relist(processes),
                Task::Report(uid) => self.report_pod(&uid),
                Task::Claim(key) => self.sync_claim(&key),
                Task::Slice(key) => self.sync_slice(&key),
            }
        }
        self.now = self.now.max(now);
    }

    /// The pods that the StatefulSet controller began to replace while no partition was set, since
    /// the last call.
    pub(in crate::sim) fn take_unheld(&mut self) -> Vec<(String, String)> {
        std::mem::take(&mut self.unheld)
    }

    /// The audit log of every write request, oldest first.
    #[must_use]
    pub fn audit(&self) -> &[Audit] {
        &self.audit
    }

    /// The revision of the last change.
    #[must_use]
    pub fn revision(&self) -> u64 {
        self.store.revision()
    }

    /// The stored object with this key.
    #[must_use]
    pub fn object(&self, key: &Key) -> Option<&Value> {
        self.store.get(key).map(|object| &object.value)
    }

    /// Stores an object and notifies the controllers.
    fn commit(&mut self, key: &Key, value: Value) -> Arc<Object> {
        let object = self.store.put(key, value);
        self.noticed(key, &object, false);
        object
    }

    /// Notifies the controller that is responsible for a changed object.
    fn noticed(&mut self, key: &Key, object: &Object, deleted: bool) {
        match key.kind {
            Kind::StatefulSet => self.noticed_set(key, object, deleted),
            Kind::Pod => self.noticed_pod(key, object, deleted),
            Kind::PodDisruptionBudget => self.noticed_budget(key, object, deleted),
            Kind::Job if !deleted => self.noticed_job(key, object),
            Kind::PersistentVolumeClaim => self.noticed_claim(key, object, deleted),
            Kind::Service => self.noticed_service(key, object, deleted),
            _ => {}
        }
    }

    /// Generates a UID from the simulation's seeded random number generator.
    fn uid(&mut self) -> String {
        let high = self.rng.number();
        let low = self.rng.number();
        format!(
            "{:08x}-{:04x}-4{:03x}-a{:03x}-{:012x}",
            high >> 32,
            high >> 16 & 0xffff,
            high & 0xfff,
            low >> 52,
            low & 0xffff_ffff_ffff
        )
    }
}
