//! The resources of a blue/green upgrade other than the two StatefulSets.

use serde::{Deserialize, Serialize};

use crate::model::{
    blue_green::{
        config_file::ConfigFile,
        green::{self, GreenError},
        public_service::PublicService,
        revision::Revision,
        server_role::ServerRole,
    },
    cluster::Cluster,
    fact::Fact,
    kubernetes::volume::Volume,
    version::Version,
};

/// The Services, Role, ConfigMaps and volumes as observed at one point in a blue/green run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ColourParts {
    /// The public Service, or `None` if the cluster has none.
    pub public_service: Option<PublicService>,
    /// The operator's other Services that select a revision, such as the one for ACME challenges.
    /// Their endpoints are not read.
    pub other_services: Vec<PublicService>,
    /// The ConfigMap with OpenBao's self-initialization settings, or `None` if the cluster has
    /// none. Unless it is empty, a green pod may initialize a separate cluster
    /// (`docs/facts/openbao.md` O25).
    pub self_init: Option<ConfigFile>,
    /// Green's configuration.
    pub green_config: Option<ConfigFile>,
    /// Blue's configuration.
    pub blue_config: Option<ConfigFile>,
    /// The read replicas' configuration, if the cluster has read replicas.
    pub replica_config: Option<ConfigFile>,
    /// The servers' Role, or `None` if no Role restricts them to named pods. It is unknown if the
    /// user may not read it.
    pub server_role: Fact<Option<ServerRole>>,
    /// Green's volumes.
    pub green_volumes: Vec<Volume>,
    /// Blue's volumes.
    pub blue_volumes: Vec<Volume>,
}

impl ColourParts {
    /// The Services that move from one revision to the other. The public one comes first, because
    /// its clients are waiting.
    pub(crate) fn services(&self) -> impl Iterator<Item = &PublicService> {
        self.public_service.iter().chain(&self.other_services)
    }

    /// The Services that do not select this revision yet.
    pub(crate) fn services_to_move<'a>(
        &'a self,
        to: &'a Revision,
    ) -> impl Iterator<Item = &'a PublicService> {
        self.services()
            .filter(move |it| it.revision.as_ref() != Some(to))
    }

    /// Derives green's configuration from blue's. Returns `None` if blue's has not been observed.
    ///
    /// # Errors
    ///
    /// Blue's configuration is not in the format that the operator generates.
    pub(crate) fn green_text(
        &self,
        cluster: &Cluster,
        blue: &Revision,
    ) -> Option<Result<String, GreenError>> {
        let text = &self.blue_config.as_ref()?.text;
        let name = &cluster.reference.name;
        Some(green::config_for(
            cluster.operator()?.profile.delays_green_elections(),
            text,
            name,
            blue,
        ))
    }

    /// The read replicas' configuration as the operator renders it after the run. Returns `None` if
    /// there is none in the operator's format.
    pub(crate) fn derive_replica_config(
        &self,
        cluster: &Cluster,
        voters: &Revision,
        version: &Version,
    ) -> Option<String> {
        let text = &self.replica_config.as_ref()?.text;
        let reloads = cluster.operator()?.profile.reloads_certificates(version);
        green::derive_replica_config(text, &cluster.reference.name, voters, reloads)
    }

    /// Returns true if a pod that starts on an empty volume would initialize a new cluster.
    #[must_use]
    pub fn founds(&self) -> bool {
        self.self_init
            .as_ref()
            .is_some_and(|file| !file.text.trim().is_empty())
    }
}
