//! A scenario file: a cluster, an upgrade, and the faults to inject during it.

use std::{path::PathBuf, time::Duration};

use serde::{Deserialize, Deserializer, Serialize};

use super::{
    duration_text,
    expectation::Expectation,
    fault::Fault,
    installation::{ImageVerification, Migration},
    kubernetes::{Lock, Pins},
    scenario_error::{self, ScenarioError},
    strategy::{Gate, Strategy},
    token::TokenKind,
};
use crate::model::{
    check::waiver::Waiver, kubernetes::retention::ClaimRetention, version::Version,
};

/// The cluster, upgrade and faults that a rehearsal simulates.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[expect(clippy::struct_excessive_bools, reason = "a file's own switches")]
pub struct Scenario {
    /// A one-line description of the scenario.
    pub name: String,
    /// The cluster before the upgrade.
    #[serde(default)]
    pub cluster: Shape,
    /// The target version.
    pub to: Version,
    /// Restarts every pod without upgrading. `to` must be the current version.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub restart: bool,
    /// Whether baoctl, rather than Helm, sets the target image in the chart's pod template.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub set_image: bool,
    /// The target image. If omitted, it is derived from the current image.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub image: Option<String>,
    /// The pod replacement order: `auto`, `reverse-ordinal` or `leader-last`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub order: Option<String>,
    /// Whether the simulated user rolls back to the original version after baoctl is killed or
    /// halts.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub back: bool,
    /// Whether the simulated user hands the rest of the upgrade to the operator after the stop set
    /// by `until`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub hand_over: bool,
    /// Whether baoctl finishes the operator's stuck upgrade by writing only to the OpenBaoCluster.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub cr_only: bool,
    /// The waivers to pass to `upgrade`. By default, an irreversible upgrade is accepted as well.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waivers: Option<Vec<Waiver>>,
    /// Waive nothing but `waivers`, as a real upgrade would.
    #[serde(skip)]
    pub exact_waivers: bool,
    /// The stage at which the upgrade stops until the user continues it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub until: Option<Gate>,
    /// For blue/green: how long green is monitored before blue is removed.
    #[serde(
        default,
        with = "duration_text::maybe",
        skip_serializing_if = "Option::is_none"
    )]
    pub soak: Option<Duration>,
    /// The file for a pre-upgrade snapshot. A scenario file cannot set this path.
    #[serde(skip)]
    pub snapshot: Option<PathBuf>,
    /// The faults to inject.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub faults: Vec<Planned>,
    /// The expected outcome.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expect: Option<Expectation>,
}

/// The initial configuration of the simulated cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
#[expect(clippy::struct_excessive_bools, reason = "a file's own switches")]
pub struct Shape {
    /// The cluster's name.
    pub name: String,
    /// The cluster's namespace.
    pub namespace: String,
    /// How servers are replaced: `rollingUpdate` or `blueGreen` with an operator, or `chart` for a
    /// plain Helm chart whose template has just changed and whose pods are not replaced
    /// automatically.
    #[serde(skip_serializing_if = "Strategy::is_rolling")]
    pub strategy: Strategy,
    /// The OpenBao version before the upgrade.
    pub version: Version,
    /// The image without its tag.
    pub repository: String,
    /// Voters: 1, 2, 3, 5 or 7.
    pub replicas: u32,
    /// Ordinal of the leader.
    pub leader: u32,
    /// For blue/green: whether a hook must succeed before the green servers are promoted to voters.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub pre_promotion_hook: bool,
    /// The number of read replicas: permanent non-voters in a separate StatefulSet.
    pub read_replicas: u32,
    /// The IDs of Raft voters that no longer have a pod.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub dead_voters: Vec<String>,
    /// The version and state of the in-cluster operator.
    pub operator: OperatorState,
    /// Both API groups are served, and the migration between them is at this stage.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub migration: Option<Migration>,
    /// `spec.imageVerification` is enabled.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub image_verification: Option<ImageVerification>,
    /// `spec.probes.startup.failureThreshold`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub startup_failure_threshold: Option<u32>,
    /// The pods' termination grace period, in seconds. Defaults to that of the operator or chart.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub grace_period: Option<u32>,
    /// `minReadySeconds` of the StatefulSet.
    #[serde(skip_serializing_if = "is_zero")]
    pub min_ready_seconds: u32,
    /// `persistentVolumeClaimRetentionPolicy` of the StatefulSets.
    #[serde(skip_serializing_if = "ClaimRetention::retains")]
    pub retention: ClaimRetention,
    /// Whether a PodDisruptionBudget exists.
    pub budget: bool,
    /// Whether baoctl's OpenBao role may read the Raft configuration.
    pub reads_configuration: bool,
    /// The kind of token that a login returns: `service`, `batch` or `bare`.
    #[serde(skip_serializing_if = "TokenKind::is_service")]
    pub token: TokenKind,
    /// How long after a server starts the key holders unseal it. If omitted, servers use
    /// auto-unseal.
    #[serde(with = "duration_text::maybe", skip_serializing_if = "Option::is_none")]
    pub keys_after: Option<Duration>,
    /// The operator's admission lock, if installed. Writes to locked objects must use the
    /// operator's ServiceAccount.
    #[serde(
        skip_serializing_if = "Lock::is_off",
        deserialize_with = "lock_or_null"
    )]
    pub lock: Lock,
    /// Whether the operator is paused before the upgrade, and must remain paused afterwards.
    pub paused: bool,
    /// Where an admission policy adds digests to image references: in StatefulSet `templates`, or
    /// only in `pods`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pins_images: Option<Pins>,
    /// Additional round-trip latency between baoctl and the API server.
    #[serde(with = "duration_text::maybe", skip_serializing_if = "Option::is_none")]
    pub round_trip: Option<Duration>,
}

/// Release 001a41e accepted `lock: null`.
fn lock_or_null<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Lock, D::Error> {
    Option::deserialize(deserializer).map(Option::unwrap_or_default)
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "as serde calls it")]
const fn is_zero(number: &u32) -> bool {
    *number == 0
}

impl Shape {
    /// The initial leader's ordinal. If the operator is stuck, the leader is the last pod that it
    /// would replace.
    #[must_use]
    pub fn first_leader(&self) -> u32 {
        if self.operator == OperatorState::Stuck {
            0
        } else {
            self.leader
        }
    }

    /// Grace period of the pods, in seconds.
    #[must_use]
    pub fn grace_period(&self) -> u32 {
        self.grace_period
            .unwrap_or(if self.is_chart() { 10 } else { 30 })
    }
}

/// The version and state of the in-cluster operator.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum OperatorState {
    /// An operator older than 0.4 is running.
    #[default]
    #[serde(rename = "before0.4", alias = "january")]
    Before0_4,
    /// An operator of at least 0.4 and older than 0.6 is running.
    #[serde(rename = "since0.4", alias = "today")]
    Since0_4,
    /// No operator is running.
    Absent,
    /// An operator older than 0.4 is running. Its rolling upgrade to the target version is stuck at
    /// the last pod, which is the leader.
    Stuck,
    /// Operator 0.6.3 is running.
    #[serde(rename = "0.6")]
    V0_6,
    /// Operator 0.7 is running.
    #[serde(rename = "0.7")]
    V0_7,
    /// Operator 0.8 is running.
    #[serde(rename = "0.8")]
    V0_8,
}

impl Default for Shape {
    fn default() -> Self {
        Self {
            name: "prod".to_owned(),
            namespace: "vault".to_owned(),
            strategy: Strategy::default(),
            version: Version::new(2, 6, 2),
            repository: "docker.io/openbao/openbao".to_owned(),
            replicas: 3,
            leader: 1,
            pre_promotion_hook: false,
            read_replicas: 0,
            dead_voters: Vec::new(),
            operator: OperatorState::default(),
            migration: None,
            image_verification: None,
            startup_failure_threshold: None,
            grace_period: None,
            min_ready_seconds: 0,
            retention: ClaimRetention::default(),
            budget: true,
            reads_configuration: false,
            token: TokenKind::Service,
            keys_after: None,
            lock: Lock::Off,
            paused: false,
            pins_images: None,
            round_trip: None,
        }
    }
}

/// A fault and its trigger.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Planned {
    /// When to inject the fault.
    pub when: When,
    /// The fault to inject.
    pub what: Fault,
}

/// A fault's trigger: exactly one of a time, an event or a write. On its own, `after` counts from
/// the start of the rehearsal.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub struct When {
    /// Triggers when baoctl emits the event with this name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub event: Option<String>,
    /// Restricts `event` to events about this pod.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pod: Option<String>,
    /// Triggers when baoctl sends the write with this number, starting at 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub write: Option<u64>,
    /// The delay between the trigger and the fault.
    #[serde(with = "duration_text::maybe", skip_serializing_if = "Option::is_none")]
    pub after: Option<Duration>,
}

impl Scenario {
    /// A fault-free upgrade of the default cluster.
    #[must_use]
    pub fn undisturbed(to: Version) -> Self {
        Self {
            name: "an upgrade".to_owned(),
            cluster: Shape::default(),
            to,
            restart: false,
            set_image: false,
            image: None,
            order: None,
            back: false,
            hand_over: false,
            cr_only: false,
            waivers: None,
            exact_waivers: false,
            snapshot: None,
            until: None,
            soak: None,
            faults: Vec::new(),
            expect: None,
        }
    }

    /// Parses and validates a scenario file.
    ///
    /// # Errors
    ///
    /// Returns the first error, with its line and field.
    pub fn parse(text: &str) -> Result<Self, ScenarioError> {
        let scenario = scenario_error::read(text)?;
        scenario.check().map_err(|error| error.found_in(text))?;
        Ok(scenario)
    }

    /// Serializes the scenario as YAML.
    ///
    /// # Errors
    ///
    /// Fails if the serializer does, which no known scenario causes.
    pub fn to_yaml(&self) -> Result<String, ScenarioError> {
        serde_yaml::to_string(self).map_err(|error| ScenarioError::Syntax(error.to_string()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FILE: &str = "\
name: the leader dies while prod-2 starts
cluster: { version: 2.6.2, leader: 1 }
to: 2.7.2
faults:
  - when: { event: podReplaced, pod: prod-2, after: 500ms }
    what: { killNode: { on: leader } }
  - when: { write: 7 }
    what: { crash: {} }
expect: { exit: 0 }
";

    #[test]
    fn a_scenario_round_trips_through_yaml() {
        let scenario = Scenario::parse(FILE).expect("a scenario");
        assert_eq!(scenario.cluster.replicas, 3);
        assert_eq!(
            scenario.faults[0].when.after,
            Some(Duration::from_millis(500))
        );
        let again = Scenario::parse(&scenario.to_yaml().expect("written")).expect("read");
        assert_eq!(again, scenario);
    }

    #[test]
    fn a_parse_error_names_the_invalid_text_and_its_line() {
        for (from, to, field) in [
            ("leader: 1", "laeder: 1", "laeder"),
            ("killNode", "killPod", "killPod"),
            ("on: leader", "on: somebody", "somebody"),
            ("500ms", "soon", "soon"),
        ] {
            let error = Scenario::parse(&FILE.replace(from, to)).expect_err("wrong");
            let text = error.to_string();
            assert!(text.contains(field), "{text}");
            assert!(text.contains("line"), "{text}");
        }
        let error = Scenario::parse(&FILE.replace("leader: 1", "leader: 5")).expect_err("wrong");
        assert_eq!(
            error.to_string(),
            "line 2, cluster.leader: 5 is not a valid ordinal for 3 replicas"
        );
    }
}
