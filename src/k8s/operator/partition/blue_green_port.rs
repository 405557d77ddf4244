//! Implements the `Colours` trait, which reads and writes the objects of a blue/green upgrade.

use std::rc::Rc;

use k8s_openapi::api::{
    apps::v1::StatefulSet,
    core::v1::{PersistentVolumeClaim, Service},
    discovery::v1::EndpointSlice,
};
use kube::{ResourceExt, core::DynamicObject};
use serde_json::{Value, json};

use super::public_service;
use crate::{
    k8s::{
        adapter::Kube,
        client::{
            fields::LONGEST,
            wire::{self, Patch},
        },
        names::{self, core_path, is_name, statefulset_path},
        operator::{blue_green, locked_objects::LockedObject, status_field_owners::Plane},
        workload::{
            config_files::CONFIG,
            statefulsets::{self, belongs},
        },
    },
    model::{
        blue_green::{
            config_file::ConfigFile,
            green::CONFIG_HASH,
            hook::HookJob,
            public_service::PublicService,
            revision::Revision,
            server_role::ServerRole,
            status::{BlueGreenStatus, PromotionHook},
        },
        cluster::Cluster,
        kubernetes::{room::Room, volume::Volume, workload::Workload},
        names::{PodName, Pool},
        text::sanitize::sanitized,
    },
    ports::{Clock, Colours, Freshness, PodEvidence, PortError, WriteMode},
};

impl<C: Clock + 'static> Colours for Kube<C> {
    async fn revisions(&self, cluster: &Cluster) -> Result<Vec<Revision>, PortError> {
        let selector = names::selector(&self.reference);
        let (sets, _) = self.list::<StatefulSet>("statefulsets", &selector).await?;
        let mut found: Vec<Revision> = sets
            .iter()
            .filter(|set| belongs(&***set, cluster))
            .filter_map(|set| {
                let labels = set.spec.selector.match_labels.as_ref()?;
                Revision::named(labels.get(Revision::LABEL)?)
            })
            .collect();
        found.sort();
        Ok(found)
    }

    async fn coloured(
        &self,
        cluster: &Cluster,
        revision: &Revision,
        freshness: Freshness,
    ) -> Result<Option<Workload>, PortError> {
        if freshness == Freshness::Watched {
            self.watches.catch_up().await;
        }
        let name = revision.statefulset(&self.reference.name);
        let Some(set) = self.statefulset(&name, Pool::Voters, freshness).await? else {
            return Ok(None);
        };
        self.is_ours(&*set, &format!("statefulset {name}"), cluster)?;
        let pods = self.pods(freshness).await?;
        self.workloads.of(set, pods).map(Some)
    }

    async fn pattern(
        &self,
        cluster: &Cluster,
        revision: &Revision,
    ) -> Result<Option<Value>, PortError> {
        let name = revision.statefulset(&self.reference.name);
        let what = format!("statefulset {name}");
        let path = statefulset_path(&self.reference.namespace, &name);
        // Read it untyped, so that fields from newer Kubernetes versions are also copied to green.
        let Some(set) = wire::get::<DynamicObject>(&self.own, &what, &path).await? else {
            return Ok(None);
        };
        self.is_ours(&set, &what, cluster)?;
        serde_json::to_value(set)
            .map(Some)
            .map_err(|error| PortError::other(format!("{what}: {error}")))
    }

    async fn config_of(
        &self,
        cluster: &Cluster,
        revision: &Revision,
    ) -> Result<Option<ConfigFile>, PortError> {
        let name = revision.config_map(&self.reference.name);
        self.config_file(cluster, &name).await
    }

    async fn self_init(&self, cluster: &Cluster) -> Result<Option<ConfigFile>, PortError> {
        let name = format!("{}-config-init", self.reference.name);
        self.config_file(cluster, &name).await
    }

    async fn replica_config(&self, cluster: &Cluster) -> Result<Option<ConfigFile>, PortError> {
        if cluster.spec.read_replicas == 0 {
            return Ok(None);
        }
        let name = format!("{}-config-read", self.reference.name);
        self.config_file(cluster, &name).await
    }

    async fn volumes(
        &self,
        _cluster: &Cluster,
        revision: &Revision,
    ) -> Result<Vec<Volume>, PortError> {
        // List every claim in the namespace: a pod mounts the claim with the matching name,
        // whatever its labels.
        let what = "persistentvolumeclaims";
        let (claims, _) = self.list::<PersistentVolumeClaim>(what, "").await?;
        let mut found = Vec::new();
        for claim in claims {
            let name = claim.name_any();
            let Some(ordinal) = revision.volume_ordinal(&self.reference.name, &name) else {
                continue;
            };
            let uid = claim.uid().map(|uid| sanitized(&uid, LONGEST));
            found.push(Volume {
                uid: uid.ok_or_else(|| PortError::other(format!("{what} {name} has no uid")))?,
                name,
                ordinal,
                terminating: claim.metadata.deletion_timestamp.is_some(),
                owners: (claim.owner_references().iter())
                    .map(|owner| sanitized(&owner.uid, LONGEST))
                    .collect(),
            });
        }
        found.sort_by_key(|volume| volume.ordinal);
        Ok(found)
    }

    async fn public_service(&self, cluster: &Cluster) -> Result<Option<PublicService>, PortError> {
        let name = format!("{}-public", self.reference.name);
        let what = format!("service {name}");
        let path = core_path(&self.reference.namespace, "services", &name);
        let Some(service) = wire::get::<Service>(&self.own, &what, &path).await? else {
            return Ok(None);
        };
        self.is_ours(&service, &what, cluster)?;
        let selector = format!("kubernetes.io/service-name={name}");
        let (slices, _) = self
            .list::<EndpointSlice>("endpointslices", &selector)
            .await?;
        public_service::parse(&service, &slices).map(Some)
    }

    async fn other_services(&self, cluster: &Cluster) -> Result<Vec<PublicService>, PortError> {
        let selector = names::selector(&self.reference);
        let services = match self.list::<Service>("services", &selector).await {
            // The oldest printed Roles lack this permission, and preflight warns about that. The
            // operator moves these Services once it is unpaused.
            Err(PortError::Forbidden(_)) => return Ok(Vec::new()),
            listed => listed?.0,
        };
        let public = format!("{}-public", self.reference.name);
        let mut found = Vec::new();
        for service in services {
            // Labels prove nothing, because a user's copy of a Service has them too.
            let mut owners = service.owner_references().iter();
            if service.name_any() != public && owners.any(|it| it.uid == cluster.uid) {
                found.push(public_service::parse(&service, &[])?);
            }
        }
        found.retain(|it| it.revision.is_some());
        Ok(found)
    }

    async fn server_role(&self, cluster: &Cluster) -> Result<Option<ServerRole>, PortError> {
        self.read_server_role(cluster).await
    }

    async fn allow_labels(
        &self,
        cluster: &Cluster,
        pods: &[PodName],
        mode: WriteMode,
    ) -> Result<(), PortError> {
        self.extend_server_role(cluster, pods, mode).await
    }

    async fn room(&self, like: &PodName) -> Result<Room, PortError> {
        self.read_quota(like).await
    }

    async fn hook_job(&self, cluster: &Cluster) -> Result<Option<HookJob>, PortError> {
        self.read_hook(cluster).await
    }

    async fn hook_evidence(&self, job: &HookJob) -> PodEvidence {
        self.gather_hook_evidence(job).await
    }

    async fn make_hook(
        &self,
        cluster: &Cluster,
        hook: &PromotionHook,
        run: &str,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        self.create_hook(cluster, hook, run, mode).await
    }

    async fn delete_hook(&self, job: &HookJob, mode: WriteMode) -> Result<(), PortError> {
        self.remove_hook(job, mode).await
    }

    async fn make_config(
        &self,
        cluster: &Cluster,
        revision: &Revision,
        text: &str,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        let name = revision.config_map(&self.reference.name);
        let body = json!({
            "apiVersion": "v1",
            "kind": "ConfigMap",
            "metadata": {
                "name": name,
                "namespace": self.reference.namespace,
                "labels": names::base_labels(&self.reference),
                "ownerReferences": [names::owner(cluster)],
            },
            "data": { CONFIG: text },
        });
        let object = self.config_map(&name, false, None);
        self.make_locked::<Value>(&object, body, mode)
            .await
            .map(drop)
    }

    async fn make_set(
        &self,
        cluster: &Cluster,
        set: &Value,
        mode: WriteMode,
    ) -> Result<Option<String>, PortError> {
        let metadata = &set["metadata"];
        let name = metadata["name"].as_str().filter(|name| is_name(name));
        let owner = metadata["ownerReferences"][0]["uid"].as_str();
        let (Some(name), true) = (name, owner == Some(&cluster.uid)) else {
            return Err(PortError::Invalid(format!(
                "the statefulset to create does not belong to {}",
                self.what()
            )));
        };
        let object = LockedObject {
            what: format!("statefulset {name}"),
            path: statefulset_path(&self.reference.namespace, name),
            open: false,
            version: None,
        };
        let stored: StatefulSet = self.make_locked(&object, set.clone(), mode).await?;
        let image = statefulsets::image(&stored);
        if mode == WriteMode::Real {
            let stored = Rc::new(stored);
            self.watches
                .update_caches(|kinds| kinds.statefulsets.copy.saw(stored));
        }
        Ok(image)
    }

    async fn move_public_service(
        &self,
        public_service: &PublicService,
        revision: &Revision,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        let object = LockedObject {
            what: format!("service {}", public_service.name),
            path: core_path(&self.reference.namespace, "services", &public_service.name),
            open: public_service.maintenance,
            version: Some(&public_service.resource_version.0),
        };
        let (label, value) = revision.selector();
        let mut selector = json!({ Revision::LABEL: null, Revision::CONTROLLER_LABEL: null });
        selector[label] = json!(value);
        let body = json!({ "spec": { "selector": selector } });
        self.write_locked::<Value>(&object, Patch::Merge, body, mode)
            .await
            .map(drop)
    }

    async fn empty_self_init(&self, file: &ConfigFile, mode: WriteMode) -> Result<(), PortError> {
        self.update_config(file, "", mode).await
    }

    async fn update_config(
        &self,
        file: &ConfigFile,
        text: &str,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        let version = Some(file.resource_version.0.as_str());
        let object = self.config_map(&file.name, file.maintenance, version);
        let body = json!({ "data": { CONFIG: text } });
        self.write_locked::<Value>(&object, Patch::Merge, body, mode)
            .await
            .map(drop)
    }

    async fn set_config_hash(
        &self,
        workload: &Workload,
        hash: &str,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        let spec = json!({ "template": { "metadata": { "annotations": { CONFIG_HASH: hash } } } });
        self.write_set(workload, Patch::Merge, spec, mode)
            .await
            .map(drop)
    }

    async fn scale(
        &self,
        workload: &Workload,
        replicas: u32,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        // From 0.7.1, the operator denies the scale subresource to everyone (P13).
        let body = json!({ "spec": { "replicas": replicas } });
        self.write_locked::<Value>(&self.locked_set(workload), Patch::Merge, body, mode)
            .await
            .map(drop)
    }

    async fn retain_volumes(&self, workload: &Workload, mode: WriteMode) -> Result<(), PortError> {
        let spec = json!({
            "persistentVolumeClaimRetentionPolicy": { "whenScaled": "Retain", "whenDeleted": "Retain" },
        });
        self.write_set(workload, Patch::Merge, spec, mode)
            .await
            .map(drop)
    }

    async fn delete_set(&self, workload: &Workload, mode: WriteMode) -> Result<(), PortError> {
        self.delete_locked(&self.locked_set(workload), &workload.uid, mode)
            .await
    }

    async fn delete_config(&self, file: &ConfigFile, mode: WriteMode) -> Result<(), PortError> {
        let version = Some(file.resource_version.0.as_str());
        let object = self.config_map(&file.name, file.maintenance, version);
        self.delete_locked(&object, &file.uid, mode).await
    }

    async fn delete_volume(&self, volume: &Volume, mode: WriteMode) -> Result<(), PortError> {
        let plural = "persistentvolumeclaims";
        let object = LockedObject {
            what: format!("persistentvolumeclaim {}", volume.name),
            path: core_path(&self.reference.namespace, plural, &volume.name),
            open: false,
            version: None,
        };
        let own = wire::delete(&self.own, &object.what, &object.path, &volume.uid, mode);
        match own.await {
            // Since operator 0.4, its admission policy also protects claims. If the deletion is
            // denied, retry it with `--as-operator` or `--maintenance-override`, if the user passed
            // either.
            Err(PortError::Denied { .. }) => self.delete_locked(&object, &volume.uid, mode).await,
            ended => ended,
        }
    }

    async fn publish_colours(
        &self,
        cluster: &Cluster,
        status: &BlueGreenStatus,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        let object = self.object_of(cluster).await?;
        let mut plane = Plane::AdminOps.read(&object);
        blue_green::write(&mut plane, status)?;
        self.apply(&object, Plane::AdminOps, plane, mode)
            .await
            .map(drop)
    }
}

impl<C: Clock + 'static> Kube<C> {
    fn locked_set<'a>(&self, workload: &'a Workload) -> LockedObject<'a> {
        LockedObject {
            what: format!("statefulset {}", workload.name),
            path: statefulset_path(&self.reference.namespace, &workload.name),
            open: workload.maintenance,
            version: Some(&workload.resource_version.0),
        }
    }

    fn config_map<'a>(&self, name: &str, open: bool, version: Option<&'a str>) -> LockedObject<'a> {
        LockedObject {
            what: format!("configmap {name}"),
            path: core_path(&self.reference.namespace, "configmaps", name),
            open,
            version,
        }
    }

    /// Fails unless the object belongs to this cluster.
    pub(crate) fn is_ours(
        &self,
        object: &impl ResourceExt,
        what: &str,
        cluster: &Cluster,
    ) -> Result<(), PortError> {
        if belongs(object, cluster) {
            return Ok(());
        }
        Err(PortError::other(format!(
            "{what} does not belong to {}",
            self.what()
        )))
    }
}
