//! The auth methods and secrets engines that a cluster has mounted.

use serde::{Deserialize, Serialize};

use super::server_config::Plugin;

/// The mounts of all namespaces that the token can read.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Backends {
    /// The mounts.
    pub mounted: Vec<Backend>,
    /// The external plugins in the catalog, each with its version (empty if it has none).
    pub registered: Vec<(Plugin, String)>,
    /// The policy paths that the token was denied, each with the missing capability.
    pub denied: Vec<(String, String)>,
    /// The namespaces that could not be read for another reason, each with the error.
    pub unavailable: Vec<(String, String)>,
}

/// One mount.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Backend {
    /// Its API path, including the namespace.
    pub path: String,
    /// The plugin that serves it.
    pub plugin: Plugin,
    /// Whether it runs an external plugin rather than the built-in one.
    pub external: bool,
}
