//! The environment variables that override a server's configuration files.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::{Container, EnvFromSource, EnvVar, Pod};
use kube::ResourceExt;

use super::sources::Source;
use crate::model::config::server_config::ServerConfig;

const PATH: &str = "RAFT_PATH";
const NODE_ID: &str = "RAFT_NODE_ID";
const SEAL: &str = "SEAL_TYPE";
const API_ADDRESS: &str = "API_ADDR";
const CLUSTER_ADDRESS: &str = "CLUSTER_ADDR";
/// The server reads each variable with the first of these prefixes that is set.
const PREFIXES: [&str; 2] = ["BAO_", "VAULT_"];

/// A variable's reference to a ConfigMap or Secret: to one key, or to all if `key` is `None`.
pub(super) struct Reference<'a> {
    pub(super) source: Source,
    pub(super) optional: bool,
    key: Option<&'a str>,
}

/// A container's variables. Not `Debug`, because `envFrom` can add credentials.
pub(super) struct Environment(BTreeMap<String, String>);

impl Environment {
    /// Resolves a container's variables as the kubelet does, with one exception: a
    /// `configMapKeyRef` or `secretKeyRef` is read only if `override_files` uses the variable.
    ///
    /// `name` is the pod's name, and `pod` is the current pod with that name, if any. `read`
    /// returns the data of a ConfigMap or Secret.
    pub(super) fn of<'a>(
        container: &Container,
        name: &str,
        pod: Option<&Pod>,
        mut read: impl FnMut(&Reference<'_>) -> Option<&'a BTreeMap<String, String>>,
    ) -> Self {
        let mut all = Self(BTreeMap::from([("HOSTNAME".to_owned(), name.to_owned())]));
        for from in container.env_from.iter().flatten() {
            let prefix = from.prefix.as_deref().unwrap_or_default();
            let data = whole_source(from).and_then(|source| read(&source));
            let data = data.into_iter().flatten();
            all.0
                .extend(data.map(|(key, value)| (format!("{prefix}{key}"), value.clone())));
        }
        for variable in container.env.iter().flatten() {
            let value = if let Some(from) = &variable.value_from {
                match (&from.field_ref, key_of_source(variable)) {
                    (Some(field), _) => Some(field_value(&field.field_path, name, pod)),
                    (_, Some(source)) => {
                        read(&source).and_then(|data| data.get(source.key?).cloned())
                    }
                    (None, None) => None,
                }
            } else {
                Some(all.expand(variable.value.as_deref().unwrap_or_default()))
            };
            all.0
                .extend(value.map(|value| (variable.name.clone(), value)));
        }
        all
    }

    /// Replaces each `$(NAME)` with the value of that variable.
    pub(super) fn expand(&self, text: &str) -> String {
        if !text.contains("$(") {
            return text.to_owned();
        }
        self.0.iter().fold(text.to_owned(), |text, (name, value)| {
            text.replace(&format!("$({name})"), value)
        })
    }

    pub(super) fn get(&self, name: &str) -> Option<&str> {
        let value = self.0.get(name).filter(|value| !value.is_empty());
        value.map(String::as_str)
    }

    pub(super) fn override_files(&self, config: &mut ServerConfig) {
        for (name, setting) in [
            (PATH, &mut config.path),
            (NODE_ID, &mut config.node_id),
            (SEAL, &mut config.seal),
            (API_ADDRESS, &mut config.api_address),
            (CLUSTER_ADDRESS, &mut config.cluster_address),
        ] {
            let mut spellings = PREFIXES.iter();
            let value = spellings.find_map(|prefix| self.0.get(&format!("{prefix}{name}")));
            if let Some(value) = value.filter(|value| !value.is_empty()) {
                *setting = Some(value.clone());
            }
        }
    }
}

fn whole_source(from: &EnvFromSource) -> Option<Reference<'_>> {
    let (source, optional) = match (&from.config_map_ref, &from.secret_ref) {
        (Some(map), _) => (Source::ConfigMap(map.name.clone()), map.optional),
        (_, Some(secret)) => (Source::Secret(secret.name.clone()), secret.optional),
        (None, None) => return None,
    };
    Some(Reference {
        source,
        optional: optional == Some(true),
        key: None,
    })
}

/// The ConfigMap or Secret key that a variable refers to. Returns `None` unless `override_files`
/// uses the variable: others usually hold credentials, which baoctl has no reason to read.
fn key_of_source(variable: &EnvVar) -> Option<Reference<'_>> {
    let mut prefixes = PREFIXES.iter();
    let name = prefixes.find_map(|prefix| variable.name.strip_prefix(prefix))?;
    if ![PATH, NODE_ID, SEAL, API_ADDRESS, CLUSTER_ADDRESS].contains(&name) {
        return None;
    }
    let from = variable.value_from.as_ref()?;
    let (source, key, optional) = match (&from.config_map_key_ref, &from.secret_key_ref) {
        (Some(map), _) => (Source::ConfigMap(map.name.clone()), &map.key, map.optional),
        (_, Some(it)) => (Source::Secret(it.name.clone()), &it.key, it.optional),
        (None, None) => return None,
    };
    Some(Reference {
        source,
        optional: optional == Some(true),
        key: Some(key),
    })
}

/// Resolves a field of the downward API. The replacement pod is assumed to have the current pod's
/// addresses, so that a new IP address is not reported as a change of configuration.
fn field_value(path: &str, name: &str, pod: Option<&Pod>) -> String {
    let status = pod.and_then(|pod| pod.status.as_ref());
    let label = || {
        let key = path.strip_prefix("metadata.labels['")?.strip_suffix("']")?;
        pod?.labels().get(key).cloned()
    };
    let value = match path {
        "metadata.name" => Some(name.to_owned()),
        "metadata.namespace" => pod.and_then(Pod::namespace),
        "status.podIP" => status.and_then(|status| status.pod_ip.clone()),
        "status.hostIP" => status.and_then(|status| status.host_ip.clone()),
        "spec.nodeName" => pod.and_then(|pod| pod.spec.as_ref()?.node_name.clone()),
        _ => label(),
    };
    value.unwrap_or_else(|| format!("<{path}>"))
}
