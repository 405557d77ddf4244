//! The plan that is shown before the confirmation prompt. It is only a forecast for the user, and
//! does not drive the run.

use serde::{Deserialize, Serialize};

use crate::model::{
    blue_green::blue_green_run::BlueGreenRun,
    check::waiver::Waiver,
    config::server_config::ConfigChange,
    names::{ClusterRef, PodName, Pool},
    run::{intent::Order, record::RunRecord},
    version::Version,
};

/// The expected steps of an upgrade.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct Plan {
    /// The namespace and name of the cluster that the plan changes.
    pub cluster: ClusterRef,
    /// The version that the run moves away from. For a rollback, this is the abandoned target.
    pub from: Version,
    /// The target version.
    pub to: Version,
    /// The target image.
    pub image: String,
    /// The order in which the pods are replaced. It does not apply to a blue/green upgrade.
    pub order: Order,
    /// The reason why that order was chosen, empty for a blue/green upgrade.
    pub order_reason: String,
    /// The pod of the current leader, or null if there is none.
    pub leader: Option<PodName>,
    /// How many times leadership is expected to move.
    pub leader_moves: u32,
    /// The remaining steps of the run, in order.
    pub steps: Vec<PlanStep>,
    /// For an irreversible upgrade, the index in `steps` of the step after which the old version
    /// can no longer lead.
    pub point_of_no_return: Option<usize>,
    /// The details of a blue/green upgrade, absent for a rolling upgrade.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub colours: Option<BlueGreenRun>,
    /// The safety rules that the user has waived.
    pub waivers: Vec<Waiver>,
    /// The settings in which the new pods differ from the running ones. A value that is not shown
    /// is `REDACTED`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub config_changes: Vec<ConfigChange>,
    /// How clients are affected, apart from the pause at each leader move.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client_impact: Option<String>,
    /// What baoctl does if its step-down hangs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub step_down_fallback: Option<String>,
    /// How many seconds the probes keep a new pod from becoming Ready.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub probe_seconds: Option<u32>,
    /// Whether baoctl passes the operator's admission lock with the user's maintenance permission.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub uses_maintenance: bool,
}

/// Returns the expected duration of an upgrade in seconds. A pod takes about 7 s to stop and start, and
/// then waits for its probes. Even without those, its server needs some seconds to catch up.
pub(crate) fn expected_seconds(is_blue_green: bool, pods: u64, probe_seconds: u32) -> u64 {
    let seconds = 10 + pods * (7 + u64::from(probe_seconds)).max(15);
    if is_blue_green {
        seconds.max(100)
    } else {
        seconds
    }
}

impl Plan {
    /// The plan of a change that moves no leader.
    pub(crate) fn without_leader_move(
        cluster: &ClusterRef,
        run: &RunRecord,
        leader: Option<PodName>,
        order_reason: &str,
        steps: Vec<PlanStep>,
    ) -> Self {
        Self {
            cluster: cluster.clone(),
            from: run.from.clone(),
            to: run.target.version.clone(),
            image: run.target.image.clone(),
            order: run.order,
            order_reason: order_reason.to_owned(),
            leader,
            leader_moves: 0,
            steps,
            point_of_no_return: None,
            colours: None,
            waivers: Vec::new(),
            config_changes: Vec::new(),
            client_impact: None,
            step_down_fallback: None,
            probe_seconds: None,
            uses_maintenance: false,
        }
    }

    /// Returns the expected duration in minutes, if no image must be pulled and nothing blocks the run.
    #[must_use]
    pub fn expected_minutes(&self) -> u64 {
        let pods = self.steps.iter().filter(|step| step.pod.is_some()).count() as u64;
        expected_seconds(
            self.colours.is_some(),
            pods,
            self.probe_seconds.unwrap_or_default(),
        )
        .div_ceil(60)
    }
}

/// One step of the plan.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct PlanStep {
    /// A description of the step.
    pub text: String,
    /// The object that the step writes, if any, as `kind/name field`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub writes: Option<String>,
    /// The pod that the step replaces.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pod: Option<PodName>,
    /// Whether that pod is a voter or a read replica.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pool: Option<Pool>,
    /// Whether the step only changes the update strategy; text output shows it only with `-v`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub internal: bool,
}

impl PlanStep {
    /// Creates a step that writes no Kubernetes object.
    #[must_use]
    pub const fn says(text: String) -> Self {
        Self {
            text,
            writes: None,
            pod: None,
            pool: None,
            internal: false,
        }
    }

    /// Creates a step that writes `object`, given as `kind/name field`.
    #[must_use]
    pub fn writing(text: &str, object: String) -> Self {
        Self {
            writes: Some(object),
            ..Self::says(text.to_owned())
        }
    }

    /// Marks the step as one that text output shows only with `-v`.
    #[must_use]
    pub const fn internal(mut self) -> Self {
        self.internal = true;
        self
    }
}
