//! The versions that a cluster can be upgraded to.

use serde::{Deserialize, Serialize};

use crate::model::{exit_code::ExitCode, names::ClusterRef, version::Version};

use super::{API_VERSION, ErrorBody, VersionDataUse};

/// The result of `preflight --list-targets`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct TargetList {
    /// Version of the schema.
    pub api_version: String,
    /// The outcome as a single word.
    pub outcome: String,
    /// The process's exit code.
    pub exit_code: ExitCode,
    /// The error, if the command failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<ErrorBody>,
    /// The namespace and name of the cluster that the targets apply to.
    pub cluster: ClusterRef,
    /// The cluster's current version.
    pub from: Version,
    /// The newer versions, oldest first.
    pub targets: Vec<Target>,
    /// The date and origin of the facts about OpenBao releases.
    #[serde(default, skip_deserializing, skip_serializing_if = "Option::is_none")]
    pub version_data: Option<VersionDataUse>,
}

/// A possible target version.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct Target {
    /// The target version.
    pub version: Version,
    /// Whether preflight refuses an upgrade from the current version to this one.
    pub refused: bool,
    /// The known issues of that upgrade, most serious first.
    pub known: Vec<String>,
}

impl TargetList {
    /// Creates a successful result that lists `targets`.
    #[must_use]
    pub fn new(cluster: ClusterRef, from: Version, targets: Vec<Target>) -> Self {
        Self {
            api_version: API_VERSION.to_owned(),
            outcome: ExitCode::Ok.outcome().to_owned(),
            exit_code: ExitCode::Ok,
            error: None,
            cluster,
            from,
            targets,
            version_data: None,
        }
    }
}
