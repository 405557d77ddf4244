//! The list of preflight checks.

use serde::{Deserialize, Serialize};

use crate::model::exit_code::ExitCode;

use super::{API_VERSION, ErrorBody};

/// The result of `preflight --list-checks`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct CheckList {
    /// Version of the schema.
    pub api_version: String,
    /// The outcome as a single word.
    pub outcome: String,
    /// The process's exit code.
    pub exit_code: ExitCode,
    /// The error, if the command failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<ErrorBody>,
    /// The checks, in the order in which a report shows them.
    pub checks: Vec<Check>,
}

/// One of preflight's checks.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct Check {
    /// The id of the check, which `--only` and `--ignore-check` accept. The part before the dot is
    /// the check's category.
    pub id: String,
    /// The condition that must be true for the check to pass.
    pub asks: String,
}

impl CheckList {
    /// Creates a successful result that lists `checks`.
    #[must_use]
    pub fn new(checks: Vec<Check>) -> Self {
        Self {
            api_version: API_VERSION.to_owned(),
            outcome: ExitCode::Ok.outcome().to_owned(),
            exit_code: ExitCode::Ok,
            error: None,
            checks,
        }
    }
}
