//! The adapter of one cluster: its clients, its watches and what it has read.

use std::{
    cell::{Cell, OnceCell, RefCell},
    collections::VecDeque,
    rc::Rc,
};

use k8s_openapi::api::{
    apps::v1::StatefulSet, batch::v1::Job, core::v1::Pod, policy::v1::PodDisruptionBudget,
};
use kube::{Api, Client, core::DynamicObject, runtime::watcher};

use super::{client::impersonation::OperatorAccount, layout::Layout, names};
use crate::{
    k8s::{
        chart::run_store::Notes,
        client::{
            watch::{Kinds, Watch, Watches, pause_with},
            wire::{self, version_of},
        },
        operator::{by_name, cluster, schema::Schema},
        workload::cache::WorkloadCache,
    },
    model::{
        chart::Chart,
        cluster::{Cluster, ImageFailurePolicy},
        endpoint::Endpoints,
        names::ClusterRef,
        platform::{ApiGroup, OperatorProfile, Platform},
        record_supplement::SharedSupplement,
        server_details::ServerDetails,
    },
    ports::{Clock, Freshness, PortError},
};

/// How many views of the resource are kept, so that a write decided on one of
/// them knows the parts of the status the model leaves out.
const VIEWS: usize = 8;

/// As whom the cluster is spoken to.
#[derive(Clone)]
pub struct Access {
    /// The user's own identity, for everything the operator's admission lock
    /// leaves open.
    pub own: Client,
    /// The identity for the locked writes (`--as-operator`); `own` otherwise.
    pub locked: Option<Client>,
    /// `--maintenance-override`: put the annotation that opens the lock into
    /// each locked write.
    pub maintenance_override: bool,
}

/// One `OpenBaoCluster` and its workloads on a Kubernetes cluster.
///
/// Implements [`crate::ports::Workloads`], [`crate::ports::Colours`],
/// [`crate::ports::Checkpoints`] and [`crate::ports::Leases`]. Reads go to the API server until
/// [`Kube::start_watches`].
pub struct Kube<C> {
    pub(super) own: Client,
    pub(super) locked: Client,
    /// `locked` is the operator's ServiceAccount.
    pub(super) as_operator: bool,
    pub(super) maintenance_override: bool,
    pub(super) reference: ClusterRef,
    pub(super) clock: Rc<C>,
    pub(super) watches: Watches,
    pub(super) may_create_account: Cell<bool>,
    pub(super) operator: OnceCell<OperatorAccount>,
    views: RefCell<VecDeque<Rc<DynamicObject>>>,
    /// What was read last, and what it is in the model: most looks find the
    /// same object again.
    read: RefCell<Option<(Rc<DynamicObject>, Cluster)>>,
    pub(super) workloads: WorkloadCache,
    schema: OnceCell<Schema>,
    /// What is gone by in place of the resource.
    pub(super) by_name: OnceCell<Cluster>,
    /// The same, where it is a StatefulSet of the chart's.
    chart: OnceCell<Chart>,
    /// The operator, once it was discovered.
    pub(super) profile: OnceCell<OperatorProfile>,
    /// What the lease carried when it was last seen.
    pub(super) notes: RefCell<Option<Rc<Notes>>>,
    pub(crate) supplement: SharedSupplement,
    pub(super) server_details: RefCell<Vec<ServerDetails>>,
    pub(super) endpoints: OnceCell<Rc<Endpoints>>,
}

impl<C: Clock + 'static> Kube<C> {
    /// The adapter of a cluster. Sends nothing yet.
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
            maintenance_override: access.maintenance_override,
            reference,
            clock,
            watches: Watches::default(),
            may_create_account: Cell::new(false),
            operator: OnceCell::new(),
            views: RefCell::default(),
            read: RefCell::default(),
            workloads: WorkloadCache::default(),
            schema: OnceCell::new(),
            by_name: OnceCell::new(),
            chart: OnceCell::new(),
            profile: OnceCell::new(),
            notes: RefCell::default(),
            supplement: SharedSupplement::default(),
            server_details: RefCell::default(),
            endpoints: OnceCell::new(),
        })
    }

    /// Lets a login create its ServiceAccount where the operator has not needed
    /// one yet. Until then a login only looks: checks and dry runs write
    /// nothing.
    pub fn allow_account_creation(&self) {
        self.may_create_account.set(true);
    }

    /// Says which account is the operator's, for whatever its installation is
    /// asked for.
    pub fn trust_operator(&self, account: OperatorAccount) {
        // The first word counts.
        let _ = self.operator.set(account);
    }

    /// From now on goes by the cluster's name alone, for a command that only shows:
    /// its resource is gone, or may not be read.
    ///
    /// # Errors
    ///
    /// None that is known of.
    pub fn go_by_name(&self) -> Result<Cluster, PortError> {
        let cluster = by_name::cluster(&self.reference, self.operator_profile())?;
        Ok(self.by_name.get_or_init(|| cluster).clone())
    }

    /// From now on goes by the StatefulSet of this name, where it is one of the plain
    /// Helm chart's.
    ///
    /// # Errors
    ///
    /// No answer, or one that cannot be understood.
    pub async fn go_by_chart(&self) -> Result<Option<Cluster>, PortError> {
        let Some((set, chart)) = self.chart_set(Freshness::Fresh).await? else {
            return Ok(None);
        };
        let pods = self.list("pods", &chart.selector).await?.0;
        let cluster = self.chart_cluster(set, chart.clone(), pods, Freshness::Fresh);
        let cluster = cluster.await?;
        self.chart.get_or_init(|| chart);
        Ok(Some(cluster))
    }

    /// Where the cluster's objects are, as far as the platform was discovered.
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

    /// The label selector of everything that belongs to the cluster.
    pub(super) fn selector(&self) -> String {
        self.layout().selector
    }

    /// Namespace and name.
    pub fn reference(&self) -> &ClusterRef {
        &self.reference
    }

    /// Starts the watches; without them every read is a request and
    /// [`crate::ports::Workloads::changed`] never resolves. A watch the caller
    /// may not have falls back to requests by itself.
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

    /// Which generation of the schema is served; asked for once.
    ///
    /// # Errors
    ///
    /// No answer. A forbidden look is none: the next source is asked.
    pub async fn schema(&self) -> Result<Schema, PortError> {
        if let Some(schema) = self.schema.get() {
            return Ok(*schema);
        }
        let object = self.read_object().await?;
        let schema = Schema::discover(&self.own, &object, self.profile_of(&object)).await?;
        Ok(*self.schema.get_or_init(|| schema))
    }

    /// A namespaced API under the own identity.
    pub(super) fn api<K>(&self) -> Api<K>
    where
        K: kube::Resource<Scope = k8s_openapi::NamespaceResourceScope>,
        K::DynamicType: Default,
    {
        Api::namespaced(self.own.clone(), &self.reference.namespace)
    }

    /// What the resource is called in messages.
    pub(super) fn what(&self) -> String {
        let kind = self.layout().resource.kind.to_lowercase();
        format!("{kind} {}", self.reference)
    }

    /// The resource by the watch, if that is to be relied on and holds it.
    pub(super) async fn watched_object(&self) -> Option<Rc<DynamicObject>> {
        self.watches.catch_up().await;
        let object = self
            .watches
            .read(|kinds| kinds.clusters.copy.get(&self.reference.name))
            .flatten()?;
        self.keep(&object);
        Some(object)
    }

    /// The resource by a read.
    pub(super) async fn read_object(&self) -> Result<Rc<DynamicObject>, PortError> {
        let path = self.cluster_path();
        let found = wire::get::<DynamicObject>(&self.own, &self.what(), &path).await?;
        if let Some(object) = found {
            return Ok(self.saw(object));
        }
        self.watches
            .tell(|kinds| kinds.clusters.copy.found_gone(&self.reference.name));
        Err(PortError::NotFound(self.what()))
    }

    /// The object a decision was made on. Where it is no longer known it is
    /// read again, and refused when it has changed meanwhile.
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

    /// Takes note of the resource as an answer showed it.
    pub(super) fn saw(&self, object: DynamicObject) -> Rc<DynamicObject> {
        let object = Rc::new(object);
        self.keep(&object);
        let told = Rc::clone(&object);
        self.watches.tell(|kinds| kinds.clusters.copy.saw(told));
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

    /// The resource as it was understood last.
    pub(super) fn last_read(&self) -> Option<Cluster> {
        let read = self.read.borrow();
        read.as_ref().map(|(_, cluster)| cluster.clone())
    }

    /// The policy of the OpenBaoCluster that was read last.
    pub(crate) fn image_failure_policy(&self) -> ImageFailurePolicy {
        let read = self.read.borrow();
        let object = read.as_ref().map(|(object, _)| &**object);
        object
            .map(cluster::image_failure_policy)
            .unwrap_or_default()
    }

    /// The resource in the model.
    pub(super) fn model(&self, object: &Rc<DynamicObject>) -> Result<Cluster, PortError> {
        if let Some((known, cluster)) = &*self.read.borrow()
            && Rc::ptr_eq(known, object)
        {
            return Ok(cluster.clone());
        }
        let cluster = cluster::parse(object, self.profile_of(object))?;
        let read = (Rc::clone(object), cluster.clone());
        self.read.replace(Some(read));
        Ok(cluster)
    }
}
