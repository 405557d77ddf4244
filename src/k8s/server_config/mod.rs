//! Reads the effective configuration of the running servers, and the configuration that new pods
//! would get from the pod template.

mod decode;
mod endpoints;
mod environment;
mod foreign_fields;
mod hcl;
mod inventory;
mod launch;
mod listener_ca;
mod manifest_text;
mod manifests;
mod plugins;
mod running;
mod scripts;
mod settings;
mod sources;
mod syntax;
mod trial;
mod values;
mod volumes;

#[cfg(test)]
mod tests;

use futures::future::join_all;
use jiff::Timestamp;
use k8s_openapi::api::{
    apps::v1::StatefulSet,
    core::v1::{Container, PersistentVolumeClaimVolumeSource, PodSpec, Volume},
};
use kube::ResourceExt;

use self::{
    launch::Launch,
    sources::{Contents, Sources},
};
pub(super) use self::{
    launch::{CHART_COPY, CHART_PLACEHOLDERS, Generated, rendered_by_operator},
    running::COMPARED_AT,
    sources::{Source, failed_read},
    trial::{ConfigInput, RealConfig, chart_inputs},
    values::CREATES_DIRECTORY,
    volumes::Projection,
};
pub(crate) use self::{
    manifests::{Manifests, RenderedObjects},
    syntax::parse as parse_config,
};
use super::{adapter::Kube, names::CONTAINER};
use crate::{
    k8s::workload::{liveness, statefulsets},
    model::{
        cluster::Cluster,
        config::{
            plugin_settings::Contents as FolderContents,
            server_config::{Server, ServerConfig},
            setting::ConfigSources,
        },
        kubernetes::workload::{ContainerState, Workload},
        names::{PodName, Pool, is_name},
    },
    ports::{Clock, Freshness, Inspection, PortError},
};

impl<C: Clock + 'static> Kube<C> {
    pub(super) async fn read_servers(
        &self,
        cluster: &Cluster,
        workload: &Workload,
        inspection: Inspection,
    ) -> Result<Vec<Server>, PortError> {
        self.read_servers_with(cluster, workload, inspection, None)
            .await
    }

    /// Like `read_servers`, with the next pods created from the `proposed` objects.
    pub(crate) async fn read_servers_with(
        &self,
        cluster: &Cluster,
        workload: &Workload,
        inspection: Inspection,
        proposed: Option<&RenderedObjects>,
    ) -> Result<Vec<Server>, PortError> {
        let set = self.statefulset(&workload.name, Pool::Voters, Freshness::Watched);
        let missing = || PortError::NotFound(format!("the server container of {}", workload.name));
        let set = set.await?.ok_or_else(missing)?;
        let set: &StatefulSet = proposed.map_or(&set, |it| &it.set);
        let template = statefulsets::server(set).ok_or_else(missing)?;
        let pods = self.pods(Freshness::Watched).await?;
        let config_map = cluster.config_map();
        let generated = self.layout().config;
        let names: Vec<PodName> = workload.pod_names().collect();
        let volumes: Vec<_> = names.iter().map(|name| volumes_of(set, name)).collect();
        let mut launches = Vec::new();
        for (name, volumes) in names.iter().zip(&volumes) {
            let pod = pods.iter().find(|pod| pod.name_any() == name.as_str());
            let next = Launch {
                generated,
                config_map: &config_map,
                name: name.as_str(),
                pod: pod.map(AsRef::as_ref),
                container: template,
                volumes,
                started: None,
                compared: pod.and_then(|it| running::last_compared(it)),
                copy: None,
            };
            let started = if generated.changes_need_restart() {
                started(workload, name)
            } else {
                None
            };
            launches.push((running(&next, started), next));
        }
        let mut sources = Sources::new();
        let all = launches
            .iter()
            .flat_map(|(now, next)| now.iter().chain([next]));
        for launch in all {
            for source in launch.describe(&sources).unread {
                let contents = self.read_source(&source).await;
                sources.insert(source, contents);
            }
        }
        let next_sources = with_proposed(sources.clone(), proposed);
        let labels = set.spec.template.metadata.as_ref();
        let labels = labels
            .and_then(|metadata| metadata.labels.clone())
            .unwrap_or_default();
        let sources = &sources;
        let next_sources = &next_sources;
        let labels = &labels;
        let next_spec = set.spec.template.spec.as_ref();
        let servers = launches.iter().map(|(now, next)| async move {
            let found = match now {
                Some(now) => Some(
                    Box::pin(self.describe_running(now, sources, inspection, proposed.is_some()))
                        .await,
                ),
                None => None,
            };
            let changed = found.iter().flat_map(|found| &found.changed);
            // Leave deleted sources out of the changed ones: a restart could not load them.
            let changed = changed.filter(|source| matches!(sources.get(source), Some(Ok(Some(_)))));
            let changed_since_start = changed.map(ToString::to_string).collect();
            let mut config = next.describe(next_sources).config;
            if let Some(proposed) = proposed {
                let used = next.describe(&Sources::new()).unread.into_iter();
                let live = used.filter(|it| {
                    matches!(it, Source::ConfigMap(_)) && !proposed.sources.contains_key(it)
                });
                config.not_proposed = live.map(|it| it.to_string()).collect();
            }
            config.has_read_only_data = (config.path.as_ref().zip(next_spec))
                .is_some_and(|(path, spec)| is_mounted_read_only(path, template, spec));
            let spec = next.pod.and_then(|pod| pod.spec.as_ref());
            Server {
                pod: PodName(next.name.to_owned()),
                reported: None,
                changed_since_start,
                running: found
                    .zip(now.as_ref())
                    .map(|(it, now)| with_pod(it.config, now.container, spec)),
                next: with_pod(config, template, next_spec),
                next_labels: labels.clone(),
                uses_host_network: spec.is_some_and(|it| it.host_network == Some(true)),
            }
        });
        Ok(join_all(servers).await)
    }

    /// The ConfigMaps and Secrets that configure a chart's servers, other than the chart's own ConfigMap.
    pub(crate) async fn other_sources(
        &self,
        cluster: &Cluster,
    ) -> Result<ConfigSources, PortError> {
        let name = &cluster.reference.name;
        let missing = || PortError::NotFound(format!("the server container of {name}"));
        let set = self
            .statefulset(name, Pool::Voters, Freshness::Fresh)
            .await?
            .ok_or_else(missing)?;
        let own = cluster.config_map();
        let mut found = ConfigSources::default();
        let pod = PodName(format!("{name}-0"));
        let launch = Launch {
            generated: Generated::Chart,
            config_map: &own,
            name: pod.as_str(),
            pod: None,
            container: statefulsets::server(&set).ok_or_else(missing)?,
            volumes: &volumes_of(&set, &pod),
            started: None,
            compared: None,
            copy: None,
        };
        for source in launch.describe(&Sources::new()).unread {
            match source {
                Source::ConfigMap(name) if is_name(&name) && name != own => {
                    found.config_maps.push(name);
                }
                Source::Secret(name) if is_name(&name) => found.secrets.push(name),
                _ => {}
            }
        }
        Ok(found)
    }

    /// The Secret with a static seal's key, if it was written or deleted after the server read it.
    pub(super) async fn read_replaced_key(
        &self,
        workload: &Workload,
        server: &Server,
        container: &Container,
        volumes: &[Volume],
    ) -> Option<String> {
        // Such a key outlasts a container that has crashed.
        let pod = workload.pods.iter().find(|it| it.pod.name == server.pod)?;
        let mounted = if server.next.has_key_only_in_pod() {
            pod.created
        } else {
            None
        };
        let started = mounted.or(started(workload, &server.pod))?;
        for source in settings::key_sources(&server.next, container, volumes) {
            let contents = self.read_source(&source).await;
            if contents.is_ok_and(|it| it.is_none_or(|it| it.changed > Some(started))) {
                return Some(source.to_string());
            }
        }
        None
    }
}

/// A relative path is left out, because other storage types also have a `path`.
fn is_mounted_read_only(path: &str, server: &Container, spec: &PodSpec) -> bool {
    let folder = plugins::folder(path, server, spec);
    path.starts_with('/') && folder.is_read_only && folder.contents != FolderContents::Image
}

/// Replaces the live ConfigMaps and Secrets with the proposed ones.
fn with_proposed(mut sources: Sources, proposed: Option<&RenderedObjects>) -> Sources {
    for (source, data) in proposed.into_iter().flat_map(|it| it.sources.clone()) {
        let contents = Contents {
            data,
            changed: None,
            is_dated: true,
            chart: None,
        };
        sources.insert(source, Ok(Some(contents)));
    }
    sources
}

/// Adds the settings that come from the pod's spec instead of the configuration files.
fn with_pod(mut config: ServerConfig, server: &Container, spec: Option<&PodSpec>) -> ServerConfig {
    if let (Some(directory), Some(spec)) = (&config.plugin_settings.directory, spec) {
        config.plugin_settings.folder = plugins::folder(directory, server, spec);
    }
    config.liveness_limit = liveness::silence_limit(server);
    config.scripts = spec.map_or_default(scripts::of);
    config
}

/// Returns the launch settings of the existing pod, or `None` if there is no pod. `next` holds the
/// settings that its replacement would have.
fn running<'a>(next: &Launch<'a>, started: Option<Timestamp>) -> Option<Launch<'a>> {
    let spec = next.pod?.spec.as_ref()?;
    Some(Launch {
        container: spec.containers.iter().find(|it| it.name == CONTAINER)?,
        volumes: spec.volumes.as_deref().unwrap_or_default(),
        started,
        ..*next
    })
}

/// Returns when a server read its configuration, or `None` if it is not running. After a container
/// restart, this is the container's start time. Otherwise it is the pod's creation time, which
/// comes from the same clock as the ConfigMap timestamps that it is compared with.
pub(super) fn started(workload: &Workload, name: &PodName) -> Option<Timestamp> {
    let pod = workload.pods.iter().find(|pod| pod.pod.name == *name)?;
    match pod.container {
        ContainerState::Running { since } if pod.restarts > 0 => since,
        ContainerState::Running { .. } => pod.created,
        _ => None,
    }
}

/// Returns the volumes that the StatefulSet controller gives a pod. A claim template overrides a
/// volume of the same name. The claims are therefore listed first, so that a search by name finds
/// the claim.
pub(super) fn volumes_of(set: &StatefulSet, pod: &PodName) -> Vec<Volume> {
    let spec = &set.spec;
    let claims = spec
        .volume_claim_templates
        .iter()
        .flatten()
        .map(|claim| Volume {
            name: claim.name_any(),
            persistent_volume_claim: Some(PersistentVolumeClaimVolumeSource {
                claim_name: format!("{}-{pod}", claim.name_any()),
                read_only: None,
            }),
            ..Volume::default()
        });
    let others = spec
        .template
        .spec
        .iter()
        .flat_map(|spec| spec.volumes.iter().flatten());
    claims.chain(others.cloned()).collect()
}
