//! The list of OpenBao clusters in all namespaces, built from their Kubernetes objects.

use serde::{Deserialize, Serialize};

use super::{API_VERSION, ErrorBody, VersionDataUse};
use crate::model::{
    cluster::{Cluster, Manager},
    exit_code::ExitCode,
    fact::Fact,
    names::ClusterRef,
};

/// The result of `status --all-namespaces`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct ClusterList {
    /// Version of the schema.
    pub api_version: String,
    /// The outcome as a single word.
    pub outcome: String,
    /// The process's exit code.
    pub exit_code: ExitCode,
    /// The error, if the command failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<ErrorBody>,
    /// The clusters, ordered by context, namespace and name.
    pub clusters: Vec<ClusterSummary>,
    /// The contexts that could not be listed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unreachable: Vec<ContextError>,
    /// Warnings, for example about a kind of cluster that the user is not allowed to list, or a
    /// version that is unverified because the image is pinned by digest.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
    /// The date and origin of the facts about OpenBao releases.
    #[serde(default, skip_deserializing, skip_serializing_if = "Option::is_none")]
    pub version_data: Option<VersionDataUse>,
}

/// A kubeconfig context that could not be listed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct ContextError {
    /// The name of the context.
    pub context: String,
    /// The error from listing its clusters.
    pub error: ErrorBody,
}

/// A summary of one cluster, read from its Kubernetes object without contacting any server.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct ClusterSummary {
    /// The kubeconfig context, if `--contexts` or `--all-contexts` was passed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub context: Option<String>,
    /// The namespace and name of the cluster.
    pub cluster: ClusterRef,
    /// The qualified kind of the cluster's object, such as `openbaocluster.kubebao.org` or
    /// `statefulset.apps`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resource: Option<String>,
    /// The current version of the cluster (`status.currentVersion` of an OpenBaoCluster).
    pub current_version: Option<String>,
    /// The desired version of the cluster (`spec.version` of an OpenBaoCluster).
    pub spec_version: Option<String>,
    /// The phase of the cluster (`status.phase`), or `RolloutHeld` if baoctl holds the rollout of a
    /// Helm chart cluster.
    pub phase: Option<String>,
    /// Whether the operator is paused for this cluster (`spec.paused`).
    pub paused: bool,
    /// The unfinished upgrade, if there is one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unfinished: Option<Unfinished>,
    /// The ids of the known vulnerabilities of the current version.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub vulnerabilities: Vec<String>,
    /// The reason why the cluster's object, or the run record on it, cannot be parsed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unreadable: Option<String>,
}

/// An upgrade that has started and not finished.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct Unfinished {
    /// The target version.
    pub to: String,
    /// The program that started the upgrade: `baoctl` or `operator`.
    pub by: String,
}

impl ClusterList {
    /// Creates a successful result that lists `clusters`.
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
            version_data: None,
        }
    }
}

impl ClusterSummary {
    /// Summarizes a cluster from its Kubernetes object.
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

        summary.current_version.clone_from(&cluster.current_version);
        summary.spec_version = Some(cluster.spec.version.clone());
        summary.phase = match &cluster.manager {
            Manager::Chart(it) => it.is_held.then(|| "RolloutHeld".to_owned()),
            Manager::Operator(it) => it.status.phase.clone(),
        };
        summary.paused = cluster.is_paused();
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
