//! Implements the `RepairKube` trait, which provides the Kubernetes operations of a repair.

mod claims;
mod eviction;
mod helper_pod;
mod record;
mod server_pod;
mod staged_upload;
mod volumes;

use std::{io, rc::Rc, time::Duration};

use futures::Stream;
use jiff::Timestamp;
use k8s_openapi::api::{
    apps::v1::StatefulSet,
    core::v1::{ConfigMap, Pod, PodSpec},
};
use kube::{ResourceExt, core::DynamicObject};
use secrecy::SecretString;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::{
    adapter::Kube,
    client::{
        errors::clean,
        wire::{self, Patch},
    },
    layout::RunStore,
    names::{MAINTENANCE, MAINTENANCE_OURS, core_path},
    operator::locked_objects::LockedObject,
    server_config,
    workload::{config_files::CONFIG, containers::STOPPED_BY_REPAIR, statefulsets},
};
use crate::{
    model::{
        config::server_config::Server,
        inventory::{Inventory, PersistentVolume, Supply},
        kubernetes::{template_revision::TemplateRevision, workload::Workload},
        names::{PodName, PodRef, Pool},
        repair::{Claim, FileOperation, MountIds, Repair, Volume},
    },
    ports::{
        Clock, Freshness, PortError, WriteMode,
        repair::{
            Deletion, HELPER_START, HelperState, HelperTask, RecordWrite, Recorded, RepairKube,
            Signal, StagedUpload, TRANSFER,
        },
    },
};

/// The ConfigMap key to which a repair temporarily moves the `initialize` stanzas. No server loads
/// this key.
const HIDDEN: &str = "config.hcl.baoctl-hidden";

impl<C: Clock + 'static> Kube<C> {
    async fn core_object<T: DeserializeOwned>(
        &self,
        kind: &str,
        name: &str,
    ) -> Result<Option<T>, PortError> {
        let path = core_path(&self.reference.namespace, &format!("{kind}s"), name);
        wire::get(&self.own, &format!("{kind} {name}"), &path).await
    }

    async fn voters_object(&self, name: &str) -> Result<Rc<StatefulSet>, PortError> {
        let set = self
            .statefulset(name, Pool::Voters, Freshness::Fresh)
            .await?;
        set.ok_or_else(|| PortError::NotFound(format!("statefulset {name}")))
    }

    /// Creates an object that has the labels of a StatefulSet, which put it under the admission lock.
    async fn create_locked(
        &self,
        kind: &str,
        name: &str,
        mut body: Value,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        if self.uses_maintenance() {
            self.mark_owner(&mut body);
            for key in [MAINTENANCE, MAINTENANCE_OURS] {
                body["metadata"]["annotations"][key] = json!("true");
            }
        }
        let all = format!("/api/v1/namespaces/{}/{kind}s", self.reference.namespace);
        let what = format!("{kind} {name}");
        let created: DynamicObject = wire::create(&self.locked, &what, &all, &body, mode).await?;
        if self.uses_maintenance() && mode == WriteMode::Real {
            // An empty write removes the annotations again.
            let object = LockedObject {
                version: None,
                ..self.locked(kind, &created)
            };
            self.write_locked::<Value>(&object, Patch::Merge, json!({}), mode)
                .await?;
        }
        Ok(())
    }

    fn locked<'a>(&self, kind: &str, object: &'a impl ResourceExt) -> LockedObject<'a> {
        let name = object.name_any();
        let has = |key| object.annotations().contains_key(key);
        LockedObject {
            what: format!("{kind} {name}"),
            path: core_path(&self.reference.namespace, &format!("{kind}s"), &name),
            // Treat a maintenance annotation that a killed baoctl process left as absent. The next
            // write then sets the annotation again and removes it afterwards.
            open: has(MAINTENANCE) && !has(MAINTENANCE_OURS),
            version: object.meta().resource_version.as_deref(),
        }
    }

    /// The ConfigMap with the operator's `initialize` stanzas (`docs/facts/operator.md` P35).
    async fn self_init(&self) -> Result<Option<ConfigMap>, PortError> {
        if let RunStore::Lease = self.layout().store {
            return Ok(None);
        }
        let name = format!("{}-config-init", self.reference.name);
        self.core_object("configmap", &name).await
    }

    /// Moves the text of key `from` to key `to` in the ConfigMap with the `initialize` stanzas,
    /// unless the text is empty. `rest` is the new value of `from`; null removes the key.
    async fn move_self_init(
        &self,
        from: &str,
        to: &str,
        rest: Value,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        let Some(map) = self.self_init().await? else {
            return Ok(());
        };
        let data = match text(&map, from) {
            Some(text) => json!({ from: rest, to: text }),
            None if map.annotations().contains_key(MAINTENANCE_OURS) => json!({}),
            None => return Ok(()),
        };
        let object = self.locked("configmap", &map);
        let body = json!({ "data": data });
        let write = self.write_locked::<Value>(&object, Patch::Merge, body, mode);
        write.await.map(drop)
    }

    /// The spec of a server's pod, which has the user that admission has assigned. If the pod is
    /// missing, returns that of the first pod, which `OrderedReady` never withholds.
    async fn admitted_spec(&self, task: &HelperTask<'_>) -> Result<Option<PodSpec>, PortError> {
        if let Some(pod) = self
            .core_object::<Pod>("pod", task.volume.pod.as_str())
            .await?
        {
            return Ok(pod.spec);
        }
        let first = self
            .core_object::<Pod>("pod", PodName::of(task.statefulset, 0).as_str())
            .await?;
        Ok(first.and_then(|it| it.spec).map(|spec| PodSpec {
            node_name: None,
            ..spec
        }))
    }

    async fn helper_pod(&self, server: &PodName) -> Result<Option<Pod>, PortError> {
        let name = server.helper();
        match self.core_object::<Pod>("pod", &name).await? {
            Some(pod) if !pod.labels().contains_key(helper_pod::LABEL) => Err(PortError::Invalid(
                format!("pod {name} exists, and baoctl did not create it"),
            )),
            pod => Ok(pod),
        }
    }
}

fn text<'a>(map: &'a ConfigMap, key: &str) -> Option<&'a String> {
    let text = map.data.as_ref()?.get(key);
    // Newer operators leave only a comment once the cluster is initialized.
    text.filter(|it| {
        it.lines()
            .map(str::trim)
            .any(|line| !line.is_empty() && !line.starts_with('#'))
    })
}

impl<C: Clock + 'static> RepairKube for Kube<C> {
    async fn recorded(&self) -> Result<Recorded, PortError> {
        self.read_recorded().await
    }

    async fn write_repair(
        &self,
        previous: Option<&Repair>,
        write: RecordWrite<'_>,
    ) -> Result<(), PortError> {
        self.write_recorded(previous, write).await
    }

    async fn has_self_init(&self) -> Result<bool, PortError> {
        let map = self.self_init().await?;
        Ok(map.is_some_and(|map| text(&map, CONFIG).is_some()))
    }

    async fn hide_self_init(&self, mode: WriteMode) -> Result<(), PortError> {
        self.move_self_init(CONFIG, HIDDEN, json!(""), mode).await
    }

    async fn show_self_init(&self) -> Result<(), PortError> {
        self.move_self_init(HIDDEN, CONFIG, Value::Null, WriteMode::Real)
            .await
    }

    async fn claim(&self, name: &str) -> Result<Option<Claim>, PortError> {
        Ok(self
            .core_object(claims::KIND, name)
            .await?
            .map(claims::parse))
    }

    async fn all_claims(&self, set: &Workload) -> Result<Inventory, PortError> {
        self.read_all_claims(set).await
    }

    async fn volume(&self, name: &str) -> Result<Option<PersistentVolume>, PortError> {
        self.read_volume(name).await
    }

    async fn supply(&self, statefulset: &str) -> Result<Supply, PortError> {
        self.read_supply(statefulset).await
    }

    async fn retire_claim(&self, claim: &Claim, mode: WriteMode) -> Result<(), PortError> {
        self.retain_and_delete(claim, mode).await
    }

    async fn run_in_server(
        &self,
        volume: &Volume,
        directory: &str,
        operation: &FileOperation,
    ) -> Result<String, PortError> {
        let pod = volume.pod.as_str();
        let command = helper_pod::command(operation, volume, &volume.path, directory);
        let command: Vec<&str> = command.iter().map(String::as_str).collect();
        let output = match operation {
            FileOperation::Copy => self.exec_within(TRANSFER, pod, &command).await?,
            _ => self.exec(pod, &command).await?,
        };
        Ok(clean(output.trim()))
    }

    async fn can_upload_from(&self, pod: &PodName, flags: &[String]) -> bool {
        self.probe_staging(pod.as_str(), flags).await
    }

    async fn upload_from_pod(
        &self,
        upload: &StagedUpload<'_>,
        pieces: impl Stream<Item = io::Result<Vec<u8>>>,
        token: impl Future<Output = Result<SecretString, PortError>>,
    ) -> Result<(), PortError> {
        self.stage_and_upload(upload, pieces, token).await
    }

    async fn stored_mounts(&self, volume: &Volume) -> Result<MountIds, PortError> {
        // `tr` keeps the lines short, and the first `grep` is much faster than the second.
        const SCRIPT: &str = r#"export LC_ALL=C; tr -cs 'a-z0-9/-' '\n' < "$1/vault.db" | grep -F core/ | grep -oE 'core/(local-)?(mounts|auth)/[0-9a-f-]{36}' | sort -u"#;
        const TIMEOUT: Duration = Duration::from_secs(90);
        let command = ["/bin/sh", "-c", SCRIPT, "sh", &volume.path];
        let keys = self
            .exec_within(TIMEOUT, volume.pod.as_str(), &command)
            .await?;
        let mut mounts = MountIds::default();
        keys.lines().for_each(|key| mounts.add_key(key));
        if mounts.is_empty() {
            return Err(PortError::NotFound(format!(
                "a mount in the database of {}",
                volume.pod
            )));
        }
        Ok(mounts)
    }

    async fn process_label(&self, server: &PodName) -> Result<String, PortError> {
        // Reading the file fails on a node without a security module.
        let command = [
            "/bin/sh",
            "-c",
            "cat /proc/self/attr/current 2>/dev/null || true",
        ];
        self.exec(server.as_str(), &command).await
    }

    async fn start_helper(&self, task: &HelperTask<'_>, mode: WriteMode) -> Result<(), PortError> {
        let set = self.voters_object(task.statefulset).await?;
        let template = set.spec.template.spec.clone().unwrap_or_default();
        let mut server = self.admitted_spec(task).await?;
        // The template can have the correction of a selector that no node matches.
        if let Some(spec) = server.as_mut().filter(|it| it.node_name.is_none())
            && *task.operation == FileOperation::Scan
        {
            spec.node_selector.clone_from(&template.node_selector);
            spec.tolerations.clone_from(&template.tolerations);
        }
        let manifest = |now: Timestamp| {
            helper_pod::manifest(
                task,
                server.as_ref().unwrap_or(&template),
                &template,
                now.saturating_add(HELPER_START).unwrap_or(now),
            )
        };
        let what = format!("pod {}", task.volume.pod.helper());
        let path = format!("/api/v1/namespaces/{}/pods", self.reference.namespace);
        let create = async |body: &Value, mode| {
            wire::create::<Pod>(&self.own, &what, &path, body, mode).await
        };
        let set_user = |body: &mut Value| {
            let user = &mut body["spec"]["securityContext"]["runAsUser"];
            if user.is_null() {
                *user = json!(helper_pod::DEFAULT_USER);
            }
        };
        let mut body = manifest(self.clock.wall());
        let admitted = match create(&body, WriteMode::DryRun).await {
            // A pod without requests fits on a full node, but a policy can require them, or a user.
            Err(error) if !error.is_transient() => {
                body["spec"]["containers"][0]["resources"]["requests"] =
                    json!({ "cpu": "10m", "memory": "32Mi" });
                set_user(&mut body);
                create(&body, WriteMode::DryRun).await?
            }
            result => result?,
        };
        if mode == WriteMode::Real {
            // OpenShift assigns a user from the namespace's range.
            if json!(admitted.spec)["containers"][0]["securityContext"]["runAsUser"].is_null() {
                set_user(&mut body);
            }
            // The API server's time is closer to the node's than ours.
            if let Some(now) = admitted.metadata.creation_timestamp {
                body["spec"]["containers"][0]["command"] =
                    manifest(now.0)["spec"]["containers"][0]["command"].take();
            }
            create(&body, mode).await?;
        }
        Ok(())
    }

    async fn helper(&self, server: &PodName) -> Result<Option<HelperState>, PortError> {
        Ok(self.helper_pod(server).await?.map(helper_pod::state))
    }

    async fn delete_helper(&self, server: &PodName, deletion: Deletion) -> Result<(), PortError> {
        let Some(pod) = self.helper_pod(server).await? else {
            return Ok(());
        };
        let is_overdue = |at: Timestamp| {
            at.saturating_add(HELPER_START)
                .is_ok_and(|it| it < self.clock.wall())
                && !matches!(helper_pod::state(pod.clone()), HelperState::Running)
        };
        let grace = match &pod.metadata.deletion_timestamp {
            _ if deletion == Deletion::Forced => Some(0),
            Some(at) if is_overdue(at.0) => Some(0),
            Some(_) => return Ok(()),
            None => None,
        };
        let LockedObject { what, path, .. } = self.locked("pod", &pod);
        let uid = pod.uid();
        let uid = uid.unwrap_or_default();
        match wire::delete_within(&self.own, &what, &path, &uid, grace, WriteMode::Real).await {
            Err(PortError::NotFound(_)) => Ok(()),
            result => result,
        }
    }

    async fn replaced_key(&self, set: &Workload, servers: &[&Server]) -> Option<String> {
        let newest = servers
            .iter()
            .max_by_key(|it| server_config::started(set, &it.pod))?;
        // The printed Role may not read the Secret, but it can see the mounted file.
        if let Some(file) = Box::pin(self.changed_key(set, newest)).await {
            return Some(format!("the file {file}"));
        }
        let object = self.voters_object(&set.name).await.ok()?;
        let volumes = server_config::volumes_of(&object, &newest.pod);
        self.read_replaced_key(set, newest, statefulsets::server(&object)?, &volumes)
            .await
    }

    async fn template_history(&self, set: &Workload) -> Result<Vec<TemplateRevision>, PortError> {
        self.read_revisions(set).await
    }

    async fn named_templates(&self, set: &Workload) -> Result<Vec<TemplateRevision>, PortError> {
        self.read_named_revisions(set).await
    }

    async fn create_server(
        &self,
        set: &Workload,
        pod: &PodName,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        let object = self.voters_object(&set.name).await?;
        if (object.uid().as_ref(), object.metadata.generation)
            != (Some(&set.uid), Some(set.generation))
        {
            return Err(PortError::Conflict {
                what: format!("statefulset {}", set.name),
            });
        }
        self.create_missing_claims(&object, pod, mode).await?;
        let template = self.stored_template(&object).await?;
        let body = super::replacement::manifest::of(&object, &template, &set.update_revision, pod);
        if self.as_operator {
            return self.create_then_label(pod, body, mode).await;
        }
        self.create_locked("pod", pod.as_str(), body, mode).await
    }

    async fn delete_server(
        &self,
        pod: &PodRef,
        deletion: Deletion,
        mode: WriteMode,
    ) -> Result<(), PortError> {
        let found = self.core_object::<Pod>("pod", pod.name.as_str()).await?;
        let Some(found) = found.filter(|it| it.uid().as_ref() == Some(&pod.uid)) else {
            return Ok(());
        };
        self.send_by.check(self.clock.as_ref())?;
        let grace = (deletion == Deletion::Forced).then_some(0);
        let object = self.locked("pod", &found);
        let deleted = match self
            .delete_locked_within(&object, &pod.uid, grace, mode)
            .await
        {
            Err(PortError::Denied { .. }) if self.uses_maintenance() => {
                Box::pin(self.evict_server(pod, grace, mode)).await
            }
            result => result,
        };
        match deleted {
            Err(PortError::NotFound(_)) => Ok(()),
            result => result,
        }
    }

    async fn signal(&self, pod: &PodName, signal: Signal) -> Result<(), PortError> {
        // With `shareProcessNamespace`, `pidof` also finds sidecars such as `bao agent`.
        const SERVER: &str = r#"for pid in $(pidof bao); do case $(cat "/proc/$pid/cmdline" | tr '\0' ' ') in *" server "*) echo "$pid" ;; esac; done"#;
        let script = match signal {
            Signal::Probe => format!("kill -0 $({SERVER})"),
            // If the pod has another termination log, the restart only counts as a crash.
            Signal::Terminate => format!(
                "(echo '{STOPPED_BY_REPAIR}' >/dev/termination-log) 2>/dev/null; kill $({SERVER})"
            ),
        };
        self.exec(pod.as_str(), &["/bin/sh", "-c", &script])
            .await
            .map(drop)
    }
}
