//! Reads the mounts and the seal status of the OpenBao namespaces that the token can see.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use http::{Response, StatusCode, header::RETRY_AFTER};
use hyper::body::Bytes;
use serde::{Deserialize, de::DeserializeOwned};

use super::{
    auth::Jwt,
    call::{Call, data, refusal},
    client::BaoClient,
    transport::Transport,
    wire::{Errors, clean, parse},
};
use crate::{
    model::{
        config::server_config::Plugin,
        kubernetes::workload::Pod,
        repair::MountIds,
        server::backends::{Backend, Backends, MountState, NamespaceSeal},
    },
    ports::{Clock, PortError, within},
};

/// The timeout for one request. A rate-limited request is repeated up to `RETRIES` times.
const REQUEST: Duration = Duration::from_secs(5);
const RETRIES: u32 = 10;
/// The longest `Retry-After` that is honored, in seconds.
const LONGEST_PAUSE: u64 = 10;
const NAMESPACES: &str = "sys/namespaces?list=true";

#[derive(Deserialize)]
struct SealBody {
    sealed: bool,
}

#[derive(Deserialize)]
struct MountBody {
    #[serde(rename = "type")]
    kind: String,
    /// Only external plugins have a checksum.
    #[serde(default)]
    running_sha256: String,
    #[serde(default)]
    plugin_version: String,
    #[serde(default)]
    uuid: String,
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
    #[serde(default)]
    declarative: bool,
}

impl<T: Transport, J: Jwt, C: Clock> BaoClient<T, J, C> {
    pub(super) async fn read_backends(&self, leader: &Pod) -> Result<Backends, PortError> {
        let mut found = Backends::default();
        let mut namespaces = vec![String::new()];
        while let Some(namespace) = namespaces.pop() {
            match self.read_namespace(leader, &namespace, &mut found).await {
                Ok(children) => namespaces.extend(children),
                // A sealed or locked namespace refuses every request, so record it as unavailable
                // and continue.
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
            let catalog = self.read_if_allowed(leader, "", "sys/plugins/catalog", &mut found);
            let catalog: Option<Catalog> = catalog.await?;
            let entries = catalog.into_iter().flat_map(|catalog| catalog.detailed);
            for entry in entries.filter(|entry| !entry.builtin) {
                let plugin = (
                    Plugin::new(&clean(&entry.kind), &clean(&entry.name)),
                    clean(&entry.version),
                );
                found
                    .declared
                    .extend(entry.declarative.then(|| plugin.clone()));
                found.registered.push(plugin);
            }
        }
        Ok(found)
    }

    pub(super) async fn read_root_mounts(&self, pod: &Pod) -> Result<BTreeSet<String>, PortError> {
        let mut paths = BTreeSet::new();
        for (list, prefix) in [("sys/auth", "auth/"), ("sys/mounts", "")] {
            let mounts: BTreeMap<String, MountBody> = data(&self.read_patiently(pod, list).await?)?;
            paths.extend(mounts.keys().map(|it| clean(&format!("{prefix}{it}"))));
        }
        Ok(paths)
    }

    pub(super) async fn read_mount_ids(&self, pod: &Pod) -> Result<MountIds, PortError> {
        let read = async |list| {
            let mounts: BTreeMap<String, MountBody> = data(&self.read_patiently(pod, list).await?)?;
            let ids = mounts.into_values().map(|it| it.uuid);
            Ok::<_, PortError>(ids.filter(|it| !it.is_empty()).collect())
        };
        Ok(MountIds {
            engines: read("sys/mounts").await?,
            auth_methods: read("sys/auth").await?,
        })
    }

    /// Adds the mounts of a namespace, and returns the paths of its children.
    async fn read_namespace(
        &self,
        leader: &Pod,
        namespace: &str,
        found: &mut Backends,
    ) -> Result<Vec<String>, PortError> {
        for (path, kind, prefix) in [("sys/auth", "auth", "auth/"), ("sys/mounts", "secret", "")] {
            let mounts: Option<BTreeMap<String, MountBody>> =
                self.read_if_allowed(leader, namespace, path, found).await?;
            for (within, mount) in mounts.into_iter().flatten() {
                found.mounted.push(Backend {
                    path: clean(&format!("{namespace}{prefix}{within}")),
                    namespace: clean(
                        &percent_encoding::percent_decode_str(namespace).decode_utf8_lossy(),
                    ),
                    name: clean(&within),
                    version: Some(clean(&mount.plugin_version))
                        .filter(|it| !it.is_empty() && !it.contains("+builtin")),
                    plugin: Plugin::new(kind, &clean(&mount.kind)),
                    external: !mount.running_sha256.is_empty(),
                });
            }
        }
        let list = self.read_if_allowed(leader, namespace, NAMESPACES, found);
        let children = match list.await {
            // OpenBao responds to an empty list with 404.
            Err(PortError::NotFound(_)) => None,
            children => children?,
        };
        let children = children.into_iter().flat_map(|list: Keys| list.keys);
        let path = |child: String| format!("{namespace}{}/", encoded(child.trim_end_matches('/')));
        Ok(children.map(path).collect())
    }

    /// Adds to `found` each namespace that has its own seal and that the token can see. After an
    /// error, `found` keeps the namespaces added so far.
    pub(crate) async fn find_namespace_seals(
        &self,
        leader: &Pod,
        found: &mut Vec<NamespaceSeal>,
    ) -> Result<(), PortError> {
        let mut parents = vec![String::new()];
        while let Some(parent) = parents.pop().filter(|_| self.may_list_namespaces()) {
            let path = format!("{}{NAMESPACES}", encoded_path(&parent));
            let list = self.read_patiently(leader, &path).await?;
            // Skip a namespace whose children cannot be listed: 404 means that it has none, 403
            // that the token is denied, and 503 that it is locked.
            let is_locked = list.status() == StatusCode::SERVICE_UNAVAILABLE && !parent.is_empty();
            if is_locked || matches!(list.status(), StatusCode::NOT_FOUND | StatusCode::FORBIDDEN) {
                self.is_denied_namespaces
                    .set(parent.is_empty() && list.status() == StatusCode::FORBIDDEN);
                continue;
            }
            for key in data::<Keys>(&list)?.keys {
                let name = clean(key.trim_end_matches('/'));
                let is_sealed = self.namespace_seal(leader, &parent, &name).await?;
                if is_sealed != Some(true) {
                    parents.push(format!("{parent}{name}/"));
                }
                let parent = parent.clone();
                found.extend(is_sealed.map(|is_sealed| NamespaceSeal {
                    parent,
                    name,
                    is_sealed,
                }));
            }
        }
        Ok(())
    }

    /// Returns false once the token has been denied the list of namespaces.
    pub(crate) fn may_list_namespaces(&self) -> bool {
        !self.is_denied_namespaces.get()
    }

    /// Returns whether a namespace is sealed, or `None` if the namespace is not known to have its
    /// own seal.
    async fn namespace_seal(
        &self,
        leader: &Pod,
        parent: &str,
        name: &str,
    ) -> Result<Option<bool>, PortError> {
        let path = encoded_path(&format!("{parent}sys/namespaces/{name}/seal-status"));
        let response = self.read_patiently(leader, &path).await?;
        match data::<SealBody>(&response) {
            Ok(seal) => Ok(Some(seal.sealed)),
            // If the token may not read the seal status, probe a mount in the namespace instead. If
            // the namespace is sealed, the error says so, whatever the token's permissions.
            Err(PortError::Forbidden(_)) => {
                let state = self
                    .read_mount(leader, &format!("{parent}{name}/cubbyhole/"))
                    .await?;
                Ok((state == MountState::Sealed).then_some(true))
            }
            Err(_) if response.status() == StatusCode::BAD_REQUEST => Ok(None),
            Err(error) => Err(error),
        }
    }

    pub(super) async fn read_mount(&self, pod: &Pod, path: &str) -> Result<MountState, PortError> {
        // The namespaces in the path may already be percent-encoded, so undo the double encoding.
        let path = format!("{}?help=1", encoded_path(path).replace("%25", "%"));
        let response = self.read_patiently(pod, &path).await?;
        let errors = parse::<Errors>(response.body()).ok();
        let says = |text| errors.as_ref().is_some_and(|it| it.mentions(&[text]));
        Ok(match response.status() {
            StatusCode::OK => MountState::Loaded,
            StatusCode::NOT_FOUND if says("backend is nil") => MountState::Dead,
            StatusCode::NOT_FOUND if says("route entry not found") => MountState::Missing,
            _ if says("namespace is sealed") => MountState::Sealed,
            status @ StatusCode::TOO_MANY_REQUESTS => return Err(refusal(status, response.body())),
            status if status.is_server_error() && !says("locked") => MountState::Failing,
            _ => MountState::Hidden,
        })
    }

    /// Sends a read with the token. If it is rate limited, waits and retries.
    pub(super) async fn read_patiently(
        &self,
        pod: &Pod,
        path: &str,
    ) -> Result<Response<Bytes>, PortError> {
        let clock = self.tokens.clock();
        let mut retries = 0;
        loop {
            let (response, _) = within(clock, REQUEST, self.send(pod, Call::read(path))).await?;
            if response.status() != StatusCode::TOO_MANY_REQUESTS || retries == RETRIES {
                return Ok(response);
            }
            let asked = response.headers().get(RETRY_AFTER);
            let asked = asked.and_then(|it| it.to_str().ok()?.parse().ok());
            let seconds: u64 = asked.unwrap_or(1);
            clock
                .sleep(Duration::from_secs(seconds.clamp(1, LONGEST_PAUSE)))
                .await;
            retries += 1;
        }
    }

    /// Reads a path in a namespace. If the token is denied, adds the path and the capability that
    /// it lacks to `found.denied`, and returns `None`.
    async fn read_if_allowed<U: DeserializeOwned>(
        &self,
        leader: &Pod,
        namespace: &str,
        path: &str,
        found: &mut Backends,
    ) -> Result<Option<U>, PortError> {
        match data(
            &self
                .read_patiently(leader, &format!("{namespace}{path}"))
                .await?,
        ) {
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

pub(super) fn encoded_path(path: &str) -> String {
    path.split('/').map(encoded).collect::<Vec<_>>().join("/")
}

/// A namespace's name as one segment of a URL path.
fn encoded(name: &str) -> String {
    const RESERVED: &percent_encoding::AsciiSet = &percent_encoding::NON_ALPHANUMERIC
        .remove(b'-')
        .remove(b'_')
        .remove(b'.');
    percent_encoding::utf8_percent_encode(name, RESERVED).to_string()
}
