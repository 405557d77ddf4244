//! What a support bundle contains, and what it lacks.

use serde::{Deserialize, Serialize};

use crate::model::{exit_code::ExitCode, names::ClusterRef};

use super::{API_VERSION, ErrorBody};

/// The result of `support-bundle`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct SupportBundle {
    /// The schema version.
    pub api_version: String,
    /// The exit code as a word.
    pub outcome: String,
    /// The exit code of the process.
    pub exit_code: ExitCode,
    /// Why no archive was written.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<ErrorBody>,
    /// The qualified kind of the cluster's object, such as `openbaocluster.kubebao.org` or
    /// `statefulset.apps`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resource: Option<String>,
    /// The cluster, if it was found.
    pub cluster: Option<ClusterRef>,
    /// The path of the archive, if one was written.
    pub archive: Option<String>,
    /// The files in the archive.
    pub files: Vec<String>,
    /// The parts that could not be read.
    pub missing: Vec<MissingPart>,
}

/// A part of a support bundle that could not be read.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct MissingPart {
    /// The name of the part.
    pub part: String,
    /// The error from reading it.
    pub reason: String,
}

impl SupportBundle {
    pub(crate) fn new(exit_code: ExitCode) -> Self {
        Self {
            api_version: API_VERSION.to_owned(),
            resource: None,
            outcome: exit_code.outcome().to_owned(),
            exit_code,
            error: None,
            cluster: None,
            archive: None,
            files: Vec::new(),
            missing: Vec::new(),
        }
    }
}
