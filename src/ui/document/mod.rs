//! The machine-readable results of commands.

mod checks;
mod clusters;
mod fleet;
mod history;
mod pod_status;
mod rehearsal;
mod result;
mod status;
mod support_bundle;
mod targets;
mod version;
mod version_data;
pub mod write;

use serde::{Deserialize, Serialize};

use crate::model::{
    advice::next_step::{self, NextStep},
    check::finding::Finding,
    exit_code::ExitCode,
    names::ClusterRef,
    run::{halt::Halt, plan::Plan},
    version::Version,
};

pub use checks::{Check, CheckList};
pub use clusters::{ClusterList, ClusterSummary, ContextError, Unfinished};
pub use fleet::FleetReport;
pub use fleet::MemberFailure;
pub use history::RunHistory;
pub use pod_status::{PodRole, PodStatus};
pub use rehearsal::{
    CrashTally, FaultTally, Faults, Invariant, Judgement, NeverStruck, Rehearsal, RehearsalReport,
    SeedFailure, StruckFault,
};
pub use result::{LeaderMove, NoReturn, PodResult, Requests, UpgradeResult};
pub use status::{ColoursStatus, SilentDriver, TemplateStatus, UpgradeStatus};
pub use support_bundle::{MissingPart, SupportBundle};
pub use targets::{Target, TargetList};
pub use version::{Tested, VersionInfo};
pub use version_data::VersionDataUse;

/// Version of every document's schema.
pub const API_VERSION: &str = "baoctl.openbao.org/v1";

/// The result of a baoctl command, whose type is given by `kind`. Every result has `apiVersion`,
/// `outcome` and `exitCode`, and a failure also has `error`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(tag = "kind")]
pub enum Document {
    /// The result of `preflight`.
    PreflightReport(Box<PreflightReport>),
    /// The result of `upgrade --dry-run`.
    UpgradePlan(Box<UpgradePlan>),
    /// The result of `status`.
    UpgradeStatus(Box<UpgradeStatus>),
    /// The result of a command that changes a cluster.
    UpgradeResult(Box<UpgradeResult>),
    /// The result of a series of rehearsals, such as `rehearse` with several seeds.
    RehearsalReport(Box<RehearsalReport>),
    /// The result of `version`.
    VersionInfo(Box<VersionInfo>),
    /// The result of `preflight --list-checks`.
    CheckList(Box<CheckList>),
    /// The result of `status --all-namespaces`.
    ClusterList(Box<ClusterList>),
    /// The result of `preflight --list-targets`.
    TargetList(Box<TargetList>),
    /// The result of `support-bundle`.
    SupportBundle(Box<SupportBundle>),
    /// The result of `fleet` and `rehearse fleet`.
    FleetReport(Box<FleetReport>),
    /// The result of `report CLUSTER`.
    RunHistory(Box<RunHistory>),
}

/// The error that made a command fail.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct ErrorBody {
    /// A stable code for scripts: the halt reason if the run halted, otherwise the outcome.
    pub code: String,
    /// The error message, including its causes.
    pub message: String,
    /// Suggested next steps, one per line.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hint: Option<String>,
    /// The same suggestions as `hint`, as structured steps.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub next_steps: Vec<NextStep>,
}

/// The result of `preflight`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct PreflightReport {
    /// Version of the schema.
    pub api_version: String,
    /// The outcome as a single word.
    pub outcome: String,
    /// The process's exit code.
    pub exit_code: ExitCode,
    /// The error, if the command failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<ErrorBody>,
    /// The qualified kind of the cluster's object, such as `openbaocluster.kubebao.org` or
    /// `statefulset.apps`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resource: Option<String>,
    /// The cluster, or null if it was not identified.
    pub cluster: Option<ClusterRef>,
    /// The cluster's current version, or null if it is unknown.
    pub from: Option<Version>,
    /// The requested target version.
    pub to: Option<Version>,
    /// The results of the preflight checks.
    pub findings: Vec<Finding>,
}

/// The result of `upgrade --dry-run`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct UpgradePlan {
    /// Version of the schema.
    pub api_version: String,
    /// The outcome as a single word.
    pub outcome: String,
    /// The process's exit code.
    pub exit_code: ExitCode,
    /// The error, if the command failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<ErrorBody>,
    /// The qualified kind of the cluster's object, such as `openbaocluster.kubebao.org` or
    /// `statefulset.apps`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resource: Option<String>,
    /// The plan, or null if preflight refused the upgrade or another error occurred.
    pub plan: Option<Plan>,
    /// The results of the preflight checks.
    pub findings: Vec<Finding>,
    /// The command that runs the plan.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub next: Vec<String>,
    /// The suggested next steps, each with a description and any command to run.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub next_steps: Vec<NextStep>,
}

impl PreflightReport {
    /// Creates a report of `findings`.
    #[must_use]
    pub fn new(exit_code: ExitCode, findings: Vec<Finding>) -> Self {
        Self {
            api_version: API_VERSION.to_owned(),
            resource: None,
            outcome: exit_code.outcome().to_owned(),
            exit_code,
            error: None,
            cluster: None,
            from: None,
            to: None,
            findings,
        }
    }
}

impl UpgradePlan {
    /// Sets the next steps, and copies their commands to `next`.
    pub(crate) fn advise(&mut self, steps: Vec<NextStep>) {
        self.next = next_step::commands(&steps);
        self.next_steps = steps;
    }

    /// Creates a document from a plan and its preflight findings.
    #[must_use]
    pub fn new(exit_code: ExitCode, plan: Option<Plan>, findings: Vec<Finding>) -> Self {
        Self {
            api_version: API_VERSION.to_owned(),
            resource: None,
            outcome: exit_code.outcome().to_owned(),
            exit_code,
            error: None,
            plan,
            findings,
            next: Vec::new(),
            next_steps: Vec::new(),
        }
    }
}

/// Evaluates an expression on whichever document a [`Document`] holds.
macro_rules! any_kind {
    ($document:expr, $it:ident => $value:expr) => {
        match $document {
            Document::PreflightReport($it) => $value,
            Document::UpgradePlan($it) => $value,
            Document::UpgradeStatus($it) => $value,
            Document::UpgradeResult($it) => $value,
            Document::RehearsalReport($it) => $value,
            Document::VersionInfo($it) => $value,
            Document::CheckList($it) => $value,
            Document::ClusterList($it) => $value,
            Document::TargetList($it) => $value,
            Document::SupportBundle($it) => $value,
            Document::FleetReport($it) => $value,
            Document::RunHistory($it) => $value,
        }
    };
}

impl Document {
    /// The process's exit code.
    #[must_use]
    pub const fn exit_code(&self) -> ExitCode {
        any_kind!(self, it => it.exit_code)
    }

    /// Returns the error, if the command failed.
    #[must_use]
    pub const fn error(&self) -> Option<&ErrorBody> {
        any_kind!(self, it => it.error.as_ref())
    }

    /// Returns the names that `-o name` prints: those of the document's clusters, checks or target
    /// versions. Except in a fleet report, a cluster is named `resource.group/name`.
    #[must_use]
    pub fn names(&self) -> Vec<String> {
        let name = |resource: &Option<String>, cluster: &ClusterRef| {
            let resource = resource.as_deref().unwrap_or(ClusterRef::RESOURCE);
            format!("{resource}/{}", cluster.name)
        };
        let (resource, cluster) = match self {
            Self::PreflightReport(it) => (&it.resource, it.cluster.as_ref()),
            Self::UpgradePlan(it) => (&it.resource, it.plan.as_ref().map(|plan| &plan.cluster)),
            Self::UpgradeStatus(it) => (&it.resource, it.cluster.as_ref()),
            Self::UpgradeResult(it) => (&it.resource, it.cluster.as_ref()),
            Self::SupportBundle(it) => (&it.resource, it.cluster.as_ref()),
            Self::ClusterList(document) => {
                let clusters = document.clusters.iter();
                return clusters.map(|it| name(&it.resource, &it.cluster)).collect();
            }
            Self::CheckList(document) => {
                return document
                    .checks
                    .iter()
                    .map(|check| check.id.clone())
                    .collect();
            }
            Self::TargetList(document) => {
                let targets = document.targets.iter();
                return targets.map(|target| target.version.to_string()).collect();
            }
            Self::FleetReport(document) => {
                let clusters = document.clusters.iter();
                return clusters.map(|it| it.cluster.to_string()).collect();
            }
            Self::RunHistory(it) => {
                return it.runs.iter().filter_map(|run| run.id.clone()).collect();
            }
            Self::RehearsalReport(_) | Self::VersionInfo(_) => return Vec::new(),
        };
        Vec::from_iter(cluster.map(|cluster| name(resource, cluster)))
    }

    /// Sets the qualified kind of the cluster's object, if the document is about one cluster.
    pub(crate) fn set_resource(&mut self, resource: String) {
        let field = match self {
            Self::PreflightReport(it) => &mut it.resource,
            Self::UpgradePlan(it) => &mut it.resource,
            Self::UpgradeStatus(it) => &mut it.resource,
            Self::UpgradeResult(it) => &mut it.resource,
            Self::SupportBundle(it) => &mut it.resource,
            Self::RehearsalReport(_)
            | Self::VersionInfo(_)
            | Self::CheckList(_)
            | Self::ClusterList(_)
            | Self::FleetReport(_)
            | Self::RunHistory(_)
            | Self::TargetList(_) => return,
        };
        *field = Some(resource);
    }

    /// Returns the halt, if the document is the result of a run that halted.
    #[must_use]
    pub const fn halt(&self) -> Option<&Halt> {
        match self {
            Self::UpgradeResult(document) => document.halt.as_ref(),
            _ => None,
        }
    }

    pub(crate) const fn version_data(&self) -> Option<&VersionDataUse> {
        match self {
            Self::ClusterList(it) => it.version_data.as_ref(),
            Self::TargetList(it) => it.version_data.as_ref(),
            Self::VersionInfo(it) => it.version_data.as_ref(),
            _ => None,
        }
    }

    /// Sets the document's error.
    #[must_use]
    pub fn with_error(mut self, error: ErrorBody) -> Self {
        any_kind!(&mut self, it => it.error = Some(error));
        self
    }

    /// Returns true if the human-readable output for this document is an error on stderr, rather
    /// than a result. For example, a halted run is shown as an error, but a `preflight` report with
    /// failed checks is shown as a result.
    #[must_use]
    pub fn is_failure(&self) -> bool {
        match self {
            Self::PreflightReport(report) => report.findings.is_empty() && report.error.is_some(),
            Self::UpgradePlan(_)
            | Self::UpgradeStatus(_)
            | Self::VersionInfo(_)
            | Self::CheckList(_)
            | Self::SupportBundle(_)
            | Self::RunHistory(_)
            | Self::TargetList(_) => self.error().is_some(),
            Self::ClusterList(list) => list.unreachable.is_empty() && list.error.is_some(),
            Self::FleetReport(report) => report.clusters.is_empty() && report.error.is_some(),
            Self::UpgradeResult(result) => result.exit_code != ExitCode::Ok,
            // The user asked for the table, so it is a result even if it lists failures.
            Self::RehearsalReport(_) => false,
        }
    }
}
