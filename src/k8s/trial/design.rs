//! Designs the pod of a trial, and finds out how it differs from a server's. This only reads.

use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet},
    rc::Rc,
};

use k8s_openapi::api::{
    apps::v1::StatefulSet,
    core::v1::{Container, Volume},
};
use kube::ResourceExt as _;
use serde_json::{Value, json};

use super::{
    KubeTrial, Launcher, changes,
    manifest::{Placement, Requests, Selection},
    network,
    volumes::RealVolumes,
};
use crate::{
    k8s::{
        adapter::Kube,
        server_config::{self, ConfigInput, Generated, Proposed, Source},
        workload::statefulsets,
    },
    model::{
        audit_device::AuditDevice,
        cluster::Cluster,
        names::{PodName, Pool},
        server_details::{Digest, ServerDetails},
        trial::{self, Design, Outcome, Route},
        workload::Workload,
    },
    ports::{Clock, Freshness, PortError},
};

const UNVERIFIED: &str =
    "the operator has not verified the image, so it must not get access to the seal";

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
        let (cluster, workload, proposed) =
            (candidate.cluster, candidate.workload, candidate.proposed);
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
        let files = needed_files(&details, &inputs);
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
            design.untried_changes = changes::untried(pod, next, &details, &design.init_containers);
            design.unchanged = changes::unchanged(pod, next, image, &details);
            let mesh = changes::injected_sidecar(pod, next);
            design.isolation.extend(mesh.map(|it| (Route::Any, it)));
        }
        let policy = network::policy(self, &selection.labels(placement.cluster)).await;
        design
            .isolation
            .extend(policy.map(|it| (Route::Network, it)));
        design.replaced_key = self
            .read_replaced_key(workload, &details, (server, &volumes))
            .await;
        let is_unverified = cluster.spec.verifies_images && server.image.as_deref() != Some(image);
        let unverified = is_unverified.then(|| Outcome::NotRun(UNVERIFIED.to_owned()));
        design.obstacle = unverified.or(self.unapplied(&manifests[0], proposed, &inputs).await);
        match running {
            Some(running) => {
                let volumes = RealVolumes {
                    kube: self,
                    selection: &selection,
                    running,
                };
                Box::pin(volumes.check(&mut design, &details.next, &new_devices)).await;
            }
            None => {
                design.unchecked_devices = new_devices.iter().map(|it| it.path.clone()).collect();
            }
        }
        Ok(KubeTrial {
            kube: self,
            design,
            sources: self.source_digests(&manifests[0]).await,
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

    /// The digests of the ConfigMaps and Secrets that the pod uses, as far as they can be read.
    pub(super) async fn source_digests(&self, manifest: &Value) -> BTreeMap<Source, Digest> {
        let (mut used, mut digests) = (BTreeSet::new(), BTreeMap::new());
        references(&manifest["spec"], &mut used);
        for source in used {
            if let Ok(contents) = self.read_source(&source).await {
                digests.insert(
                    source,
                    Digest::of(&json!(contents.map(|it| it.data)).to_string()),
                );
            }
        }
        digests
    }
}

/// The files that the server reads from its pod.
fn needed_files(details: &ServerDetails, inputs: &[ConfigInput]) -> Vec<String> {
    let mut files = details.next.files.clone();
    files.extend(details.next.plugins.directory.clone());
    files.extend(
        inputs
            .iter()
            .filter(|it| it.files.is_none())
            .map(|it| it.path.clone()),
    );
    files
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
