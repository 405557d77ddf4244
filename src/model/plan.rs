//! The plan shown before consent: a projection for people, never the program.

use serde::{Deserialize, Serialize};

use super::{
    blue_green_run::BlueGreenRun,
    intent::Order,
    names::{ClusterRef, PodName, Pool},
    server_config::ConfigChange,
    version::Version,
    waiver::Waiver,
};

/// What will happen, pod by pod.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct Plan {
    /// The cluster.
    pub cluster: ClusterRef,
    /// The version it runs.
    pub from: Version,
    /// The version it will run.
    pub to: Version,
    /// The image it will run.
    pub image: String,
    /// The order chosen.
    pub order: Order,
    /// Why that one.
    pub order_reason: String,
    /// The active node now.
    pub leader: Option<PodName>,
    /// How many times leadership is expected to move.
    pub leader_moves: u32,
    /// The steps.
    pub steps: Vec<PlanStep>,
    /// The step (index into `steps`) after which the old version cannot lead
    /// again, for a one-way pair.
    pub point_of_no_return: Option<usize>,
    /// The colours of a blue/green run; `None` for a rolling one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub colours: Option<BlueGreenRun>,
    /// Waivers in force.
    pub waivers: Vec<Waiver>,
    /// The settings in which the new pods differ from the running ones.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub config_changes: Vec<ConfigChange>,
    /// How clients are affected, apart from the pause at each leader move.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub client_impact: Option<String>,
    /// What baoctl does if its step-down hangs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub step_down_fallback: Option<String>,
}

/// See [`Plan::expected_minutes`].
pub(crate) const fn expected_seconds(is_blue_green: bool, pods: u64) -> u64 {
    if is_blue_green { 100 } else { 10 + 15 * pods }
}

impl Plan {
    /// Minutes it takes where pods start within seconds and nothing is in the way. With
    /// three pods 45 to 60 s were measured, and 67 to 103 s for two colours
    /// (`docs/facts/operator.md` P38).
    #[must_use]
    pub fn expected_minutes(&self) -> u64 {
        let pods = self.steps.iter().filter(|step| step.pod.is_some()).count() as u64;
        expected_seconds(self.colours.is_some(), pods).div_ceil(60)
    }
}

/// One step of the plan.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct PlanStep {
    /// What it does.
    pub text: String,
    /// The object it writes, when it writes one: `kind/name field`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub writes: Option<String>,
    /// The pod it replaces.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pod: Option<PodName>,
    /// The pool of that pod.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pool: Option<Pool>,
    /// Whether the step only changes the update strategy; text output shows it only with `-v`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub internal: bool,
}

impl PlanStep {
    /// A step that writes no object of Kubernetes's.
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

    /// A step that writes this object: `kind/name field`.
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
