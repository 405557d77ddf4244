//! The runs that a cluster's history holds.

use serde::{Deserialize, Serialize};

use super::{API_VERSION, ErrorBody};
use crate::model::{
    exit_code::ExitCode,
    names::ClusterRef,
    run::{history::History, past_run::PastRun},
};

/// The result of `report CLUSTER`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct RunHistory {
    /// The schema version.
    pub(crate) api_version: String,
    /// The exit code as a word.
    pub(crate) outcome: String,
    /// The exit code of the process.
    pub(crate) exit_code: ExitCode,
    /// The error, if the command failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) error: Option<ErrorBody>,
    /// The cluster.
    pub(crate) cluster: ClusterRef,
    /// The last 20 runs and the last refusal, with the oldest first.
    pub(crate) runs: Vec<PastRun>,
    /// The annotations whose entries are damaged, or have the format of a later release.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) unreadable: Vec<String>,
}

impl RunHistory {
    pub(crate) fn new(cluster: ClusterRef, history: History) -> Self {
        Self {
            api_version: API_VERSION.to_owned(),
            outcome: ExitCode::Ok.outcome().to_owned(),
            exit_code: ExitCode::Ok,
            error: None,
            cluster,
            runs: history.runs,
            unreadable: history.unreadable,
        }
    }
}
