//! The auth methods and secrets engines that a cluster has mounted.

use crate::model::config::server_config::Plugin;
use crate::model::explanation::Explanation;

/// The mounts of all namespaces that the token can read.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Backends {
    /// The mounts.
    pub mounted: Vec<Backend>,
    /// The external plugins in the plugin catalog, each with its version (empty if it has none).
    pub registered: Vec<(Plugin, String)>,
    /// Those of the entries that a leader registered from its stanzas.
    pub declared: Vec<(Plugin, String)>,
    /// The policy paths that the token was denied, each with the missing capability.
    pub denied: Vec<(String, String)>,
    /// The namespaces that could not be read for another reason, each with the error.
    pub unavailable: Vec<(String, String)>,
}

impl Backends {
    /// Whether everything was read, in every namespace.
    pub(crate) const fn is_complete(&self) -> bool {
        self.denied.is_empty() && self.unavailable.is_empty()
    }
}

/// A mounted auth method or secrets engine.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Backend {
    /// Its API path, including the namespace.
    pub path: String,
    /// The plugin that serves it.
    pub plugin: Plugin,
    /// Whether it runs an external plugin rather than the built-in one.
    pub external: bool,
    /// Empty for the root namespace.
    pub namespace: String,
    /// The path within the namespace, without `auth/`.
    pub name: String,
    /// The plugin version that the mount was enabled or tuned with, if any.
    pub version: Option<String>,
}

/// The state of a mount on one server, determined by requesting `<mount>/?help=1`
/// (`docs/facts/openbao.md` O32).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum MountState {
    Loaded,
    /// The server knows the mount, but has no backend for it.
    Dead,
    /// The server has no such mount.
    Missing,
    /// The mount's namespace is sealed on this server.
    Sealed,
    /// The request failed for another reason, such as a failing audit device.
    Failing,
    /// The state cannot be determined: the server forwards reads, or the namespace is locked.
    Hidden,
}

/// A namespace that has its own seal (`docs/facts/openbao.md` O33).
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct NamespaceSeal {
    /// The path of its parent, which is empty for the root namespace.
    pub(crate) parent: String,
    pub(crate) name: String,
    pub(crate) is_sealed: bool,
}

/// The namespaces with their own seal that the token can see.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct NamespaceSeals {
    pub(crate) found: Vec<NamespaceSeal>,
    /// The error that ended the search early, in which case `found` may be incomplete.
    pub(crate) gap: Option<Explanation>,
}

impl NamespaceSeals {
    pub(crate) fn unchecked(&self) -> Option<String> {
        let why = self.gap.as_ref()?;
        Some(format!(
            "not every namespace was checked for its own seal: {why}"
        ))
    }
}

impl NamespaceSeal {
    pub(crate) fn path(&self) -> String {
        format!("{}{}/", self.parent, self.name)
    }
}
