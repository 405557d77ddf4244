//! The clusters of a whole Kubernetes, as their resources tell.

use serde::{Deserialize, Serialize};

use crate::model::{cluster::Cluster, exit_code::ExitCode, fact::Fact, names::ClusterRef};

use super::{API_VERSION, ErrorBody};

/// The result of `status --all-namespaces`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(transform = super::version_data::add_to_schema))]
#[serde(rename_all = "camelCase")]
pub struct ClusterList {
    /// Version of the schema.
    pub api_version: String,
    /// One word for how it ended.
    pub outcome: String,
    /// The process's exit code.
    pub exit_code: ExitCode,
    /// What went wrong.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<ErrorBody>,
    /// By context, namespace and name.
    pub clusters: Vec<ClusterSummary>,
    /// The contexts that could not be listed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unreachable: Vec<ContextError>,
    /// The kinds of cluster that the user may not list.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

/// A kubeconfig context that could not be listed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct ContextError {
    /// Its name.
    pub context: String,
    /// What went wrong.
    pub error: ErrorBody,
}

/// One cluster, by its resource alone: no server was asked.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct ClusterSummary {
    /// The kubeconfig context, if several were asked for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub context: Option<String>,
    /// Which one.
    pub cluster: ClusterRef,
    /// The qualified kind of the cluster's object, such as `openbaocluster.kubebao.org` or
    /// `statefulset.apps`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resource: Option<String>,
    /// `status.currentVersion`.
    pub current_version: Option<String>,
    /// `spec.version`.
    pub spec_version: Option<String>,
    /// `status.phase`.
    pub phase: Option<String>,
    /// `spec.paused`.
    pub paused: bool,
    /// The upgrade that is not finished.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unfinished: Option<Unfinished>,
    /// The ids of the known vulnerabilities of the current version.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub vulnerabilities: Vec<String>,
    /// Why the resource, or baoctl's record on it, cannot be understood.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unreadable: Option<String>,
}

/// An upgrade that was begun.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct Unfinished {
    /// The version it leads to.
    pub to: String,
    /// `baoctl` or `operator`.
    pub by: String,
}

impl ClusterList {
    /// The list.
    #[must_use]
    pub fn new(clusters: Vec<ClusterSummary>) -> Self {
        Self {
            api_version: API_VERSION.to_owned(),
            outcome: ExitCode::Ok.outcome().to_owned(),
            exit_code: ExitCode::Ok,
            error: None,
            clusters,
            unreachable: Vec::new(),
            warnings: Vec::new(),
        }
    }
}

impl ClusterSummary {
    /// What a resource says.
    #[must_use]
    pub fn of(reference: ClusterRef, cluster: &Fact<Cluster>) -> Self {
        let mut summary = Self {
            context: None,
            cluster: reference,
            resource: cluster.known().map(|it| it.platform().resource()),
            current_version: None,
            spec_version: None,
            phase: None,
            paused: false,
            unfinished: None,
            vulnerabilities: Vec::new(),
            unreadable: cluster.unknown().map(str::to_owned),
        };
        let Some(cluster) = cluster.known() else {
            return summary;
        };
        let status = &cluster.status;
        summary.current_version.clone_from(&status.current_version);
        summary.spec_version = Some(cluster.spec.version.clone());
        summary.phase.clone_from(&status.phase);
        summary.paused = cluster.spec.paused == Some(true);
        let begun = |to: String, by: &str| {
            let by = by.to_owned();
            Some(Unfinished { to, by })
        };
        match &cluster.run {
            Fact::Known(Some(run)) => {
                summary.unfinished = begun(run.target.version.to_string(), "baoctl");
            }
            Fact::Known(None) => {
                let upgrade = cluster.operator_upgrade();
                summary.unfinished = upgrade.and_then(|to| begun(to.to_owned(), "operator"));
            }
            Fact::Unknown(why) => {
                summary.unreadable = Some(format!("cannot read the run record: {why}"));
            }
        }
        summary
    }
}
