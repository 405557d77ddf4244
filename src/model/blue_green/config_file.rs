//! The ConfigMap that holds a server configuration.

use serde::{Deserialize, Serialize};

use crate::model::names::ResourceVersion;

/// A ConfigMap with the key `config.hcl`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ConfigFile {
    /// The ConfigMap's name.
    pub name: String,
    /// Its UID.
    pub uid: String,
    /// Its resourceVersion when it was read.
    pub resource_version: ResourceVersion,
    /// Whether the annotation `openbao.org/maintenance` is `"true"`. `--maintenance-override` needs
    /// it to pass the operator's admission policy.
    pub maintenance: bool,
    /// The exact text of `config.hcl`.
    pub text: String,
}
