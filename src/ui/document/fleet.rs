//! The result of a fleet command.

use serde::{Deserialize, Serialize};

use super::{API_VERSION, ErrorBody};
use crate::model::{
    exit_code::ExitCode,
    fleet::{ClusterId, CredentialUse, MemberReport, MemberState},
    version::Version,
};

/// The result of `fleet plan`, `fleet upgrade` or `rehearse fleet`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct FleetReport {
    /// Version of the schema.
    pub api_version: String,
    /// The outcome as a single word.
    pub outcome: String,
    /// The process's exit code, which reflects the most serious outcome among the clusters.
    pub exit_code: ExitCode,
    /// The error, if the command failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<ErrorBody>,
    /// The target version, or null if the command failed before it could report on any cluster.
    pub to: Option<Version>,
    /// Whether the command went beyond planning and started the upgrades.
    pub started: bool,
    /// Every cluster, in the order of the fleet file.
    pub clusters: Vec<MemberReport>,
    /// The duration of the command, in seconds.
    pub seconds: u64,
    /// The peak memory use of the process, in KiB.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub peak_rss_kib: Option<u64>,
    /// The credentials that the file names, with the clusters that receive each.
    #[serde(default, skip_deserializing, skip_serializing_if = "Vec::is_empty")]
    pub credentials: Vec<CredentialUse>,
    /// The evidence for each cluster that failed, stopped or is unhealthy.
    #[serde(default, skip_deserializing, skip_serializing_if = "Vec::is_empty")]
    pub failures: Vec<MemberFailure>,
}

/// The evidence, state and progress of a cluster that failed, stopped or is unhealthy.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct MemberFailure {
    /// The cluster that the details describe.
    pub(crate) cluster: ClusterId,
    /// The relevant Kubernetes events and log lines.
    pub(crate) evidence: Vec<String>,
    /// The cluster's leader, quorum and versions.
    pub(crate) cluster_state: Vec<String>,
    /// The progress of the cluster's upgrade.
    pub(crate) progress: Vec<String>,
}

impl MemberFailure {
    /// Returns each section with its title.
    pub(crate) fn sections(&self) -> [(&'static str, &[String]); 3] {
        [
            ("Evidence", &self.evidence),
            ("Cluster state", &self.cluster_state),
            ("Progress", &self.progress),
        ]
    }
}

impl FleetReport {
    pub(crate) fn new(exit_code: ExitCode) -> Self {
        Self {
            api_version: API_VERSION.to_owned(),
            outcome: exit_code.outcome().to_owned(),
            exit_code,
            error: None,
            to: None,
            started: false,
            clusters: Vec::new(),
            seconds: 0,
            peak_rss_kib: None,
            credentials: Vec::new(),
            failures: Vec::new(),
        }
    }

    pub(crate) fn ended(&mut self, exit_code: ExitCode) {
        self.exit_code = exit_code;
        exit_code.outcome().clone_into(&mut self.outcome);
    }

    pub(crate) fn count(&self, state: MemberState) -> usize {
        self.clusters.iter().filter(|it| it.state == state).count()
    }

    /// Returns the label that the output uses for `state`.
    pub(crate) const fn words(&self, state: MemberState) -> &'static str {
        match state {
            MemberState::Pending if self.started => "not started",
            MemberState::Pending => "ready",
            MemberState::UpToDate => "up to date",
            MemberState::Blocked => "blocked",
            MemberState::Upgraded => "upgraded",
            MemberState::Stopped => "stopped",
            MemberState::Failed => "failed",
            MemberState::Unhealthy => "unhealthy",
        }
    }

    /// Returns the number of clusters in each state as text, such as `1 failed, 3 upgraded`.
    pub(crate) fn summary(&self) -> String {
        use MemberState::{Blocked, Failed, Pending, Stopped, Unhealthy, UpToDate, Upgraded};
        let states = [
            Failed, Unhealthy, Blocked, Stopped, Upgraded, UpToDate, Pending,
        ]
        .into_iter();
        let counts = states
            .map(|it| (self.count(it), self.words(it)))
            .filter(|it| it.0 > 0);
        let counts: Vec<String> = counts
            .map(|(count, words)| format!("{count} {words}"))
            .collect();
        counts.join(", ")
    }
}
