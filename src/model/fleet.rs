//! The clusters of a fleet, and the result for each.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::model::{
    advice::next_step::NextStep, check::finding::Finding, exit_code::ExitCode, names::ClusterRef,
    version::Version,
};

/// Identifies an OpenBao cluster across Kubernetes clusters.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct ClusterId {
    /// The kubeconfig context, absent if none is used, such as when baoctl runs in a pod of the
    /// same Kubernetes cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub context: Option<String>,
    /// The namespace and name of the cluster.
    #[serde(flatten)]
    pub cluster: ClusterRef,
}

impl fmt::Display for ClusterId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.context {
            Some(context) => write!(f, "{context}:{}", self.cluster),
            None => self.cluster.fmt(f),
        }
    }
}

/// How a cluster is upgraded.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "lowercase")]
pub enum FleetStrategy {
    /// A rolling upgrade, as with `baoctl upgrade rolling`.
    Rolling,
    /// A blue/green upgrade, as with `baoctl upgrade bluegreen`.
    BlueGreen,
}

impl FleetStrategy {
    /// The subcommand of `baoctl upgrade`.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Rolling => "rolling",
            Self::BlueGreen => "bluegreen",
        }
    }
}

/// The state of one cluster in a fleet upgrade.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub enum MemberState {
    /// Preflight passed, and the upgrade has not started.
    Pending,
    /// The cluster already ran the target version.
    UpToDate,
    /// Preflight failed, or the cluster could not be reached.
    Blocked,
    /// This command upgraded the cluster.
    Upgraded,
    /// The upgrade stopped at a safe point and can be resumed.
    Stopped,
    /// The upgrade was refused or halted.
    Failed,
    /// The cluster failed the health check or the soak after its wave.
    Unhealthy,
}

/// One cluster in the result of a fleet command.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct MemberReport {
    /// The context, namespace and name of the cluster.
    pub cluster: ClusterId,
    /// The name of the cluster's wave.
    pub wave: String,
    /// The state of the cluster's upgrade.
    pub state: MemberState,
    /// The exit code of this cluster's preflight, upgrade or failed health check.
    pub exit_code: ExitCode,
    /// The upgrade strategy, or null if it is not known yet.
    pub strategy: Option<FleetStrategy>,
    /// The version before the upgrade, or null if it is not known yet.
    pub from: Option<Version>,
    /// What went wrong, or why there was nothing to do.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub message: Option<String>,
    /// The preflight checks that neither passed nor were skipped.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub findings: Vec<Finding>,
    /// The warnings from the cluster's upgrade.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
    /// What to do about this cluster.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub next_steps: Vec<NextStep>,
    /// The path of the verified snapshot.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub snapshot: Option<String>,
    /// The duration of the upgrade, in seconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seconds: Option<u64>,
}

impl MemberReport {
    pub(crate) fn pending(cluster: ClusterId, wave: &str) -> Self {
        Self {
            cluster,
            wave: wave.to_owned(),
            state: MemberState::Pending,
            exit_code: ExitCode::Ok,
            strategy: None,
            from: None,
            message: None,
            findings: Vec::new(),
            warnings: Vec::new(),
            next_steps: Vec::new(),
            snapshot: None,
            seconds: None,
        }
    }
}

/// A credential that the fleet file tells baoctl to send to a cluster's servers.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(tag = "type", rename_all = "camelCase")]
pub(crate) enum Credential {
    /// The OpenBao token in a file.
    TokenFile { file: String },
    /// The JWT in a file.
    JwtFile { file: String },
    /// A token of a ServiceAccount in the cluster's namespace.
    ServiceAccount {
        name: String,
        #[serde(skip_serializing_if = "Option::is_none")]
        audience: Option<String>,
    },
    /// The Kubernetes token of the pod that baoctl runs in.
    PodToken,
}

impl fmt::Display for Credential {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::TokenFile { file } => write!(f, "the OpenBao token in {file}"),
            Self::JwtFile { file } => write!(f, "the JWT in {file}"),
            Self::ServiceAccount { name, audience } => {
                write!(f, "a token of ServiceAccount {name}")?;
                let mut audience = audience.iter();
                audience.try_for_each(|audience| write!(f, " with the audience {audience}"))
            }
            Self::PodToken => f.write_str("its pod's Kubernetes token"),
        }
    }
}

/// A credential, and every cluster whose servers receive it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct CredentialUse {
    #[serde(flatten)]
    pub(crate) credential: Credential,
    pub(crate) clusters: Vec<ClusterId>,
}

/// Returns the most serious exit code. A cluster that needs intervention ranks above one that was
/// not changed, and both rank above a stop that the user requested.
pub(crate) fn most_serious(codes: impl IntoIterator<Item = ExitCode>) -> ExitCode {
    let rank = |code: &ExitCode| match code {
        ExitCode::HaltedAtRisk => 13,
        ExitCode::Halted => 12,
        ExitCode::Unexpected => 11,
        ExitCode::Locked => 10,
        ExitCode::Unreachable => 9,
        ExitCode::PreflightFailed => 8,
        ExitCode::Usage => 7,
        ExitCode::TimedOut => 6,
        ExitCode::Terminated => 5,
        ExitCode::Interrupted => 4,
        ExitCode::Paused => 3,
        ExitCode::Declined => 2,
        ExitCode::PreflightWarned => 1,
        ExitCode::Ok => 0,
    };
    codes.into_iter().max_by_key(rank).unwrap_or(ExitCode::Ok)
}
