//! Reads the settings of a cluster that a restart can break: its audit devices, and the reviewer
//! tokens of Kubernetes auth.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::json;

use super::{
    auth::Jwt, backends::encoded_path, call::data, client::BaoClient, transport::Transport,
    wire::clean,
};
use crate::{
    model::{
        config::audit_device::AuditDevice,
        kubernetes::workload::Pod,
        server::reviewer_token::{Authority, ReviewerToken},
    },
    ports::{Clock, PortError},
};

#[derive(Deserialize)]
struct Entry {
    #[serde(rename = "type")]
    kind: String,
    #[serde(default)]
    description: String,
    #[serde(default)]
    local: bool,
    #[serde(default)]
    options: Option<BTreeMap<String, String>>,
}

impl<T: Transport, J: Jwt, C: Clock> BaoClient<T, J, C> {
    pub(crate) async fn audit_devices(&self, leader: &Pod) -> Result<Vec<AuditDevice>, PortError> {
        let table: BTreeMap<String, Entry> =
            data(&self.read_patiently(leader, "sys/audit").await?)?;
        let devices = table.into_iter().map(|(path, it)| {
            AuditDevice::named(&clean(&path), &clean(&it.kind)).with_settings(
                &it.description,
                it.local,
                &it.options.unwrap_or_default(),
            )
        });
        Ok(devices.collect())
    }

    /// The paths of the Kubernetes auth methods in the root namespace.
    pub(crate) async fn kubernetes_logins(&self, leader: &Pod) -> Result<Vec<String>, PortError> {
        let table: BTreeMap<String, Entry> = data(&self.read_patiently(leader, "sys/auth").await?)?;
        let mounts = table.into_iter().filter(|(_, it)| it.kind == "kubernetes");
        Ok(mounts
            .map(|(path, _)| clean(&format!("auth/{path}")))
            .collect())
    }

    pub(crate) async fn reviewer_token(
        &self,
        leader: &Pod,
        mount: &str,
    ) -> Result<Option<ReviewerToken>, PortError> {
        #[derive(Default, Deserialize)]
        #[serde(default)]
        struct Config {
            token_reviewer_jwt_set: bool,
            kubernetes_host: String,
            kubernetes_ca_cert: String,
            disable_local_ca_jwt: bool,
            disable_iss_validation: bool,
            issuer: String,
            pem_keys: Option<Vec<String>>,
        }
        let response = self
            .read_patiently(leader, &format!("{}config", encoded_path(mount)))
            .await?;
        let config = match data::<Config>(&response) {
            // The method is not configured yet.
            Err(PortError::NotFound(_)) => return Ok(None),
            config => config?,
        };
        Ok(config.token_reviewer_jwt_set.then(|| ReviewerToken {
            settings: json!([
                config.kubernetes_host,
                config.kubernetes_ca_cert,
                config.disable_local_ca_jwt,
                config.disable_iss_validation,
                config.issuer,
                config.pem_keys
            ])
            .to_string(),
            may_servers_review: None,
            is_accepted: false,
            mount: mount.to_owned(),
            host: clean(&config.kubernetes_host),
            authority: match config.kubernetes_ca_cert.trim() {
                "" if config.disable_local_ca_jwt => Authority::Other,
                "" => Authority::Own,
                certificate => Authority::Stored(certificate.to_owned()),
            },
            issuer: (!config.disable_iss_validation).then(|| clean(&config.issuer)),
            has_pem_keys: config.pem_keys.is_some_and(|it| !it.is_empty()),
        }))
    }
}
