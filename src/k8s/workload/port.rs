//! Implements the `Workloads` trait, which reads and changes a cluster's StatefulSets and pods.

use std::rc::Rc;

use k8s_openapi::api::{apps::v1::StatefulSet, core::v1::Pod, policy::v1::PodDisruptionBudget};
use kube::{ResourceExt, api::ListParams};

use super::{
    budgets,
    statefulset_writes::{held, rolling, with_image},
    statefulsets,
};
use crate::{
    k8s::{
        adapter::Kube,
        client::{
            errors::port_error,
            wire::{self, Patch},
        },
        names::{core_path, statefulset_path},
    },
    model::{
        cluster::Cluster,
        config::server_config::Server,
        kubernetes::{
            budget::DisruptionBudget,
            claim::MountedClaim,
            kube_node::KubeNode,
            other_container::OtherContainer,
            service::Service,
            warning::Warning,
            workload::{self, Workload},
        },
        names::{PodName, PodRef, Pool},
        run::action::Hold,
    },
    ports::{Clock, Freshness, Inspection, PodEvidence, PortError, Workloads, WriteMode},
};

impl<C: Clock + 'static> Workloads for Kube<C> {
    async fn workload(
        &self,
        cluster: &Cluster,
        pool: Pool,
        freshness: Freshness,
    ) -> Result<Option<Workload>, PortError> {
        if freshness == Freshness::Watched {
            self.watches.catch_up().await;
        }
        let name = statefulsets::name(cluster, pool);
        // If the spec has no read replicas, nothing creates a StatefulSet for them. Use the watch
        // cache in that case, even if the caller asked for a fresh read.
        let of_set = match pool {
            Pool::ReadReplicas if cluster.spec.read_replicas == 0 => Freshness::Watched,
            _ => freshness,
        };
        let Some(set) = self.statefulset(&name, pool, of_set).await? else {
            return match pool {
                Pool::ReadReplicas if cluster.spec.read_replicas > 0 => {
                    Err(PortError::NotFound(format!("statefulset {name}")))
                }
                _ => Ok(None),
            };
        };
        if pool == Pool::ReadReplicas && !statefulsets::belongs(&*set, cluster) {
            return Ok(None);
        }
        self.is_ours(&*set, &format!("statefulset {name}"), cluster)?;
        let pods = self.pods(freshness).await?;
        self.workloads.of(set, pods).map(Some)
    }

    async fn budget(&self, cluster: &Cluster) -> Result<Option<DisruptionBudget>, PortError> {
        self.watches.catch_up().await;
        let budgets = match self.watches.read(|kinds| kinds.budgets.copy.list()) {
            Some(budgets) => budgets,
            None => {
                self.list::<PodDisruptionBudget>("poddisruptionbudgets", "")
                    .await?
                    .0
            }
        };
        let pods = self.pods(Freshness::Watched).await?;
        let read = statefulsets::name(cluster, Pool::ReadReplicas);
        Ok(budgets::strictest(
            &budgets,
            &pods,
            &read,
            cluster.spec.replicas,
        ))
    }

    async fn active_jobs(&self, _cluster: &Cluster) -> Result<Vec<String>, PortError> {
        self.unfinished_jobs().await
    }

    async fn claims(&self, pods: &[PodName]) -> Result<Vec<MountedClaim>, PortError> {
        self.read_claims(pods).await
    }

    async fn servers(
        &self,
        cluster: &Cluster,
        workload: &Workload,
        inspection: Inspection,
    ) -> Result<Vec<Server>, PortError> {
        Box::pin(self.read_servers(cluster, workload, inspection)).await
    }

    async fn services(&self) -> Result<Vec<Service>, PortError> {
        Box::pin(self.read_services()).await
    }

    async fn kube_nodes(&self, names: &[String]) -> Result<Option<Vec<KubeNode>>, PortError> {
        self.read_nodes(names).await
    }

    async fn changed(&self) {
        self.watches.changed().await;
    }

    async fn hold(
        &self,
        workload: &Workload,
        hold: Hold,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        self.write_strategy(workload, held(hold), mode).await
    }

    async fn set_image(
        &self,
        workload: &Workload,
        image: &str,
        mode: WriteMode,
    ) -> Result<Option<String>, PortError> {
        self.write_set(workload, Patch::Strategic, with_image(image), mode)
            .await
            .map(|stored| statefulsets::image(&stored))
    }

    async fn disown(&self, workload: &Workload, mode: WriteMode) -> Result<(), PortError> {
        self.disown_set(workload, mode).await
    }

    async fn set_partition(
        &self,
        workload: &Workload,
        partition: u32,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        self.write_strategy(workload, rolling(partition), mode)
            .await
    }

    async fn evict(&self, pod: &PodRef, mode: WriteMode) -> Result<(), PortError> {
        let namespace = &self.reference.namespace;
        let name = pod.name.as_str();
        let what = format!("pod {name}");
        let path = core_path(namespace, "pods", name);
        // Check the UID first: an eviction that is rejected for its UID still consumes the
        // disruption budget for minutes (`docs/facts/kubernetes.md` K20).
        let found = wire::get::<Pod>(&self.own, &what, &path)
            .await?
            .ok_or_else(|| PortError::NotFound(what.clone()))?;
        if found.uid().as_deref() != Some(&pod.uid) {
            return Err(PortError::Conflict { what });
        }
        if found.metadata.deletion_timestamp.is_some() {
            return Ok(());
        }
        self.send_by.check(self.clock.as_ref())?;
        match wire::evict(&self.own, namespace, name, &pod.uid, None, mode).await {
            Ok(()) => Ok(()),
            Err(kube::Error::Api(status)) if not_served(&status, name) => {
                wire::delete(&self.locked, &what, &path, &pod.uid, mode).await
            }
            Err(error) => Err(port_error(&what, error)),
        }
    }

    async fn delete_pod(&self, pod: &PodRef, mode: WriteMode) -> Result<(), PortError> {
        let path = core_path(&self.reference.namespace, "pods", pod.name.as_str());
        let what = format!("pod {}", pod.name);
        self.send_by.check(self.clock.as_ref())?;
        wire::delete(&self.locked, &what, &path, &pod.uid, mode).await
    }

    async fn unhold(
        &self,
        workload: &Workload,
        normal: Hold,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        self.release_set(workload, normal, mode).await
    }

    async fn step_down_job(&self, cluster: &Cluster, leader: &PodName) -> Result<(), PortError> {
        self.run_step_down_job(cluster, leader).await
    }

    async fn evidence(
        &self,
        pod: &workload::Pod,
        container: Option<&OtherContainer>,
    ) -> PodEvidence {
        self.gather_evidence(pod, container).await
    }

    async fn log_lines(&self, pod: &workload::Pod, text: &str) -> Vec<String> {
        self.find_in_log(pod, text).await
    }

    async fn warnings(&self, uid: &str) -> Vec<Warning> {
        self.warnings_about(uid).await
    }
}

/// Returns true if the error means that the API server has no eviction API. A missing pod also
/// causes a 404, but that error names the pod.
fn not_served(status: &kube::core::Status, pod: &str) -> bool {
    let about_pod = status
        .details
        .as_ref()
        .is_some_and(|details| details.name == pod);
    status.code == 405 || (status.code == 404 && !about_pod)
}

impl<C: Clock + 'static> Kube<C> {
    /// A StatefulSet by name.
    pub(crate) async fn statefulset(
        &self,
        name: &str,
        pool: Pool,
        freshness: Freshness,
    ) -> Result<Option<Rc<StatefulSet>>, PortError> {
        if freshness == Freshness::Watched {
            match self.watches.read(|kinds| kinds.statefulsets.copy.get(name)) {
                Some(Some(set)) => return Ok(Some(set)),
                // Trust the cache's "not found" only for read replicas. The voters' StatefulSet is
                // expected to exist, but the watch sees it only if it has the cluster's labels.
                // Request it directly before reporting it missing.
                Some(None) if pool == Pool::ReadReplicas => return Ok(None),
                _ => {}
            }
        }
        let what = format!("statefulset {name}");
        let path = statefulset_path(&self.reference.namespace, name);
        let set = wire::get::<StatefulSet>(&self.own, &what, &path)
            .await?
            .map(Rc::new);
        self.watches.update_caches(|kinds| match &set {
            Some(set) => kinds.statefulsets.copy.saw(Rc::clone(set)),
            None => kinds.statefulsets.copy.found_gone(name),
        });
        Ok(set)
    }

    /// The pods of the cluster.
    pub(crate) async fn pods(&self, freshness: Freshness) -> Result<Vec<Rc<Pod>>, PortError> {
        if freshness == Freshness::Watched
            && let Some(pods) = self.watches.read(|kinds| kinds.pods.copy.list())
        {
            return Ok(pods);
        }
        let (pods, version) = self.list::<Pod>("pods", &self.selector()).await?;
        self.watches
            .update_caches(|kinds| kinds.pods.copy.saw_list(version.as_deref(), &pods));
        Ok(pods)
    }

    /// Lists objects in the namespace, and returns them with the list's resourceVersion.
    pub(crate) async fn list<K>(
        &self,
        what: &str,
        selector: &str,
    ) -> Result<(Vec<Rc<K>>, Option<String>), PortError>
    where
        K: kube::Resource<Scope = k8s_openapi::NamespaceResourceScope>
            + Clone
            + std::fmt::Debug
            + serde::de::DeserializeOwned,
        K::DynamicType: Default,
    {
        let mut params = ListParams::default();
        if !selector.is_empty() {
            params = params.labels(selector);
        }
        let list = self
            .api::<K>()
            .list(&params)
            .await
            .map_err(|error| port_error(what, error))?;
        let version = list.metadata.resource_version.clone();
        Ok((list.items.into_iter().map(Rc::new).collect(), version))
    }
}
