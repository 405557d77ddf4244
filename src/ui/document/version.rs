//! Which baoctl this is.

use serde::{Deserialize, Serialize};

use crate::model::exit_code::ExitCode;

use super::{API_VERSION, ErrorBody};

/// The result of `version`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(transform = super::version_data::add_to_schema))]
#[serde(rename_all = "camelCase")]
pub struct VersionInfo {
    /// Version of the schema.
    pub api_version: String,
    /// One word for how it ended.
    pub outcome: String,
    /// The process's exit code.
    pub exit_code: ExitCode,
    /// What went wrong.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<ErrorBody>,
    /// Of baoctl.
    pub version: String,
    /// The commit it was built from, where the build was told.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub commit: Option<String>,
    /// What it was built for: processor, system, C library.
    pub target: String,
    /// What it was tested with.
    pub tested: Tested,
}

/// Versions that were run beside baoctl.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct Tested {
    /// Of OpenBao.
    pub openbao: Vec<String>,
    /// Commits of the operator.
    pub operator: Vec<String>,
    /// Of Kubernetes.
    pub kubernetes: Vec<String>,
}

impl VersionInfo {
    /// A version of which nothing is known yet but the package's.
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
        }
    }
}
