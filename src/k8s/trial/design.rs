//! Designs the pod of a trial, and finds out how it differs from a server's. This only reads.

use std::{
    cell::{Cell, RefCell},
    collections::{BTreeMap, BTreeSet},
    rc::Rc,
};

use k8s_openapi::api::{
    apps::v1::StatefulSet,
    core::v1::{Container, Volume},
};
use kube::ResourceExt as _;
use serde_json::Value;

use super::{
    KubeTrial, Launcher, Variant,
    labels::{self, Labels},
    manifest::{Paths, Placement, Requests, Selection},
    memory, network, probes,
    volumes::RealVolumes,
};
use crate::{
    k8s::{
        adapter::Kube,
        replacement::{Comparison, Rollout, changes},
        server_config::{self, ConfigInput, Generated, Projection, RenderedObjects, Source},
        workload::statefulsets,
    },
    model::{
        cluster::Cluster,
        config::{
            audit_device::AuditDevice,
            change::{Aspect, Shown},
            server_config::{Server, ServerConfig},
            setting::Digest,
        },
        kubernetes::{
            probe::{Probe, Target},
            workload::{self, Workload},
        },
        names::{PodName, Pool},
        trial::{self, Control, Design, Outcome, Unchanged},
    },
    ports::{Clock, Freshness, PortError},
};

const UNVERIFIED: &str =
    "the operator has not verified the image, so it must not get access to the seal";

/// The change that a trial tries.
#[derive(Clone, Copy)]
pub(crate) struct Candidate<'a> {
    pub(crate) cluster: &'a Cluster,
    pub(crate) rollout: Rollout<'a>,
    /// Whether a server can fail to start without causing an outage.
    pub(crate) has_spare: bool,
    /// The cluster's audit devices, if they could be read.
    pub(crate) audit_table: Option<&'a [AuditDevice]>,
    /// The paths of the new audit devices. `None` leaves every device out.
    pub(crate) new_devices: Option<&'a BTreeSet<String>>,
}

impl<C> KubeTrial<'_, C> {
    /// Identifies everything that the server gets. Returns `None` if a ConfigMap or Secret was not read.
    pub(crate) fn inputs(&self) -> Option<Digest> {
        let Variant {
            manifests,
            inputs,
            launcher,
            ..
        } = &self.change;
        let mut used = BTreeSet::new();
        references(&manifests[0]["spec"], &mut used);
        let sources: Vec<_> = used
            .iter()
            .map(|it| Some(self.sources.get(it)?.as_ref().map(|it| it.0)))
            .collect::<Option<_>>()?;
        let files: Vec<_> = inputs.iter().map(|it| (&it.path, &it.files)).collect();
        let design = Design {
            changes: Vec::new(),
            ..self.design.clone()
        };
        let all = (
            manifests,
            files,
            launcher,
            sources,
            design,
            &self.new_devices,
            &self.api_devices,
        );
        Some(Digest::of(&format!("{all:?}")))
    }
}

impl<C: Clock + 'static> Kube<C> {
    pub(crate) async fn design_trial(
        &self,
        candidate: Candidate<'_>,
    ) -> Result<KubeTrial<'_, C>, PortError> {
        let cluster = candidate.cluster;
        let rollout = candidate.rollout;
        let workload = rollout.workload;
        let proposed = rollout.proposed;
        let missing = || PortError::NotFound(format!("the server container of {}", workload.name));
        let current = self.statefulset(&workload.name, Pool::Voters, Freshness::Fresh);
        let current = current.await?.ok_or_else(missing)?;
        let set: &StatefulSet = proposed.map_or(&current, |it| &it.set);
        let template = &set.spec.template;
        let container = statefulsets::server(set).ok_or_else(missing)?;
        let like = unchanged_pod(workload, rollout.servers);
        let name = like.map_or_else(|| PodName::of(&workload.name, 0), |it| it.pod.name.clone());
        let pods = self.pods(Freshness::Watched).await?;
        let running = pods.iter().find(|it| it.name_any() == name.as_str());
        let server = rollout.servers.iter().find(|it| it.pod == name);
        let server = server
            .ok_or_else(|| PortError::other(format!("cannot read the configuration of {name}")))?;
        let volumes = server_config::volumes_of(set, &name);
        let inputs = self
            .config_inputs(cluster, &name, container, &volumes, proposed)
            .await?;
        let paths = needed_paths(&server.next, &inputs, candidate.audit_table);
        let stored = Box::pin(self.next_template(&current, proposed)).await?;
        let selection = Selection::new(template, &stored, &volumes, &paths).ok_or_else(missing)?;
        let image = rollout
            .image
            .or(container.image.as_deref())
            .unwrap_or_default();
        let placement = Placement {
            name: &trial::pod_name(&cluster.reference),
            cluster: &cluster.reference.name,
            image,
            labels: &Box::pin(labels::for_trial(self, set)).await,
            like: name.as_str(),
            node: like.and_then(|it| it.node.as_deref()),
        };
        let change = self.variant(&selection, &placement, inputs);
        let new_devices = candidate.find_new_devices(server);
        let sinks = new_devices.iter().filter(|it| it.is_sink());
        let mut design = Design {
            audit_sinks: sinks.map(|it| it.path.clone()).collect(),
            is_proposal: proposed.is_some(),
            replaced_key: self
                .read_replaced_key(workload, server, container, &volumes)
                .await,
            obstacle: refuse_unverified(cluster, container, image).or(self
                .find_unapplied(&change.manifests[0], proposed, &change.inputs)
                .await),
            ..selection.design(&placement)
        };
        let api_devices = api_devices(server, candidate.audit_table);
        let mut control = None;
        if let Some(running) = running {
            let compared = Box::pin(self.compare(&current, rollout, running)).await?;
            add_changes(&mut design, &compared, image, server, api_devices.is_some());
            let old = self.working_probes(&compared, server);
            let has_hook = selection.has_start_hook();
            probes::select(&mut design, &old, &compared.probes, has_hook);
            if design.alters(&Aspect::Memory) && !candidate.has_spare {
                let untested = Box::pin(memory::untested_limit(self, &name, container)).await;
                design.untried_changes.extend(untested);
            }
            let table = candidate.audit_table;
            control =
                Box::pin(self.control_of(cluster, &compared, &placement, server, table)).await;
            let volumes = RealVolumes {
                kube: self,
                selection: &selection,
                running,
            };
            Box::pin(volumes.check(&mut design, &server.next, &new_devices)).await;
        } else {
            design.unchecked_devices = new_devices.iter().map(|it| it.path.clone()).collect();
        }
        let labels = selection.labels(placement.cluster, placement.labels);
        let running = running.map(AsRef::as_ref);
        let vantage = network::compare(self, running, template, &labels, &mut design);
        let vantage = Box::pin(vantage).await;
        Box::pin(vantage.test_destinations(self, server, &mut design)).await;
        Ok(KubeTrial {
            kube: self,
            new_devices: tried_devices(&candidate, &mut design),
            design,
            sources: self.source_digests(&change.manifests[0]).await,
            change,
            control,
            runs_control: Cell::new(false),
            ran_beside_server: Cell::new(false),
            has_had_pod: Cell::new(false),
            growths: Box::pin(self.growths(&current, rollout)).await?,
            has_less_memory: Cell::new(false),
            vantage,
            like: name,
            api_devices: api_devices.unwrap_or_default(),
            session: RefCell::default(),
            prepared: RefCell::new(Rc::default()),
        })
    }

    /// The probes that the running server passes. They say nothing about other listeners or variables.
    fn working_probes(&self, compared: &Comparison, server: &Server) -> Vec<Probe> {
        match &server.running {
            Some(it) if !it.is_partial() && it.api_listeners != server.next.api_listeners => {
                Vec::new()
            }
            _ => {
                let mut probes = self.probes_of(Some(server), &compared.old_spec());
                probes.retain(|it| !matches!(&it.target, Target::Command(words) if compared.affects_command(words)));
                probes
            }
        }
    }

    fn variant(
        &self,
        selection: &Selection<'_>,
        placement: &Placement<'_>,
        inputs: Vec<ConfigInput>,
    ) -> Variant {
        Variant {
            manifests: [Requests::None, Requests::OfTemplate]
                .map(|it| selection.manifest(placement, it)),
            own_labels: selection.labels(placement.cluster, &Labels::new()),
            annotations: selection.annotations(),
            launcher: Launcher::of(selection.server, self.layout().config),
            inputs,
        }
    }

    /// The trial of what the running server started with.
    async fn control_of(
        &self,
        cluster: &Cluster,
        compared: &Comparison,
        placement: &Placement<'_>,
        server: &Server,
        audit_table: Option<&[AuditDevice]>,
    ) -> Option<(Control, Variant)> {
        let set = &compared.before;
        let config = server.running.as_ref()?;
        let container = statefulsets::server(set)?;
        let volumes = server_config::volumes_of(set, &server.pod);
        let mut inputs = self
            .config_inputs(cluster, &server.pod, container, &volumes, None)
            .await
            .ok()?;
        let copies = self.config_copies.borrow();
        let copy = copies
            .iter()
            .rfind(|it| compared.running.metadata.uid.as_ref() == Some(&it.0.0));
        for input in inputs.iter_mut().filter(|it| it.has_placeholders) {
            input.files = copy.map(|it| vec![(Generated::Chart.key().to_owned(), it.1.clone())]);
        }
        let image = container.image.as_deref()?;
        let (kind, config) = match config {
            it if it.is_partial() || it.is_assumed || server.next.is_partial() => {
                (Control::SameConfig, &server.next)
            }
            it if compared.is_unchanged() => (Control::Identical, it),
            it => (Control::Exact, it),
        };
        let selection = Selection::new(
            &set.spec.template,
            &compared.old_template,
            &volumes,
            &needed_paths(config, &inputs, audit_table),
        )?;
        Some((
            kind,
            self.variant(
                &selection,
                &Placement {
                    image,
                    ..*placement
                },
                inputs,
            ),
        ))
    }

    async fn config_inputs(
        &self,
        cluster: &Cluster,
        name: &PodName,
        container: &Container,
        volumes: &[Volume],
        proposed: Option<&RenderedObjects>,
    ) -> Result<Vec<ConfigInput>, PortError> {
        let generated = self.layout().config;
        if let Generated::Chart = generated {
            return Ok(server_config::chart_inputs(container, volumes, proposed));
        }
        // The operator renders this file in an init container, which the trial does not need.
        let source = Source::ConfigMap(cluster.config_map());
        let contents = self.read_source(&source).await;
        let contents = contents.map_err(|gap| PortError::Forbidden(gap.to_string()))?;
        let projection = Projection::of_config_map(&cluster.config_map(), volumes);
        let text = contents.and_then(|mut it| it.data.remove(projection.key_of(generated.key())));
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
    async fn find_unapplied(
        &self,
        manifest: &Value,
        proposed: Option<&RenderedObjects>,
        inputs: &[ConfigInput],
    ) -> Option<Outcome> {
        let mut used = BTreeSet::new();
        references(&manifest["spec"], &mut used);
        for (source, data) in proposed?.sources.iter().filter(|(it, _)| used.contains(it)) {
            let is_supplied = inputs.iter().any(|it| it.sources.contains(source));
            match self.read_source(source).await {
                Ok(Some(live)) if is_supplied || live.data == *data => {}
                Err(_) if is_supplied => {}
                // The trial could pass with contents that the manifests replace.
                Err(_) => {
                    return Some(Outcome::NotRun(
                        format!(
                            "it needs {source} as the manifests have it. Once that is applied, \
                             repeat this command as a user who may read it"
                        )
                        .into(),
                    ));
                }
                _ => {
                    return Some(Outcome::NotRun(
                        format!(
                            "it needs {source} as the manifests have it, and that is not known to \
                             be applied"
                        )
                        .into(),
                    ));
                }
            }
        }
        None
    }

    /// The digests of the ConfigMaps and Secrets that the pod uses, as far as they can be read.
    pub(super) async fn source_digests(
        &self,
        manifest: &Value,
    ) -> BTreeMap<Source, Option<Digest>> {
        let mut used = BTreeSet::new();
        let mut digests = BTreeMap::new();
        references(&manifest["spec"], &mut used);
        for source in used {
            if let Ok(contents) = self.read_source(&source).await {
                digests.insert(source, contents.map(|it| it.version().digest));
            }
        }
        digests
    }
}

/// The paths of the new audit devices that the trial's server gets.
fn tried_devices(candidate: &Candidate<'_>, design: &mut Design) -> Option<BTreeSet<String>> {
    let mut paths = candidate.new_devices?.clone();
    if candidate.has_spare {
        network::omit_sinks_in_sidecars(design, &mut paths);
    }
    Some(paths)
}

fn add_changes(
    design: &mut Design,
    compared: &Comparison,
    image: &str,
    server: &Server,
    has_api_devices: bool,
) {
    design.changes.clone_from(&compared.changes);
    let running = server.running.as_ref();
    design.unchanged = Unchanged {
        image: statefulsets::image(&compared.before).as_deref() == Some(image),
        seal: running.is_some_and(|it| it.seal_settings == server.next.seal_settings)
            && !design.alters(&Aspect::Routing),
    };
    // Such a listener requests its certificate through ACME, which a trial must not do.
    let uses_acme = |it: &ServerConfig| {
        it.api_listeners
            .iter()
            .any(|it| !it.is_plain && it.certificate_file.is_none())
    };
    if uses_acme(&server.next) && !running.is_some_and(uses_acme) {
        design
            .untried_changes
            .push("a listener with TLS but without a certificate".to_owned());
    }
    if compared.may_lose_data_access() {
        design
            .untried_changes
            .push("runAsUser, without an fsGroup for the existing data,".to_owned());
    }
    if !has_api_devices
        && design
            .changes
            .iter()
            .any(|it| it.aspect == Aspect::Files && it.from != Shown::Absent)
    {
        design
            .untried_changes
            .push("the files of any audit device that was created through the API".to_owned());
    }
}

impl Candidate<'_> {
    fn find_new_devices<'s>(&self, server: &'s Server) -> Vec<&'s AuditDevice> {
        let is_new = |it: &&AuditDevice| self.new_devices.is_some_and(|new| new.contains(&it.path));
        server.next.audit.iter().filter(is_new).collect()
    }
}

fn refuse_unverified(cluster: &Cluster, container: &Container, image: &str) -> Option<Outcome> {
    let is_unverified = cluster.verifies_images() && container.image.as_deref() != Some(image);
    is_unverified.then(|| Outcome::NotRun(UNVERIFIED.into()))
}

/// The file audit devices without a stanza. Every server opens their files, and a skeleton omits them.
fn api_devices(server: &Server, table: Option<&[AuditDevice]>) -> Option<Vec<AuditDevice>> {
    let running = server.running.as_ref().filter(|it| !it.is_partial())?;
    let is_declared = |path: &str| {
        running
            .audit
            .iter()
            .chain(&server.next.audit)
            .any(|it| it.path == path)
    };
    Some(
        table?
            .iter()
            .filter(|it| it.file.is_some() && !is_declared(&it.path))
            .cloned()
            .collect(),
    )
}

fn needed_paths(
    config: &ServerConfig,
    inputs: &[ConfigInput],
    audit_table: Option<&[AuditDevice]>,
) -> Paths {
    let plugins = config.plugin_settings.directory.clone();
    let unread = inputs
        .iter()
        .filter(|it| it.files.is_none())
        .map(|it| it.path.clone());
    let read: Vec<String> = (config
        .files
        .iter()
        .cloned()
        .chain(plugins.clone())
        .chain(unread))
    .collect();
    let devices = config.audit.iter().chain(audit_table.unwrap_or_default());
    let files = read.iter().chain(devices.filter_map(|it| it.file.as_ref()));
    let parents = files.filter_map(|it| Some(it.rsplit_once('/')?.0.to_owned()));
    Paths {
        directories: parents.chain(plugins).collect(),
        read,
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

/// A pod that does not have the change yet, if there is one. A pod that has restarted has the new configuration.
fn unchanged_pod<'a>(workload: &'a Workload, servers: &[Server]) -> Option<&'a workload::Pod> {
    let has_old_config = |it: &&workload::Pod| {
        servers
            .iter()
            .any(|server| server.pod == it.pod.name && !changes::of_config(server).is_empty())
    };
    let candidates = || workload.outdated().chain(&workload.pods);
    candidates()
        .find(has_old_config)
        .or_else(|| candidates().next())
}
