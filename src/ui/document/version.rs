//! The version and build information of baoctl.

use serde::{Deserialize, Serialize};

use crate::model::exit_code::ExitCode;

use super::{API_VERSION, ErrorBody, VersionDataUse};

/// The result of `version`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct VersionInfo {
    /// Version of the schema.
    pub api_version: String,
    /// The outcome as a single word.
    pub outcome: String,
    /// The process's exit code.
    pub exit_code: ExitCode,
    /// The error, if the command failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<ErrorBody>,
    /// The version of baoctl.
    pub version: String,
    /// The commit that baoctl was built from, if the build recorded it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub commit: Option<String>,
    /// The platform that baoctl was built for: architecture, operating system and C library.
    pub target: String,
    /// The versions that baoctl was tested with.
    pub tested: Tested,
    /// The date and origin of the facts about OpenBao releases.
    #[serde(default, skip_deserializing, skip_serializing_if = "Option::is_none")]
    pub version_data: Option<VersionDataUse>,
}

/// The versions of other software that baoctl was tested with.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct Tested {
    /// The OpenBao versions.
    pub openbao: Vec<String>,
    /// The commits of the operator.
    pub operator: Vec<String>,
    /// The Kubernetes versions.
    pub kubernetes: Vec<String>,
}

impl VersionInfo {
    /// Creates a result that contains only the package version.
    #[must_use]
    pub fn new(exit_code: ExitCode) -> Self {
        Self {
            api_version: API_VERSION.to_owned(),
            outcome: exit_code.outcome().to_owned(),
            exit_code,
            error: None,
            version: env!("CARGO_PKG_VERSION").to_owned(),
            commit: None,
            target: String::new(),
            tested: Tested::default(),
            version_data: None,
        }
    }
}
