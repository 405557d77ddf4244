//! One execution of the user's `--verify` command.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::model::{
    names::{PodName, PodRef},
    version::Version,
};

/// The point in a run at which the `--verify` command runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum VerifyPhase {
    /// Before the first change.
    Start,
    /// After a new pod is Ready and has caught up.
    AfterPod,
    /// Before the new version of an irreversible upgrade can become leader.
    PointOfNoReturn,
    /// After green has taken over, before blue is removed.
    AfterCutover,
    /// Before the run is recorded as complete.
    End,
}

impl fmt::Display for VerifyPhase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Start => "start",
            Self::AfterPod => "after-pod",
            Self::PointOfNoReturn => "point-of-no-return",
            Self::AfterCutover => "after-cutover",
            Self::End => "end",
        })
    }
}

/// A point of the run at which the command must succeed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct VerifyPoint {
    pub(crate) phase: VerifyPhase,
    /// The new pod, in phase `AfterPod`.
    pub(crate) pod: Option<PodRef>,
}

impl VerifyPoint {
    pub(crate) fn pod_name(&self) -> Option<PodName> {
        self.pod.as_ref().map(|pod| pod.name.clone())
    }
}

/// Describes an execution of the command for messages, with its phase and pod.
pub(crate) fn describe(phase: VerifyPhase, pod: Option<&PodName>) -> String {
    match pod {
        Some(pod) => format!("the --verify command (phase {phase}, pod {pod})"),
        None => format!("the --verify command (phase {phase})"),
    }
}

/// The details of the run that are passed to the command.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct VerifyContext {
    pub(crate) phase: VerifyPhase,
    /// The new pod in phase `AfterPod`; otherwise the leader, if there is one.
    pub(crate) pod: Option<PodName>,
    /// The version that the server in that pod reports.
    pub(crate) version: Option<Version>,
    pub(crate) from: Version,
    pub(crate) target: Version,
}
