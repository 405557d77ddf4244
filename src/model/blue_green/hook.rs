//! The observed state of the Job that runs the pre-promotion hook.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::model::names::ResourceVersion;

/// An existing Job with the name of the pre-promotion hook's Job. Something other than baoctl may
/// have created it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct HookJob {
    /// Its name.
    pub name: String,
    /// Its UID.
    pub uid: String,
    /// Its resourceVersion.
    pub resource_version: ResourceVersion,
    /// The Job has the maintenance annotation, without which the admission policy denies changes.
    pub maintenance: bool,
    /// The ID of the run that created the Job. `None` if baoctl did not create it.
    pub run: Option<String>,
    /// Whether the Job is running, has succeeded or has failed.
    pub state: HookState,
    /// When it began to run, by the API server's clock.
    pub started_at: Option<Timestamp>,
    /// It is being deleted.
    pub terminating: bool,
}

impl HookJob {
    /// The annotation that holds the ID of the run.
    pub const RUN: &'static str = "baoctl.openbao.org/run-id";

    /// The name that the operator uses for the hook's Job.
    #[must_use]
    pub fn name_of(cluster: &str) -> String {
        format!("{cluster}-validation-hook")
    }

    /// Returns true if the run with this ID created the Job.
    #[must_use]
    pub fn is_of(&self, run: &str) -> bool {
        self.run.as_deref() == Some(run)
    }
}

/// The state of the hook's Job.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(
    tag = "state",
    rename_all = "camelCase",
    rename_all_fields = "camelCase"
)]
pub enum HookState {
    /// The Job has not finished.
    Running,
    /// The Job completed successfully.
    Succeeded,
    /// The Job failed or exceeded its deadline.
    Failed {
        /// The reason that the Job controller reports.
        why: String,
    },
}
