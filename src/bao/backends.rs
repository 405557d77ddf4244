//! Reads the auth methods and secrets engines of every namespace.

use std::collections::BTreeMap;

use serde::{Deserialize, de::DeserializeOwned};

use super::{
    auth::Jwt,
    call::{Call, data},
    client::BaoClient,
    transport::Transport,
    wire::clean,
};
use crate::{
    model::{
        backends::{Backend, Backends},
        server_config::Plugin,
        workload::Pod,
    },
    ports::{Clock, PortError},
};

#[derive(Deserialize)]
struct MountBody {
    #[serde(rename = "type")]
    kind: String,
    /// Only external plugins have a checksum.
    #[serde(default)]
    running_sha256: String,
}

#[derive(Deserialize)]
struct Keys {
    #[serde(default)]
    keys: Vec<String>,
}

#[derive(Deserialize)]
struct Catalog {
    #[serde(default)]
    detailed: Vec<CatalogEntry>,
}

#[derive(Deserialize)]
struct CatalogEntry {
    #[serde(rename = "type")]
    kind: String,
    name: String,
    #[serde(default)]
    version: String,
    #[serde(default)]
    builtin: bool,
}

impl<T: Transport, J: Jwt, C: Clock> BaoClient<T, J, C> {
    pub(super) async fn read_backends(&self, leader: &Pod) -> Result<Backends, PortError> {
        let mut found = Backends::default();
        let mut namespaces = vec![String::new()];
        while let Some(namespace) = namespaces.pop() {
            match self.read_namespace(leader, &namespace, &mut found).await {
                Ok(children) => namespaces.extend(children),
                // A sealed or locked namespace refuses every request.
                Err(error @ (PortError::Invalid(_) | PortError::Other(_)))
                    if !namespace.is_empty() =>
                {
                    found
                        .unavailable
                        .push((clean(&namespace), error.to_string()));
                }
                Err(error) => return Err(error),
            }
        }
        if !found.mounted.is_empty() {
            let catalog = self.read_if_allowed(leader, ("", "sys/plugins/catalog"), &mut found);
            let catalog: Option<Catalog> = catalog.await?;
            let entries = catalog.into_iter().flat_map(|catalog| catalog.detailed);
            let external = entries.filter(|entry| !entry.builtin);
            let plugin =
                |entry: &CatalogEntry| Plugin::new(&clean(&entry.kind), &clean(&entry.name));
            found.registered = external
                .map(|it| (plugin(&it), clean(&it.version)))
                .collect();
        }
        Ok(found)
    }

    /// Adds the mounts of a namespace, and returns the paths of its children.
    async fn read_namespace(
        &self,
        leader: &Pod,
        namespace: &str,
        found: &mut Backends,
    ) -> Result<Vec<String>, PortError> {
        for (path, kind, prefix) in [("sys/auth", "auth", "auth/"), ("sys/mounts", "secret", "")] {
            let mounts: Option<BTreeMap<String, MountBody>> = self
                .read_if_allowed(leader, (namespace, path), found)
                .await?;
            let mounts = mounts.into_iter().flatten().map(|(path, mount)| Backend {
                path: clean(&format!("{namespace}{prefix}{path}")),
                plugin: Plugin::new(kind, &clean(&mount.kind)),
                external: !mount.running_sha256.is_empty(),
            });
            found.mounted.extend(mounts);
        }
        let list = self.read_if_allowed(leader, (namespace, "sys/namespaces?list=true"), found);
        let children = match list.await {
            // OpenBao responds to an empty list with 404.
            Err(PortError::NotFound(_)) => None,
            children => children?,
        };
        let children = children.into_iter().flat_map(|list: Keys| list.keys);
        let path = |child: String| format!("{namespace}{}/", encoded(child.trim_end_matches('/')));
        Ok(children.map(path).collect())
    }

    /// Returns `None` and records the missing grant if the token is denied.
    async fn read_if_allowed<U: DeserializeOwned>(
        &self,
        leader: &Pod,
        (namespace, path): (&str, &str),
        found: &mut Backends,
    ) -> Result<Option<U>, PortError> {
        let call = Call::read(&format!("{namespace}{path}"));
        match data(&self.send(leader, call).await?.0) {
            Err(PortError::Forbidden(_)) => {
                let (path, capability) = match path.split_once('?') {
                    Some((path, _)) => (path, "list"),
                    None => (path, "read"),
                };
                let wildcards = "+/".repeat(namespace.matches('/').count());
                let grant = (format!("{wildcards}{path}"), capability.to_owned());
                if !found.denied.contains(&grant) {
                    found.denied.push(grant);
                }
                Ok(None)
            }
            result => result.map(Some),
        }
    }
}

/// A namespace's name as one segment of a URL path.
fn encoded(name: &str) -> String {
    const RESERVED: &percent_encoding::AsciiSet = &percent_encoding::NON_ALPHANUMERIC
        .remove(b'-')
        .remove(b'_')
        .remove(b'.');
    percent_encoding::utf8_percent_encode(name, RESERVED).to_string()
}
