//! Reads ConfigMaps that contain a server configuration.

use k8s_openapi::api::core::v1::ConfigMap;
use kube::ResourceExt;

use crate::{
    k8s::{
        adapter::Kube,
        client::{fields::LONGEST, wire},
        names::{MAINTENANCE, core_path},
    },
    model::{
        blue_green::config_file::ConfigFile, cluster::Cluster, names::ResourceVersion,
        text::sanitize::sanitized,
    },
    ports::{Clock, PortError},
};

/// The ConfigMap key that holds the configuration.
pub(crate) const CONFIG: &str = "config.hcl";

impl<C: Clock + 'static> Kube<C> {
    /// Reads the configuration from one of the cluster's ConfigMaps.
    pub(crate) async fn config_file(
        &self,
        cluster: &Cluster,
        name: &str,
    ) -> Result<Option<ConfigFile>, PortError> {
        let what = format!("configmap {name}");
        let path = core_path(&self.reference.namespace, "configmaps", name);
        let Some(found) = wire::get::<ConfigMap>(&self.own, &what, &path).await? else {
            return Ok(None);
        };
        self.is_ours(&found, &what, cluster)?;
        let missing = |field: &str| PortError::other(format!("{what} has no {field}"));
        let uid = found.uid();
        let version = found.resource_version();
        Ok(Some(ConfigFile {
            name: name.to_owned(),
            uid: sanitized(&uid.ok_or_else(|| missing("uid"))?, LONGEST),
            resource_version: ResourceVersion(sanitized(
                &version.ok_or_else(|| missing("resourceVersion"))?,
                LONGEST,
            )),
            maintenance: found
                .annotations()
                .get(MAINTENANCE)
                .is_some_and(|value| value == "true"),
            text: found
                .data
                .and_then(|mut data| data.remove(CONFIG))
                .ok_or_else(|| missing(CONFIG))?,
        }))
    }
}
