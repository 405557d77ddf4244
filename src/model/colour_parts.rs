//! What belongs to the colours beside their StatefulSets.

use serde::{Deserialize, Serialize};

use super::{
    cluster::Cluster,
    config_file::ConfigFile,
    green::{self, GreenError},
    public_service::PublicService,
    revision::Revision,
    volume::Volume,
};

/// One view of it, during a blue/green run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ColourParts {
    /// The public Service; `None` where the cluster has none.
    pub public_service: Option<PublicService>,
    /// The self-init content; `None` where the cluster has none. A pod of
    /// green's that finds any may found a cluster of its own
    /// (`docs/facts/openbao.md` O25).
    pub self_init: Option<ConfigFile>,
    /// Green's configuration.
    pub green_config: Option<ConfigFile>,
    /// Blue's configuration.
    pub blue_config: Option<ConfigFile>,
    /// Green's volumes.
    pub green_volumes: Vec<Volume>,
    /// Blue's volumes.
    pub blue_volumes: Vec<Volume>,
}

impl ColourParts {
    /// The text that green's configuration must have, made from blue's; `None`
    /// while that was not seen.
    ///
    /// # Errors
    ///
    /// Blue's configuration does not have the operator's form.
    pub(crate) fn green_text_for(
        &self,
        cluster: &Cluster,
        blue: &Revision,
    ) -> Option<Result<String, GreenError>> {
        let (text, name) = (&self.blue_config.as_ref()?.text, &cluster.reference.name);
        Some(green::config_for(cluster.operator, text, name, blue))
    }

    /// Whether a pod that starts on an empty volume would found a cluster.
    #[must_use]
    pub fn founds(&self) -> bool {
        self.self_init
            .as_ref()
            .is_some_and(|file| !file.text.trim().is_empty())
    }
}
