//! The Kubernetes adapter for one cluster: its clients, watches and cached objects.

use std::{
    cell::{Cell, OnceCell, RefCell},
    collections::{BTreeMap, VecDeque},
    rc::Rc,
};

use k8s_openapi::api::{
    apps::v1::StatefulSet, batch::v1::Job, core::v1::Pod, policy::v1::PodDisruptionBudget,
};
use kube::{Api, Client, core::DynamicObject, runtime::watcher};

use super::{
    client::impersonation::OperatorAccount, identity::ClusterIdentity, layout::Layout, names,
};
use crate::{
    k8s::{
        chart::run_store::Notes,
        client::{
            watch::{Kinds, Watch, Watches, pause_with},
            wire,
            wire::version_of,
        },
        operator::{by_name, cluster, schema::Schema},
        workload::cache::WorkloadCache,
    },
    model::{
        chart::Chart,
        cluster::Cluster,
        kubernetes::{chart_hold::ChartHold, endpoint::Endpoints},
        names::ClusterRef,
        operator::{profile::OperatorProfile, spec::ImageFailurePolicy},
        platform::{ApiGroup, Platform},
    },
    ports::{Clock, Freshness, PortError, SendBy},
};

/// How many recent versions of the OpenBaoCluster are kept. The parsed model omits parts of the
/// status, so a write needs the raw object, in the version that the decision to write was based on.
const VIEWS: usize = 8;

/// The identities that baoctl uses for requests to the API server.
#[derive(Clone)]
pub struct Access {
    /// The user's own identity, for every request that the operator's admission policy does not
    /// restrict.
    pub own: Client,
    /// The identity for writes to the objects that the operator manages, which its admission policy
    /// restricts. `--as-operator` sets it. If `None`, `own` is used.
    pub locked: Option<Client>,
    /// `--maintenance-override`: when writing an object that the operator manages, add the
    /// annotation that exempts the write from the operator's admission policy.
    pub maintenance_override: bool,
}

/// The Kubernetes adapter for one OpenBao cluster, which the operator or the Helm chart manages.
///
/// Implements [`crate::ports::Workloads`], [`crate::ports::Colours`],
/// [`crate::ports::Checkpoints`] and [`crate::ports::Leases`]. Reads go to the API server until
/// [`Kube::start_watches`].
pub struct Kube<C> {
    pub(super) own: Client,
    pub(super) locked: Client,
    /// Whether `locked` impersonates the operator's ServiceAccount.
    pub(super) as_operator: bool,
    /// Whether writes to the objects that the operator manages carry its maintenance annotation.
    pub(super) uses_maintenance: Cell<bool>,
    pub(super) reference: ClusterRef,
    /// Shared by the adapters that one command creates for this cluster.
    pub(crate) identity: Rc<ClusterIdentity>,
    pub(super) clock: Rc<C>,
    pub(super) watches: Watches,
    pub(super) may_create_account: Cell<bool>,
    pub(super) has_created_account: Cell<bool>,
    pub(super) operator: OnceCell<OperatorAccount>,
    views: RefCell<VecDeque<Rc<DynamicObject>>>,
    /// The OpenBaoCluster that was parsed last, with the result. Most observations find the same
    /// object again, and need not parse it.
    read: RefCell<Option<(Rc<DynamicObject>, Cluster)>>,
    /// The last of those objects in which the operator was paused.
    pub(super) last_paused: RefCell<Option<Rc<DynamicObject>>>,
    pub(super) workloads: WorkloadCache,
    schema: OnceCell<Schema>,
    /// A placeholder built from the cluster's name, if the OpenBaoCluster is deleted or cannot be
    /// read.
    pub(super) by_name: OnceCell<Cluster>,
    /// Set if the cluster is a StatefulSet of the Helm chart.
    chart: OnceCell<Chart>,
    pub(super) chart_hold: RefCell<ChartHold>,
    /// The operator's API group and capabilities, once they have been discovered.
    pub(super) profile: OnceCell<OperatorProfile>,
    /// The annotations of baoctl's Lease, as last read or written.
    pub(super) notes: RefCell<Option<Rc<Notes>>>,

    /// The last version of that Lease that was read, and when it was first received.
    pub(super) lease_seen: RefCell<Option<(String, std::time::Duration)>>,
    /// The configuration file of each server container that was read, by pod UID and restart count.
    pub(super) config_copies: RefCell<BTreeMap<(String, i32), String>>,
    /// The template of each revision that was read. A revision never changes.
    pub(super) revisions: RefCell<BTreeMap<String, Option<serde_json::Value>>>,
    pub(super) send_by: SendBy,
    pub(super) endpoints: OnceCell<Rc<Endpoints>>,
    /// The UID of the trial's pod, while it may exist.
    pub(super) trial_uid: RefCell<Option<String>>,
    /// Whether `exec` avoids WebSockets, which the simulated API server does not support.
    pub(crate) has_plain_exec: Cell<bool>,
    /// The setting of `own`, if this adapter may read ahead.
    pub(crate) shared_reads: super::SharedReads,
}

impl<C: Clock + 'static> Kube<C> {
    /// Creates the adapter for a cluster, without sending a request.
    ///
    /// # Errors
    ///
    /// A namespace or name that Kubernetes would not accept.
    pub fn new(reference: ClusterRef, access: Access, clock: Rc<C>) -> Result<Self, PortError> {
        for name in [&reference.namespace, &reference.name] {
            if !names::is_name(name) {
                return Err(PortError::Invalid(format!("{name:?} is not a valid name")));
            }
        }
        Ok(Self {
            as_operator: access.locked.is_some(),
            locked: access.locked.unwrap_or_else(|| access.own.clone()),
            own: access.own,
            uses_maintenance: Cell::new(access.maintenance_override),
            reference,
            identity: Rc::default(),
            clock,
            watches: Watches::default(),
            may_create_account: Cell::new(false),
            has_created_account: Cell::new(false),
            operator: OnceCell::new(),
            views: RefCell::default(),
            read: RefCell::default(),
            last_paused: RefCell::default(),
            workloads: WorkloadCache::default(),
            schema: OnceCell::new(),
            by_name: OnceCell::new(),
            chart: OnceCell::new(),
            chart_hold: RefCell::default(),
            profile: OnceCell::new(),
            notes: RefCell::default(),
            lease_seen: RefCell::default(),

            config_copies: RefCell::default(),
            revisions: RefCell::default(),
            send_by: SendBy::default(),
            endpoints: OnceCell::new(),
            trial_uid: RefCell::default(),
            has_plain_exec: Cell::new(false),
            shared_reads: super::SharedReads::default(),
        })
    }

    /// Allows baoctl to create the upgrade ServiceAccount if the operator has not created it yet.
    /// baoctl uses this account to log in to OpenBao. Until this method is called, a missing
    /// account is an error, so that checks and dry runs do not create one.
    pub fn allow_account_creation(&self) {
        self.may_create_account.set(true);
    }

    /// Sets the operator's ServiceAccount. baoctl reads the default image of the step-down Job from
    /// the Deployments that run as this account.
    pub fn trust_operator(&self, account: OperatorAccount) {
        // The first call wins.
        let _ = self.operator.set(account);
    }

    /// Makes the adapter use a placeholder built from the cluster's name instead of the
    /// OpenBaoCluster. For read-only commands, when the OpenBaoCluster is deleted or cannot be
    /// read.
    ///
    /// # Errors
    ///
    /// The placeholder cannot be parsed, which would be a bug in baoctl.
    pub fn go_by_name(&self) -> Result<Cluster, PortError> {
        let cluster = by_name::cluster(&self.reference, self.operator_profile())?;
        Ok(self.by_name.get_or_init(|| cluster).clone())
    }

    /// If the Helm chart created a StatefulSet with the cluster's name, makes the adapter treat
    /// that StatefulSet as the cluster, and returns the cluster. Returns `None` otherwise.
    ///
    /// # Errors
    ///
    /// A request fails, or its response cannot be parsed.
    pub async fn go_by_chart(&self) -> Result<Option<Cluster>, PortError> {
        let Some((set, chart)) = self.chart_set(Freshness::Fresh).await? else {
            return Ok(None);
        };
        let ((pods, _), notes) = futures::try_join!(
            self.list("pods", &chart.selector),
            self.notes(Freshness::Fresh)
        )?;
        let cluster = self.chart_cluster(set, chart.clone(), pods, &notes);
        let cluster = cluster.await?;
        self.chart.get_or_init(|| chart);
        Ok(Some(cluster))
    }

    /// Describes where the cluster's objects are. Assumes that the operator manages the cluster
    /// unless `go_by_chart` has found a StatefulSet of the Helm chart.
    pub(super) fn layout(&self) -> Layout {
        match self.chart.get() {
            Some(chart) => Layout::chart(&self.reference, chart),
            None => Layout::operator(&self.reference, self.operator_profile()),
        }
    }

    pub(crate) fn platform(&self) -> Platform {
        self.layout().platform
    }

    pub(super) fn operator_profile(&self) -> OperatorProfile {
        self.profile.get().copied().unwrap_or_default()
    }

    pub(super) fn group(&self) -> ApiGroup {
        self.operator_profile().group
    }

    /// The URL path of the OpenBaoCluster.
    pub(super) fn cluster_path(&self) -> String {
        names::cluster_path(self.group(), &self.reference)
    }

    /// The label selector of the cluster's pods. Under the operator, it also matches the cluster's
    /// other objects.
    pub(super) fn selector(&self) -> String {
        self.layout().selector
    }

    /// The cluster's namespace and name.
    pub fn reference(&self) -> &ClusterRef {
        &self.reference
    }

    /// Starts the watches. Without them, every read is a request and
    /// [`crate::ports::Workloads::changed`] never resolves. If a watch is forbidden, reads of that
    /// kind fall back to requests.
    pub fn start_watches(&self) {
        self.watches.start(|| {
            let pause = pause_with(&self.clock);
            let ns = &self.reference.namespace;
            let layout = self.layout();
            let ours = watcher::Config::default().labels(&layout.selector);
            let itself = watcher::Config::default()
                .fields(&format!("metadata.name={}", self.reference.name));
            let jobs = watcher::Config::default().labels(&layout.job_selector);
            let clusters = Api::namespaced_with(self.own.clone(), ns, &layout.resource);
            let sets = layout.statefulsets;
            Kinds {
                clusters: Watch::new(clusters, itself, Rc::clone(&pause)),
                statefulsets: Watch::new(self.api::<StatefulSet>(), sets, Rc::clone(&pause)),
                pods: Watch::new(self.api::<Pod>(), ours, Rc::clone(&pause)),
                budgets: Watch::new(
                    Api::<PodDisruptionBudget>::namespaced(self.own.clone(), ns),
                    watcher::Config::default(),
                    Rc::clone(&pause),
                ),
                jobs: Watch::new(self.api::<Job>(), jobs, pause),
            }
        });
    }

    /// Returns which optional fields the served OpenBaoCluster schema has. The result is cached.
    ///
    /// # Errors
    ///
    /// A request fails. Being forbidden to read the CRD is not an error: baoctl then uses the
    /// OpenAPI document or, failing that, guesses from the OpenBaoCluster object.
    pub async fn schema(&self) -> Result<Schema, PortError> {
        if let Some(schema) = self.schema.get() {
            return Ok(*schema);
        }
        let object = self.read_object().await?;
        let schema = Schema::discover(&self.own, &object, self.profile_of(&object)).await?;
        Ok(*self.schema.get_or_init(|| schema))
    }

    /// A namespaced API that uses the user's own identity.
    pub(super) fn api<K>(&self) -> Api<K>
    where
        K: kube::Resource<Scope = k8s_openapi::NamespaceResourceScope>,
        K::DynamicType: Default,
    {
        Api::namespaced(self.own.clone(), &self.reference.namespace)
    }

    /// The cluster's kind and name, for messages.
    pub(super) fn what(&self) -> String {
        let kind = self.layout().resource.kind.to_lowercase();
        format!("{kind} {}", self.reference)
    }

    /// Returns the OpenBaoCluster from the watch cache, if the cache is current and contains it.
    pub(super) async fn watched_object(&self) -> Option<Rc<DynamicObject>> {
        self.watches.catch_up().await;
        let object = self
            .watches
            .read(|kinds| kinds.clusters.copy.get(&self.reference.name))
            .flatten()?;
        self.keep(&object);
        Some(object)
    }

    /// Reads the OpenBaoCluster from the API server.
    pub(super) async fn read_object(&self) -> Result<Rc<DynamicObject>, PortError> {
        let path = self.cluster_path();
        let found = wire::get::<DynamicObject>(&self.own, &self.what(), &path).await?;
        if let Some(object) = found {
            return Ok(self.saw(object));
        }
        self.watches
            .update_caches(|kinds| kinds.clusters.copy.found_gone(&self.reference.name));
        Err(PortError::NotFound(self.what()))
    }

    /// Returns the raw object that `cluster` was parsed from. If it is no longer cached, reads it
    /// again and returns a conflict if it has changed.
    pub(super) async fn object_of(
        &self,
        cluster: &Cluster,
    ) -> Result<Rc<DynamicObject>, PortError> {
        let wanted = &cluster.resource_version.0;
        let kept = self
            .views
            .borrow()
            .iter()
            .find(|view| version_of(view) == *wanted)
            .cloned();
        if let Some(object) = kept {
            return Ok(object);
        }
        let object = self.read_object().await?;
        if version_of(&object) == *wanted {
            Ok(object)
        } else {
            Err(PortError::Conflict { what: self.what() })
        }
    }

    /// Caches an OpenBaoCluster that came in a response.
    pub(super) fn saw(&self, object: DynamicObject) -> Rc<DynamicObject> {
        let object = Rc::new(object);
        self.keep(&object);
        let told = Rc::clone(&object);
        self.watches
            .update_caches(|kinds| kinds.clusters.copy.saw(told));
        object
    }

    fn keep(&self, object: &Rc<DynamicObject>) {
        let mut views = self.views.borrow_mut();
        let version = version_of(object);
        if views.iter().rev().any(|view| version_of(view) == version) {
            return;
        }
        if views.len() == VIEWS {
            views.pop_front();
        }
        views.push_back(Rc::clone(object));
    }

    /// The cluster that was parsed last.
    pub(super) fn last_read(&self) -> Option<Cluster> {
        let read = self.read.borrow();
        read.as_ref().map(|(_, cluster)| cluster.clone())
    }

    pub(super) fn last_object(&self) -> Option<Rc<DynamicObject>> {
        self.read
            .borrow()
            .as_ref()
            .map(|(object, _)| Rc::clone(object))
    }

    /// The `spec.imageVerification.failurePolicy` of the OpenBaoCluster that was parsed last.
    pub(crate) fn image_failure_policy(&self) -> ImageFailurePolicy {
        let read = self.read.borrow();
        let object = read.as_ref().map(|(object, _)| &**object);
        object.map_or_default(cluster::image_failure_policy)
    }

    /// Parses the OpenBaoCluster, or reuses the last result if the object is the same.
    pub(super) fn model(&self, object: &Rc<DynamicObject>) -> Result<Cluster, PortError> {
        if let Some((known, cluster)) = &*self.read.borrow()
            && Rc::ptr_eq(known, object)
        {
            return Ok(cluster.clone());
        }
        let cluster = cluster::parse(object, self.profile_of(object))?;
        self.identity.saw(&cluster.uid);
        if object.data["spec"]["paused"] == true {
            self.last_paused.replace(Some(Rc::clone(object)));
        }
        let read = (Rc::clone(object), cluster.clone());
        self.read.replace(Some(read));
        Ok(cluster)
    }
}
