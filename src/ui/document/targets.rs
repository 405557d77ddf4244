//! The versions a cluster can go to.

use serde::{Deserialize, Serialize};

use crate::model::{exit_code::ExitCode, names::ClusterRef, version::Version};

use super::{API_VERSION, ErrorBody};

/// The result of `preflight --list-targets`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(transform = super::version_data::add_to_schema))]
#[serde(rename_all = "camelCase")]
pub struct TargetList {
    /// Version of the schema.
    pub api_version: String,
    /// One word for how it ended.
    pub outcome: String,
    /// The process's exit code.
    pub exit_code: ExitCode,
    /// What went wrong.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<ErrorBody>,
    /// The cluster.
    pub cluster: ClusterRef,
    /// The version it runs.
    pub from: Version,
    /// Newer versions, the oldest first.
    pub targets: Vec<Target>,
}

/// One version to go to.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct Target {
    /// Which.
    pub version: Version,
    /// Preflight refuses the step from the present version.
    pub refused: bool,
    /// What is known of that step, the gravest first.
    pub known: Vec<String>,
}

impl TargetList {
    /// The list.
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
        }
    }
}
