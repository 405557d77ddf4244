//! Designs the pod of a trial, and finds out how it differs from a server's. This only reads.

use std::{cell::RefCell, collections::BTreeSet, rc::Rc};

use k8s_openapi::api::{
    apps::v1::StatefulSet,
    core::v1::{Container, EnvVar, Pod, PodSpec, Volume},
};
use kube::ResourceExt as _;
use serde_json::{Value, json};

use super::{
    KubeTrial, Launcher,
    manifest::{Placement, Requests, Selection},
    network,
};
use crate::{
    k8s::{
        adapter::Kube,
        client::errors::clean,
        names::CONTAINER,
        server_config::{self, ConfigInput, Generated, Proposed, Source},
        workload::statefulsets,
    },
    model::{
        audit_device::AuditDevice,
        cluster::Cluster,
        names::{PodName, Pool},
        server_details::ServerDetails,
        trial::{self, Design, Outcome, Stage, Symptom, Unchanged},
        workload::Workload,
    },
    ports::{Clock, Freshness, PortError},
};

/// The change that a trial tries.
#[derive(Clone, Copy)]
pub(crate) struct Candidate<'a> {
    pub(crate) cluster: &'a Cluster,
    pub(crate) workload: &'a Workload,
    /// Replaces the image of the template.
    pub(crate) image: Option<&'a str>,
    pub(crate) proposed: Option<&'a Proposed>,
    /// The paths of the new audit devices. `None` leaves every device out.
    pub(crate) new_devices: Option<&'a BTreeSet<String>>,
}

impl<C: Clock + 'static> Kube<C> {
    /// Uses the details of the last `read_servers`, which must have had the same proposal.
    pub(crate) async fn design_trial(
        &self,
        candidate: Candidate<'_>,
    ) -> Result<KubeTrial<'_, C>, PortError> {
        let Candidate {
            cluster,
            workload,
            proposed,
            ..
        } = candidate;
        let missing = || PortError::NotFound(format!("the server container of {}", workload.name));
        let current = self.statefulset(&workload.name, Pool::Voters, Freshness::Fresh);
        let current = current.await?.ok_or_else(missing)?;
        let set: &StatefulSet = proposed.map_or(&current, |it| &it.set);
        let template = &set.spec.as_ref().ok_or_else(missing)?.template;
        let server = statefulsets::server(set).ok_or_else(missing)?;
        // Compare with a server that has not been replaced yet, if there is one.
        let like = workload.outdated().next().or(workload.pods.first());
        let name = like.map_or_else(|| PodName::of(&workload.name, 0), |it| it.pod.name.clone());
        let pods = self.pods(Freshness::Watched).await?;
        let running = pods
            .iter()
            .find(|it| it.name_any() == name.as_str())
            .map(AsRef::as_ref);
        let details = self.server_details().into_iter().find(|it| it.pod == name);
        let details = details
            .ok_or_else(|| PortError::Other(format!("cannot read the configuration of {name}")))?;
        let volumes = server_config::volumes_of(set, &name);
        let inputs = self
            .config_inputs(cluster, &name, (server, &volumes), proposed)
            .await?;
        let mut files = details.next.files.clone();
        files.extend(details.next.plugins.directory.clone());
        files.extend(
            inputs
                .iter()
                .filter(|it| it.files.is_none())
                .map(|it| it.path.clone()),
        );
        let selection = Selection::new(template, &volumes, &files).ok_or_else(missing)?;
        let image = candidate
            .image
            .or(server.image.as_deref())
            .unwrap_or_default();
        let placement = Placement {
            name: &trial::pod_name(&cluster.reference),
            cluster: &cluster.reference.name,
            image,
            like: name.as_str(),
            node: like.and_then(|it| it.node.as_deref()),
        };
        let manifests =
            [Requests::None, Requests::OfTemplate].map(|it| selection.manifest(&placement, it));
        let is_new = |path: &String| candidate.new_devices.is_some_and(|it| it.contains(path));
        let new_devices: Vec<&AuditDevice> = details
            .next
            .audit
            .iter()
            .filter(|it| is_new(&it.path))
            .collect();
        let sinks = new_devices.iter().filter(|it| it.is_sink());
        let launcher = Launcher::of(server, self.layout().config);
        let mut design = Design {
            audit_sinks: sinks.map(|it| it.path.clone()).collect(),
            is_proposal: proposed.is_some(),
            ..selection.design(&placement)
        };
        if let Some((pod, next)) = running.zip(template.spec.as_ref()) {
            design.unchanged = unchanged(pod, next, image, &details);
            design.isolation.extend(injected_sidecar(pod, next));
        }
        let policy = network::policy(self, &selection.labels(placement.cluster)).await;
        design.isolation.extend(policy);
        design.replaced_key = self
            .replaced_key(workload, &details, (server, &volumes))
            .await;
        design.obstacle = self.unapplied(&manifests[0], proposed, &inputs).await;
        if cluster.spec.verifies_images && server.image.as_deref() != Some(image) {
            let why =
                "the operator has not verified the image, so it must not get access to the seal";
            design.obstacle = Some(Outcome::NotRun(why.to_owned()));
        }
        self.check_audit_files(&mut design, &new_devices, &selection, running)
            .await;
        Ok(KubeTrial {
            kube: self,
            design,
            manifests,
            inputs,
            launcher,
            like: name,
            has_audit: candidate.new_devices.is_some(),
            session: RefCell::default(),
            prepared: RefCell::new(Rc::default()),
        })
    }

    async fn config_inputs(
        &self,
        cluster: &Cluster,
        name: &PodName,
        (server, volumes): (&Container, &[Volume]),
        proposed: Option<&Proposed>,
    ) -> Result<Vec<ConfigInput>, PortError> {
        let generated = self.layout().config;
        if let Generated::Chart = generated {
            return Ok(server_config::chart_inputs(server, volumes, proposed));
        }
        // The operator renders this file in an init container, which the trial does not need.
        let source = Source::ConfigMap(cluster.config_map());
        let contents = self.read_source(&source).await;
        let contents = contents.map_err(|gap| PortError::Forbidden(gap.to_string()))?;
        let text = contents.and_then(|mut it| it.data.remove(generated.key()));
        let text = text.ok_or_else(|| PortError::NotFound(source.to_string()))?;
        let file = (
            generated.key().to_owned(),
            server_config::rendered_by_operator(&text, name.as_str()),
        );
        Ok(vec![ConfigInput {
            path: source.to_string(),
            files: Some(vec![file]),
            sources: Vec::new(),
            has_placeholders: false,
        }])
    }

    /// Finds a proposed Secret or ConfigMap that the pod would get in its old state, or not at all.
    async fn unapplied(
        &self,
        manifest: &Value,
        proposed: Option<&Proposed>,
        inputs: &[ConfigInput],
    ) -> Option<Outcome> {
        let mut used = BTreeSet::new();
        references(&manifest["spec"], &mut used);
        for (source, data) in proposed?.sources.iter().filter(|(it, _)| used.contains(it)) {
            let is_supplied = inputs.iter().any(|it| it.sources.contains(source));
            match self.read_source(source).await {
                Ok(Some(live)) if is_supplied || live.data == *data => {}
                Err(_) if is_supplied => {}
                _ => {
                    return Some(Outcome::NotRun(format!(
                        "it needs {source} as the manifests have it, and that is not known to be \
                         applied"
                    )));
                }
            }
        }
        None
    }

    /// The Secret with a static seal's key, if it was written after the server read it.
    async fn replaced_key(
        &self,
        workload: &Workload,
        details: &ServerDetails,
        (server, volumes): (&Container, &[Volume]),
    ) -> Option<String> {
        let started = server_config::started(workload, &details.pod)?;
        for source in server_config::key_sources(&details.next, server, volumes) {
            let contents = self.read_source(&source).await.ok().flatten();
            if contents.is_some_and(|it| it.changed > Some(started)) {
                return Some(source.to_string());
            }
        }
        None
    }

    /// Checks the files of new audit devices that lie on a volume that the trial lacks.
    async fn check_audit_files(
        &self,
        design: &mut Design,
        devices: &[&AuditDevice],
        selection: &Selection<'_>,
        running: Option<&Pod>,
    ) {
        for AuditDevice { path, file, .. } in devices {
            let Some(file) = file.as_deref().filter(|it| selection.is_replaced(it)) else {
                continue;
            };
            match self.can_write(running, selection, file).await {
                Some(true) => {}
                None => drop(design.unchecked_devices.insert(path.clone())),
                Some(false) => {
                    let file = clean(file);
                    design.obstacle = Some(Outcome::Failed(Symptom {
                        stage: Stage::Lead,
                        what: format!(
                            "a server cannot write to {file}, the file of audit device {path}"
                        ),
                        evidence: Vec::new(),
                    }));
                }
            }
        }
    }

    /// Asks the running server whether it can write a file.
    async fn can_write(
        &self,
        running: Option<&Pod>,
        selection: &Selection<'_>,
        file: &str,
    ) -> Option<bool> {
        const SCRIPT: &str = r#"p=$1; while [ ! -e "$p" ]; do p=${p%/*}; p=${p:-/}; done
            if [ "$p" = "$1" ]; then [ ! -d "$p" ]; else [ -d "$p" ]; fi && [ -w "$p" ] && echo yes || echo no"#;
        let (pod, volume) = running.zip(selection.volume_of(file))?;
        let spec = pod.spec.as_ref()?;
        let mount = |it: &Container| {
            it.volume_mounts
                .iter()
                .flatten()
                .find(|it| it.name == volume.name)
                .cloned()
        };
        let old = spec.containers.iter().find(|it| it.name == CONTAINER)?;
        let paths = |it: &Container| mount(it).map(|it| (it.mount_path, it.sub_path));
        if paths(old) != paths(selection.server) || !spec.volumes.as_ref()?.contains(volume) {
            return None;
        }
        let answer = self
            .exec(&pod.name_any(), &["/bin/sh", "-c", SCRIPT, "sh", file])
            .await
            .ok()?;
        Some(answer.trim() == "yes")
    }
}

/// Collects the ConfigMaps and Secrets that a part of a pod's spec refers to.
fn references(value: &Value, found: &mut BTreeSet<Source>) {
    for item in value.as_array().into_iter().flatten() {
        references(item, found);
    }
    for (key, field) in value.as_object().into_iter().flatten() {
        let name = field["name"]
            .as_str()
            .or(field["secretName"].as_str())
            .map(str::to_owned);
        match key.as_str() {
            "configMap" | "configMapRef" | "configMapKeyRef" => {
                found.extend(name.map(Source::ConfigMap));
            }
            "secret" | "secretRef" | "secretKeyRef" => found.extend(name.map(Source::Secret)),
            "imagePullSecrets" => {
                let names = field
                    .as_array()
                    .into_iter()
                    .flatten()
                    .filter_map(|it| it["name"].as_str());
                found.extend(names.map(|it| Source::Secret(it.to_owned())));
            }
            _ => references(field, found),
        }
    }
}

fn unchanged(running: &Pod, next: &PodSpec, image: &str, details: &ServerDetails) -> Unchanged {
    let Some(now) = &running.spec else {
        return Unchanged::default();
    };
    let server = |spec: &PodSpec| {
        spec.containers
            .iter()
            .find(|it| it.name == CONTAINER)
            .cloned()
            .unwrap_or_default()
    };
    let (old, new) = (server(now), server(next));
    // Admission adds variables for a cloud identity, but none of these.
    let routing = |it: &Container| -> Vec<EnvVar> {
        let selects_service = |name: &str| {
            [
                "PROXY",
                "ENDPOINT_URL",
                "_ENDPOINT",
                "VAULT_ADDR",
                "BAO_ADDR",
                "TRANSIT_ADDR",
            ]
            .iter()
            .any(|it| name.to_uppercase().contains(it))
        };
        it.env
            .iter()
            .flatten()
            .filter(|it| selects_service(&it.name))
            .cloned()
            .collect()
    };
    let resolution = |it: &PodSpec| {
        json!([
            it.dns_policy.as_deref().unwrap_or("ClusterFirst"),
            it.dns_config,
            it.host_aliases
        ])
    };
    let nodes = |it: &PodSpec| {
        json!([
            it.node_selector,
            it.affinity
                .as_ref()
                .and_then(|it| it.node_affinity.as_ref())
        ])
    };
    Unchanged {
        image: old.image.as_deref() == Some(image),
        seal: details
            .running
            .as_ref()
            .is_some_and(|it| it.seal == details.next.seal)
            && (routing(&old), &old.env_from) == (routing(&new), &new.env_from)
            && resolution(now) == resolution(next),
        placement: nodes(now) == nodes(next),
    }
}

/// Finds a sidecar that admission has added to a server's pod, such as the proxy of a service mesh.
fn injected_sidecar(running: &Pod, template: &PodSpec) -> Option<String> {
    let names = |spec: &PodSpec| -> BTreeSet<String> {
        let init = spec
            .init_containers
            .iter()
            .flatten()
            .filter(|it| it.restart_policy.is_some());
        spec.containers
            .iter()
            .chain(init)
            .map(|it| clean(&it.name))
            .collect()
    };
    let name = names(running.spec.as_ref()?)
        .difference(&names(template))
        .next()?
        .clone();
    Some(format!("it lacks sidecar {name}"))
}
